/** Ordinary code that could get around a fence, or keep the next holder waiting. */
import { once } from "node:events";
import { setTimeout as delay } from "node:timers/promises";
import { drizzle } from "drizzle-orm/node-postgres";
import { Client, Query } from "pg";
import { describe, expect, test, vi } from "vitest";
import { unwrap } from "../../../openapi/client/index.ts";
import { claimFence, fencedPostgres } from "../../../openapi/postgres/fenced-postgres.ts";
import { until } from "../../kit/until.ts";
import { lacks } from "../../programs.ts";
import {
  failure,
  holdOf,
  keepOpen,
  openPool,
  pay,
  startKeyhold,
  useDatabases,
} from "./database.ts";

const ttl = { ttlMs: 60_000 };
const lost = failure("postgres_failed", { cause: { code: "lock_lost" } });
const nap = (tx) => tx.query("SELECT pg_sleep(0.05)");
async function endless(tx) {
  for (;;) await nap(tx);
}

describe.skipIf(lacks("postgres", "pgbouncer"))("a fenced transaction", () => {
  const createDatabase = useDatabases();
  async function setUp(route?) {
    const database = await createDatabase(route);
    return { ...database, db: fencedPostgres(database.pool) };
  }

  test("rejects the statements of a branch that outlives a failed one", async () => {
    const { db, payments } = await setUp();
    let branch: Promise<unknown>;
    const both = db.transaction(holdOf(1), (tx) => {
      branch = nap(tx).then(() => pay("late")(tx));
      return Promise.all([branch, Promise.reject(new Error("no funds"))]);
    });
    await expect(both).rejects.toThrow("no funds");
    await expect(branch).rejects.toThrow("has ended");
    expect(await payments()).toEqual([]);
  });

  test("rolls back if it has rejected the second half of work that was not awaited", async () => {
    const { db, payments } = await setUp();
    const done = await db.transaction(holdOf(1), (tx) => {
      pay("debit")(tx)
        .then(() => pay("credit")(tx))
        .catch(String);
    });
    expect(done).toMatchObject(
      failure("postgres_failed", { detail: expect.stringContaining("Await every") }),
    );
    expect(await payments()).toEqual([]);
  });

  test.each([
    ["pg", "on", {}],
    ["pg", "off", {}],
    ["a client that cannot quote", "on", { escapeLiteral: undefined }],
  ])(
    "keeps names as text with %s, and standard_conforming_strings %s",
    async (_, setting, fields) => {
      const { address, rows } = await setUp();
      const pool = openPool({ ...address, options: `-c standard_conforming_strings=${setting}` });
      pool.on("connect", (client) => Object.assign(client, fields));
      const text = `it's \\'; -- "$1" $& é🔒\\`;
      await unwrap(
        fencedPostgres(pool).transaction(holdOf(1, { name: text, storeId: text }), pay("a")),
      );
      expect(await rows("SELECT name, store_id FROM keyhold_fences")).toEqual([[text, text]]);
    },
  );

  test("keeps the pipeline of statements that have parameters, and stops it at a rollback", async () => {
    const { address, payments } = await setUp();
    const db = fencedPostgres(openPool({ ...address, pipeline: true }));
    const text = "INSERT INTO payments VALUES ($1)";
    using query = vi.spyOn(Client.prototype, "query");
    const sent = db.transaction(holdOf(1), (tx) => {
      query.mockClear();
      void [tx.query(text, ["a"]), tx.query({ text, values: ["b"] }), tx.query(text, ["c"])];
      return query.mock.calls.length;
    });
    expect(await unwrap(sent)).toBe(3);

    for (const values of [[], [1]]) {
      const done = await db.transaction(holdOf(1), (tx) =>
        Promise.allSettled([
          tx.query(text, ["d"]),
          tx.query("ROLLBACK", values),
          tx.query(text, ["e"]),
        ]),
      );
      expect(done).toMatchObject(failure("postgres_failed"));
    }
    expect(await payments()).toEqual(["a", "b", "c"]);
  });

  test.each([
    ["pg", {}],
    ["an older pg", { getTransactionStatus: undefined }],
  ])(
    "with %s, reads a statement's values at once after a rollback to a savepoint",
    async (_, fields) => {
      const { address, payments } = await setUp();
      const pool = openPool(address).on("connect", (client) => Object.assign(client, fields));
      const listeners = [];
      for (const batch of [["a"], ["b"]]) {
        const done = fencedPostgres(pool).transaction(holdOf(1), async (tx) => {
          listeners.push(tx.connection.listenerCount("readyForQuery"));
          await tx.query("SAVEPOINT s; ROLLBACK TO s");
          const inserted = tx.query("INSERT INTO payments SELECT unnest($1::text[])", [batch]);
          batch.length = 0;
          await inserted;
        });
        await unwrap(done);
      }
      expect(await payments()).toEqual(["a", "b"]);
      expect(listeners[1]).toBe(listeners[0]);
    },
  );

  test("rejects every form of query after its commit", async () => {
    const { db, payments } = await setUp();
    const tx = await unwrap(db.transaction(holdOf(1), (tx) => tx.on("notice", () => {})));
    const text = "INSERT INTO payments VALUES ('late')";
    const errors = await Promise.all([
      tx.query(text).catch((error) => error),
      new Promise((callback) => tx.query(text, callback)),
      new Promise((callback) => tx.query(text, [], callback)),
      new Promise((callback) => tx.query({ text, callback })),
      new Promise((callback) => tx.query(new Query(text), callback)),
      new Promise((callback) => tx.query(new Query(text, callback))),
      tx.query(text, []).catch((error) => error),
      tx.query().catch((error) => error),
    ]);
    for (const error of errors) expect(error.message).toContain("has ended");
    await expect(once(tx.query(new Query(text)), "end")).rejects.toThrow("has ended");
    expect(await payments()).toEqual([]);
  });

  test("has a client that works like pg's, but cannot be released", async () => {
    const { db, pool, payments } = await setUp();
    const done = await db.transaction(holdOf(1), async (tx) => {
      expect(tx).toBeInstanceOf(Client);
      expect(tx.constructor).toBe(Client);
      tx.helper = nap;
      expect(tx.helper).toBe(nap);
      expect(tx.missing).toBeUndefined();
      expect(() => tx.release()).toThrow("do not release");
      expect(() => tx.end()).toThrow("do not release");
      tx.query = vi.fn(tx.query);
      await drizzle(tx).execute(`INSERT INTO payments VALUES (${tx.escapeLiteral("a")})`);
      expect(tx.query).toHaveBeenCalledOnce();
      void pay("not awaited")(tx);
      return "done";
    });
    expect(done).toEqual({ ok: true, value: "done" });
    expect(await payments()).toEqual(["a", "not awaited"]);
    expect([pool.totalCount, pool.idleCount]).toEqual([1, 1]);
  });

  test.each(["COMMIT", "ROLLBACK", "COMMIT; BEGIN", "ROLLBACK AND CHAIN"])(
    "writes nothing after the function's own %s",
    async (text) => {
      const { db, payments } = await setUp("pgbouncer");
      const done = await db.transaction(holdOf(1), (tx) => tx.query(text).then(() => pay("a")(tx)));
      expect(done).toMatchObject(failure("postgres_failed"));
      expect(await payments()).toEqual([]);
    },
  );

  test.each([
    ["sends one statement after another", endless],
    ["waits for something else", () => new Promise(() => {})],
    [
      "has left a queue of statements",
      (tx) => void Array.from({ length: 400 }, () => nap(tx).catch(String)),
    ],
  ])("rolls back after a break while its function %s", async (_, work) => {
    const { db, payments } = await setUp();
    const { cluster, client } = await startKeyhold();
    const hold = await unwrap(client.locks.acquire("a", ttl));
    let broken: Promise<unknown>;
    const done = await db.transaction(hold, async (tx) => {
      await pay("lost")(tx);
      broken = cluster.breakLock("a");
      await work(tx);
    });
    await broken;
    expect(done).toMatchObject(lost);
    expect(await db.transaction(hold, pay("again"))).toMatchObject(
      failure("stale_fence", { seen: hold.fence }),
    );
    const next = await unwrap(client.locks.acquire("a", ttl));
    await expect(
      db.transaction(holdOf(1, { name: "b" }), (tx) => claimFence(hold, tx)),
    ).rejects.toThrow("is lost");
    await unwrap(db.transaction(next, pay("next")));
    expect(await db.transaction(hold, pay("again"))).toMatchObject(
      failure("stale_fence", { seen: next.fence }),
    );
    expect(await payments()).toEqual(["next"]);
  });

  test("rolls back when its job is recorded as timed out", async () => {
    const { db, payments } = await setUp();
    const { cluster, client } = await startKeyhold();
    let hold: unknown;
    let done: Promise<{ ok: boolean }>;
    client.jobs.schedule(
      "job",
      { cron: "@yearly", rerun: true, timeLimitMs: 300, graceMs: 100, onError() {} },
      (given) => {
        hold = given;
        done = db.transaction(hold, (tx) => pay("a")(tx).then(() => endless(tx)));
        return done;
      },
    );
    expect(await cluster.runJob("job")).toMatchObject({ outcome: "timedOut" });
    expect(await done).toMatchObject({ error: { detail: expect.stringContaining("time limit") } });
    expect(await db.transaction(hold, pay("b"))).toMatchObject(failure("stale_fence"));
    expect(await payments()).toEqual([]);
  });

  test("commits during a shutdown and after a release, and `using` succeeds", async () => {
    const { db, payments } = await setUp();
    const { client } = await startKeyhold();
    let stopped: Promise<void>;
    const hold = await unwrap(
      client.locks.using("a", ttl, async (hold) => {
        const open = await keepOpen(db, hold, pay("1"));
        stopped = client.shutdown();
        await unwrap(open.finish());
        await unwrap(db.transaction(hold, pay("2")));
        return hold;
      }),
    );
    await stopped;
    await unwrap(db.transaction(hold, pay("3")));
    expect(await payments()).toEqual(["1", "2", "3"]);
  });

  test("rolls back once the lease of a closed client has run out", async () => {
    const { db } = await setUp();
    const { client } = await startKeyhold();
    const long = await unwrap(client.locks.acquire("long", ttl));
    const short = await unwrap(client.locks.acquire("short", { ttlMs: 2_000 }));
    const done = await db.transaction(short, (tx) => {
      client.close();
      return endless(tx);
    });
    expect(done).toMatchObject(lost);
    expect(await db.transaction(long, pay("a"))).toMatchObject({ ok: true });
  });

  test.each(["direct", "pgbouncer"])(
    "of a paused holder takes no row after a long wait for its other one: %s",
    async (route) => {
      const { db, pool, rows, payments, untilBlocked } = await setUp(route);
      const hold = holdOf(1, { ttlMs: 10_000 });
      await unwrap(db.transaction(hold, () => {}));
      const first = await keepOpen(db, hold, pay("1"));
      const paused = once(pool, "acquire");
      const second = db.transaction(hold, pay("2"));
      const [{ connection }] = await paused;
      await untilBlocked();
      connection.stream.pause();
      try {
        await delay(hold.ttlMs / 10);
        await first.finish();
        const idle =
          "SELECT FROM pg_stat_activity WHERE state = 'idle in transaction' AND datname = current_database()";
        await until(async () => (await rows(idle)).length === 1);
        expect(await rows("SELECT name FROM keyhold_fences FOR UPDATE NOWAIT")).toEqual([["a"]]);
      } finally {
        connection.stream.resume();
      }
      expect(await second).toMatchObject({ ok: true });
      expect(await payments()).toEqual(["1", "2"]);
    },
  );

  test.each(["read committed", "serializable"])(
    "in a burst under one hold runs alone, at %s",
    async (isolation) => {
      const { db, payments } = await setUp();
      const count = (tx) => tx.query("INSERT INTO payments SELECT count(*) FROM payments");
      await Promise.all(
        Array.from({ length: 30 }, () => unwrap(db.transaction(holdOf(1), count, { isolation }))),
      );
      expect(new Set(await payments()).size).toBe(30);
    },
  );

  test.each([
    [0, "15000"],
    [3_000, "3000"],
    [20_000, "15000"],
  ])("turns a tcp_user_timeout of %i into %s", async (before, after) => {
    const { address } = await setUp();
    const db = fencedPostgres(openPool({ ...address, options: `-c tcp_user_timeout=${before}` }));
    const shown = await unwrap(
      db.transaction(holdOf(1, { ttlMs: 15_000 }), (tx) => tx.query("SHOW tcp_user_timeout")),
    );
    expect(shown.rows).toEqual([{ tcp_user_timeout: after }]);
  });

  test("names the limit in a timeout, which covers a deferred trigger only if that is made immediate", async () => {
    const { db, admin } = await setUp();
    await admin.query(`
      CREATE FUNCTION slow() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(1.2); RETURN NEW; END';
      CREATE CONSTRAINT TRIGGER slow AFTER INSERT ON payments INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION slow()`);
    const hold = holdOf(1, { ttlMs: 1_000 });
    expect(await db.transaction(hold, pay("a"))).toMatchObject({ ok: true });
    await expect(
      db.transaction(hold, (tx) =>
        pay("b")(tx).then(() => tx.query("SET CONSTRAINTS ALL IMMEDIATE")),
      ),
    ).rejects.toMatchObject({
      code: "57014",
      message: expect.stringContaining("outlast 1000 ms. Raise statementTimeoutMs"),
    });
    await expect(
      db.transaction(holdOf(1), (tx) =>
        tx.query("SET LOCAL statement_timeout = 50; SELECT pg_sleep(9)"),
      ),
    ).rejects.toThrow(/statement timeout$/);
  });

  test("throws for an unknown option before it begins", async () => {
    const { db, payments } = await setUp();
    await expect(
      db.transaction(holdOf(1), pay("a"), { isolationLevel: "serializable" }),
    ).rejects.toThrow('"isolationLevel". It supports isolation, statementTimeoutMs.');
    expect(await payments()).toEqual([]);
  });

  test("rolls back if its function has not checked a failed write, and fails the function around it", async () => {
    const { db, payments } = await setUp();
    const { client } = await startKeyhold();
    const used = await client.locks.using("unchecked", async (hold) => {
      await db.transaction(hold, async (tx) => {
        await pay("a")(tx);
        await client.config.put("absent", 1, { expect: "exists" });
      });
    });
    expect(used).toMatchObject(failure("work_failed", { cause: { code: "revision_mismatch" } }));
    expect(await payments()).toEqual([]);
  });

  test("rolls back if its function returns a failure, and commits if it returns a success", async () => {
    const { db, payments, pool } = await setUp();
    const returning = (id: string, result: object) =>
      db.transaction(holdOf(1), (tx) => pay(id)(tx).then(() => result));
    const error = { code: "out_of_range", detail: "sold out" };
    expect(await returning("a", { ok: false, error })).toMatchObject({
      error: { code: "work_failed", cause: error },
    });
    expect(await returning("b", { ok: true, value: { succeeded: false, unmet: 0 } })).toMatchObject(
      {
        error: { code: "work_failed" },
      },
    );
    await unwrap(returning("c", { ok: true, value: 1 }));
    expect(await payments()).toEqual(["c"]);
    expect([pool.totalCount, pool.idleCount]).toEqual([1, 1]);
  });
});
