// Serializes a store as JSON Lines, in the schema `SnapshotLine`.
import { isUtf8 } from "node:buffer";
import type { SnapshotKey, SnapshotLine } from "../../../openapi/generated/types.ts";
import type { ConfigEntry, NodeStatus, SnapshotPage } from "../service/service.ts";
import { isoTime, leaseShape, lockShape } from "./shapes.ts";

/** `revision` applies to all later lines. */
export function headLine(
  status: Pick<
    NodeStatus,
    "storeId" | "clusterId" | "clusterVersion" | "migratedRevision" | "requires"
  > & {
    readonly nodeId: string;
  },
  revision: number,
  full?: { readonly rowFormat: number; readonly logIndex: number },
): string {
  const { storeId, clusterId, clusterVersion, nodeId, migratedRevision, requires } = status;
  const migrated = migratedRevision === undefined ? {} : { migratedRevision };
  return lineOf({
    kind: "keyhold",
    format: 1,
    storeId,
    clusterId,
    clusterVersion,
    revision,
    ...migrated,
    nodeId,
    requires,
    ...full,
  });
}

export function pageLines({
  locks,
  leases,
  config,
}: Pick<SnapshotPage, "locks" | "leases" | "config">): readonly string[] {
  return [
    ...locks.map((view) => lineOf({ kind: "lock", ...lockShape(view) })),
    ...leases.map((view) => lineOf({ kind: "lease", ...leaseShape(view) })),
    ...config.map((entry) => lineOf(keyShape(entry))),
  ];
}

export function endLine(end: { readonly lines: number; readonly sha256: string }): string {
  return lineOf({ kind: "end", ...end });
}

export function lineOf(line: SnapshotLine): string {
  return `${JSON.stringify(line)}\n`;
}

/**
 * JSON values are also embedded as strings, which preserves their bytes and keeps them on one line.
 */
export function keyShape({ key, record }: ConfigEntry): SnapshotKey {
  const {
    value,
    contentType,
    version,
    createRevision,
    modRevision,
    leaseId,
    author,
    comment,
    wallTimeMs,
    metadata,
  } = record;
  const bytes = Buffer.from(value.buffer, value.byteOffset, value.byteLength);
  const text = isUtf8(bytes)
    ? { value: bytes.toString("utf8") }
    : ({ value: bytes.toString("base64"), encoding: "base64" } as const);
  const revisions = { version, createRevision, modRevision };
  return {
    kind: "config",
    key,
    ...text,
    contentType,
    ...revisions,
    leaseId,
    author,
    comment,
    updatedAt: isoTime(wallTimeMs),
    ...(metadata && { metadata }),
  };
}
