import { type CommittedFact, countFacts } from "./checks/committed-log.ts";
import type { Records } from "./clients/records.ts";
import type { WatchClient } from "./clients/watcher.ts";
import type { Cluster } from "./world/cluster.ts";

type Counts = Readonly<Record<string, number>>;

/** Sums a run's counters by name, for the totals of a batch. */
export function countsOf(run: {
  /** The original cluster and each re-created one. They share the client port. */
  readonly clusters: readonly Cluster[];
  readonly watchers: readonly WatchClient[];
  readonly records: Records;
  readonly sdk: Counts;
  readonly witness: Counts;
  readonly facts: readonly CommittedFact[];
  readonly recreationCounts: Counts;
  readonly audits: readonly Counts[];
}): Counts {
  const counts: Record<string, number> = {};
  const add = (more: Counts, prefix = ""): void => {
    for (const [name, count] of Object.entries(more))
      counts[prefix + name] = (counts[prefix + name] ?? 0) + count;
  };
  for (const cluster of run.clusters) {
    const {
      operators,
      directoryFaults,
      nonMembers,
      targetedFaults,
      staleNodes,
      invariants,
      network,
      faultyPeers,
      bulkWriters,
      calls,
    } = cluster;
    const parts = [
      cluster,
      cluster.threads,
      cluster.divergence,
      cluster.halfBroken,
      calls.link,
      calls.streams,
      operators,
      directoryFaults,
      nonMembers,
      faultyPeers,
      bulkWriters,
      targetedFaults,
      staleNodes,
      invariants,
      network,
    ];
    for (const part of parts) add(part.counts);
    for (const node of cluster.nodes) {
      add(node.counts);
      add(node.disk.counts, "disk.");
    }
    add({ committed: invariants.committedIndex });
  }
  for (const cluster of run.clusters.slice(0, 1)) add(cluster.clients.counts);
  for (const watcher of run.watchers) add(watcher.counts, "watch.");
  add(run.sdk, "sdk.");
  add(run.witness, "witness.");
  add(countFacts(run.facts));
  add(run.recreationCounts);
  for (const audits of run.audits) add(audits);
  const { operations, locks, reads, routes } = run.records;
  for (const { request, status } of routes) add({ [`${request.kind}.${status}`]: 1 }, "route.");
  add({
    operations: operations.length,
    unknownOperations: operations.filter((operation) => operation.output.kind === "unknown").length,
    mismatches: operations.filter((operation) => operation.output.kind === "mismatch").length,
    staleReads: reads.filter(({ stale }) => stale).length,
    grants: locks.filter((event) => event.kind === "granted").length,
    grantsAfterWait: locks.filter((event) => event.kind === "granted" && event.waited).length,
    renewals: locks.filter((event) => event.kind === "renewed").length,
    fencedOff: locks.filter((event) => event.kind === "resourceWrite" && !event.accepted).length,
  });
  return counts;
}
