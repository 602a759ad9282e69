/** Measures the costs that a cluster has all day: when idle, for idle leases, and large values. */
import { readdirSync, readFileSync } from "node:fs";
import { setTimeout as delay } from "node:timers/promises";
import { at } from "../../../src/core/base/assert.ts";
import { cpuClockOf } from "../cpu-clock.ts";
import { HttpClient } from "../http-client.ts";
import { expectOk } from "../work.ts";
import { EtcdClient } from "./etcd-client.ts";
import { GrpcClient, type Stream } from "./grpc-client.ts";
import { largeWriter } from "./large-writes.ts";
import { Decoded, encode } from "./protobuf.ts";
import type { Measured } from "./rows.ts";
import type { System } from "./systems.ts";

/** Totals of all nodes since they started. A wake-up is a voluntary context switch. */
type Usage = Record<"seconds" | "cpuSeconds" | "wakeUps" | "writtenBytes" | "residentKib", number>;

function usageOf({ nodes }: System): Usage {
  const cpuSeconds = cpuClockOf(nodes.map((node) => node.processId()))();
  const usage = { cpuSeconds, wakeUps: 0, writtenBytes: 0, residentKib: 0 };
  for (const node of nodes) {
    const field = (file: string, pattern: RegExp) =>
      Number(pattern.exec(readFileSync(`/proc/${node.processId()}/${file}`, "utf8"))?.[1]);
    for (const thread of readdirSync(`/proc/${node.processId()}/task`))
      usage.wakeUps += field(`task/${thread}/status`, /^voluntary_ctxt_switches:\s+(\d+)/m);
    usage.writtenBytes += field("io", /^write_bytes: (\d+)/m);
    usage.residentKib += field("status", /^VmRSS:\s+(\d+)/m);
  }
  return { ...usage, seconds: performance.now() / 1000 };
}

/** Waits for `seconds`, and returns what the average node used meanwhile. */
async function usageDuring(system: System, seconds: number) {
  const before = usageOf(system);
  await delay(seconds * 1000);
  const after = usageOf(system);
  const perSecond = (name: keyof Usage) =>
    (after[name] - before[name]) / (after.seconds - before.seconds) / system.nodes.length;
  return {
    corePercent: 100 * perSecond("cpuSeconds"),
    wakeUpsPerSecond: perSecond("wakeUps"),
    diskMbPerSecond: perSecond("writtenBytes") / 1e6,
    memoryMib: after.residentKib / 1024 / system.nodes.length,
  };
}

/** `settleSeconds` lets the activity after a start finish. */
export async function measureIdle(
  system: System,
  { seconds, settleSeconds }: { readonly seconds: number; readonly settleSeconds: number },
): Promise<Measured> {
  await delay(settleSeconds * 1000);
  const { corePercent, wakeUpsPerSecond, memoryMib } = await usageDuring(system, seconds);
  return { corePercent, wakeUpsPerSecond, memoryMib };
}

const writers = 8;
const warmupSeconds = 3;

/** Puts values of `bytes`, each writer to its own key. The writers are spread over the nodes. */
export async function measureLargeValues(
  system: System,
  { bytes, seconds }: { readonly bytes: number; readonly seconds: number },
): Promise<Measured> {
  const value = "x".repeat(bytes);
  const puts = { written: 0, errors: 0, isOver: false };
  const writing = Array.from({ length: writers }, async (_, writer) => {
    const client = largeWriter(system.name, at(system.urls, writer % system.urls.length));
    while (!puts.isOver) {
      const [put] = await Promise.allSettled([client.put(`large/${writer}`, value)]);
      puts[put.status === "fulfilled" ? "written" : "errors"] += 1;
    }
    client.close();
  });
  await delay(warmupSeconds * 1000);

  puts.written = 0;
  const { corePercent, diskMbPerSecond } = await usageDuring(system, seconds);
  const valueMbPerSecond = (puts.written * bytes) / 1e6 / seconds;
  puts.isOver = true;
  await Promise.all(writing);
  return {
    valueMbPerSecond,
    cpuMsPerMb: (10 * corePercent) / valueMbPerSecond,
    bytesPerByte: diskMbPerSecond / valueMbPerSecond,
    errors: puts.errors,
  };
}

