/**
 * This file saves, checks and restores snapshots for `keyhold snapshot`.
 */

import { type FileHandle, open, rename, rm } from "node:fs/promises";
import { dirname } from "node:path";
import type { SnapshotKey } from "../../openapi/client/index.ts";
import { ClockBehind, FolderExists, restoreCluster, type SavedEntry } from "../bootstrap/restore.ts";
import { parseMembers } from "../config/config.ts";
import { options } from "../config/options.ts";
import { encryptStream } from "../security/encryption/encrypted-stream.ts";
import type { Keyring } from "../security/encryption/keyring.ts";
import { onCluster, setExit } from "./cluster/on-cluster.ts";
import { tlsOf } from "./cluster/open-client.ts";
import { fetchSnapshot } from "./cluster/snapshot-answer.ts";
import { BadSnapshot, type Contents, readSnapshot, type SnapshotReader } from "./documents/snapshot.ts";
import { contentOf, masterKeysOf } from "./snapshot-file.ts";
import type { KeyFlags, RestoreFlags } from "./snapshot-verb.ts";
import type { Exit } from "./terminal/exit-codes.ts";
import { fail, failWith, say } from "./terminal/messages.ts";
import { writeLines } from "./terminal/output.ts";

type SaveFlags = KeyFlags & { readonly stale?: true; readonly timeout: number };

/** `keyhold snapshot save`: checked on the way, and under its name only once it is complete and on disk. */
export const save = onCluster<SaveFlags, [string]>(async ({ place, flags }, file) => {
  const tls = tlsOf(place);
  if (!tls.ok) return fail("usage", tls.error);
  const keys = masterKeysOf(flags);
  if (!keys.ok) return fail("usage", keys.error);
  const answer = await fetchSnapshot(place, {
    isStale: flags.stale === true,
    timeoutMs: flags.timeout,
    tls: tls.value,
  });
  if (!answer.ok) return failWith("snapshot download", answer.error);
  const draft = `${file}.${process.pid}.part`;
  let handle: FileHandle | undefined;
  try {
    handle = await open(draft, "wx", 0o600);
    const reader = readSnapshot();
    const pieces = shownTo(reader, piecesOf(answer.value));
    for await (const piece of keys.value === undefined ? pieces : encryptStream(pieces, keys.value))
      await handle.writeFile(piece);
    const contents = reader.end();
    await handle.sync();
    await handle.close();
    await rename(draft, file);
    await syncFolder(dirname(file));
    say(
      `${file}: ${sentenceOf(contents)} ${keys.value === undefined ? "Not encrypted" : `Encrypted with key ${keys.value.keyId}`}.`,
    );
    return "ok";
  } catch (error) {
    await handle?.close().catch(() => undefined);
    await rm(draft, { force: true }).catch(() => undefined);
    if (error instanceof BrokenOff || error instanceof BadSnapshot) {
      const why =
        "the node closed the connection or went down; check its log. A busy cluster drops snapshot downloads that are too slow";
      return fail("unavailable", `no snapshot was saved: the download ${error.message}; ${why}`);
    }
    return fail("noRoom", `no snapshot was saved: cannot write ${file}: ${reasonOf(error)}`);
  }
});

/** `keyhold snapshot inspect`. */
export async function inspect(file: string, flags: KeyFlags): Promise<void> {
  const keys = masterKeysOf(flags);
  if (!keys.ok) return setExit(fail("usage", keys.error));
  const contents = await checked(file, keys.value);
  if (contents === undefined) return;
  const { head, leasedKeys, heldLocks, leases, lastWriteAt } = contents;
  writeLines([
    `${file}: complete, checksum verified`,
    `  store      ${head.storeId} of cluster ${head.clusterId}, cluster version ${head.clusterVersion}`,
    `  revision   ${head.revision}, taken from ${head.nodeId}`,
    `  keys       ${contents.keys}${leasedKeys === 0 ? "" : `, ${leasedKeys} attached to a lease`}; ${contents.valueBytes} bytes of values`,
    `  last write ${lastWriteAt ?? "none"}`,
    `  locks      ${heldLocks} held; ${leases} ${leases === 1 ? "lease" : "leases"}`,
  ]);
}

