import type { CommandBody } from "../../../src/core/machine/command.ts";
import { readMeta } from "../../../src/core/machine/state/meta.ts";
import { requestShareBytes } from "../../../src/core/machine/state/usage.ts";
import type { Cluster } from "../world/cluster.ts";
import { isFull } from "./bulk-writers.ts";
import type { KeyOperation } from "./history.ts";

type Put = Extract<CommandBody, { readonly kind: "configPut" }>;

/**
 * Writes that must succeed soon, which show that part of the cluster is available. If the quota is
 * full, space is freed first, as an operator would.
 */
export class ProbeWrites {
  readonly #record: (operation: KeyOperation) => void;
  #count = 0;

  /** `record` gets the writes to the keys of the workloads, whose history must be complete. */
  constructor(record: (operation: KeyOperation) => void = () => {}) {
    this.#record = record;
  }

  /**
   * Writes through random nodes of `core` until one write is acknowledged, or `attemptsMax` have
   * failed. The returned function reports whether one was.
   */
  write(cluster: Cluster, core: ReadonlySet<number>, attemptsMax = Infinity): () => boolean {
    const { clients, streams, electionMs, bulkWriters } = cluster;
    let written = false;
    const nodes = [...core];
    let attempts = 0;
    let rejections = 0;
    const write = (): void => {
      if (attempts++ >= attemptsMax) return;
      const node = streams.checks.pick(nodes);
      const mark = markOf(`mark${++this.#count}`);
      const value = `m${this.#count}`;
      const shrinking = rejections >= 2 ? shrinkingPut(cluster, value) : undefined;
      const body = shrinking ?? ((rejections >= 2 && putOverSample(cluster, value)) || mark);
      if (shrinking !== undefined)
        this.#record({
          client: -1,
          key: body.key,
          input: { kind: "put", value, expectation: { kind: "none" } },
          calledAt: cluster.scheduler.nowMs,
          output: { kind: "unknown" },
          returnedAt: Number.POSITIVE_INFINITY,
        });
      clients.execute<"configPut">(
        body,
        { node, requestId: null, timeoutMs: 2 * electionMs },
        (answer) => {
          if (isFull(answer)) rejections++;
          if (answer.kind === "ok" || (isFull(answer) && isFullOfRequests(cluster))) written = true;
          else if (isFull(answer)) bulkWriters.freeSpace(node, write);
          else clients.after(10, write);
        },
      );
    };
    write();
    return () => written;
  }
}

/**
 * Whether remembered requests alone fill the quota, so that no delete helps. A rejection is
 * committed too, so it then shows that the cluster is available. Only the simulator's tiny quotas
 * allow this: the smallest real quota holds all requests (`quota.test.ts`).
 */
function isFullOfRequests(cluster: Cluster): boolean {
  const tables = cluster.leader()?.process?.service.inside.tables;
  if (tables === undefined) return false;
  const { requestFirst, requestNext, quotaBytes } = readMeta(tables);
  return (requestNext - requestFirst) * requestShareBytes > 0.95 * quotaBytes;
}

/**
 * Requests and audit records together can fill a tiny quota too. A full store must still take a put
 * that does not enlarge its key, so this writes a short text to a key of the workloads.
 */
function shrinkingPut(cluster: Cluster, text: string): Put | undefined {
  const tables = cluster.leader()?.process?.service.inside.tables;
  for (const [key] of tables?.range("config", { from: "k0", limit: 1 }) ?? [])
    if (/^k\d+$/.test(key)) return { ...markOf(text), key };
  return undefined;
}

/** The large values of an approved sample request can fill a tiny quota, and no workload deletes them. */
function putOverSample(cluster: Cluster, text: string): Put | undefined {
  const tables = cluster.leader()?.process?.service.inside.tables;
  if (tables === undefined) return undefined;
  const { quotaBytes } = readMeta(tables);
  for (const [key, { value }] of tables.range("config", { from: "requested/", limit: 1_000 }))
    if (key.includes("/sample-") && value.length > quotaBytes / 4) return { ...markOf(text), key };
  return undefined;
}

function markOf(text: string): Put {
  const value = new TextEncoder().encode(text);
  const rest = { contentType: "text/plain", leaseId: null, author: null, comment: null };
  return { kind: "configPut", key: "mark", value, precondition: { kind: "none" }, ...rest };
}
