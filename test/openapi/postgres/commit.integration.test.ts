/** How a fenced transaction ends, and what it leaves on its connection. */
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { unwrap } from "../../../openapi/client/index.ts";
import { fencedPostgres } from "../../../openapi/postgres/fenced-postgres.ts";
import { until } from "../../kit/until.ts";
import { lacks } from "../../programs.ts";
import { losable } from "../fences.ts";
import { compatible, failure, holdOf, pay, stopClock, useDatabases } from "./database.ts";

const lost = failure("postgres_failed", { cause: { code: "lock_lost" } });

describe.skipIf(lacks("postgres", "pgbouncer"))("a fenced transaction", () => {
  const createDatabase = useDatabases();
  async function setUp() {
    const database = await createDatabase();
    return { ...database, ...losable(holdOf(1)), db: fencedPostgres(database.pool) };
  }

  test.each([
    ["after the last statement", (tx, lose) => pay("a")(tx).then(lose)],
    ["during a statement that was not awaited", (tx, lose) => void pay("a")(tx).then(lose)],
  ])("does not commit if its hold is lost %s", async (_, work) => {
    const { db, hold, lose, payments } = await setUp();
    stopClock();
    expect(await db.transaction(hold, (tx) => work(tx, lose))).toMatchObject(lost);
    await unwrap(db.transaction(holdOf(2), pay("next")));
    expect(await payments()).toEqual(["next"]);
  });

  test("rejects the first statement after the loss of its hold", async () => {
    const { db, hold, lose } = await setUp();
    let sent: Promise<unknown>;
    const done = await db.transaction(hold, (tx) => {
      lose();
      sent = pay("a")(tx);
      return sent;
    });
    expect(done).toMatchObject(lost);
    await expect(sent).rejects.toMatchObject({ code: "lock_lost" });
  });

  test("leaves its connection alone after the commit, even if the hold is then lost", async () => {
    const { db, pool, hold, lose } = await setUp();
    stopClock();
    const listeners = await unwrap(db.transaction(hold, (tx) => tx.listenerCount("error")));
    const next = await db.transaction(holdOf(2), async (tx) => {
      lose();
      vi.advanceTimersByTime(1_000);
      await pay("next")(tx);
      return tx.listenerCount("error");
    });
    expect(next).toEqual({ ok: true, value: listeners });
    expect([pool.totalCount, pool.idleCount]).toEqual([1, 1]);
  });

  test("adds two round trips to those of its function", async () => {
    const { db, pool, hold } = await setUp();
    const replied = vi.fn();
    pool.on("connect", ({ connection }) => connection.on("readyForQuery", replied));
    await unwrap(db.transaction(hold, pay("a")));
    expect(replied).toHaveBeenCalledTimes(3);
  });

  test("rolls back and rejects with whatever its function throws", async () => {
    const { db, hold, payments } = await setUp();
    for (const thrown of [undefined, null, "text", { cause: null }])
      await expect(
        db.transaction(hold, (tx) => pay("a")(tx).then(() => Promise.reject(thrown))),
      ).rejects.toBe(thrown);
    await unwrap(db.transaction(hold, pay("next")));
    expect(await payments()).toEqual(["next"]);
  });

  test.each([{}, { connection: {} }, { connection: { stream: {} } }])(
    "commits and rolls back on a client that has only the documented methods and %j",
    async (more) => {
      const { pool, hold, lose, payments } = await setUp();
      const db = fencedPostgres(compatible(pool, () => more));
      await unwrap(db.transaction(hold, pay("held")));
      expect(await db.transaction(hold, (tx) => pay("lost")(tx).then(lose))).toMatchObject(lost);
      await unwrap(db.transaction(holdOf(2), pay("next")));
      expect(await payments()).toEqual(["held", "next"]);
    },
  );

  test.each(["COMMIT", "ROLLBACK"])(
    "reports no false outcome if PgBouncer changes its session after the function's own %s",
    async (text) => {
      const { pool, payments } = await createDatabase("pgbouncer");
      const other = await pool.connect();
      onTestFinished(() => other.release(true));
      const done = await fencedPostgres(pool).transaction(holdOf(1), async (tx) => {
        await pay("a")(tx);
        await tx.query(text).catch(String);
        // This occupies the only session that has seen a claim.
        await other.query("BEGIN");
      });
      expect(done.error?.detail).toContain("has ended the transaction itself");
      expect([done.error.code, await payments()]).not.toEqual(["postgres_failed", ["a"]]);
    },
  );

  test("does not repeat a conflicting claim on a connection that has failed", async () => {
    const { pool, hold } = await setUp();
    const conflict = { severity: "ERROR", code: "40001" };
    const query = vi.fn().mockRejectedValueOnce(conflict).mockRejectedValue(new Error("closed"));
    const db = fencedPostgres(compatible(pool, () => ({ query })));
    expect(await db.transaction(hold, pay("a"))).toMatchObject(
      failure("postgres_failed", { cause: conflict }),
    );
    expect(pool.totalCount).toBe(0);
  });

  test("is unknown after its commit's error only if the SQLSTATE leaves the outcome open", async () => {
    const { db, admin, hold } = await setUp();
    await admin.query(`
      CREATE FUNCTION fail() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE USING ERRCODE = NEW.order_id; END';
      CREATE CONSTRAINT TRIGGER fail AFTER INSERT ON payments INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION fail()`);
    for (const [code, outcome] of [
      ["08006", "outcome_unknown"],
      ["08P01", "outcome_unknown"],
      ["40003", "outcome_unknown"],
      ["40001", "postgres_failed"],
      ["22008", "postgres_failed"],
      ["22P02", "postgres_failed"],
    ])
      expect(await db.transaction(hold, pay(code))).toMatchObject(
        failure(outcome, { cause: { code } }),
      );
  });

  test("is unknown if the driver gives up on the commit, although the connection works", async () => {
    const { pool, hold, payments } = await setUp();
    const cause = Object.assign(new Error("Query read timeout"), { code: "ETIMEDOUT" });
    const impatient = compatible(pool, (client) => ({
      async query(text, values) {
        const result = await client.query(text, values);
        if (text.endsWith("COMMIT")) throw cause;
        return result;
      },
    }));
    expect(await fencedPostgres(impatient).transaction(hold, pay("a"))).toMatchObject(
      failure("outcome_unknown", { cause }),
    );
    expect(await payments()).toEqual(["a"]);
  });

  test.each([
    ["returns", () => {}],
    ["sends a statement", pay("a")],
  ])("reports why its connection ended before the function %s", async (_, work) => {
    const { db, rows, hold } = await setUp();
    const done = await db.transaction(hold, async (tx) => {
      const ended = new Promise((resolve) => tx.once("end", resolve));
      await rows("SELECT pg_terminate_backend($1)", [tx.processID]);
      await ended;
      await work(tx);
    });
    expect(done).toMatchObject(failure("postgres_failed", { cause: { code: "57P01" } }));
  });

  test("has failed if it reads of its idle timeout only after it has sent the commit", async () => {
    const { db, rows } = await setUp();
    const session = "SELECT FROM pg_stat_activity WHERE pid = $1";
    const done = await db.transaction(holdOf(1, { ttlMs: 1_000 }), async (tx) => {
      const socket = tx.connection.stream.pause();
      await until(async () => (await rows(session, [tx.processID])).length === 0);
      setImmediate(() => socket.resume());
    });
    expect(done).toMatchObject(
      failure("postgres_failed", {
        cause: { code: "25P03" },
        detail: expect.stringContaining("TTL of 1000 ms"),
      }),
    );
  });

  test("blames the TTL only for a statement that is cancelled once the TTL has passed", async () => {
    const { db, hold } = await setUp();
    stopClock();
    for (const [condition, afterMs, isBlamed] of [
      ["query_canceled", 60_000, true],
      ["query_canceled", 59_999, false],
      ["unique_violation", 60_000, false],
    ]) {
      const work = (tx) => {
        vi.advanceTimersByTime(afterMs);
        return tx.query(`DO 'BEGIN RAISE ${condition}; END'`);
      };
      const { message, stack } = await db.transaction(hold, work).catch((error) => error);
      expect(message.includes("TTL"), `${condition} after ${afterMs} ms`).toBe(isBlamed);
      expect(stack).toContain(message);
    }
  });
});
