/**
 * The load generator for Keyhold. `etcd-applications.go` is its counterpart, so change both.
 * Each line of standard input sets the arrival rate, and standard output has the counters.
 */
import { Socket } from "node:net";
import { createInterface } from "node:readline";
import { createClient, type KeyholdClient, unwrap } from "../../../openapi/client/index.ts";
import { at } from "../../../src/base/assert.ts";
import type { Plan } from "./generator.ts";
import type { Counters } from "./timeline.ts";

const { endpoints, ca, applications, ttlSeconds }: Plan = JSON.parse(at(process.argv, 2));
const ttlMs = 1_000 * ttlSeconds;
const counters: Counters = {
  started: 0,
  lost: 0,
  sent: 0,
  sentLate: 0,
  quick: 0,
  failed: 0,
  connections: 0,
};
const clients: KeyholdClient[] = [];

/** Counts below the SDK, so that no transport escapes the count. */
function countConnections(): void {
  const { connect } = Socket.prototype;
  Socket.prototype.connect = function (this: Socket, ...args: unknown[]) {
    this.once("connect", () => counters.connections++);
    return Reflect.apply(connect, this, args);
  };
}

async function startApplication(number: number): Promise<void> {
  const client = createClient({ endpoints, ca });
  await unwrap(client.config.live("app/").ready());
  const hold = await unwrap(client.locks.acquire(`held/${number}`, { ttlMs }));
  hold.onState((state) => {
    if (state === "lost") counters.lost++;
  });
  clients.push(client);
  counters.started++;
}

async function request(dueMs: number): Promise<void> {
  const number = counters.sent++;
  if (performance.now() - dueMs > 100) counters.sentLate++;

  const { locks } = at(clients, number % clients.length);
  const hold = await locks.acquire(`request/${number}`, { ttlMs, waitMs: 5_000 });
  const result = hold.ok ? await hold.value.release() : hold;
  if (!result.ok) counters.failed++;
  else if (performance.now() - dueMs < 1_000) counters.quick++;
}

let intervalMs = 0;
let nextDueMs = Number.POSITIVE_INFINITY;
createInterface({ input: process.stdin })
  .on("line", (rate) => {
    intervalMs = 1_000 / Number(rate);
    nextDueMs = Math.min(nextDueMs, performance.now());
  })
  .on("close", () => process.exit());
setInterval(() => {
  for (const nowMs = performance.now(); nextDueMs <= nowMs; nextDueMs += intervalMs)
    void request(nextDueMs);
}, 5);
setInterval(() => process.stdout.write(`${JSON.stringify(counters)}\n`), 100);

countConnections();
for (let number = 0; number < applications; number++) await startApplication(number);
