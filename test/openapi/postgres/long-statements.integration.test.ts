/** `statementTimeoutMs`: statements that outlast the TTL, and what they cost the next holder. */
import { describe, expect, onTestFinished, test } from "vitest";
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

const hour = { statementTimeoutMs: 3_600_000 };
const short = holdOf(1, { ttlMs: 1_000 });
const timeouts = `SELECT current_setting('statement_timeout') AS statement,
  current_setting('idle_in_transaction_session_timeout') AS idle, current_setting('tcp_user_timeout') AS tcp`;

describe.skipIf(lacks("postgres", "pgbouncer"))("with a statement timeout of its own,", () => {
  const createDatabase = useDatabases();

  test.each(["direct", "pgbouncer"])(
    "a statement outlasts two TTLs, awaited or not: %s",
    async (route) => {
      const { pool, payments } = await createDatabase(route);
      const slow = "INSERT INTO payments SELECT $1 FROM pg_sleep(2.5)";
      const db = fencedPostgres(pool);
      await Promise.all([
        unwrap(db.transaction(short, (tx) => tx.query(slow, ["a"]), hour)),
        unwrap(db.transaction({ ...short, name: "b" }, (tx) => void tx.query(slow, ["b"]), hour)),
      ]);
      expect(await payments()).toEqual(["a", "b"]);
    },
  );

  test("only statements get that limit, in both forms, and a stricter one stays", async () => {
    const { pool, address } = await createDatabase();
    const hold = holdOf(1, { ttlMs: 40_000 });
    const show = async (tx) => (await tx.query(timeouts)).rows[0];
    const inside = (of) => unwrap(fencedPostgres(of).transaction(hold, show, hour));
    const expected = { statement: "1h", idle: "40s", tcp: "40000" };
    expect(await inside(pool)).toEqual(expected);
    const strict = openPool({ ...address, options: "-c statement_timeout=50s" });
    expect(await inside(strict)).toEqual({ ...expected, statement: "50s" });

    const tx = await pool.connect();
    onTestFinished(() => tx.release(true));
    await tx.query("BEGIN");
    await claimFence(hold, tx, hour);
    expect(await show(tx)).toEqual(expected);
  });

  test("the error of a timeout names the limit that was exceeded", async () => {
    const { pool } = await createDatabase();
    const db = fencedPostgres(pool);
    await expect(
      db.transaction(holdOf(1), (tx) => tx.query("SELECT pg_sleep(600)"), {
        statementTimeoutMs: 1_000,
      }),
    ).rejects.toThrow("no statement may outlast 1000 ms. Raise statementTimeoutMs");

    const ended = (tx) => new Promise((resolve) => tx.connection.once("end", resolve));
    const { error } = await db.transaction(short, ended, hour);
    expect(error.detail).toContain("outlast the hold's TTL of 1000 ms. Raise ttlMs");
  });

  test("the next holder waits for a paused holder's statement, which commits nothing", async () => {
    const { pool, admin, payments, untilBlocked, rows } = await createDatabase();
    const db = fencedPostgres(pool);
    const blocker = await admin.connect();
    onTestFinished(() => blocker.release(true));
    await blocker.query("SELECT pg_advisory_lock(1)");
    const stall = async (tx) => {
      await pay("paused")(tx);
      void tx.query("SELECT pg_advisory_xact_lock(1)");
    };
    const paused = await keepOpen(db, short, stall, hour);
    await untilBlocked();
    const next = db.transaction(holdOf(2), pay("next"));
    const waiting =
      "SELECT FROM pg_locks WHERE NOT granted AND waitstart < now() - interval '2.5s'";
    await until(async () => (await rows(waiting)).length === 2);

    await blocker.query("SELECT pg_advisory_unlock(1)");
    expect(await next).toEqual({ ok: true, value: "next" });
    expect(await paused.finish()).toMatchObject(failure("postgres_failed"));
    expect(await payments()).toEqual(["next"]);
  });

  test("client_connection_check_interval ends the statement of a cancelled job", async () => {
    const { address, payments, rows } = await createDatabase();
    const options = "-c client_connection_check_interval=100";
    const db = fencedPostgres(openPool({ ...address, options }));
    const { client } = await startKeyhold();
    const report = (tx) => pay("cancelled")(tx).then(() => tx.query("SELECT pg_sleep(3000)"));
    const run = (tick, work) =>
      client.jobs.run("job", { tick, rerun: false }, (hold) => db.transaction(hold, work, hour));
    const first = run(1, report);
    const sleeping =
      "SELECT FROM pg_stat_activity WHERE wait_event = 'PgSleep' AND datname = current_database()";
    await until(async () => (await rows(sleeping)).length === 1);

    await unwrap(client.jobs.cancel("job"));
    expect(await first).toMatchObject(failure("job_cancelled"));
    await unwrap(run(2, pay("next")));
    expect(await payments()).toEqual(["next"]);
  });

  test.each([0, -1, 1.5, "1h", 2 ** 31, Number.POSITIVE_INFINITY])(
    "%j is a TypeError",
    async (statementTimeoutMs) => {
      const { pool } = await createDatabase();
      const options = { statementTimeoutMs };
      const message =
        /options.statementTimeoutMs is .*: it must be an integer from 1 to 2147483647/;
      await expect(fencedPostgres(pool).transaction(short, pay("a"), options)).rejects.toThrow(
        message,
      );
      await expect(claimFence(short, pool, options)).rejects.toThrow(message);
    },
  );
});
