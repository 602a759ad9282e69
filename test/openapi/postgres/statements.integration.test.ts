/** Whatever a function sends, only Keyhold commits, and the call ends. */
import { once } from "node:events";
import { drizzle } from "drizzle-orm/node-postgres";
import { Client, Query } from "pg";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { unwrap } from "../../../openapi/client/index.ts";
import { fencedPostgres } from "../../../openapi/postgres/fenced-postgres.ts";
import { until } from "../../kit/until.ts";
import { lacks } from "../../programs.ts";
import { losable } from "../fences.ts";
import {
  compatible,
  failure,
  holdOf,
  openPool,
  pay,
  startProxy,
  stopClock,
  useDatabases,
} from "./database.ts";
import { IdleCursor } from "./idle-cursor.ts";

const insert = (id: string) => `INSERT INTO payments VALUES ('${id}')`;
const failed = (code, text) => failure(code, { detail: expect.stringContaining(text) });
const ended = failed("postgres_failed", "must not commit or roll back");

/** Each sends all statements, and swallows their errors. */
const senders = {
  async awaited(tx, texts) {
    for (const text of texts) await tx.query(text).catch(String);
  },
  queued: (tx, texts) => Promise.allSettled(texts.map((text) => tx.query({ text }))),
  "not awaited": (tx, texts) => void senders.queued(tx, texts),
  callbacks: (tx, texts) =>
    Promise.all(texts.map((text) => new Promise((done) => tx.query(text, done)))),
};

const freeze = "COPY payments FROM '/dev/null' (FREEZE)";
const closeUnseen = "DO $$ BEGIN EXECUTE 'CLOSE ALL'; END $$";
const legacyStrings = "SET LOCAL standard_conforming_strings = off";

const endings = [
  ["COMMIT"],
  ["END;"],
  ["COMMIT AND CHAIN"],
  ["ROLLBACK"],
  ["ABORT AND CHAIN"],
  ["PREPARE TRANSACTION 'mine'; "],
  ["ROLLBACK; BEGIN"],
  [`BEGIN; ${insert("inside")}; COMMIT; ${insert("after")}`],
  [`${insert("inside")}; ROLLBACK`],
  ["SAVEPOINT s", "COMMIT"],
  ["TABLE missing", "COMMIT"],
  ["TABLE missing", "COMMIT AND CHAIN"],
  ["CLOSE ALL", "COMMIT"],
  ["SAVEPOINT s", "CLOSE ALL", "ROLLBACK TO s", "COMMIT"],
  ["TRUNCATE payments", freeze, insert("loaded"), "COMMIT"],
  ["SAVEPOINT s", freeze, "ROLLBACK TO s", "COMMIT"],
  [`/* done */ commit; ${freeze}`],
  [`-- done\r\tend; ${freeze}`],
  ["SAVEPOINT s", insert("copy freeze"), "ROLLBACK TO s; COMMIT"],
  [`SELECT; -- a\u2028b\n\n  COMMIT; ${freeze}`],
  [`SELECT;\r\n\r\nCOMMIT; ${freeze}`],
  [`\n COMMIT; ${freeze}`],
  ["ROLLBACK", freeze],
  [`TRUNCATE payments; ${freeze}; ROLLBACK`],
  ["SAVEPOINT s", `ROLLBACK TO s; TRUNCATE payments; ${freeze}`, insert("loaded"), "COMMIT"],
  ["SAVEPOINT s", "TABLE missing", "ROLLBACK TO s; COMMIT"],
  [`ROLLBACK; ${insert("a")}`],
  [`abort and chain; ${insert("a")}`],
  [`ROLLBACK; BEGIN; ${insert("a")}; COMMIT; TABLE missing`],
  ["CLOSE ALL; COMMIT AND CHAIN"],
  [closeUnseen, "COMMIT"],
  [`${closeUnseen}; COMMIT`],
  [legacyStrings, "SELECT 'it\\'s'; COMMIT"],
  [legacyStrings, "SELECT 'it\\'s'; ROLLBACK"],
  [legacyStrings, "SAVEPOINT s", "SELECT 'it\\'s'; ROLLBACK TO s; COMMIT"],
  [legacyStrings, "SAVEPOINT s", "TABLE missing", "ROLLBACK TO s; SELECT '\\'--'; COMMIT"],
  ["SAVEPOINT s", legacyStrings, "TABLE missing", "ROLLBACK TO s; SELECT '\\'; COMMIT; --'"],
];

