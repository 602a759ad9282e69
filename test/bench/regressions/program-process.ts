/**
 * One program on the SDK of one build. From its first measured call on, it prints its progress as
 * lines of JSON. It never calls `process.exit`, because the time until it exits is measured.
 */
import { writeSync } from "node:fs";
import { setTimeout as delay } from "node:timers/promises";
import { at } from "../../../src/core/base/assert.ts";
import { loadSdk, onConnection } from "../sdk-probe.ts";
import { operations } from "./operations.ts";
import type { Plan, Progress } from "./program.ts";

const plan: Plan = JSON.parse(at(process.argv, 2));
const { endpoints, ca, prefix, names, perSecond, ttlMs, requestTimeoutMs = 10_000 } = plan;
const { createClient, unwrap } = await loadSdk(plan.root);
const progress: Progress = {
  calls: plan.calls ?? 0,
  succeeded: 0,
  errors: {},
  lost: 0,
  connections: 0,
  isOver: false,
};
/** A name ends with a separator, so that it can also be deleted as a prefix. */
const nameOf = (number: number) => `${prefix}${String(number % names).padStart(5, "0")}:`;
const report = () => writeSync(1, `${JSON.stringify(progress)}\n`);

/** Each application holds a lock beside its calls, as a leader does. */
async function startApplication(number: number) {
  const client = createClient({ endpoints, ca, requestTimeoutMs });
  const hold = await unwrap(client.locks.acquire(`${prefix}held/${number}`, { ttlMs }));
  hold.onState((state) => {
    if (state === "lost") progress.lost++;
  });
  return { client, hold };
}

async function call(number: number): Promise<void> {
  const { client } = at(applications, number % applications.length);
  progress.calls = Math.max(progress.calls, number + 1);
  const { error } = await operations[plan.operation](client, nameOf(number), number);
  if (error === undefined) progress.succeeded++;
  else progress.errors[error.code] = (progress.errors[error.code] ?? 0) + 1;
}

async function callAll(): Promise<void> {
  let count = plan.calls ?? Number.POSITIVE_INFINITY;
  process.on("SIGUSR2", () => {
    count = 0;
  });
  const calls: Promise<void>[] = [];
  const beganMs = performance.now();
  while (calls.length < count) {
    const dueMs = perSecond === undefined ? 0 : beganMs + (1_000 * calls.length) / perSecond;
    const waitMs = dueMs - performance.now();
    if (waitMs > 0) await delay(waitMs);
    calls.push(call(calls.length));
  }
  await Promise.all(calls);
}

onConnection(() => progress.connections++);
const applications = await Promise.all(
  Array.from({ length: plan.applications }, (_, number) => startApplication(number)),
);
const { config } = at(applications, 0).client;
await Promise.all(
  Array.from({ length: plan.keys }, (_, key) => unwrap(config.put(nameOf(key), { number: 0 }))),
);

report();
const reports = setInterval(report, 50);
await callAll();
clearInterval(reports);
progress.isOver = true;
report();
await Promise.all(applications.map(({ hold }) => hold.release()));
