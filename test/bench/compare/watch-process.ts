/**
 * Writes and watches in one process, so that one clock times each delivery. The watchers search for
 * a marker in the text and decode nothing.
 */
import { setTimeout as delay } from "node:timers/promises";
import { at } from "../../../src/core/base/assert.ts";
import { until } from "../../kit/until.ts";
import { percentile } from "../closed-loop.ts";
import { plainClient } from "./plain-client.ts";
import type { DeliveryJob, DeliveryReport } from "./watch-delivery.ts";

const lateMsMax = 20_000;
/** Identifies a change, and survives any encoding of the surrounding text. */
const mark = /#(\d+)#/g;

process.once("message", async (job: DeliveryJob) => {
  const clients = job.urls.map((url) => plainClient(job.system, url));
  const startedMs: number[] = [];
  const delays: number[] = [];
  let heard = 0;
  const warmupChanges = Math.round(job.rate * job.warmupSeconds);
  const changes = warmupChanges + Math.round(job.rate * job.seconds);
  const hear = (text: string) => {
    const now = performance.now();
    for (const [, name] of text.matchAll(mark)) {
      heard += 1;
      const change = Number(name);
      if (change >= warmupChanges) delays.push(now - at(startedMs, change));
    }
  };
  const shareOf = (index: number) =>
    Math.floor((job.watchers * (index + 1)) / clients.length) -
    Math.floor((job.watchers * index) / clients.length);
  const countsOf = (count: number) =>
    Array.from({ length: Math.ceil(count / job.each) }, (_, index) =>
      Math.min(job.each, count - index * job.each),
    );
  await Promise.all(
    clients.map((client, index) => client.watch(countsOf(shareOf(index)), "watched/", hear)),
  );

  const cpuBefore = process.cpuUsage();
  const beginMs = performance.now();
  const puts: Promise<void>[] = [];
  for (let change = 0; change < changes; change += 1) {
    await delay(Math.max(0, beginMs + (change * 1000) / job.rate - performance.now()));
    startedMs.push(performance.now());
    puts.push(at(clients, change % clients.length).put("watched/key", `#${change}#`));
  }
  await Promise.all(puts);
  const expected = changes * job.watchers;
  await until(
    `${expected} deliveries (${heard})`,
    lateMsMax,
    () => heard >= expected || undefined,
  ).catch(() => undefined);
  const { user, system } = process.cpuUsage(cpuBefore);
  for (const client of clients) client.close();
  const sorted = Float64Array.from(delays).sort();
  const report: DeliveryReport = {
    p50Ms: percentile(sorted, 0.5),
    p99Ms: percentile(sorted, 0.99),
    loadShare: (user + system) / 1e3 / (performance.now() - beginMs),
    missing: expected - heard,
    deliveries: heard,
  };
  process.send?.(report, () => process.disconnect());
});