const harmless = [
  ["BEGIN"],
  ["SET TRANSACTION ISOLATION LEVEL READ COMMITTED"],
  ["SAVEPOINT s", insert("undone"), "TABLE missing", "SELECT", "ROLLBACK TO s"],
  [`SAVEPOINT s; ${insert("undone")}; ROLLBACK TO s; RELEASE s`],
  ["SAVEPOINT s", "CLOSE ALL", "ROLLBACK TO s"],
  ["RESET ALL", "SAVEPOINT s", "ROLLBACK TO s"],
  ["PREPARE mine AS SELECT 'COMMIT; ROLLBACK'; DEALLOCATE mine", ""],
  ["SET CONSTRAINTS ALL IMMEDIATE", "TRUNCATE payments", "ALTER TABLE payments SET LOGGED"],
  ["TRUNCATE payments", freeze],
  [`truncate payments; ${freeze.toLowerCase()}`, "TRUNCATE payments", freeze],
  ["SAVEPOINT s", `ROLLBACK TO s; TRUNCATE payments; ${freeze}`],
  ["SAVEPOINT s", "TABLE missing", "ROLLBACK TO s; COPY payments FROM '/dev/null' (FREEZE false)"],
  ["DECLARE mine CURSOR FOR SELECT", `CLOSE mine; TRUNCATE payments; ${freeze}`],
  [`TRUNCATE payments; ${freeze}; SELECT CASE WHEN true THEN 1\nEND`],
  ["TRUNCATE payments", `DO $$ BEGIN ${freeze}; END $$`],
  [`DO $$ BEGIN NULL; END $$; TRUNCATE payments; ${freeze}`],
  ["PREPARE transaction AS SELECT; DEALLOCATE transaction"],
  ["PREPARE transaction(int) AS SELECT; DEALLOCATE transaction"],
  [closeUnseen],
  [legacyStrings, "SELECT 'it\\'s; commit'", "SELECT '\\'; COMMIT; --'"],
  [legacyStrings, "SAVEPOINT s", "TABLE missing", "ROLLBACK TO s; SELECT '\\'; COMMIT; --'"],
  ["SAVEPOINT s", "TABLE missing", "ROLLBACK TO s; SELECT '\\', '; COMMIT; --'"],
  [closeUnseen, "TRUNCATE payments", `${freeze} WHERE order_id <> 'end'`],
];

/** Sends a query object that does not show its text. */
function sendUnseen(tx, text: string): Promise<unknown> {
  const query = Object.assign(new Query({}), {
    submit: (connection) => void connection.query(text),
  });
  return once(tx.query(query), "end");
}

class Subclass extends Client {
  run(statement) {
    return super.query(statement);
  }
}

const subclassed = (address) => openPool({ ...address, Client: Subclass });

/** Its clients are of a subclass and, like those of pg-native, have no `connection`. */
function opaqueSubclass(address) {
  const pool = compatible(openPool(address), () => ({}));
  const methods = {
    __proto__: { query() {} },
    run(statement) {
      return this.query(statement);
    },
  };
  return { ...pool, connect: async () => ({ __proto__: methods, ...(await pool.connect()) }) };
}

const mapping = (address, map) =>
  openPool(address).on("connect", (client) => {
    const query = client.query.bind(client);
    client.query = (...args) => query(...args).then(map);
  });

