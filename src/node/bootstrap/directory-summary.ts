import { own } from "../../core/base/objects.ts";
import type { MemberAddress } from "../../core/raft/types.ts";
import { readIdentity } from "../storage/identity-file.ts";

/**
 * `nodes` is the number of initial members. `address` is this node's initial address, once the
 * cluster has formed.
 */
export type DirectorySummary = {
  readonly nodeId: string;
  readonly nodes: number;
  readonly address: MemberAddress | undefined;
};

/**
 * Reads `IDENTITY` without opening the state. Returns undefined for a new or permanently rejected
 * directory. Throws StorageError if the file is corrupt or has an unsupported version.
 */
export function readDirectorySummary(directory: string): DirectorySummary | undefined {
  const identity = readIdentity(directory);
  if (identity === undefined) return undefined;
  const { nodeId, standing } = identity;
  if (standing.kind === "locked")
    return { nodeId, nodes: Object.keys(standing.set).length, address: undefined };
  if (standing.kind !== "established") return undefined;
  return {
    nodeId,
    nodes: standing.genesis.voters.length,
    address: own(standing.genesis.addresses, nodeId),
  };
}
