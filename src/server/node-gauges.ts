import type { MetricSource } from "../../api/metrics/registry.ts";
import type { RaftView } from "../core/raft/index.ts";
import type { KeyholdNode } from "../core/service/node.ts";
import type { LmdbStorage } from "../node/storage/lmdb-storage.ts";
import type { HttpTransport, PeerStats } from "../node/transport/transport.ts";
import type { ProtocolErrorLog } from "./protocol-errors.ts";

export type NodeGauge = MetricSource;

type MetricSources = {
  readonly service: KeyholdNode;
  readonly storage: LmdbStorage;
  readonly transport: HttpTransport;
  readonly protocolErrors: ProtocolErrorLog;
};

/** The metrics that a node adds to those of the API. Each is computed at scrape time. */
export function gaugesOf({
  service,
  storage,
  transport,
  protocolErrors,
}: MetricSources): readonly NodeGauge[] {
  const peers = () => [...transport.stats().values()];
  const { activity } = service;
  const failures = () =>
    Object.entries(activity.proposalFailures).map(([kind, value]) => ({
      labels: { reason: snakeCase(kind) },
      value,
    }));
  return [
    { name: "keyhold_raft_leader_changes_total", value: () => activity.leaderChanges },
    { name: "keyhold_proposals_total", value: () => activity.proposals },
    { name: "keyhold_proposal_failures_total", value: failures },
    { name: "keyhold_commit_duration_seconds", value: () => activity.commitSeconds },
    { name: "keyhold_lock_grants_total", value: () => activity.lockGrants },
    { name: "keyhold_lock_wait_duration_seconds", value: () => activity.lockWaitSeconds },
    { name: "keyhold_lock_wait_timeouts_total", value: () => activity.lockWaitTimeouts },
    { name: "keyhold_lease_expirations_total", value: () => activity.leaseExpiries },
    { name: "keyhold_state_checks_total", value: () => service.completedStateChecks },
    { name: "keyhold_state_repairs_total", value: () => service.inside.repairs },
    { name: "keyhold_keys", value: () => storage.rowCount("config") },
    { name: "keyhold_locks", value: () => storage.rowCount("locks") },
    { name: "keyhold_lock_waiters", value: () => storage.rowCount("waiters") },
    { name: "keyhold_leases", value: () => storage.rowCount("leases") },
    { name: "keyhold_tokens_expiring", value: () => service.expiringTokens().length },
    { name: "keyhold_log_fsync_duration_seconds", value: () => storage.logWriteSeconds },
    { name: "keyhold_storage_bytes", value: () => storage.usage().bytes },
    { name: "keyhold_storage_used_bytes", value: () => storage.usage().usedBytes },
    { name: "keyhold_storage_bytes_max", value: () => storage.usage().mapBytes },
    { name: "keyhold_log_writes_total", value: () => service.inside.written.logWrites },
    { name: "keyhold_log_write_seconds_total", value: () => storage.logWriteSeconds.read().sum },
    { name: "keyhold_log_entries_total", value: () => service.inside.written.logEntries },
    { name: "keyhold_state_writes_total", value: () => service.inside.written.checkpoints },
    { name: "keyhold_state_rows_total", value: () => service.inside.written.checkpointRows },
    { name: "keyhold_peers_connected", value: () => count(peers(), "connected") },
    { name: "keyhold_foreign_peers", value: () => transport.foreignPeers().length },
    { name: "keyhold_peers_receiving", value: () => count(peers(), "receiving") },
    { name: "keyhold_peer_round_trip_seconds", value: () => roundTrips(service.inside.raft) },
    { name: "keyhold_peer_sent_bytes_total", value: () => sum(peers(), "sentBytes") },
    { name: "keyhold_peer_buffered_bytes", value: () => sum(peers(), "bufferedBytes") },
    { name: "keyhold_entries_skipped_total", value: () => service.skippedEntries },
    { name: "keyhold_peer_refused_total", value: () => transport.unauthenticatedCounts().refused },
    {
      name: "keyhold_peer_crowded_out_total",
      value: () => transport.unauthenticatedCounts().closed,
    },
    { name: "keyhold_peer_messages_refused_total", value: protocolErrors.rejectedCount },
    { name: "keyhold_peer_dropped_frames_total", value: () => sum(peers(), "droppedFrames") },
  ];
}

/** A silent peer is left out, because its last measurement would look healthy. */
function roundTrips(raft: RaftView): { labels: { peer: string }; value: number }[] {
  return raft
    .progress()
    .flatMap(({ id, roundTripMs, silentTicks }) =>
      roundTripMs === null || (silentTicks ?? Infinity) > raft.options.electionTicks
        ? []
        : [{ labels: { peer: id }, value: roundTripMs / 1000 }],
    );
}

/** The spelling of error codes in the API. */
function snakeCase(name: string): string {
  return name.replaceAll(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
}

function count(peers: readonly PeerStats[], is: "connected" | "receiving"): number {
  return peers.filter((peer) => peer[is]).length;
}

function sum(
  peers: readonly PeerStats[],
  of: "sentBytes" | "bufferedBytes" | "droppedFrames",
): number {
  return peers.reduce((total, peer) => total + peer[of], 0);
}