describe.skipIf(lacks("postgres", "pgbouncer"))("a fenced transaction", () => {
  const createDatabase = useDatabases();
  async function setUp() {
    const database = await createDatabase();
    const run = (work, hold = holdOf(1)) => fencedPostgres(database.pool).transaction(hold, work);
    return { ...database, run };
  }

  describe.each([
    ["pg", "direct", openPool],
    ["PgBouncer", "pgbouncer", openPool],
    ["a pipeline", "direct", (address) => openPool({ ...address, pipeline: true })],
    ["a pipeline to PgBouncer", "pgbouncer", (address) => openPool({ ...address, pipeline: true })],
    ["a compatible client", "direct", (address) => compatible(openPool(address), () => ({}))],
  ])("through %s", (_, route, poolOf) => {
    test("commits nothing before or after its function has ended it", async () => {
      const { address, payments } = await createDatabase(route);
      const db = fencedPostgres(poolOf(address));
      for (const [how, send] of Object.entries(senders))
        for (const ending of endings)
          for (const rest of [[], ["BEGIN", insert("credit"), "COMMIT", insert("fee")]]) {
            const texts = [insert("debit"), ...ending, ...rest];
            const done = await db.transaction(holdOf(1), (tx) => send(tx, texts));
            expect([done, await payments()], `${how}: ${texts}`).toMatchObject([ended, []]);
          }
    });

    test("commits after statements that do not end it", async () => {
      const { address, rows } = await createDatabase(route);
      const db = fencedPostgres(poolOf(address));
      for (const [how, send] of Object.entries(senders))
        for (const texts of harmless) {
          const done = await db.transaction(holdOf(1), (tx) => send(tx, [...texts, insert("a")]));
          const written = await rows("DELETE FROM payments RETURNING order_id");
          expect([done, written], `${how}: ${texts}`).toMatchObject([{ ok: true }, [["a"]]]);
        }
    });
  });

  test("fails as a whole if Drizzle commits inside it, and rethrows if Drizzle rolls back", async () => {
    const { run, pool, payments } = await setUp();
    const book = (tx, id) => drizzle(tx).transaction((inner) => inner.execute(insert(id)));
    expect(await run((tx) => book(tx, "a").then(() => book(tx, "b")))).toMatchObject(ended);
    expect(await run((tx) => Promise.all([book(tx, "a"), book(tx, "b")]))).toMatchObject(ended);
    const undo = (tx) =>
      drizzle(tx).transaction(() => pay("a")(tx).then(() => Promise.reject("no funds")));
    await expect(run(undo)).rejects.toBe("no funds");
    expect([await payments(), pool.idleCount]).toEqual([[], 1]);
  });

  test("sends nothing behind an ending whose result it does not see", async () => {
    const { run, payments } = await setUp();
    for (const text of ["COMMIT", "ROLLBACK AND CHAIN"])
      for (const send of [
        (tx, text) => once(tx.query(new Query(text)), "end"),
        (tx, text) => new Promise((callback) => tx.query({ text, callback })),
      ]) {
        const texts = [insert("a"), text, insert("b"), "COMMIT"];
        expect(
          await run((tx) => Promise.allSettled(texts.map((each) => send(tx, each)))),
        ).toMatchObject(ended);
      }
    expect(await payments()).toEqual([]);
  });

  test.each([
    [[closeUnseen], "COMMIT"],
    [["SAVEPOINT s"], "ROLLBACK TO s; COMMIT"],
    [["SAVEPOINT s", "TABLE missing"], "ROLLBACK TO s; COMMIT"],
    [[legacyStrings, "SAVEPOINT s"], "ROLLBACK TO s; SELECT '\\'--'; COMMIT"],
  ])("rejects a query object without text, after %j: %s", async (before, text) => {
    const { run, payments } = await setUp();
    const done = await run(async (tx) => {
      await senders.awaited(tx, [insert("a"), ...before]);
      await sendUnseen(tx, text);
    });
    expect([done, await payments()]).toMatchObject([ended, []]);
  });

  test("knows that nothing was committed if the status after an error arrives late", async () => {
    const { run, pool, payments } = await setUp();
    // PostgreSQL flushes an error before the status, so the two can arrive in separate reads.
    pool.on("connect", ({ connection }) => {
      const emit = connection.emit.bind(connection);
      connection.emit = (name, ...args) =>
        name === "readyForQuery" ? setImmediate(emit, name, ...args) : emit(name, ...args);
    });
    const done = await run(async (tx) => {
      await senders.awaited(tx, [insert("a"), "SAVEPOINT s", "TABLE missing"]);
      await sendUnseen(tx, "ROLLBACK TO s; COMMIT");
    });
    expect([done, await payments()]).toMatchObject([ended, []]);
  });

  test("lets a query object without text use legacy strings", async () => {
    const { run } = await setUp();
    const texts = [legacyStrings, "SELECT '\\'; COMMIT; --'"];
    await unwrap(run((tx) => Promise.all(texts.map((text) => sendUnseen(tx, text)))));
  });

  describe.each([
    ["pg.Client", "direct", subclassed],
    ["pg.Client, through PgBouncer,", "pgbouncer", subclassed],
    ["a pipeline", "direct", (address) => subclassed({ ...address, pipeline: true })],
    ["a compatible client", "direct", opaqueSubclass],
  ])("on a subclass of %s", (_, route, poolOf) => {
    test("commits after COPY FREEZE, and after literals that look like a COMMIT", async () => {
      const { address, payments } = await createDatabase(route);
      const done = await fencedPostgres(poolOf(address)).transaction(holdOf(1), async (tx) => {
        for (const text of ["TRUNCATE payments", freeze, insert("a")]) await tx.query(text);
        await tx.run("SELECT 'C:\\', '; commit'");
        await tx.run(legacyStrings);
        await tx.run("SELECT 'it\\'s; commit', 'it\\'s'");
      });
      expect([done, await payments()]).toMatchObject([{ ok: true }, ["a"]]);
    });

    test("commits nothing through a method, and leaves the connection as it was", async () => {
      const { address, payments } = await createDatabase(route);
      const pool = poolOf({ ...address, max: 1 });
      for (const before of [[], ["TRUNCATE payments", freeze], ["CLOSE ALL"], [legacyStrings]])
        for (const statement of [
          "COMMIT",
          "ROLLBACK TO s; COMMIT",
          before.includes(legacyStrings) ? "SELECT '\\'--'; COMMIT" : "SELECT '\\'; COMMIT; --'",
          { text: "COMMIT", queryMode: "extended" },
          { text: "COMMIT", name: "save" },
          { name: "save" },
        ]) {
          const done = await fencedPostgres(pool).transaction(holdOf(1), async (tx) => {
            await senders.awaited(tx, [...before, insert("a"), "SAVEPOINT s"]);
            await tx.run(statement).catch(String);
          });
          expect([done.ok, await payments()], JSON.stringify([before, statement])).toEqual([
            false,
            [],
          ]);
        }
      const plain = await pool.connect();
      await plain.query(`BEGIN; ${insert("b")}; COMMIT`).finally(plain.release);
      expect(await payments()).toEqual(["b"]);
    });
  });

  test.each([false, true])(
    "lets no method write after an ending, with pipeline: %s",
    async (pipeline) => {
      const { address, payments } = await setUp();
      const db = fencedPostgres(openPool({ ...address, Client: Subclass, pipeline }));
      const writes = [insert("a"), { text: "INSERT INTO payments VALUES ($1)", values: ["b"] }];
      for (const method of ["query", "run"])
        for (const text of ["ROLLBACK", "COMMIT"]) {
          const done = await db.transaction(holdOf(1), (tx) =>
            Promise.allSettled([tx[method](text), ...writes.map((one) => tx.run(one))]),
          );
          expect([done.error?.detail, await payments()], `${method}: ${text}`).toEqual([
            expect.stringContaining("has ended the transaction itself"),
            [],
          ]);
        }
    },
  );

  describe.each([
    ["direct", false],
    ["direct", true],
    ["pgbouncer", false],
    ["pgbouncer", true],
  ])("in the extended protocol, %s and with pipeline: %s,", (route, pipeline) => {
    const save = { name: "save", text: "COMMIT" };
    const add = { name: "add", text: "INSERT INTO payments VALUES ($1)", values: ["late"] };
    const unseen = (text) =>
      Object.assign(new Query({}), {
        submit: (connection) => new Query({ text, queryMode: "extended" }).submit(connection),
      });

    test.each([
      ["an unnamed COMMIT", [], (tx) => tx.run({ text: "COMMIT", queryMode: "extended" })],
      ["a named COMMIT", [], (tx) => tx.run(save)],
      ["a COMMIT in a query object", [], (tx) => once(tx.query(unseen("COMMIT")), "end")],
      ["an unnamed write after a ROLLBACK", ["ROLLBACK"], (tx) => tx.run(add.text, add.values)],
      ["a named write after a ROLLBACK", ["ROLLBACK"], (tx) => tx.run(add)],
    ])("stops %s, and keeps the connection and its statements", async (_, before, send) => {
      const { address, payments } = await createDatabase(route);
      const pool = openPool({ ...address, Client: Subclass, pipeline, max: 1 });
      const connected = vi.fn();
      pool.on("connect", connected);

      // The second time, a named statement is already prepared.
      for (const fence of [1, 2]) {
        let error: unknown;
        const done = await fencedPostgres(pool).transaction(holdOf(fence), async (tx) => {
          await senders.awaited(tx, [insert("a"), ...before]);
          error = await send(tx).catch(String);
        });
        expect([error, done.error?.detail, await payments()]).toEqual([
          expect.stringContaining("do not commit inside a fenced transaction"),
          expect.stringContaining("has ended the transaction itself"),
          [],
        ]);
      }

      const plain = await pool.connect();
      onTestFinished(() => plain.release());
      for (const statement of ["BEGIN", { ...add, values: ["b"] }, save])
        await plain.query(statement);
      expect([await payments(), connected.mock.calls.length]).toEqual([["b"], 1]);
    });
  });

  test("rethrows after a ROLLBACK, and keeps the connection, if a tracer adds comments", async () => {
    const { address, payments } = await setUp();
    const pool = openPool({ ...address, Client: Subclass }).on("connect", (client) => {
      const query = client.query.bind(client);
      client.query = (text, ...rest) => query(`/*app='shop'*/ ${text} -- traced`, ...rest);
    });
    const error = new Error("out of stock");
    const done = fencedPostgres(pool).transaction(holdOf(1), async (tx) => {
      await senders.awaited(tx, [insert("a"), "ROLLBACK"]);
      throw error;
    });
    await expect(done).rejects.toBe(error);
    expect([pool.idleCount, await payments()]).toEqual([1, []]);
  });

  test("rethrows while a method is still writing, and stops that method", async () => {
    const { address, payments } = await setUp();
    const db = fencedPostgres(openPool({ ...address, Client: Subclass }));
    const error = new Error("out of stock");
    let writing: Promise<unknown> | undefined;
    const done = db.transaction(holdOf(1), (tx) => {
      writing = (async () => {
        for (const id of "abcdefgh") await tx.run(insert(id));
      })().catch(String);
      throw error;
    });
    await expect(done).rejects.toBe(error);
    await writing;
    expect(await payments()).toEqual([]);
  });

  test("does not promise a rollback after SQL that it could not read", async () => {
    const { address, pool } = await setUp();
    for (const [each, send, detail] of [
      [pool, (tx, text) => tx.query(text), "Nothing was committed: "],
      [compatible(pool, () => ({})), sendUnseen, "unless SQL"],
      [opaqueSubclass(address), (tx, text) => tx.run(text), "unless SQL"],
    ])
      expect(
        await fencedPostgres(each).transaction(holdOf(1), (tx) =>
          send(tx, "TABLE missing").catch(String),
        ),
      ).toMatchObject(failed("postgres_failed", detail));
  });

  test("keeps no snapshot for which CREATE INDEX CONCURRENTLY would wait", async () => {
    const { address, admin, pool, rows } = await setUp();
    await admin.query("CREATE TABLE other (id int)");
    const guarded = "SELECT E'\\'; END'";
    // The second pool makes the call repeat its claim.
    for (const each of [
      pool,
      mapping(address, ({ rows }) => ({ rows })),
      openPool({ ...address, Client: Subclass }),
    ])
      for (const texts of [
        [],
        [insert("a"), "DO $$ BEGIN DELETE FROM payments; END $$"],
        ["SAVEPOINT s", guarded],
        [`${guarded}; SAVEPOINT s; TABLE missing`, "SELECT", "ROLLBACK TO s"],
      ])
        await unwrap(
          fencedPostgres(each).transaction(holdOf(1), async (tx) => {
            await senders.awaited(tx, texts);
            const snapshot = "SELECT backend_xmin FROM pg_stat_activity WHERE pid = $1";
            expect(await rows(snapshot, [tx.processID]), `after ${texts}`).toEqual([[null]]);
            await admin.query("CREATE INDEX CONCURRENTLY ON other (id)");
          }),
        );
  });

  test("sends parameters at once after a prepared statement without a text", async () => {
    const { run, payments } = await setUp();
    await unwrap(
      run(async (tx) => {
        await tx.query({ name: "one", text: "SELECT 1 AS one" });
        expect((await tx.query({ name: "one" })).rows).toEqual([{ one: 1 }]);
        const value = { n: 1 };
        const paid = pay(value)(tx);
        value.n++;
        await paid;
      }),
    );
    expect(await payments()).toEqual(['{"n":1}']);
  });

  test.each(["TABLE missing", "ROLLBACK AND CHAIN"])(
    "rejects the statement after %s, on a client that starts over after an error",
    async (text) => {
      const { pool } = await setUp();
      const restarting = compatible(pool, (client) => ({
        readyForQuery: true,
        getTransactionStatus: () => client.getTransactionStatus(),
        query: (...args) =>
          client.query(...args).catch(async (error) => {
            await client.query("ROLLBACK AND CHAIN");
            throw error;
          }),
      }));
      let next: unknown;
      const done = await fencedPostgres(restarting).transaction(holdOf(1), async (tx) => {
        await tx.query(text).catch(String);
        next = await tx.query(insert("a")).catch(String);
      });
      expect([done, next]).toMatchObject([ended, expect.stringContaining("has ended")]);
    },
  );

  test("lets no cursor commit after COPY FREEZE", async () => {
    const { run, payments } = await setUp();
    await run(async (tx) => {
      await senders.awaited(tx, ["TRUNCATE payments", freeze]);
      await pay("a")(tx);
      await once(tx.query(Object.assign(new Query("COMMIT"), { read() {} })), "end").catch(String);
    });
    expect(await payments()).toEqual([]);
  });

  test("reads the parameters of a pipeline at the call, even if the statement waits", async () => {
    const { address, payments } = await setUp();
    const text = "INSERT INTO payments VALUES ($1)";
    await unwrap(
      fencedPostgres(openPool({ ...address, pipeline: true })).transaction(holdOf(1), (tx) => {
        const values = ["a"];
        void tx.query("SAVEPOINT s; ROLLBACK TO s");
        void tx.query(text, values);
        void tx.query({ text, values: values.fill("b") });
        return tx.query(text, values.fill("c"));
      }),
    );
    expect(await payments()).toEqual(["a", "b", "c"]);
  });

  test("sends what pg's own pipeline sends, whatever the caller changes after the call", async () => {
    const { address } = await setUp();
    const pool = openPool({ ...address, pipeline: true });
    class Select {
      get text() {
        return "SELECT $1::text AS sent";
      }
    }
    class Counter {
      #count = 0;
      raise = () => this.#count++;
      toPostgres() {
        return [this.#count];
      }
    }
    const { text } = new Select();
    const forms = [
      (values) => [text, values],
      (values) => [{ text, values }],
      (values) => [Object.assign(new Select(), { values })],
    ];
    const parameters = () => [
      [{ a: { n: 1 } }, (value) => value.a.n++],
      [[[{ n: 1 }, null]], (value) => value[0][0].n++],
      [Buffer.from("abc").subarray(1), (value) => value.fill("z")],
      [new Uint16Array([0x6161]), (value) => value.fill(0x6262)],
      [new Date(0), (value) => value.setFullYear(2000)],
      [new URL("http://a"), (value) => value.searchParams.set("b", "c")],
      [new Counter(), (value) => value.raise()],
      [
        {
          n: 1,
          toPostgres(encode) {
            return `(${encode([this.n])})`;
          },
        },
        (value) => value.n++,
      ],
      [{ toJSON() {} }, () => {}],
      [10n, () => {}],
    ];
    const work = (tx) => {
      void tx.query("SAVEPOINT s; ROLLBACK TO s");
      const sent = forms.flatMap((form) =>
        parameters().map(([value, change]) => {
          const result = tx.query(...form([value]));
          change(value);
          return result.then(({ rows }) => rows[0].sent);
        }),
      );
      return Promise.all([...sent, tx.query(text, [{ n: 1n }]).catch(String)]);
    };
    const plain = await pool.connect();
    await plain.query("BEGIN");
    const expected = await work(plain).finally(() => plain.release(true));
    expect(await unwrap(fencedPostgres(pool).transaction(holdOf(1), work))).toEqual(expected);
  });

  test("sends nothing behind a pipelined ROLLBACK that has an empty list of parameters", async () => {
    const { address, payments } = await setUp();
    const db = fencedPostgres(openPool({ ...address, pipeline: true }));
    const work = (tx) => Promise.allSettled([tx.query("ROLLBACK", []), pay("a")(tx)]);
    expect([await db.transaction(holdOf(1), work), await payments()]).toMatchObject([ended, []]);
  });

  test("sends parameters and cursors at once after a rollback to a savepoint", async () => {
    const { run } = await setUp();
    await unwrap(
      run(async (tx) => {
        await tx.query("SAVEPOINT s; ROLLBACK TO s");
        const value = { n: 1 };
        const selected = tx.query("SELECT $1::json AS value", [value]);
        value.n++;
        expect((await selected).rows).toEqual([{ value: { n: 1 } }]);
        const cursor = Object.assign(new Query("SELECT"), { read() {} });
        const submit = vi.spyOn(cursor, "submit");
        tx.query(cursor);
        expect(submit).toHaveBeenCalledOnce();
        await once(cursor, "end");
      }),
    );
  });

  test("reads the getters of a queued statement at the call", async () => {
    const { run, payments } = await setUp();
    const ids = [];
    const builder = Object.create({
      get text() {
        return insert(ids.at(-1));
      },
    });
    await unwrap(
      run((tx) => Promise.all([..."abc"].map((id) => ids.push(id) && tx.query(builder)))),
    );
    expect(await payments()).toEqual(ids);
  });

  test("asks a pipelined connection for its encoder only once", async () => {
    const { address } = await setUp();
    const replied = vi.fn();
    const pool = openPool({ ...address, pipeline: true });
    pool.on("connect", ({ connection }) => connection.on("readyForQuery", replied));
    for (const fence of [1, 2])
      await unwrap(fencedPostgres(pool).transaction(holdOf(fence), () => {}));
    expect(replied).toHaveBeenCalledTimes(1 + 2 * 2);
  });

  test("is unknown if a string that it does not see gets around the guard, even if the function throws", async () => {
    const { pool, rows } = await setUp();
    const run = (work) => fencedPostgres(compatible(pool, () => ({}))).transaction(holdOf(1), work);
    for (const text of [
      `ROLLBACK; ${insert("a")}`,
      `ROLLBACK; BEGIN; ${insert("a")}; COMMIT; TABLE missing`,
      `${insert("a")}; CLOSE ALL; COMMIT AND CHAIN`,
    ])
      for (const then of [() => {}, pay("b"), () => Promise.reject(new Error("own"))]) {
        const done = await run((tx) => sendUnseen(tx, text).then(() => then(tx)));
        expect(done, text).toMatchObject(failure("outcome_unknown"));
        expect(await rows("DELETE FROM payments RETURNING order_id")).toEqual([["a"]]);
      }
  });

  test("is unknown if a method of a subclass ends it", async () => {
    const { address, payments } = await setUp();
    class Own extends Client {
      undo() {
        return this.query("ROLLBACK");
      }
    }
    const db = fencedPostgres(openPool({ ...address, Client: Own }));
    for (const then of [() => {}, pay("a")])
      expect(await db.transaction(holdOf(1), (tx) => tx.undo().then(() => then(tx)))).toMatchObject(
        failure("outcome_unknown"),
      );
    expect(await payments()).toEqual([]);
  });

  test("is all or nothing if a method of a subclass commits", async () => {
    const { address, payments } = await setUp();
    class Own extends Client {
      save() {
        return this.query("COMMIT");
      }
    }
    const db = fencedPostgres(openPool({ ...address, Client: class extends Own {} }));
    const run = (name, then) =>
      db.transaction(holdOf(1), (tx) => pay(name)(tx).then(() => then(tx)));
    expect(await run("half", (tx) => tx.save().catch(() => {}))).toMatchObject({
      error: { code: "outcome_unknown" },
    });
    expect(await payments()).toEqual([]);
    await unwrap(run("a", () => {}));
    await unwrap(run("b", (tx) => tx.query("CLOSE ALL")));
    expect(await payments()).toHaveLength(2);
  });

  test("is unknown if a method of a subclass has begun another one", async () => {
    const { address, payments } = await setUp();
    class Own extends Client {
      restart() {
        return this.query("ROLLBACK AND CHAIN");
      }
    }
    const db = fencedPostgres(openPool({ ...address, Client: Own }));
    const done = await db.transaction(holdOf(1), (tx) => tx.restart().then(() => pay("a")(tx)));
    expect([done, await payments()]).toMatchObject([failure("outcome_unknown"), []]);
  });

  test("sends the statements of a pipeline at once, with or without parameters", async () => {
    const { address, payments } = await setUp();
    const order = [];
    const pool = openPool({ ...address, pipeline: true });
    await unwrap(
      fencedPostgres(pool).transaction(holdOf(1), async (tx) => {
        const write = vi.spyOn(tx.connection.stream, "write");
        const sent = [tx.query(insert("first")), pay("second")(tx), tx.query(insert("third"))];
        order.push(...write.mock.calls.join().match(/first|second|third/g));
        await Promise.all(sent);
      }),
    );
    expect(order).toEqual(["first", "second", "third"]);
    expect(await payments()).toEqual(order);
  });

  test("leaves no cursor but the function's holdable one", async () => {
    const { run, pool } = await setUp();
    await unwrap(
      run((tx) => tx.query("DECLARE mine CURSOR WITH HOLD FOR SELECT; SET TRANSACTION READ ONLY")),
    );
    expect((await pool.query("SELECT name FROM pg_cursors")).rows).toEqual([{ name: "mine" }]);
  });

  test.each([
    ["a plain object", {}],
    ["an instance", new (class {})()],
    ["an object without a prototype", Object.create(null)],
  ])("takes %s as pg does, also while statements are queued", async (_, config) => {
    const { run, payments } = await setUp();
    config.text = "INSERT INTO payments VALUES ($1)";
    await unwrap(
      run(async (tx) => {
        expect(() => tx.query()).toThrow(TypeError);
        for (const id of ["a", "b", "c"]) void tx.query(Object.assign(config, { values: [id] }));
        await expect(async () => tx.query()).rejects.toThrow(TypeError);
        await Promise.all([pay("d")(tx), once(tx.query(new Query(insert("e"))), "end")]);
      }),
    );
    expect(await payments()).toEqual(["a", "b", "c", "d", "e"]);
  });

  test.each([
    ["with parameters", ["SELECT $1::int", [1]]],
    ["without parameters", ["SELECT 1"]],
  ])("reads a parameter when pg does, behind a statement %s", async (_, first) => {
    const { run, pool, payments } = await setUp();
    const work = async (tx) => {
      const value = { step: 1 };
      const sent = [tx.query(...first), pay(value)(tx)];
      await sent[0];
      value.step = 2;
      await sent[1];
    };
    const plain = await pool.connect();
    await work(plain).finally(() => plain.release());
    expect(await payments()).toEqual(['{"step":1}']);
    await pool.query("DELETE FROM payments");
    await unwrap(run(work));
    expect(await payments()).toEqual(['{"step":1}']);
  });

  test("does not hide the error of an unawaited statement", async () => {
    const { run } = await setUp();
    const unhandled = vi.fn();
    process.on("unhandledRejection", unhandled);
    onTestFinished(() => void process.off("unhandledRejection", unhandled));
    // The driver cannot encode it, so the transaction does not fail.
    await run((tx) => void tx.query("INSERT INTO payments VALUES ($1)", [{ id: 1n }]));
    expect(unhandled.mock.calls.map(([error]) => error)).toEqual([expect.any(TypeError)]);
  });

  test("adds a round trip after a rollback to a savepoint, and none after other statements", async () => {
    const { run, pool } = await setUp();
    const replied = vi.fn();
    pool.on("connect", ({ connection }) => connection.on("readyForQuery", replied));
    await unwrap(
      run((tx) =>
        senders.callbacks(tx, ["SAVEPOINT s", "ROLLBACK TO s", "SELECT; SELECT", "SELECT"]),
      ),
    );
    expect(replied).toHaveBeenCalledTimes(7);
  });

  test.each([
    ["copies each result", (result) => ({ ...result, rows: result.rows?.map((row) => row) })],
    ["keeps only the rows", ({ rows }) => ({ rows })],
    ["keeps the first result", (result) => [result].flat()[0]],
  ])("is fenced and whole on a pool that %s", async (_, map) => {
    const { address, payments } = await setUp();
    const db = fencedPostgres(mapping(address, map));
    await unwrap(db.transaction(holdOf(2), pay("a")));
    expect(await db.transaction(holdOf(1), pay("b"))).toMatchObject(failure("stale_fence"));
    expect(
      await db.transaction(holdOf(2), (tx) => senders.queued(tx, ["ROLLBACK", insert("c")])),
    ).toMatchObject(ended);
    expect(await payments()).toEqual(["a"]);
  });

  /** Expects `call` to end only after `limitMs` on the stopped clock, and returns its result or error. */
  async function endAfter(limitMs: number, call: Promise<unknown>) {
    const settled = vi.fn();
    call.then(settled, settled);
    await vi.advanceTimersByTimeAsync(limitMs);
    expect(settled).not.toHaveBeenCalled();
    await vi.advanceTimersByTimeAsync(100);
    expect(settled).toHaveBeenCalled();
    return settled.mock.calls[0][0];
  }

  const own = new Error("a bad row");
  test.each([
    ["throws", () => Promise.reject(own), 1_000, own],
    ["returns", () => {}, 120_000, failed("postgres_failed", "still open")],
  ])(
    "closes its connection if its function %s with open cursors",
    async (_, end, limitMs, outcome) => {
      const { run, pool, payments } = await setUp();
      stopClock();
      const cursor = new IdleCursor();
      const call = run(async (tx) => {
        await pay("a")(tx);
        await tx.query(cursor).read();
        vi.advanceTimersByTime(600_000);
        tx.query(new IdleCursor());
        return end();
      });
      await cursor.read();
      expect(await endAfter(limitMs, call)).toMatchObject(outcome);
      expect(pool.totalCount).toBe(0);
      await unwrap(run(pay("next"), holdOf(2)));
      expect(await payments()).toEqual(["next"]);
    },
  );

  test("rethrows if its rollback gets no response", async () => {
    const { run, pool } = await setUp();
    stopClock();
    const work = vi.fn((tx) => {
      tx.connection.stream.cork();
      throw own;
    });
    const call = run(work);
    await until(() => work.mock.calls.length > 0);
    expect(await endAfter(120_000, call)).toBe(own);
    expect(pool.totalCount).toBe(0);
  });

  test("is unknown if its commit gets no response, even if the hold is lost meanwhile", async () => {
    const { address, payments } = await setUp();
    const { port, faults } = await startProxy(address.port);
    const { hold, lose } = losable(holdOf(1));
    faults.commit = "silence";
    stopClock();
    const call = fencedPostgres(openPool({ ...address, port })).transaction(hold, pay("a"));
    await until(async () => (await payments()).length > 0);
    lose();
    expect(await endAfter(120_000, call)).toMatchObject(
      failed("outcome_unknown", "did not respond"),
    );
  });

  test("waits for statements that were not awaited for as long as they make progress", async () => {
    const { run, payments } = await setUp();
    stopClock();
    await unwrap(
      run((tx) => {
        for (const id of ["a", "b", "c"])
          void pay(id)(tx).then(() => vi.advanceTimersByTime(59_000));
      }),
    );
    expect(await payments()).toEqual(["a", "b", "c"]);
  });
});
