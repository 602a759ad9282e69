import { type FileHandle, open, rename, rm } from "node:fs/promises";
import { dirname } from "node:path";
import type { SnapshotKey } from "../../../openapi/client/index.ts";
import { ClockBehind, FolderExists, restoreCluster, type SavedEntry } from "../../bootstrap/restore.ts";
import { parseMembers } from "../../config/config.ts";
import { options } from "../../config/options.ts";
import { encryptStream } from "../../security/encryption/encrypted-stream.ts";
import type { Keyring } from "../../security/encryption/keyring.ts";
import { tlsOf } from "../cluster/connection.ts";
import { onCluster, setExit } from "../cluster/session.ts";
import type { Exit } from "../terminal/exit-codes.ts";
import { fail, failWith, reasonOf, say } from "../terminal/messages.ts";
import { writeLines } from "../terminal/output.ts";
import { plural } from "../terminal/text.ts";
import { fetchSnapshot } from "./download.ts";
import type { KeyFlags } from "./file.ts";
import { contentOf, masterKeysOf } from "./file.ts";
import { type Contents, InvalidSnapshot, readSnapshot, type SnapshotReader } from "./reader.ts";

export type RestoreFlags = KeyFlags & {
  readonly to: string;
  readonly members: string;
  readonly clusterName: string;
};

type SaveFlags = KeyFlags & { readonly stale?: true; readonly timeout: number };

/** Verifies the snapshot while downloading it, and gives the file its name only once it is complete and synced. */
export const save = onCluster<SaveFlags, [string]>(async ({ connection, flags }, file) => {
  const tls = tlsOf(connection);
  if (!tls.ok) return fail("usage", tls.error);
  const keys = masterKeysOf(flags);
  if (!keys.ok) return fail("usage", keys.error);
  const download = await fetchSnapshot(connection, {
    isStale: flags.stale === true,
    timeoutMs: flags.timeout,
    tls: tls.value,
  });
  if (!download.ok) return failWith("snapshot download", download.error);
  const draft = `${file}.${process.pid}.part`;
  let handle: FileHandle | undefined;
  try {
    handle = await open(draft, "wx", 0o600);
    const reader = readSnapshot();
    const chunks = verifiedBy(reader, chunksOf(download.value));
    for await (const chunk of keys.value === undefined ? chunks : encryptStream(chunks, keys.value))
      await handle.writeFile(chunk);
    const contents = reader.end();
    await handle.sync();
    await handle.close();
    await rename(draft, file);
    await syncDirectory(dirname(file));
    say(
      `${file}: ${summaryOf(contents)} ${keys.value === undefined ? "Not encrypted" : `Encrypted with key ${keys.value.keyId}`}.`,
    );
    return "ok";
  } catch (error) {
    await handle?.close().catch(() => undefined);
    await rm(draft, { force: true }).catch(() => undefined);
    if (error instanceof DownloadInterrupted || error instanceof InvalidSnapshot) {
      const why =
        "the node closed the connection or went down; check its log. A busy cluster drops snapshot downloads that are too slow";
      return fail("unavailable", `no snapshot was saved: the download ${error.message}; ${why}`);
    }
    return fail("cannotWrite", `no snapshot was saved: cannot write ${file}: ${reasonOf(error)}`);
  }
});

export async function inspect(file: string, flags: KeyFlags): Promise<void> {
  const keys = masterKeysOf(flags);
  if (!keys.ok) return setExit(fail("usage", keys.error));
  const contents = await verifyFile(file, keys.value);
  if (contents === undefined) return;
  const { head, leasedKeys, heldLocks, leases, lastWriteAt } = contents;
  writeLines([
    `${file}: complete, checksum verified`,
    `  store      ${head.storeId} of cluster ${head.clusterId}, cluster version ${head.clusterVersion}`,
    `  revision   ${head.revision}, taken from ${head.nodeId}`,
    `  keys       ${contents.keys}${leasedKeys === 0 ? "" : `, ${leasedKeys} attached to a lease`}; ${contents.valueBytes} bytes of values`,
    `  last write ${lastWriteAt ?? "none"}`,
    `  locks      ${heldLocks} held; ${plural(leases, "lease")}`,
  ]);
}