/** `keyhold snapshot restore`. */
export async function restore(file: string, flags: RestoreFlags): Promise<void> {
  const members = parseMembers(flags.members);
  if (!members.ok) return setExit(fail("usage", `--members: ${members.error}`));
  const keys = masterKeysOf(flags);
  if (!keys.ok) return setExit(fail("usage", keys.error));
  // Before anything is made: a damage is often at the end.
  const contents = await checked(file, keys.value);
  if (contents === undefined) return;
  try {
    const { head, leasedKeys, valueBytes } = contents;
    const made = await restoreCluster(
      { ...head, entries: () => entriesIn(file, keys.value) },
      {
        directory: flags.to,
        clusterName: flags.clusterName,
        members: members.value,
        masterKeys: keys.value,
        wallTimeMs: Date.now(),
        // Rows take more room than values; address space costs nothing.
        mapSizeBytes: Math.max(options.mapBytesMax.default, 4 * valueBytes),
        logSegmentBytes: options.logSegmentBytes.default,
      },
    );
    writeLines(made.folders);
    const left = leasedKeys === 0 ? "" : `; skipped ${keysOf(leasedKeys)} attached to a lease`;
    say(
      `Restored ${keysOf(contents.keys - leasedKeys)} as store ${made.storeId}, revision ${made.revision}${left}. Move each data directory to its node's machine, ` +
        "then start all nodes. Never start two copies of one directory.",
    );
  } catch (error) {
    setExit(restoreFailure(file, error));
  }
}

function restoreFailure(file: string, error: unknown): Exit {
  if (error instanceof FolderExists)
    return fail("usage", `nothing was restored: ${error.message}. Choose another directory with --to`);
  if (error instanceof BadSnapshot) return fail("usage", `nothing was restored: ${file} ${error.message}`);
  if (error instanceof ClockBehind) return fail("usage", `nothing was restored: ${error.message}. Correct this machine's clock`);
  return fail("noRoom", `nothing was restored: ${reasonOf(error)}`);
}

/** What is in a file; undefined, and said, when it is not a whole snapshot. */
async function checked(file: string, masterKeys: Keyring | undefined): Promise<Contents | undefined> {
  try {
    const reader = readSnapshot();
    const warn = () => masterKeys && say(`${file} is not encrypted, so the encryption key cannot verify its origin.`);
    for await (const piece of contentOf(file, masterKeys, warn)) reader.take(piece);
    return reader.end();
  } catch (error) {
    const what = error instanceof BadSnapshot ? `${file} ${error.message}` : `cannot read ${file}: ${reasonOf(error)}`;
    setExit(fail("usage", what));
    return undefined;
  }
}

/** The keys that a new cluster begins with: those of leases ended with the old one. */
async function* entriesIn(file: string, masterKeys: Keyring | undefined): AsyncIterable<readonly SavedEntry[]> {
  const reader = readSnapshot();
  for await (const piece of contentOf(file, masterKeys)) {
    yield reader
      .take(piece)
      .filter(({ leaseId }) => leaseId === null)
      .map(entryOf);
  }
  reader.end();
}

function entryOf(line: SnapshotKey): SavedEntry {
  const { key, contentType, version, createRevision, modRevision, author, comment } = line;
  const value = Buffer.from(line.value, line.encoding ?? "utf8");
  const wallTimeMs = Date.parse(line.updatedAt);
  return { key, value, contentType, version, createRevision, modRevision, author, comment, wallTimeMs };
}

/** The connection ended before the answer did. */
class BrokenOff extends Error {
  override readonly name = "BrokenOff";
}

async function* piecesOf(body: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  try {
    yield* body;
  } catch (cause) {
    throw new BrokenOff("is incomplete", { cause });
  }
}

async function* shownTo(reader: SnapshotReader, pieces: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  for await (const piece of pieces) {
    reader.take(piece);
    yield piece;
  }
}

function sentenceOf({ head, keys, heldLocks }: Contents): string {
  return `revision ${head.revision}, ${keysOf(keys)}, ${heldLocks} held ${heldLocks === 1 ? "lock" : "locks"}.`;
}

function keysOf(count: number): string {
  return count === 1 ? "1 key" : `${count} keys`;
}

function reasonOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/** A new name is durable only when its folder is synced. */
async function syncFolder(path: string): Promise<void> {
  const folder = await open(path, "r");
  try {
    await folder.sync();
  } finally {
    await folder.close();
  }
}
