/**
 * The load generator for Keyhold. `etcd-applications.go` is its counterpart, so change both.
 * Each line of standard input sets the arrival rate, and standard output has the counters. Only
 * here, a second number on the line raises the number of applications.
 */
import { createInterface } from "node:readline";
import type { KeyholdClient } from "../../../openapi/client/index.ts";
import { at } from "../../../src/core/base/assert.ts";
import { loadSdk, onConnection } from "../sdk-probe.ts";
import type { Plan } from "./generator.ts";
import type { Counters } from "./timeline.ts";

const { endpoints, ca, applications, ttlSeconds, root }: Plan = JSON.parse(at(process.argv, 2));
const { createClient, unwrap } = await loadSdk(root);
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
let nextApplication = 0;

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

async function growTo(count: number): Promise<void> {
  const startInTurn = async () => {
    while (nextApplication < count) await startApplication(nextApplication++);
  };
  await Promise.all(Array.from({ length: 8 }, startInTurn));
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
  .on("line", (line) => {
    const [rate = 0, count = 0] = line.split(" ").map(Number);
    void growTo(count);
    intervalMs = 1_000 / rate;
    nextDueMs = Math.min(nextDueMs, performance.now());
  })
  .on("close", () => process.exit());
setInterval(() => {
  for (const nowMs = performance.now(); nextDueMs <= nowMs; nextDueMs += intervalMs)
    void request(nextDueMs);
}, 5);
setInterval(() => process.stdout.write(`${JSON.stringify(counters)}\n`), 100);

onConnection(() => counters.connections++);
await growTo(applications);
