import type { NodeId } from "../raft/types.ts";
import { type IdentityRecord, readIdentity, writeIdentity } from "../storage/identity-file.ts";
import { type PeerStart, readPeerStarts, writePeerStarts } from "../storage/peer-starts-file.ts";
import type { BackgroundWriter } from "../storage/sealed-file.ts";

/** The `IDENTITY` and `PEERS` files of a locked data directory. Each write is atomic, and durable when it returns. */
export interface FolderRecords {
  /** Undefined in a new directory. Throws StorageError if the file is corrupt or has an unsupported version. */
  readIdentity(): IdentityRecord | undefined;
  writeIdentity(identity: IdentityRecord): void;
  /** If the file is corrupt, `starts` is empty and `damaged` says why. Throws StorageError `unreadable`. */
  readPeerStarts(): { readonly starts: ReadonlyMap<NodeId, PeerStart>; readonly damaged: string | undefined };
  writePeerStarts(starts: ReadonlyMap<NodeId, PeerStart>): void;
}

/** The records in `directory`. With `writer`, writes do not block, and are durable only when its pending write resolves. */
export function recordsIn(directory: string, writer?: BackgroundWriter): FolderRecords {
  return {
    readIdentity: () => readIdentity(directory),
    writeIdentity: (identity) => writeIdentity(directory, identity, writer?.write),
    readPeerStarts: () => readPeerStarts(directory),
    writePeerStarts: (starts) => writePeerStarts(directory, starts, writer?.write),
  };
}
