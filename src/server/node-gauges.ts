import type { MetricSource } from "../../api/metrics/registry.ts";
import type { KeyholdNode } from "../service/node.ts";
import type { LmdbStorage } from "../storage/lmdb-storage.ts";
import type { HttpTransport, PeerStats } from "../transport/transport.ts";
import type { ProtocolErrorLog } from "./protocol-errors.ts";

export type NodeGauge = MetricSource;

type MetricSources = {
  readonly service: KeyholdNode;
  readonly storage: LmdbStorage;
  readonly transport: HttpTransport;
  readonly protocolErrors: ProtocolErrorLog;
};

/** The metrics that a node adds to those of the API. Each is computed at scrape time. */
export function gaugesOf({ service, storage, transport, protocolErrors }: MetricSources): readonly NodeGauge[] {
  const peers = () => [...transport.stats().values()];
  return [
    { name: "keyhold_storage_bytes", value: () => storage.usage().bytes },
    { name: "keyhold_storage_used_bytes", value: () => storage.usage().usedBytes },
    { name: "keyhold_storage_bytes_max", value: () => storage.usage().mapBytes },
    { name: "keyhold_log_writes", value: () => service.inside.written.logWrites },
    { name: "keyhold_log_write_seconds", value: () => storage.logDiskMs / 1000 },
    { name: "keyhold_log_entries", value: () => service.inside.written.logEntries },
    { name: "keyhold_state_writes", value: () => service.inside.written.stateWrites },
    { name: "keyhold_state_rows", value: () => service.inside.written.stateRows },
    { name: "keyhold_peers_connected", value: () => count(peers(), "connected") },
    { name: "keyhold_peers_receiving", value: () => count(peers(), "receiving") },
    { name: "keyhold_peer_sent_bytes", value: () => sum(peers(), "sentBytes") },
    { name: "keyhold_peer_buffered_bytes", value: () => sum(peers(), "bufferedBytes") },
    { name: "keyhold_entries_skipped", value: () => service.skippedEntries },
    { name: "keyhold_peer_refused", value: () => transport.unauthenticatedCounts().refused },
    { name: "keyhold_peer_crowded_out", value: () => transport.unauthenticatedCounts().closed },
    { name: "keyhold_peer_messages_refused", value: protocolErrors.rejectedCount },
    { name: "keyhold_peer_dropped_frames", value: () => sum(peers(), "droppedFrames") },
  ];
}

function count(peers: readonly PeerStats[], is: "connected" | "receiving"): number {
  return peers.filter((peer) => peer[is]).length;
}

function sum(peers: readonly PeerStats[], of: "sentBytes" | "bufferedBytes" | "droppedFrames"): number {
  return peers.reduce((total, peer) => total + peer[of], 0);
}