export async function restore(file: string, flags: RestoreFlags): Promise<void> {
  const members = parseMembers(flags.members);
  if (!members.ok) return setExit(fail("usage", `--members: ${members.error}`));
  const keys = masterKeysOf(flags);
  if (!keys.ok) return setExit(fail("usage", keys.error));
  // Verify the whole file before creating anything, because corruption is often at the end.
  const contents = await verifyFile(file, keys.value);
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
        // Rows are larger than their values, and address space is free.
        mapSizeBytes: Math.max(options.mapBytesMax.default, 4 * valueBytes),
        logSegmentBytes: options.logSegmentBytes.default,
      },
    );
    writeLines(made.folders);
    const left = leasedKeys === 0 ? "" : `; skipped ${plural(leasedKeys, "key")} attached to a lease`;
    say(
      `Restored ${plural(contents.keys - leasedKeys, "key")} as store ${made.storeId}, revision ${made.revision}${left}. Move each data directory to its node's machine, ` +
        "then start all nodes. Never start two copies of one directory.",
    );
  } catch (error) {
    setExit(restoreFailure(file, error));
  }
}

function restoreFailure(file: string, error: unknown): Exit {
  if (error instanceof FolderExists)
    return fail("usage", `nothing was restored: ${error.message}. Choose another directory with --to`);
  if (error instanceof InvalidSnapshot) return fail("usage", `nothing was restored: ${file} ${error.message}`);
  if (error instanceof ClockBehind) return fail("usage", `nothing was restored: ${error.message}. Correct this machine's clock`);
  return fail("cannotWrite", `nothing was restored: ${reasonOf(error)}`);
}

/** Verifies a snapshot file. If it is invalid, prints why and returns undefined. */
async function verifyFile(file: string, masterKeys: Keyring | undefined): Promise<Contents | undefined> {
  try {
    const reader = readSnapshot();
    const warn = () => masterKeys && say(`${file} is not encrypted, so the encryption key cannot verify its origin.`);
    for await (const chunk of contentOf(file, masterKeys, warn)) reader.take(chunk);
    return reader.end();
  } catch (error) {
    const what = error instanceof InvalidSnapshot ? `${file} ${error.message}` : `cannot read ${file}: ${reasonOf(error)}`;
    setExit(fail("usage", what));
    return undefined;
  }
}

/** Yields the keys to restore. Leased keys are skipped, because their leases ended with the old cluster. */
async function* entriesIn(file: string, masterKeys: Keyring | undefined): AsyncIterable<readonly SavedEntry[]> {
  const reader = readSnapshot();
  for await (const chunk of contentOf(file, masterKeys)) {
    yield reader
      .take(chunk)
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

/** The connection closed before the response was complete. */
class DownloadInterrupted extends Error {
  override readonly name = "DownloadInterrupted";
}

async function* chunksOf(body: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  try {
    yield* body;
  } catch (cause) {
    throw new DownloadInterrupted("is incomplete", { cause });
  }
}

async function* verifiedBy(reader: SnapshotReader, chunks: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  for await (const chunk of chunks) {
    reader.take(chunk);
    yield chunk;
  }
}

function summaryOf({ head, keys, heldLocks }: Contents): string {
  return `revision ${head.revision}, ${plural(keys, "key")}, ${plural(heldLocks, "held lock")}.`;
}

/** A rename is durable only once its directory is synced. */
async function syncDirectory(path: string): Promise<void> {
  const directory = await open(path, "r");
  try {
    await directory.sync();
  } finally {
    await directory.close();
  }
}
