import { sql as drizzleSql } from "drizzle-orm";
import { drizzle } from "drizzle-orm/node-postgres";
import { CamelCasePlugin, Kysely, PostgresDialect, sql } from "kysely";
import { Client } from "pg";
import { describe, expect, test, vi } from "vitest";
import { unwrap } from "../../../openapi/client/index.ts";
import { claimFence, fencedPostgres } from "../../../openapi/postgres/fenced-postgres.ts";
import { freePorts } from "../../kit/ports.ts";
import { lacks } from "../../programs.ts";
import {
  blockOf,
  failure,
  holdOf,
  keepOpen,
  openPool,
  pay,
  startKeyhold,
  startProxy,
  useDatabases,
} from "./database.ts";

const levels = ["read committed", "repeatable read", "serializable"] as const;
const timeouts =
  "SELECT current_setting('statement_timeout') statement, current_setting('idle_in_transaction_session_timeout') idle";

describe.skipIf(lacks("postgres", "pgbouncer"))("with PostgreSQL", () => {
  const createDatabase = useDatabases();

  describe.each(["direct", "pgbouncer"] as const)("%s", (route) => {
    test.each(levels)(
      "at %s, a claim waits for the open transaction, and sees its result",
      async (isolation) => {
        const { pool, payments, untilBlocked } = await createDatabase(route);
        const db = fencedPostgres(pool);
        const read = async (tx) =>
          (
            await tx.query(
              "SELECT count(*)::int, current_setting('transaction_isolation') level FROM payments",
            )
          ).rows[0];

        // The first claim inserts the row, and the second one does not raise its fence.
        for (const [index, fence] of [1, 2].entries()) {
          const earlier = await keepOpen(db, holdOf(fence), pay(`${fence}`), { isolation });
          const later = db.transaction(holdOf(fence + 1), read, { isolation });
          await untilBlocked();
          expect(await earlier.finish()).toMatchObject({ ok: true });
          expect(await later).toEqual({ ok: true, value: { count: index + 1, level: isolation } });
        }

        const current = await keepOpen(db, holdOf(5), pay("5"), { isolation });
        const stale = db.transaction(holdOf(4), pay("4"), { isolation });
        await untilBlocked();
        await current.finish();
        expect(await stale).toMatchObject(failure("stale_fence", { name: "a", seen: 5 }));
        expect(await payments()).toEqual(["1", "2", "5"]);
      },
    );

    test.each([
      ["is idle", () => undefined, "idle-in-transaction timeout"],
      [
        "runs a statement",
        (tx) => tx.query("SELECT pg_sleep(600)").catch(() => undefined),
        "a statement failed",
      ],
    ])(
      "a holder that %s for its TTL gives way to the next, and commits nothing",
      async (_, stall, why) => {
        const { pool, payments, rows } = await createDatabase(route);
        const db = fencedPostgres(pool);
        let stalled: unknown;
        const paused = await keepOpen(db, holdOf(1, { ttlMs: 1_000 }), async (tx) => {
          await pay("paused")(tx);
          stalled = stall(tx);
        });
        // A holder's own TTL does not limit its wait.
        const impatient = vi.fn();
        await db.transaction(holdOf(2, { ttlMs: 100 }), impatient);
        expect(impatient).toHaveBeenCalledOnce();
        const next = await db.transaction(holdOf(2), pay("next"));
        expect(next).toEqual({ ok: true, value: "next" });
        await stalled;
        expect(await paused.finish()).toMatchObject(
          failure("postgres_failed", { detail: expect.stringContaining(why) }),
        );
        expect(await payments()).toEqual(["next"]);
        expect(await rows("SELECT fence FROM keyhold_fences")).toEqual([["2"]]);
      },
    );

    test("a holder that stops reading a large result gives way to the next", async () => {
      const { pool, payments } = await createDatabase(route);
      const db = fencedPostgres(pool);
      let socket: { resume(): void };
      let reading: Promise<unknown>;
      const paused = await keepOpen(db, holdOf(1, { ttlMs: 1_000 }), async (tx) => {
        await pay("paused")(tx);
        socket = tx.connection.stream.pause();
        reading = tx
          .query("SELECT repeat('x', 100000) FROM generate_series(1, 10000)")
          .catch(String);
      });
      expect(await db.transaction(holdOf(2), pay("next"))).toMatchObject({ ok: true });
      socket.resume();
      await reading;
      expect(await paused.finish()).toMatchObject(failure("postgres_failed"));
      expect(await payments()).toEqual(["next"]);
    });

    test("the timeouts last for one transaction, and a stricter one stays", async () => {
      const { pool, admin, address } = await createDatabase(route);
      await admin.query(`ALTER DATABASE ${address.database} SET statement_timeout = '50s'`);
      const show = async (tx) => (await tx.query(timeouts)).rows[0];
      const inside = (ttlMs) =>
        unwrap(fencedPostgres(pool).transaction(holdOf(1, { ttlMs }), show));
      expect(await inside(40_000)).toEqual({ statement: "40s", idle: "40s" });
      expect(await inside(86_400_000)).toEqual({ statement: "50s", idle: "1d" });
      expect(await show(pool)).toEqual({ statement: "50s", idle: "0" });
    });

    test("a commit that PostgreSQL rejects has failed, and one that ends the session is unknown", async () => {
      const { pool, admin, payments } = await createDatabase(route);
      await admin.query(`
        CREATE FUNCTION fail() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
          IF NEW.order_id = 'ended' THEN PERFORM pg_terminate_backend(pg_backend_pid()), pg_sleep(600); END IF;
          RAISE 'rejected';
        END $$;
        CREATE CONSTRAINT TRIGGER at_commit AFTER INSERT ON payments INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION fail()`);
      const db = fencedPostgres(pool);
      expect(await db.transaction(holdOf(1), pay("a"))).toMatchObject(
        failure("postgres_failed", { cause: { code: "P0001" } }),
      );
      expect(await db.transaction(holdOf(1), pay("ended"))).toMatchObject(
        failure("outcome_unknown"),
      );
      expect(await payments()).toEqual([]);
      expect(pool.totalCount).toBe(0);
    });
  });

  test.each(["close", "silence"] as const)(
    "a commit whose response is lost in a %s is unknown",
    async (fault) => {
      const { address, payments } = await createDatabase();
      const { port, faults } = await startProxy(address.port);
      const pool = openPool({ ...address, port });
      faults.commit = fault;
      const result = await fencedPostgres(pool).transaction(holdOf(1), async (tx) => {
        await pay("a")(tx);
        if (fault === "silence") tx.connectionParameters.query_timeout = 200;
      });
      expect(result).toMatchObject(failure("outcome_unknown"));
      await expect.poll(payments).toEqual(["a"]);
      expect(pool.totalCount).toBe(0);
    },
  );

  test("a function that throws, hides an error or ends the transaction is never a success", async () => {
    const { pool, payments } = await createDatabase();
    const after = (step) =>
      fencedPostgres(pool).transaction(holdOf(1), (tx) => pay("a")(tx).then(() => step(tx)));
    await expect(after(() => Promise.reject(new Error("own")))).rejects.toThrow("own");
    await expect(after((tx) => tx.query("TABLE missing"))).rejects.toMatchObject({ code: "42P01" });
    expect(await after((tx) => tx.query("TABLE missing").catch(String))).toMatchObject(
      failure("postgres_failed"),
    );
    expect(await after((tx) => tx.query("ROLLBACK"))).toMatchObject(failure("postgres_failed"));
    expect([pool.totalCount, pool.idleCount]).toEqual([1, 1]);
    expect(
      await after((tx) => tx.query("SELECT pg_terminate_backend(pg_backend_pid())")),
    ).toMatchObject(failure("postgres_failed", { cause: { code: "57P01" } }));
    expect(await payments()).toEqual([]);
  });

  test("an unreachable server and a missing table are errors that say so", async () => {
    const { address, pool, admin } = await createDatabase();
    const [port] = await freePorts(1);
    expect(
      await fencedPostgres(openPool({ ...address, port })).transaction(holdOf(1), pay("a")),
    ).toMatchObject(
      failure("postgres_failed", { detail: expect.stringContaining("ECONNREFUSED") }),
    );

    await admin.query("DROP TABLE keyhold_fences");
    const missing = await fencedPostgres(pool).transaction(holdOf(1), pay("a"));
    expect(missing).toMatchObject(failure("table_missing"));
    await admin.query(/CREATE TABLE.*/.exec(missing.error.detail)[0]);
    expect(await fencedPostgres(pool).transaction(holdOf(1), pay("a"))).toMatchObject({ ok: true });
  });

  test("a recreated cluster is rejected until the error's statement has run, and then the old one is", async () => {
    const { pool, admin } = await createDatabase();
    const db = fencedPostgres(pool);
    const [old, recreated] = [holdOf(8e15), holdOf(1, { storeId: "s2" })];
    await unwrap(db.transaction(old, pay("old")));
    const rejected = await db.transaction(recreated, pay("new"));
    expect(rejected).toMatchObject(failure("store_changed", { name: "a", seen: "s1" }));
    await unwrap(db.transaction({ ...recreated, name: "b", fence: 2 }, pay("other")));
    await admin.query(/UPDATE.*/.exec(rejected.error.detail)[0]);
    expect(await db.transaction({ ...recreated, name: "b" }, pay("stale"))).toMatchObject(
      failure("stale_fence"),
    );
    expect(await db.transaction(old, pay("old"))).toMatchObject(failure("store_changed"));
    expect(await db.transaction(recreated, pay("new"))).toMatchObject({ ok: true });
  });

  test("the recovery page's statement moves only the fences of other stores", async () => {
    const { admin, rows } = await createDatabase();
    await admin.query(
      "INSERT INTO keyhold_fences VALUES ('a', 's1', 9, now()), ('b', 'NEW_ID', 5, now())",
    );
    await admin.query(blockOf("docs/operations/backup-and-recovery.md", "Move the fences", "sql"));
    expect(await rows("SELECT store_id, fence::int FROM keyhold_fences ORDER BY name")).toEqual([
      ["NEW_ID", 0],
      ["NEW_ID", 5],
    ]);
  });

  test("a set is stale if one of its locks is, and then claims none of them", async () => {
    const { pool, rows } = await createDatabase();
    const db = fencedPostgres(pool);
    const names = ["__proto__", `'); DROP TABLE payments; --`, 'é "$1" \\ 🔒', "z"];
    const setOf = (fence) =>
      holdOf(fence, { name: "z", fences: new Map(names.map((name) => [name, fence])) });
    await unwrap(db.transaction(setOf(1), pay("a")));
    await unwrap(db.transaction(holdOf(9, { name: names[1] }), pay("b")));
    expect(await db.transaction(setOf(5), pay("c"))).toMatchObject(
      failure("stale_fence", { name: names[1], seen: 9 }),
    );
    expect(new Map(await rows("SELECT name, fence::int FROM keyhold_fences"))).toEqual(
      new Map(names.map((name, index) => [name, index === 1 ? 9 : 1])),
    );
  });

  test("a claim takes its rows in the order of their names, so it holds no later one while it waits", async () => {
    const { pool, untilBlocked } = await createDatabase();
    const db = fencedPostgres(pool);
    const first = await keepOpen(db, holdOf(1), pay("1"));
    const both = db.transaction(holdOf(3, { name: "b", fences: new Map([["a", 3]]) }), pay("3"));
    await untilBlocked();
    expect(await db.transaction(holdOf(2, { name: "b" }), pay("2"))).toMatchObject({ ok: true });
    expect([await first.finish(), await both]).toMatchObject([{ ok: true }, { ok: true }]);
  });

  test("serializable transactions of different locks do not conflict in the table of fences", async () => {
    const db = fencedPostgres((await createDatabase()).pool);
    for (const fence of [1, 2]) {
      const open = [];
      for (const name of ["a", "b", "c"])
        open.push(
          await keepOpen(db, holdOf(fence, { name }), pay(name), { isolation: "serializable" }),
        );
      for (const each of open) expect(await each.finish()).toMatchObject({ ok: true });
    }
  });

  test("the reference's statement deletes only the rows that were not claimed lately", async () => {
    const { pool, admin, rows } = await createDatabase();
    await admin.query(
      "INSERT INTO keyhold_fences SELECT unnest('{a,b}'::text[]), 's1', 1, now() - interval '31 days'",
    );
    await unwrap(fencedPostgres(pool).transaction(holdOf(1), pay("a")));
    await unwrap(fencedPostgres(pool).transaction(holdOf(1, { name: "c" }), pay("c")));
    await admin.query(blockOf("docs/reference/locks.md", "Deleting rows", "sql"));
    expect(await rows("SELECT name FROM keyhold_fences ORDER BY 1")).toEqual([["a"], ["c"]]);
  });

  test("the holds of a lock, a set, an election and a job are fenced, and a shared one is refused", async () => {
    const { pool, rows, payments } = await createDatabase();
    const { cluster, client } = await startKeyhold();
    const ttl = { ttlMs: 60_000 };
    const fenced = (hold) => unwrap(fencedPostgres(pool).transaction(hold, pay(hold.name)));
    await unwrap(client.locks.using("lock", { ...ttl, limit: 1 }, fenced));
    await unwrap(client.locks.using(["set/1", "set/2"], ttl, fenced));
    await unwrap(client.elections.lead("election", { ...ttl, candidate: "a" }, fenced));
    client.jobs.schedule("job", { cron: "@yearly", rerun: true }, fenced);
    expect(await cluster.runJob("job")).toMatchObject({ outcome: "succeeded" });

    const shared = { ...ttl, limit: 5 };
    await expect(client.locks.using("shared", shared, fenced)).rejects.toThrow("shared lock");
    for (const acquire of [client.locks.acquire, client.locks.tryAcquire]) {
      const hold = await unwrap(acquire("shared", shared));
      await expect(fenced(hold)).rejects.toThrow("shared lock");
      await expect(claimFence(hold, pool)).rejects.toThrow("shared lock");
    }
    const names = await rows("SELECT name FROM keyhold_fences ORDER BY 1");
    expect(names.flat()).toEqual(["election", "job", "lock", "set/1", "set/2"]);
    expect(await payments()).toHaveLength(4);
  });

  test("a role needs only the permissions that the reference names", async () => {
    const { admin, address } = await createDatabase();
    await admin.query(
      "CREATE ROLE app LOGIN; GRANT SELECT, INSERT, UPDATE ON keyhold_fences TO app",
    );
    const db = fencedPostgres(openPool({ ...address, user: "app" }));
    expect(await db.transaction(holdOf(1), (tx) => claimFence(holdOf(2), tx))).toEqual({
      ok: true,
    });
  });

  test("wrong arguments are a TypeError before anything is sent", async () => {
    const { pool, address } = await createDatabase();
    const db = fencedPostgres(pool);
    for (const other of [new Client(address), undefined])
      expect(() => fencedPostgres(other)).toThrow("needs a pg Pool");
    for (const hold of [
      undefined,
      { ok: true, value: holdOf(1) },
      ...["name", "fence", "storeId", "ttlMs"].map((field) => holdOf(1, { [field]: undefined })),
      ...[0, -1, 1.5, "1", 2 ** 53].flatMap((bad) => [holdOf(bad), holdOf(1, { ttlMs: bad })]),
    ])
      await expect(db.transaction(hold, pay("a"))).rejects.toThrow("expected a hold");
    await expect(db.transaction(holdOf(1, { fences: {} }), pay("a"))).rejects.toThrow("a Map");
    await expect(db.transaction(holdOf(1), pay("a"), { isolation: "; --" })).rejects.toThrow(
      "isolation is a string: it must be one of",
    );
    for (const other of [{}, undefined])
      await expect(claimFence(holdOf(1), other)).rejects.toThrow("needs a pg client");
    expect(pool.totalCount).toBe(0);
  });

  /** Each runs `work` with a template tag, in a transaction of the library or outside of one. */
  const libraries = {
    pg: (pool) => ({
      outside: pool,
      async transaction(isolation, work) {
        const tx = await pool.connect();
        try {
          await tx.query(`BEGIN ISOLATION LEVEL ${isolation}`);
          await work(tx, (text) => tx.query(text));
          await tx.query("COMMIT");
        } finally {
          tx.release(true);
        }
      },
    }),
    Kysely: (pool) => {
      const db = new Kysely({
        dialect: new PostgresDialect({ pool }),
        plugins: [new CamelCasePlugin()],
      });
      const tagOf =
        (tx) =>
        (...query) =>
          sql(...query).execute(tx);
      return {
        outside: tagOf(db),
        transaction: (isolation, work) =>
          db
            .transaction()
            .setIsolationLevel(isolation)
            .execute((tx) => work(tagOf(tx), (text) => sql.raw(text).execute(tx))),
      };
    },
    Drizzle: (pool) => {
      const db = drizzle(pool);
      const tagOf =
        (tx) =>
        (...query) =>
          tx.execute(drizzleSql(...query));
      return {
        outside: tagOf(db),
        transaction: (isolationLevel, work) =>
          db.transaction((tx) => work(tagOf(tx), (text) => tx.execute(text)), { isolationLevel }),
      };
    },
  };

  describe.each(Object.keys(libraries))("claimFence with %s, through PgBouncer,", (name) => {
    async function setUp() {
      const database = await createDatabase("pgbouncer");
      database.pool.on("connect", (connection) => connection.on("error", () => undefined));
      const library = libraries[name](database.pool);
      const paying = (hold, isolation = "read committed", then = async () => {}) =>
        library.transaction(isolation, async (tx, run) => {
          await claimFence(hold, tx);
          await run(`INSERT INTO payments VALUES ('${hold.fence}')`);
          await then();
        });
      return { ...database, library, paying };
    }

    test("commits a current holder, and throws for all that it cannot fence", async () => {
      const { paying, payments, library, admin } = await setUp();
      for (const [index, isolation] of levels.entries()) {
        await paying(holdOf(index + 2), isolation);
        await expect(paying(holdOf(index + 1), isolation)).rejects.toMatchObject({
          name: "KeyholdError",
          code: "stale_fence",
        });
      }
      await expect(paying(holdOf(9, { storeId: "s2" }))).rejects.toMatchObject({
        code: "store_changed",
      });
      await expect(claimFence(holdOf(9), library.outside)).rejects.toThrow("inside a transaction");
      await admin.query("DROP TABLE keyhold_fences");
      await expect(paying(holdOf(9))).rejects.toMatchObject({ code: "table_missing" });
      expect(await payments()).toEqual(["2", "3", "4"]);
    });

    test("fails if its snapshot is older than another holder's commit", async () => {
      const { pool, paying, payments, untilBlocked } = await setUp();
      const earlier = await keepOpen(fencedPostgres(pool), holdOf(1), pay("1"));
      const later = paying(holdOf(2), "repeatable read").catch((error) => error.cause ?? error);
      await untilBlocked();
      await earlier.finish();
      expect(await later).toMatchObject({ code: "40001" });
      expect(await payments()).toEqual(["1"]);
    });

    test("lets the next holder pass a paused one", async () => {
      const { paying, payments } = await setUp();
      const paused = paying(holdOf(1, { ttlMs: 1_000 }), undefined, () => paying(holdOf(2)));
      await expect(paused).rejects.toThrow();
      expect(await payments()).toEqual(["2"]);
    });
  });
});
