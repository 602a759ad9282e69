/**
 * Why locks need fencing tokens. A process acquires a lock and is then paused, as by a long garbage
 * collection or a suspended machine. Its lock expires, and a second process acquires it and writes.
 * When the first process resumes its write, Redis rejects the stale token.
 *
 * Start a cluster with `make run` and a redis-server, then:
 *   node openapi/examples/paused-holder.ts [REDIS-URL or SOCKET] [URL...]
 */
import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { Redis } from "ioredis";
import { createClient, unwrap } from "../client/index.ts";
import { fencedRedis } from "../redis/fenced-redis.ts";

const [redisAt = "redis://127.0.0.1:6379", ...urls] = process.argv.slice(2);
const say = (line: string) => process.stdout.write(`${line}\n`);
const holders: ChildProcess[] = [];

if (process.send === undefined) await direct();
else await hold(process.env["HOLDER"] ?? "");

/** Starts both holders, and pauses the first while the second writes. */
async function direct(): Promise<void> {
  const first = start("first");
  await once(first, "message");
  first.kill("SIGSTOP");
  say("the first holder is paused");

  const second = start("second");
  await once(second, "message");
  second.send("write");
  await once(second, "exit");

  first.send("write");
  first.kill("SIGCONT");
  await once(first, "exit");
}

function start(name: string): ChildProcess {
  const holder = fork(import.meta.filename, process.argv.slice(2), {
    env: { ...process.env, HOLDER: name },
  });
  holders.push(holder);
  return holder.on("exit", (code) => {
    if (code === 0) return;
    for (const other of holders) other.kill("SIGKILL");
    throw new Error(`the ${name} holder failed`);
  });
}

/**
 * Acquires the lock and writes on the parent's message. It skips `signal`, as if the pause had come
 * right after that check.
 */
async function hold(name: string): Promise<void> {
  const client = createClient({ endpoints: urls.length > 0 ? urls : ["http://127.0.0.1:7001"] });
  const options = { ttlMs: 1_000, waitMs: 30_000, owner: name };
  const acquired = await unwrap(client.locks.acquire("stock/17", options));
  const redis = new Redis(redisAt);
  say(`the ${name} holder has the lock`);
  process.send?.("ready");
  await once(process, "message");

  const written = await fencedRedis(redis).set(acquired, "stock:17", `counted by the ${name}`);
  const outcome = written.ok ? "written" : written.error.code;
  say(`the ${name} holder: ${outcome}; Redis has "${await redis.get("stock:17")}"`);
  await acquired.release();
  client.close();
  redis.disconnect();
  process.disconnect?.();
}
