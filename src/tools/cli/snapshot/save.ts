import { type FileHandle, open, rename, rm } from "node:fs/promises";
import { dirname } from "node:path";
import type { KeyholdClient, SnapshotHead } from "../../../../openapi/client/index.ts";
import { messageOf } from "../../../core/base/assert.ts";
import {
  type Contents,
  InvalidSnapshot,
  readSnapshot,
  type SnapshotReader,
} from "../../../node/backup/snapshot-reader.ts";
import { encryptStream } from "../../../node/security/encrypted-stream.ts";
import { syncPath } from "../../../node/storage/durable-writes.ts";
import { tlsOf } from "../cluster/connection.ts";
import type { Session } from "../cluster/session.ts";
import { CommandError, fail, failWith, valid } from "../terminal/command-error.ts";
import { exitCodes } from "../terminal/exit-codes.ts";
import { say } from "../terminal/messages.ts";
import { plural } from "../terminal/text.ts";
import { fetchSnapshot } from "./download.ts";
import { type KeyFlags, masterKeysOf } from "./flags.ts";
import { removeOnSignal } from "./remove-on-signal.ts";

export type SaveFlags = KeyFlags & {
  readonly stale?: true;
  readonly keysOnly?: true;
  readonly timeout: number;
};

/**
 * Verifies the snapshot while downloading it, and gives the file its name only once it is complete
 * and synced.
 */
export async function save(
  { client, connection, flags }: Session<SaveFlags>,
  file: string,
): Promise<void> {
  const isPiped = file === "-";
  if (isPiped && process.stdout.isTTY)
    fail("usage", "standard output is a terminal; redirect it, or name a file");
  const tls = valid(tlsOf(connection));
  const keys = masterKeysOf(flags);
  const request = { isStale: flags.stale === true, timeoutMs: flags.timeout, tls };
  const isFull = flags.keysOnly !== true;
  const download = await fetchSnapshot(connection, { ...request, isFull });
  if (!download.ok && download.error.code === "permission_denied" && isFull)
    fail(
      "denied",
      "no snapshot was saved: a full snapshot requires reading everything and managing identity, as the role admin allows. " +
        "Use such a token, or pass --keys-only to omit tokens, roles, jobs, history and the audit log",
    );
  if (!download.ok) failWith("snapshot download", download.error);

  const draft = `${file}.${process.pid}.part`;
  let handle: FileHandle | undefined;
  // A reader that closes the pipe ends the process at once, and has no complete backup then.
  if (isPiped) process.exitCode = exitCodes.cannotWrite;
  const cancelRemoval = isPiped ? undefined : removeOnSignal(draft);
  try {
    handle = isPiped ? undefined : await open(draft, "wx", 0o600);
    const reader = readSnapshot({ isCopy: true });
    const chunks = verifiedBy(reader, chunksOf(download.value), keys !== undefined);
    for await (const chunk of keys === undefined ? chunks : encryptStream(chunks, keys))
      await (handle === undefined ? writeOutput(chunk) : handle.writeFile(chunk));
    const contents = reader.end();
    if (handle !== undefined) {
      await handle.sync();
      await handle.close();
      await rename(draft, file);
      await syncPath(dirname(file));
    }
    say(
      `${isPiped ? "Standard output" : file}: ${summaryOf(contents)} ${keys === undefined ? "Not encrypted" : `Encrypted with key ${keys.keyId}`}.`,
    );
    if (request.isStale) say(await staleWarning(client, connection.endpoints, contents.head));
  } catch (error) {
    await handle?.close().catch(() => undefined);
    await rm(draft, { force: true }).catch(() => undefined);
    if (error instanceof CommandError) throw error;
    if (error instanceof InvalidSnapshot) failDownload(error.message);
    fail("cannotWrite", `no snapshot was saved: cannot write ${file}: ${messageOf(error)}`);
  } finally {
    cancelRemoval?.();
  }
}

function failDownload(what: string): never {
  const why =
    "the node closed the connection or went down; check its log. A busy cluster drops snapshot downloads that are too slow";
  fail("unavailable", `no snapshot was saved: the download ${what}; ${why}`);
}

/** Fails unless the cluster is known to keep its own data in clear text. */
function checkClearText({ requires }: SnapshotHead): void {
  if (requires === undefined || requires.includes("encryption"))
    fail(
      "usage",
      "no snapshot was saved: the cluster is encrypted at rest, and the file would be in clear text. Pass the cluster's key with --encryption-key-file or KEYHOLD_ENCRYPTION_KEY_FILE",
    );
}

/** Resolves once the pipe has taken `chunk`. A failed write ends the process. */
function writeOutput(chunk: Uint8Array | string): Promise<void> {
  return new Promise((resolve) => process.stdout.write(chunk, (error) => error || resolve()));
}

/**
 * A node applies only entries that it knows to be committed, and after a restart without a leader
 * it knows few.
 */
async function staleWarning(
  client: KeyholdClient,
  endpoints: readonly string[],
  { nodeId, storeId }: SnapshotHead,
): Promise<string> {
  const statuses = await Promise.all(
    endpoints.map((endpoint) => client.cluster.status({ endpoint, timeoutMs: 2_000 })),
  );
  const [own] = statuses.flatMap((status) =>
    status.ok && status.value.nodeId === nodeId ? [status.value] : [],
  );
  const start = `Warning: the snapshot has only what ${nodeId} had applied.`;
  if (own !== undefined && own.lastIndex === own.appliedIndex)
    return `${start} Other members may have later writes.`;
  const rest =
    own === undefined
      ? "any later entries"
      : `the last ${own.lastIndex - own.appliedIndex} of the entries`;
  return (
    `${start} It lacks ${rest} in that node's log, which may hold acknowledged writes. After quorum loss, keep the data ` +
    `directory and recover from it, with KEYHOLD_RECOVER_STORE=${storeId} or \`keyhold recover-cluster\`.`
  );
}

async function* chunksOf(body: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  try {
    yield* body;
  } catch {
    failDownload("is incomplete");
  }
}

/** Yields nothing beyond the first line if the output needs encryption and lacks it. */
async function* verifiedBy(
  reader: SnapshotReader,
  chunks: AsyncIterable<Uint8Array>,
  isEncrypted: boolean,
): AsyncIterable<Uint8Array> {
  for await (const chunk of chunks) {
    const [line] = reader.take(chunk);
    if (line?.kind === "keyhold" && !isEncrypted) checkClearText(line);
    yield chunk;
  }
}

function summaryOf({ head, keys, heldLocks }: Contents): string {
  return `revision ${head.revision}, ${plural(keys, "key")}, ${plural(heldLocks, "held lock")}.`;
}
