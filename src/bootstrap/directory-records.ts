import type { NodeId } from "../raft/types.ts";
import type { BackgroundWriter } from "../storage/checksummed-file.ts";
import { type IdentityRecord, readIdentity, writeIdentity } from "../storage/identity-file.ts";
import { type PeerRecord, readPeersFile, writePeersFile } from "../storage/peers-file.ts";

/** The `IDENTITY` and `PEERS` files of a locked data directory. Each write is atomic, and durable when it returns. */
export interface DirectoryRecords {
  /** Undefined in a new directory. Throws StorageError if the file is corrupt or has an unsupported version. */
  readIdentity(): IdentityRecord | undefined;
  writeIdentity(identity: IdentityRecord): void;
  /** If the file is corrupt, `starts` is empty and `damaged` says why. Throws StorageError `unreadable`. */
  readPeers(): { readonly starts: ReadonlyMap<NodeId, PeerRecord>; readonly damaged: string | undefined };
  writePeers(starts: ReadonlyMap<NodeId, PeerRecord>): void;
}

/** The records in `directory`. With `writer`, writes do not block, and are durable only when its pending write resolves. */
export function recordsIn(directory: string, writer?: BackgroundWriter): DirectoryRecords {
  return {
    readIdentity: () => readIdentity(directory),
    writeIdentity: (identity) => writeIdentity(directory, identity, writer?.write),
    readPeers: () => readPeersFile(directory),
    writePeers: (starts) => writePeersFile(directory, starts, writer?.write),
  };
}
