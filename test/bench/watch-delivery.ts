/**
 * Measures the delay from the start of a put to its delivery at each of many watchers. The watchers
 * run in one separate, lightweight process. `--bare` measures the baseline without a cluster.
 */
import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { setTimeout as delay } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { at } from "../../src/base/at.ts";
import { freePorts } from "../cluster/ports.ts";
import { TestCluster } from "../cluster/test-cluster.ts";
import { type DeliveryOrder, type DeliveryReply, nowUs } from "./delivery-clock.ts";
import { HttpClient } from "./http-client.ts";
import { anonymousMib } from "./process-memory.ts";

/** The number of watchers, the change rate, and the source of the changes. */
export type WatchDeliveryOptions = {
  readonly watchers: number;
  /** Watches per watcher. */
  readonly each: number;
  readonly rate: number;
  readonly seconds: number;
  readonly nodes: number;
  readonly target?: readonly string[];
  readonly bare?: boolean;
  /** Puts the next change when every watcher has the last one, instead of at a rate. */
  readonly lockstep?: boolean;
  readonly json?: boolean;
};

type Report = Extract<DeliveryReply, { readonly kind: "report" }>;

const script = fileURLToPath(import.meta.url).replace(/watch-delivery\.(\w+)$/, "delivery-process.$1");
/** Time for the changes still in flight after the last put's response. */
const afterMs = 1_000;

/** Prints the delays and each process's CPU time. */
export async function runWatchDelivery(options: WatchDeliveryOptions): Promise<void> {
  const { watchers, each, rate, seconds } = options;
  const { heard, cpuSeconds, memory } = options.bare === true ? await bare(options) : await served(options);
  const nodesCpu = Object.values(cpuSeconds).reduce((sum, one) => sum + one, 0);
  const result = {
    command: "watch-delivery",
    bare: options.bare === true,
    watchers,
    rate,
    each,
    expected: watchers * each * rate * seconds,
    arrived: heard.arrived,
    messages: heard.messages,
    p50Ms: heard.p50Ms,
    p99Ms: heard.p99Ms,
    maxMs: heard.maxMs,
    ended: heard.ended,
    cpuSeconds: { ...cpuSeconds, watchers: heard.cpuSeconds },
    /** The nodes' CPU time per delivered message. */
    cpuUsPerMessage: Math.round((nodesCpu * 1e7) / heard.messages) / 10,
    ...memory,
  };
  process.stdout.write(`${JSON.stringify(result, null, options.json === true ? 0 : 2)}\n`);
}

type Measured = {
  readonly heard: Report;
  readonly cpuSeconds: Readonly<Record<string, number>>;
  readonly memory: { readonly kibPerWatch?: number };
};

async function served(options: WatchDeliveryOptions): Promise<Measured> {
  const { watchers, each, rate, seconds, target } = options;
  const started =
    target === undefined
      ? await TestCluster.start({
          nodes: options.nodes,
          environment: { KEYHOLD_LOG_LEVEL: "warn", KEYHOLD_WATCHES_MAX: String(watchers * each) },
        })
      : undefined;
  const nodes = started?.nodes ?? [];
  const urls = started?.urls ?? target ?? [];
  const clients = urls.map((url) => new HttpClient(url));
  const reader = startProcess();
  try {
    const mibOf = () => nodes.reduce((sum, node) => sum + anonymousMib(node), 0);
    const put = async (index: number): Promise<void> => {
      const call = { method: "PUT", path: `/v1/config/bench/watch/${index % 100}`, body: String(nowUs()) };
      const { status } = await at(clients, index % clients.length).send(call);
      if (status >= 300) throw new Error(`a put answered ${status}`);
    };
    for (let index = 0; index < 100; index++) await put(index);
    const mibBefore = mibOf();
    const ports = urls.map((url) => Number(new URL(url).port));
    await ask(reader, { kind: "watch", ports, watchers, each, prefix: "bench/watch/" });
    const kibPerWatch = Math.round(((mibOf() - mibBefore) * 1024 * 10) / (watchers * each)) / 10;
    const cpuBefore = nodes.map((node) => node.cpuSeconds());
    if (options.lockstep === true) {
      for (let index = 0; index < rate * seconds; index++) {
        await put(index);
        await ask(reader, { kind: "await", arrived: (index + 1) * watchers * each });
      }
    } else {
      await atRate(put, rate, seconds);
      await delay(afterMs);
    }
    const heard = (await ask(reader, { kind: "report" })) as Report;
    const cpuSeconds = Object.fromEntries(
      nodes.map((node, index) => [node.id, Math.round((node.cpuSeconds() - at(cpuBefore, index)) * 100) / 100]),
    );
    return { heard, cpuSeconds, memory: started === undefined ? {} : { kibPerWatch } };
  } finally {
    reader.kill();
    for (const client of clients) client.close();
    await started?.[Symbol.asyncDispose]();
  }
}

/** Starts `rate` puts a second in an open loop, and resolves when all have completed. */
async function atRate(put: (index: number) => Promise<void>, rate: number, seconds: number): Promise<void> {
  const puts: Promise<void>[] = [];
  const startMs = performance.now();
  for (let index = 0; index < rate * seconds; index++) {
    await delay(Math.max(0, startMs + (index * 1000) / rate - performance.now()));
    puts.push(put(index));
  }
  await Promise.all(puts);
}

async function bare({ watchers, rate, seconds, nodes }: WatchDeliveryOptions): Promise<Measured> {
  const ports = await freePorts(nodes);
  const writers = ports.map(startProcess);
  const reader = startProcess();
  try {
    const socketsOf = (index: number) => Math.floor(watchers / nodes) + (index < watchers % nodes ? 1 : 0);
    await Promise.all(
      writers.map((writer, index) =>
        ask(writer, { kind: "write", port: at(ports, index), sockets: socketsOf(index), rate, seconds }),
      ),
    );
    await ask(reader, { kind: "watch", ports, watchers, prefix: "" });
    await delay(seconds * 1000 + afterMs);
    const heard = (await ask(reader, { kind: "report" })) as Report;
    const reports = await Promise.all(writers.map((writer) => ask(writer, { kind: "report" })));
    const cpuSeconds = reports.map((report, index) => [`writer${index + 1}`, (report as Report).cpuSeconds]);
    return { heard, cpuSeconds: Object.fromEntries(cpuSeconds), memory: {} };
  } finally {
    for (const child of [...writers, reader]) child.kill();
  }
}

function startProcess(): ChildProcess {
  return fork(script, { stdio: ["ignore", "ignore", "inherit", "ipc"] });
}

async function ask(child: ChildProcess, order: DeliveryOrder): Promise<DeliveryReply> {
  const answered = once(child, "message");
  child.send(order);
  const ended = once(child, "exit").then(() => Promise.reject(new Error("a process of the measurement has ended")));
  const [reply] = (await Promise.race([answered, ended])) as [DeliveryReply];
  return reply;
}
