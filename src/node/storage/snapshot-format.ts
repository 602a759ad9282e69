/** The chunks of a snapshot that one node sends to another, validated field by field. */
import {
  isNodeId,
  type MemberAddress,
  type Membership,
  type NodeId,
  type SnapshotMeta,
  toClusterTimeMs,
  toLogIndex,
  toTerm,
} from "../../core/raft/types.ts";

/**
 * Checks a SnapshotMeta that was decoded from anywhere; throws an Error that says what is wrong
 * with it.
 */
export function snapshotMeta(value: unknown): SnapshotMeta {
  const fields = record(value, "snapshot meta");
  return {
    lastIncludedIndex: toLogIndex(count(fields["lastIncludedIndex"], "index")),
    lastIncludedTerm: toTerm(count(fields["lastIncludedTerm"], "term")),
    clusterTimeMs: toClusterTimeMs(count(fields["clusterTimeMs"], "cluster time")),
    membership: parseMembership(fields["membership"]),
  };
}

/** Throws an Error that says what is wrong with it. */
export function parseMembership(value: unknown): Membership {
  const fields = record(value, "membership");
  const ids = (name: string): readonly NodeId[] => list(fields[name], name).map(nodeId);
  const addresses: Record<string, MemberAddress> = {};
  for (const [id, address] of Object.entries(record(fields["addresses"], "addresses"))) {
    const { peerUrl, apiUrl } = record(address, "address");
    addresses[nodeId(id)] = { peerUrl: text(peerUrl, "peerUrl"), apiUrl: text(apiUrl, "apiUrl") };
  }
  return {
    voters: ids("voters"),
    votersOutgoing: ids("votersOutgoing"),
    learners: ids("learners"),
    learnersNext: ids("learnersNext"),
    addresses,
    removed: ids("removed"),
  };
}

function check(condition: false, message: string): never;
function check(condition: boolean, message: string): asserts condition;
function check(condition: boolean, message: string): asserts condition {
  if (!condition) throw new Error(message);
}

function list(value: unknown, name: string): readonly unknown[] {
  check(Array.isArray(value), `${name} is not a list`);
  return value;
}

function record(value: unknown, name: string): Readonly<Record<string, unknown>> {
  check(
    typeof value === "object" && value !== null && !Array.isArray(value),
    `${name} is not a record`,
  );
  return value as Record<string, unknown>;
}

function text(value: unknown, name: string): string {
  check(typeof value === "string", `${name} is not text`);
  return value;
}

function count(value: unknown, name: string): number {
  check(
    typeof value === "number" && Number.isSafeInteger(value) && value >= 0,
    `${name} is not a count`,
  );
  return value;
}

function nodeId(value: unknown): NodeId {
  const id = text(value, "node id");
  check(isNodeId(id), `${JSON.stringify(id)} is not a node id`);
  return id;
}

/**
 * One chunk of a snapshot: the head describes it, then come rows, and the last chunk has their
 * number.
 */
export type SnapshotChunk =
  | {
      readonly kind: "head";
      readonly formatVersion: number;
      readonly clusterId: string;
      readonly meta: SnapshotMeta;
    }
  /**
   * Each record has a checksum but is not encrypted, because every data directory has its own keys.
   */
  | {
      readonly kind: "rows";
      readonly table: string;
      readonly rows: readonly (readonly [key: string, checksummed: Uint8Array])[];
    }
  | { readonly kind: "end"; readonly rows: number };

/** Checks a decoded chunk; throws an Error that says what is wrong with it. */
export function snapshotChunk(value: unknown): SnapshotChunk {
  const fields = record(value, "chunk");
  const kind = text(fields["kind"], "kind");
  switch (kind) {
    case "head":
      return {
        kind,
        formatVersion: count(fields["formatVersion"], "format version"),
        clusterId: text(fields["clusterId"], "cluster id"),
        meta: snapshotMeta(fields["meta"]),
      };
    case "rows":
      return {
        kind,
        table: text(fields["table"], "table"),
        rows: list(fields["rows"], "rows").map(snapshotRow),
      };
    case "end":
      return { kind, rows: count(fields["rows"], "rows") };
    default:
      return check(false, `unknown chunk ${kind}`);
  }
}

function snapshotRow(value: unknown): readonly [key: string, checksummed: Uint8Array] {
  const [key, checksummed] = list(value, "row");
  check(checksummed instanceof Uint8Array, "row is not bytes");
  return [text(key, "key"), checksummed];
}
