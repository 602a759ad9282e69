/** Any two transfers share an account, so the order of the ledger must be that of the fences. */
import { fork } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { Redis } from "ioredis";
import { describe, expect, onTestFinished, test } from "vitest";
import { startRedisServer } from "../../kit/redis-server.ts";
import { seed } from "../../kit/replay.ts";
import { until } from "../../kit/until.ts";
import { lacks } from "../../programs.ts";
import { startKeyhold, useDatabases } from "./database.ts";

/**
 * A holder stops itself at a step of its transfer. Then it is killed, or has its lock broken, or
 * stays paused until its lock has expired and a later holder has committed.
 */
type Fault = readonly [step: "locked" | "read" | "written", then: "pause" | "kill" | "break"];

const faults: readonly Fault[] = [
  ["locked", "pause"],
  ["read", "pause"],
  ["written", "pause"],
  ["locked", "break"],
  ["read", "break"],
  ["written", "break"],
  ["read", "kill"],
  ["written", "kill"],
];

async function inPostgres({ admin, address, rows }) {
  await admin.query(`
    CREATE TABLE accounts AS SELECT generate_series(0, 2) id, 0 balance, 0 moves;
    CREATE TABLE ledger (position serial, fence int, source int, target int, amount int)`);
  return {
    kind: "postgres",
    address,
    mistakes: [
      "failed branch",
      "missing await",
      "release",
      "burst",
      "inner transaction",
      "swallowed commit",
      "queued rollback",
      "open cursor",
      "mapped rows",
      "handover",
    ],
    errors: ["stale_fence", "postgres_failed"],
    accounts: () => rows("SELECT balance, moves FROM accounts ORDER BY id"),
    ledger: () => rows("SELECT fence, source, target, amount FROM ledger ORDER BY position"),
  };
}

async function inRedis() {
  const server = await startRedisServer();
  const address = { path: server.path };
  const redis = new Redis(address);
  onTestFinished(() => {
    redis.disconnect();
    return server[Symbol.asyncDispose]();
  });
  const keys = ["account:0", "account:1", "account:2"];
  for (const key of keys) await redis.set(key, "[0,0]");
  const parse = (texts) => texts.map((text) => JSON.parse(text));
  return {
    kind: "redis",
    address,
    mistakes: ["lost reply", "copied hold", "burst", "handover"],
    errors: ["stale_fence"],
    accounts: () => redis.mget(keys).then(parse),
    ledger: () => redis.lrange("ledger", 0, -1).then(parse),
  };
}

async function runTransfers(store, options, plan: readonly Fault[]) {
  const { cluster, client } = await startKeyhold();
  const outcomes = new Map<number, string>();
  const given = { ...store, ...options, endpoints: cluster.endpoints };
  const unmade = new Set(given.mistakes);
  const workers = Array.from({ length: 4 }, (_, index) => {
    const argument = JSON.stringify({ ...given, seed: 4 * seed + index });
    const file = join(import.meta.dirname, "transfer-process.ts");
    const child = fork(file, [argument], { execArgv: [] });
    const worker = { child, exited: once(child, "exit"), stopped: undefined, isRunning: false };
    child.on("message", ({ stopped, fence, outcome, mistake }) => {
      unmade.delete(mistake);
      worker.isRunning = true;
      if (stopped === undefined) outcomes.set(fence, outcome);
      else worker.stopped = stopped;
    });
    onTestFinished(() => void child.kill("SIGKILL"));
    return worker;
  });
  await until("every process has made a transfer", 120_000, () =>
    workers.every(({ isRunning }) => isRunning),
  );

  for (const [index, [stopAt, then]] of plan.entries()) {
    const victim = workers[index % workers.length];
    victim.stopped = undefined;
    victim.child.send({ stopAt });
    const { name, fence } = await until(() => victim.stopped);
    const laterCommit = () =>
      until(`a later holder commits after ${stopAt}, ${then}`, () =>
        [...outcomes].some(([other, outcome]) => other > fence && outcome === "committed"),
      );

    if (then === "kill") {
      victim.child.kill("SIGKILL");
      workers.splice(workers.indexOf(victim), 1);
    }
    if (then === "break") await client.locks.break(name);
    // A holder whose lock was broken inside its transaction resumes at once, and races the next.
    if (then !== "break" || stopAt === "locked") await laterCommit();
    // A SIGCONT that comes before the SIGSTOP has no effect, so it is repeated.
    if (then !== "kill") await until(() => victim.child.kill("SIGCONT") && outcomes.has(fence));
    await laterCommit();
  }
  await until("every mistake was made", () => unmade.size === 0);
  for (const { child } of workers) child.send({ finish: true });
  for (const { exited } of workers) expect(await exited).toEqual([0, null]);

  const entries = await store.ledger();
  return {
    outcomes,
    accounts: await store.accounts(),
    accountsByLedger: [0, 1, 2].map((id) => {
      const own = entries.filter(([, from, to]) => id === from || id === to);
      return [
        own.reduce((sum, [, , to, amount]) => sum + (id === to ? amount : -amount), 0),
        own.length,
      ];
    }),
    ledger: entries.map(([fence]) => fence),
  };
}

describe.skipIf(lacks("postgres", "pgbouncer", "redis-server"))(
  "transfers from four processes",
  () => {
    const createDatabase = useDatabases();
    const open = (route) =>
      route === "Redis" ? inRedis() : createDatabase(route).then(inPostgres);

    test.each([
      ["read committed", "direct"],
      ["repeatable read", "pgbouncer"],
      ["serializable", "pgbouncer"],
      ["scripts", "Redis"],
    ] as const)(
      "lose no update to paused, killed, broken and careless holders: %s, %s",
      async (isolation, route) => {
        const store = await open(route);
        const { accounts, accountsByLedger, ledger, outcomes } = await runTransfers(
          store,
          { isolation, isFenced: true },
          faults,
        );
        expect(accounts).toEqual(accountsByLedger);
        expect(ledger).toEqual(ledger.toSorted((a, b) => a - b));
        for (const [fence, outcome] of outcomes)
          if (outcome !== "outcome_unknown")
            expect(ledger.includes(fence), `${fence} ${outcome}`).toBe(outcome === "committed");
        expect([...outcomes.values()]).toEqual(
          expect.arrayContaining(["committed", ...store.errors]),
        );
      },
    );

    test.each(["direct", "Redis"])(
      "lose an update to a paused holder without the fence: %s",
      async (route) => {
        const { accounts, accountsByLedger } = await runTransfers(
          await open(route),
          { isFenced: false, mistakes: [] },
          [["read", "pause"]],
        );
        expect(accounts).not.toEqual(accountsByLedger);
      },
    );
  },
);
