/**
 * Moves money between three accounts in PostgreSQL or Redis, makes random mistakes, and reports each
 * outcome to its parent. The message `{ stopAt }` makes it stop itself with SIGSTOP at that step of
 * its next transfer.
 */
import { drizzle } from "drizzle-orm/node-postgres";
import * as fc from "fast-check";
import { Redis } from "ioredis";
import { Pool } from "pg";
import { createClient } from "../../../openapi/client/index.ts";
import { fencedPostgres } from "../../../openapi/postgres/fenced-postgres.ts";
import { fencedRedis } from "../../../openapi/redis/fenced-redis.ts";
import { IdleCursor } from "./idle-cursor.ts";

const { endpoints, kind, address, isolation, isFenced, mistakes, seed } = JSON.parse(
  process.argv[2],
);
const client = createClient({ endpoints });
const send = (message: object) => new Promise((resolve) => process.send(message, resolve));

let orders: { stopAt?: string; finish?: true } = {};
process.on("message", (message) => {
  orders = message;
});
process.on("disconnect", () => process.exit());

/** A set that waits gets its locks one by one. Its highest fence says when it was complete. */
const fenceOf = (hold) => Math.max(...hold.fences.values());

/** Returns whether it has stopped, which costs it the hold. */
async function reach(step: string, hold) {
  if (orders.stopAt !== step) return false;
  orders = {};
  await send({ stopped: { name: hold.name, fence: fenceOf(hold) } });
  process.kill(process.pid, "SIGSTOP");
  return true;
}

function inPostgres() {
  const pool = new Pool(address).on("error", () => undefined);
  let mapsRows = false;
  pool.on("connect", (connection) => {
    const query = connection.query.bind(connection);
    connection.query = (...args) =>
      mapsRows ? query(...args).then(({ rows }) => ({ rows })) : query(...args);
  });
  async function unfenced(_hold, work) {
    const tx = await pool.connect();
    await tx.query("BEGIN");
    await work(tx);
    await tx.query("COMMIT");
    tx.release();
    return { ok: true };
  }
  const { transaction } = isFenced ? fencedPostgres(pool) : { transaction: unfenced };
  const attempt = (hold, work) =>
    transaction(hold, work, { isolation }).catch((error) => {
      // A statement of a slow but running process throws if it exceeds the TTL.
      if (!/no funds|do not release|statement timeout/.test(error.message)) throw error;
      return { ok: false, error: { code: "thrown" } };
    });

  return async (hold, { from, to, amount, mistake }) => {
    mapsRows = mistake === "mapped rows";
    const creditLater = async (tx) => {
      await tx.query("SELECT");
      await tx.query("UPDATE accounts SET balance = balance + 500 WHERE id = $1", [to]);
    };
    const work = async (tx) => {
      const read = "SELECT * FROM accounts WHERE id IN ($1, $2) ORDER BY id";
      const { rows } = await tx.query(read, [from, to]);
      await reach("read", hold);
      for (const { id, balance, moves } of rows) {
        const values = [id, balance + (id === to ? amount : -amount), moves + 1];
        await tx.query("UPDATE accounts SET balance = $2, moves = $3 WHERE id = $1", values);
        if (mistake === "inner transaction") await drizzle(tx).transaction(async () => {});
        if (mistake === "swallowed commit") await tx.query("COMMIT").catch(String);
        if (mistake === "queued rollback") tx.query("ROLLBACK").catch(String);
      }
      const entry = [fenceOf(hold), from, to, amount];
      await tx.query(
        "INSERT INTO ledger (fence, source, target, amount) VALUES ($1, $2, $3, $4)",
        entry,
      );
      // It ignores the loss of its hold.
      if (await reach("written", hold)) for (;;) await tx.query("SELECT pg_sleep(0.02)");
      if (mistake === "failed branch")
        await Promise.all([creditLater(tx), Promise.reject(new Error("no funds"))]);
      if (mistake === "missing await") creditLater(tx).catch(String);
      if (mistake === "release") tx.release();
      if (mistake === "open cursor") {
        tx.query(new IdleCursor().on("error", String));
        throw new Error("no funds");
      }
    };
    const others = mistake === "burst" ? Array(4).fill((tx) => tx.query("SELECT")) : [];
    return (await Promise.all([work, ...others].map((each) => attempt(hold, each))))[0];
  };
}

function inRedis() {
  const redis = new Redis({ ...address, retryStrategy: () => 1 }).on("error", () => undefined);
  const unfenced = {
    claim: () => ({ ok: true }),
    eval: (_hold, script, keys, values) =>
      redis.eval(script, keys.length, ...keys, ...values).then(() => ({ ok: true })),
  };
  const store = isFenced ? fencedRedis(redis) : unfenced;
  const script =
    'redis.call("MSET", KEYS[1], ARGV[1], KEYS[2], ARGV[2]) return redis.call("RPUSH", KEYS[3], ARGV[3])';

  return async (hold, { from, to, amount, mistake }) => {
    const claimed = await store.claim(hold);
    if (!claimed.ok) return claimed;
    if (mistake === "burst") await Promise.all(Array.from({ length: 20 }, () => store.claim(hold)));
    const keys = [`account:${from}`, `account:${to}`];
    const accounts = (await redis.mget(keys)).map((text, index) => {
      const [balance, moves] = JSON.parse(text);
      return [balance + (index === 0 ? -amount : amount), moves + 1];
    });
    await reach("read", hold);
    const values = [...accounts, [fenceOf(hold), from, to, amount]].map((value) =>
      JSON.stringify(value),
    );
    // A copy does not know of a loss, so only Redis can reject it.
    const written = store.eval(
      mistake === "none" ? hold : { ...hold },
      script,
      [...keys, "ledger"],
      values,
    );
    if (mistake === "lost reply") redis.stream.destroy();
    await reach("written", hold);
    return written;
  };
}

const transfer = kind === "redis" ? inRedis() : inPostgres();
const drawn = await fc.sample(fc.constantFrom("none", ...mistakes), { seed, numRuns: 100 });

for (let round = 0; !orders.finish; round++) {
  const [from, to] = [round % 3, (round + 1) % 3];
  const names = [from, to].map((id) => `accounts/${id}`);
  const mistake = drawn[round % drawn.length];
  await client.locks.using(names, { ttlMs: 1_000, waitMs: 5_000 }, async (given) => {
    const token = mistake === "handover" ? given.handOver() : undefined;
    const resumed = token?.ok ? await client.locks.resume(token.value) : token;
    if (resumed?.ok === false) return;
    await using hold = resumed?.value ?? given;
    const fence = fenceOf(hold);
    await reach("locked", hold);
    const result = await transfer(hold, { from, to, amount: 1 + (fence % 7), mistake });
    await send({ fence, mistake, outcome: result.ok ? "committed" : result.error.code });
  });
}
process.exit();