const leaseCount = 10_000;
const ttlSeconds = 10;
/** Each lease is renewed three times in a TTL, as both systems' clients do, in one of the groups. */
const groupCount = 100;
/** The grants reach the disk with the next two checkpoints, which the measurement leaves out. */
const leaseSettleSeconds = 65;
/** Checkpoints are 30 seconds apart, and a node preallocates a log segment every few minutes. */
const leaseSeconds = 300;

/** Grants and renews leases. A renewal that fails or finds its lease gone calls `onError`. */
type LeaseClient<Id> = {
  readonly grant: () => Promise<Id>;
  readonly renew: (ids: readonly Id[]) => void;
  readonly close: () => void;
};

/** Keeps 10,000 leases without keys alive, through the leader. */
export async function measureIdleLeases(system: System): Promise<Measured> {
  const { url } = await system.leader();
  let errors = 0;
  const onError = () => {
    errors += 1;
  };
  const measure = () => usageDuring(system, leaseSeconds);
  const { corePercent, diskMbPerSecond } =
    system.name === "etcd"
      ? await withLeases(etcdLeases(url, onError), measure)
      : await withLeases(keyholdLeases(url, onError), measure);
  return { corePercent, diskMbPerSecond, errors };
}

async function withLeases<Id, Result>(
  client: LeaseClient<Id>,
  measure: () => Promise<Result>,
): Promise<Result> {
  const groups: Id[][] = Array.from({ length: groupCount }, () => []);
  const periodMs = (ttlSeconds * 1000) / 3 / groupCount;
  const startedMs = performance.now();
  let renewed = 0;
  const timer = setInterval(() => {
    // A late timer catches up, so that both systems get the same number of renewals.
    for (; renewed < (performance.now() - startedMs) / periodMs; renewed += 1) {
      const group = at(groups, renewed % groupCount);
      if (group.length > 0) client.renew(group);
    }
  }, periodMs);
  try {
    await Promise.all(
      groups.map(async (group) => {
        while (group.length < leaseCount / groupCount) group.push(await client.grant());
      }),
    );
    await delay(leaseSettleSeconds * 1000);
    return await measure();
  } finally {
    clearInterval(timer);
    client.close();
  }
}

function keyholdLeases(url: string, onError: () => void): LeaseClient<string> {
  const http = new HttpClient(url);
  const post = async (path: string, request: object) =>
    (await expectOk(http, { method: "POST", path, body: JSON.stringify(request) })).body;
  return {
    grant: async () => JSON.parse(await post("/v1/leases", { ttlMs: ttlSeconds * 1000 })).leaseId,
    renew: (leaseIds) =>
      void post("/v1/keepalive", { leaseIds }).then((body) => {
        if (body.includes('"ttlMs":null')) onError();
      }, onError),
    close: () => http.close(),
  };
}

/** All renewals share one stream, as in etcd's own client. */
function etcdLeases(url: string, onError: () => void): LeaseClient<number> {
  const client = new EtcdClient(url);
  const grpc = new GrpcClient(url);
  const events = {
    onMessage: (response: Buffer) => {
      if (new Decoded(response).number(3) === 0) onError();
    },
    onEnd: onError,
  };
  let stream: Stream | undefined;
  return {
    grant: () => client.grant(ttlSeconds),
    renew: (ids) => {
      for (const id of ids) {
        if (stream !== undefined) stream.send(encode([1, id]));
        else stream = grpc.stream("/etcdserverpb.Lease/LeaseKeepAlive", encode([1, id]), events);
      }
    },
    close: () => {
      stream?.end();
      client.close();
      grpc.close();
    },
  };
}
