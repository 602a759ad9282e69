/** Installs the libraries that only this file needs, and runs the reference's line for each. */
import { writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { Readable } from "node:stream";
import { text as textOf } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { unwrap } from "../../../openapi/client/index.ts";
import { claimFence, fencedPostgres } from "../../../openapi/postgres/fenced-postgres.ts";
import { fencedRedis } from "../../../openapi/redis/fenced-redis.ts";
import { cleanUp, emptyProject, installTimeoutMs, npm, run } from "../../deploy/install/project.ts";
import { readPage, root } from "../../docs/pages.ts";
import { eventually } from "../../kit/until.ts";
import { lacks } from "../../programs.ts";
import { failure, holdOf, keepOpen, pay, startKeyhold, useDatabases } from "./database.ts";

const packages = [
  "@prisma/adapter-pg@7.10.1",
  "@prisma/client@7.10.1",
  "knex@3.3.0",
  "pg@8.23.1",
  "pg-copy-streams@7.0.0",
  "pg-cursor@2.22.1",
  "pg-query-stream@4.17.1",
  "postgres@4.4.0",
  "postgres3@npm:postgres@3.4.12",
  "prisma@7.10.1",
  "redis@6.4.0",
  "sequelize@6.37.8",
  "typeorm@1.1.4",
];

let project: string;
const load = (name: string) => createRequire(join(project, "package.json"))(name);
const urlOf = ({ user, host, port, database }) => `postgres://${user}@${host}:${port}/${database}`;

function lineOf(library: string): string {
  const rows = readPage("docs/reference/locks.md").split("\n");
  const row = rows.find((line) => line.includes(library) && line.includes("| `await claimFence"));
  return /`(await claimFence.*)`/.exec(row)[1];
}

/** `db` is what a program might pass by mistake, and `send` runs a statement in `tx`. */
const libraries = {
  async TypeORM(url) {
    const db = await new (load("typeorm").DataSource)({ type: "postgres", url }).initialize();
    onTestFinished(() => db.destroy());
    return { db, begin: (work) => db.transaction(work), send: (tx, text) => tx.query(text) };
  },
  Prisma(connectionString) {
    const adapter = new (load("@prisma/adapter-pg").PrismaPg)({ connectionString });
    const db = new (load("@prisma/client").PrismaClient)({ adapter });
    onTestFinished(() => db.$disconnect());
    const begin = (work) => db.$transaction(work, { timeout: 60_000, maxWait: 60_000 });
    return { db, begin, send: (tx, text) => tx.$executeRawUnsafe(text) };
  },
  "postgres.js"(url) {
    const postgres = load("postgres");
    const db = (postgres.default ?? postgres)(url, { max: 1 });
    onTestFinished(() => db.end());
    return { db, begin: (work) => db.begin(work), send: (tx, text) => tx.unsafe(text) };
  },
  Knex(connection) {
    const db = load("knex")({ client: "pg", connection });
    onTestFinished(() => db.destroy());
    return { db, begin: (work) => db.transaction(work), send: (tx, text) => tx.raw(text) };
  },
  Sequelize(url) {
    const sequelize = new (load("sequelize").Sequelize)(url, { logging: false });
    onTestFinished(() => sequelize.close());
    const send = (transaction, text) => sequelize.query(text, { transaction });
    return { sequelize, begin: (work) => sequelize.transaction(work), send };
  },
};

describe.skipIf(lacks("postgres", "pgbouncer"))("with other libraries", () => {
  const createDatabase = useDatabases();
  beforeAll(async () => {
    project = emptyProject();
    await npm(project, "install", "--ignore-scripts", "--no-update-notifier", ...packages);
    writeFileSync(
      join(project, "schema.prisma"),
      'generator client {\nprovider = "prisma-client-js"\n}\ndatasource db {\nprovider = "postgresql"\n}\n',
    );
    await run(project, ["node_modules/.bin/prisma", "generate", "--no-hints"], {
      CHECKPOINT_DISABLE: "1",
      // Only migrations use this engine, which Prisma would otherwise download.
      PRISMA_SCHEMA_ENGINE_BINARY: "/usr/bin/false",
    });
  }, installTimeoutMs);
  afterAll(cleanUp);

  describe.each(Object.keys(libraries))("the line for %s", (name) => {
    async function setUp() {
      const database = await createDatabase();
      const library = await libraries[name](urlOf(database.address));
      const scope = {
        claimFence,
        sequelize: library.sequelize,
        QueryTypes: load("sequelize").QueryTypes,
      };
      const body = `return async (hold, tx) => { ${lineOf(name)} }`;
      const claim = new Function(...Object.keys(scope), body)(...Object.values(scope));
      const paying = (hold) =>
        library.begin(async (tx) => {
          await claim(hold, tx);
          await library.send(tx, `INSERT INTO payments VALUES ('${hold.fence}')`);
        });
      return { ...database, ...library, claim, paying };
    }

    test("commits a current holder, and throws for all that it cannot fence", async () => {
      const { paying, payments, claim, db, admin } = await setUp();
      const odd = `it's "$1" ? :a \\`;
      await paying(holdOf(2, { fences: new Map([[odd, 8e15]]) }));
      await expect(paying(holdOf(3, { name: odd }))).rejects.toMatchObject({
        cause: { code: "stale_fence", seen: 8e15 },
      });
      await expect(paying(holdOf(4, { storeId: "s2" }))).rejects.toMatchObject({
        code: "store_changed",
      });
      await expect(claim(holdOf(5), db)).rejects.toThrow("inside a transaction");
      await admin.query("DROP TABLE keyhold_fences");
      await expect(paying(holdOf(6))).rejects.toMatchObject({ code: "table_missing" });
      expect(await payments()).toEqual(["2"]);
    });

    test("claims after a long wait for another transaction of its hold", async () => {
      const { paying, pool, admin, payments, untilBlocked } = await setUp();
      const first = await keepOpen(fencedPostgres(pool), holdOf(1), pay("0"));
      const second = paying(holdOf(1, { ttlMs: 5_000 }));
      await untilBlocked();
      await admin.query("SELECT pg_sleep(0.5)");
      await Promise.all([first.finish(), second]);
      expect(await payments()).toEqual(["0", "1"]);
    });

    test("writes nothing after its timeout, even when the library has reconnected", async () => {
      const { begin, claim, send, db, pool, payments } = await setUp();
      let work: Promise<unknown>;
      let hasResumed = false;
      const slow = async (tx) => {
        await claim(holdOf(1, { ttlMs: 1_000 }), tx);
        await unwrap(fencedPostgres(pool).transaction(holdOf(2), pay("next")));
        await eventually(() => send(db, "SELECT 1"));
        hasResumed = true;
        await send(tx, "INSERT INTO payments VALUES ('late')");
      };
      const done = begin((tx) => {
        work = slow(tx);
        return work;
      });
      await expect(done).rejects.toThrow();
      await expect(work).rejects.toThrow();
      expect(hasResumed).toBe(true);
      expect(await payments()).toEqual(["next"]);
    });
  });

  test("each line compiles against its library's types", async () => {
    const types = {
      TypeORM: 'import("typeorm").EntityManager',
      Prisma: 'import("@prisma/client").Prisma.TransactionClient',
      "postgres.js": "postgres.TransactionSql",
      Knex: 'import("knex").Knex.Transaction',
      Sequelize: 'import("sequelize").Transaction',
    };
    const source = `
      import { claimFence, type FencedHold } from ${JSON.stringify(join(root, "openapi/dist/postgres/fenced-postgres.js"))};
      import postgres from "postgres";
      import { QueryTypes, type Sequelize } from "sequelize";
      declare const hold: FencedHold, sequelize: Sequelize;
      ${Object.entries(types)
        .map(([name, type]) => `async (tx: ${type}) => { ${lineOf(name)} };`)
        .join("\n")}`;
    writeFileSync(join(project, "lines.mts"), source);
    const tsc = join(root, "node_modules/typescript-native/bin/tsc");
    const flags = "--noEmit --strict --skipLibCheck --module nodenext lines.mts".split(" ");
    expect(await run(project, [process.execPath, tsc, ...flags])).toBe("");
  });

  test("postgres.js 3 is rejected, also behind a tag", async () => {
    const db = load("postgres3")(urlOf((await createDatabase()).address));
    onTestFinished(() => db.end());
    for (const wrap of [
      (tx) => tx,
      (tx) =>
        async (...query) => ({ rows: await tx(...query) }),
    ])
      await expect(db.begin((tx) => claimFence(holdOf(1), wrap(tx)))).rejects.toThrow(
        "postgres.js 3",
      );
  });

  const copyIn = (tx, lines, options = "") =>
    pipeline(
      Readable.from(lines),
      tx.query(load("pg-copy-streams").from(`COPY payments FROM STDIN ${options}`)),
    );
  const copyOut = (tx) => textOf(tx.query(load("pg-copy-streams").to("COPY payments TO STDOUT")));
  const cursorOf = (tx, text = "TABLE payments") => tx.query(new (load("pg-cursor"))(text));

  test("cursors and COPY streams work in a transaction, and fail after it", async () => {
    const { pool, payments } = await createDatabase();
    const tx = await unwrap(
      fencedPostgres(pool).transaction(holdOf(1), async (tx) => {
        await tx.query("TRUNCATE payments");
        await copyIn(tx, ["a\n"], "(FREEZE)");
        await copyIn(tx, ["b\n"]);
        const cursor = cursorOf(tx);
        expect(await cursor.read(1)).toEqual([{ order_id: "a" }]);
        await cursor.close();
        expect(await copyOut(tx)).toBe("a\nb\n");
        return tx;
      }),
    );
    await expect(copyIn(tx, ["c\n"])).rejects.toThrow("has ended");
    await expect(copyOut(tx)).rejects.toThrow("has ended");
    await expect(cursorOf(tx).read(1)).rejects.toThrow("has ended");
    expect(await payments()).toEqual(["a", "b"]);
  });

  const many = "SELECT generate_series(1, 1000000)";
  const streamOf = (tx) => tx.query(new (load("pg-query-stream"))(many));
  /** None of them listens for errors. */
  const abandoned = {
    cursor: (tx) => cursorOf(tx, many).read(1),
    "query stream": (tx) => new Promise((resolve) => streamOf(tx).once("readable", resolve)),
    "COPY FROM": (tx) =>
      tx.query(load("pg-copy-streams").from("COPY payments FROM STDIN")).write("b\n"),
    "COPY TO": (tx) => tx.query(load("pg-copy-streams").to(`COPY (${many}) TO STDOUT`)),
  };

  describe.each(["direct", "pgbouncer"])("%s,", (route) => {
    test.each(Object.keys(abandoned))("a call ends although its %s is open", async (kind) => {
      const { pool, payments } = await createDatabase(route);
      const db = fencedPostgres(pool);
      const work = (tx) => pay("a")(tx).then(() => abandoned[kind](tx));
      await expect(
        db.transaction(holdOf(1), (tx) => work(tx).then(() => Promise.reject("a bad row"))),
      ).rejects.toBe("a bad row");
      expect(await db.transaction(holdOf(2, { ttlMs: 1_000 }), work)).toMatchObject(
        failure("postgres_failed"),
      );
      await unwrap(db.transaction(holdOf(3), pay("next")));
      expect(await payments()).toEqual(["next"]);
    });
  });

  test("cursors and streams that are closed early or queued keep their connection", async () => {
    const { pool, payments } = await createDatabase();
    const db = fencedPostgres(pool);
    await unwrap(
      db.transaction(holdOf(1), async (tx) => {
        await cursorOf(tx).close();
        await cursorOf(tx).close();
        const all = [copyIn(tx, ["a\n"]), pay("b")(tx), copyOut(tx), cursorOf(tx).read(9)];
        expect((await Promise.all(all)).slice(2)).toMatchObject(["a\nb\n", { length: 2 }]);
      }),
    );
    const leaving = async (tx) => {
      for await (const _ of streamOf(tx)) throw new Error("a bad row");
    };
    await expect(db.transaction(holdOf(1), leaving)).rejects.toThrow("a bad row");
    expect([await payments(), pool.idleCount]).toEqual([["a", "b"], 1]);
  });

  test("fencedRedis rejects the clients of node-redis", () => {
    const { createClient, createClientPool, createCluster } = load("redis");
    for (const client of [createClient(), createClientPool(), createCluster({ rootNodes: [] })])
      expect(() => fencedRedis(client)).toThrow("node-redis");
  });

  test.each(["cursor", "COPY stream"])("a break ends an open %s", async (kind) => {
    const { pool, payments } = await createDatabase();
    const { cluster, client } = await startKeyhold();
    const db = fencedPostgres(pool);
    const hold = await unwrap(client.locks.acquire("a", { ttlMs: 60_000 }));
    const stall = () => cluster.breakLock("a").then(() => new Promise(() => {}));
    async function* lines() {
      yield "lost\n";
      await stall();
    }
    const done = await db.transaction(hold, (tx) =>
      kind === "cursor" ? cursorOf(tx, "VALUES (1), (2)").read(1).then(stall) : copyIn(tx, lines()),
    );
    expect(done).toMatchObject(failure("postgres_failed", { cause: { code: "lock_lost" } }));
    await unwrap(db.transaction({ ...hold, fence: hold.fence + 1 }, pay("next")));
    expect(await payments()).toEqual(["next"]);
  });
});
