/**
 * A child process of `watch-delivery`. It runs either a thousand watchers that time each change, or
 * a baseline server that only writes a prepared message to their sockets. The baseline shows the
 * cost of the machine and the watchers alone.
 */
import { createServer, type Socket } from "node:net";
import { setTimeout as delay } from "node:timers/promises";
import { at } from "../../src/base/at.ts";
import { percentile } from "./closed-loop.ts";
import { type DeliveryOrder, type DeliveryReply, nowUs } from "./delivery-clock.ts";
import { RawWatcher } from "./raw-watcher.ts";

const openMsMax = 60_000;
const valueField = '"value":';
const delaysMs: number[] = [];
let awaited = Number.POSITIVE_INFINITY;
let watchers: readonly RawWatcher[] = [];
let cpuAtStart = process.cpuUsage();

/** A message may hold several changes. */
function note(text: Buffer): void {
  const arrivedUs = nowUs();
  for (let from = text.indexOf(valueField); from >= 0; from = text.indexOf(valueField, from)) {
    from += valueField.length;
    let sentUs = 0;
    for (let digit = digitAt(text, from); digit >= 0 && digit <= 9; digit = digitAt(text, ++from)) sentUs = sentUs * 10 + digit;
    delaysMs.push((arrivedUs - sentUs) / 1000);
  }
  if (delaysMs.length < awaited) return;
  awaited = Number.POSITIVE_INFINITY;
  reply({ kind: "ready" });
}

function digitAt(text: Buffer, index: number): number {
  return (text[index] ?? 0) - 48;
}

async function watch(order: Extract<DeliveryOrder, { readonly kind: "watch" }>): Promise<void> {
  const { ports, prefix, each = 1 } = order;
  const open = { targets: [{ kind: "config", prefix }], from: "now" };
  watchers = Array.from(
    { length: order.watchers },
    (_, index) => new RawWatcher({ port: at(ports, index % ports.length), open, each, onEvents: note }),
  );
  const endMs = performance.now() + openMsMax;
  while (watchers.some((watcher) => !watcher.synced)) {
    if (performance.now() > endMs) throw new Error("not every watch could be opened");
    await delay(20);
  }
}

/** Implements just enough of the protocol for `RawWatcher` to treat its watch as open. */
async function write(order: Extract<DeliveryOrder, { readonly kind: "write" }>): Promise<void> {
  const sockets: Socket[] = [];
  const server = createServer({ noDelay: true }, (socket) => {
    socket.on("error", () => undefined);
    socket.once("data", () => {
      socket.write("HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n");
      socket.write(textFrame('42/watch,["watch:synced",{"watchId":"w","revision":1}]'));
      sockets.push(socket);
      if (sockets.length === order.sockets) void writeAll(sockets, order);
    });
  });
  await new Promise<void>((resolve) => server.listen(order.port, "127.0.0.1", resolve));
}

async function writeAll(sockets: readonly Socket[], { rate, seconds }: { readonly rate: number; readonly seconds: number }) {
  // Give the watchers time to see that all watches are open.
  await delay(500);
  const startMs = performance.now();
  for (let sent = 0; sent < rate * seconds; sent++) {
    await delay(startMs + (sent * 1000) / rate - performance.now());
    const entry = `"key":"bench/watch/1","value":${nowUs()},"contentType":"application/json","version":3,"createRevision":7,"modRevision":41`;
    const more = '"leaseId":null,"author":null,"comment":null,"updatedAt":"2026-11-21T08:00:00.000Z"';
    const batch = `{"revision":41,"wallTimeMs":1700000000000,"events":[{"kind":"configPut",${entry},${more}}]}`;
    const frame = textFrame(`42/watch,["watch:events",{"watchId":"w","batches":[${batch}]}]`);
    for (const socket of sockets) socket.write(frame);
  }
}

function textFrame(text: string): Buffer {
  const payload = Buffer.from(text);
  const header = payload.length > 125 ? [0x81, 126, payload.length >> 8, payload.length & 0xff] : [0x81, payload.length];
  return Buffer.concat([Buffer.from(header), payload]);
}

function reply(message: DeliveryReply): void {
  process.send?.(message);
}

function report(): void {
  const { user, system } = process.cpuUsage(cpuAtStart);
  const ended = [...new Set(watchers.flatMap((watcher) => (watcher.ended === null ? [] : [watcher.ended])))];
  const sorted = Float64Array.from(delaysMs).sort();
  reply({
    kind: "report",
    arrived: sorted.length,
    messages: watchers.reduce((sum, watcher) => sum + watcher.parts, 0),
    p50Ms: percentile(sorted, 0.5),
    p99Ms: percentile(sorted, 0.99),
    maxMs: percentile(sorted, 1),
    ended,
    cpuSeconds: (user + system) / 1e6,
  });
}

process.on("message", (order: DeliveryOrder) => {
  if (order.kind === "report") {
    report();
    return;
  }
  if (order.kind === "await") {
    awaited = order.arrived;
    if (delaysMs.length >= awaited) note(Buffer.alloc(0));
    return;
  }
  const work = order.kind === "watch" ? watch(order) : write(order);
  void work.then(() => {
    cpuAtStart = process.cpuUsage();
    reply({ kind: "ready" });
  });
});
process.on("disconnect", () => process.exit());
