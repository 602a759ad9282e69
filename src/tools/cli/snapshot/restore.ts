import { tmpdir } from "node:os";
import { messageOf } from "../../../core/base/assert.ts";
import {
  findCandidates,
  findSnapshot,
  isOutage,
  reserveFirstRevision,
} from "../../../node/backup/catalog.ts";
import { checkProtections } from "../../../node/backup/required-protections.ts";
import { DirectoryExists, restoreCluster } from "../../../node/backup/restore.ts";
import { checkSnapshot, InvalidSnapshot } from "../../../node/backup/snapshot-reader.ts";
import { verifyByRestoring } from "../../../node/backup/verify.ts";
import { parseMembers } from "../../../node/settings/settings.ts";
import { CommandError, fail } from "../terminal/command-error.ts";
import { say } from "../terminal/messages.ts";
import { paragraph, writeLines } from "../terminal/output.ts";
import { plural } from "../terminal/text.ts";
import {
  masterKeysOf,
  type NewClusterFlags,
  type SourceFlags,
  s3SettingsFrom,
  takeOverAdvice,
} from "./flags.ts";
import { checkFounding } from "./founding-check.ts";
import { removeOnSignal } from "./remove-on-signal.ts";

export type RestoreFlags = SourceFlags &
  NewClusterFlags & { readonly to: string; readonly members: string; readonly freeLocks?: true };
export type VerifyFlags = SourceFlags & { readonly tempDir?: string };

const keysOnly = "keys only, without tokens, roles, jobs, history or the audit log";

export async function inspect(file: string, flags: SourceFlags): Promise<void> {
  const snapshot = await open(file, flags, { find: findCandidates, isCopy: true });
  const { head, keys, leasedKeys, valueBytes, heldLocks, leases, lastWriteAt, rows } = snapshot;
  writeLines([
    `${snapshot.url}: complete, checksum verified`,
    ...paragraph(
      `${head.storeId} of cluster ${head.clusterId}, cluster version ${head.clusterVersion}`,
      "  store      ",
    ),
    `  revision   ${head.revision}, taken from ${head.nodeId}`,
    ...paragraph(
      `${keys}${leasedKeys === 0 ? "" : `, ${leasedKeys} attached to a lease`}; ${valueBytes} bytes of values`,
      "  keys       ",
    ),
    `  last write ${lastWriteAt ?? "none"}`,
    `  locks      ${heldLocks} held; ${plural(leases, "lease")}`,
    ...paragraph(
      `${head.rowFormat === undefined ? keysOnly : `full, with history, ${identityOf((table) => rows[table])}`}`,
      "  contents   ",
    ),
  ]);
}

/** If a restore would have to choose between stores, verifies the newest backup of each. */
export async function verify(file: string, flags: VerifyFlags): Promise<void> {
  const snapshot = await open(file, flags, { find: findCandidates });
  let cancelRemoval: (() => void) | undefined;
  try {
    const rows = await verifyByRestoring(snapshot, flags.tempDir ?? tmpdir(), (directory) => {
      cancelRemoval = removeOnSignal(directory);
    }).finally(() => cancelRemoval?.());
    const rest =
      snapshot.head.rowFormat === undefined
        ? ` (${keysOnly})`
        : `, ${identityOf((table) => rows.get(table))}`;
    writeLines([
      `${snapshot.url}: revision ${snapshot.head.revision} restores with ${plural(rows.get("config") ?? 0, "key")}${rest}`,
    ]);
  } catch (error) {
    if (error instanceof InvalidSnapshot) fail("usage", `${snapshot.url} ${error.message}`);
    if (isOutage(error)) fail("unavailable", `cannot read ${snapshot.url}: ${messageOf(error)}`);
    fail(
      "cannotWrite",
      `the trial restore failed: ${messageOf(error)}. --temp-dir chooses another directory for it`,
    );
  }
  for (const rival of snapshot.rivals ?? [])
    await verify(`${snapshot.location.url}/${rival}`, flags);
}

export async function restore(file: string, flags: RestoreFlags): Promise<void> {
  const members = parseMembers(flags.members);
  if (!members.ok) fail("usage", `--members: ${members.error}`);
  const snapshot = await open(file, flags);
  const { head, keys, leasedKeys } = snapshot;
  const delaysLocks = flags.freeLocks !== true;
  try {
    // Each node checks its authentication when it starts.
    await checkProtections(snapshot, {
      auth: "required",
      encryptionKeyFile: flags.encryptionKeyFile ?? "",
      turnOff: process.env["KEYHOLD_TURN_OFF"] ?? "",
    });
    const isFile = snapshot.url === file;
    const { founding, known } = await checkFounding(head, {
      chosenBy: isFile ? "file" : "location",
      source: isFile ? undefined : snapshot.location,
      s3: s3SettingsFrom(flags),
    });
    const wallTimeMs = Date.now();
    const floors = { known, above: flags.revisionAbove, wallTimeMs };
    const revision = await reserveFirstRevision(snapshot.location, floors, (message) =>
      say(`Warning: ${message}.`),
    );
    const plan = {
      directory: flags.to,
      clusterName: flags.clusterName,
      members: members.value,
      revision,
      wallTimeMs,
      delaysLocks,
      founding,
    };
    const { storeId, directories } = await restoreCluster(snapshot, plan);
    writeLines(directories);
    const skipped =
      leasedKeys === 0 ? "" : `; skipped ${plural(leasedKeys, "key")} attached to a lease`;
    say(
      `Restored ${plural(keys - leasedKeys, "key")} as store ${storeId}, revision ${revision}${skipped}. Move each data directory to its node's machine, ` +
        "then start all nodes. Never start two copies of one directory.",
    );
    say(takeOverAdvice(storeId, head.storeId));
    if (head.rowFormat === undefined) say(`The snapshot has ${keysOnly}.`);
  } catch (error) {
    if (error instanceof CommandError)
      fail(error.exitCode, `nothing was restored: ${error.message}`);
    if (error instanceof DirectoryExists)
      fail("usage", `nothing was restored: ${error.message}. Choose another directory with --to`);
    if (error instanceof InvalidSnapshot)
      fail("usage", `nothing was restored: ${snapshot.url} ${error.message}`);
    if (isOutage(error)) fail("unavailable", `nothing was restored: ${messageOf(error)}`);
    fail(
      error instanceof RangeError ? "usage" : "cannotWrite",
      `nothing was restored: ${messageOf(error)}`,
    );
  }
}

function identityOf(
  count: (table: "principals" | "roles" | "tokens" | "audit") => number | undefined,
): string {
  const counts = [
    ["principals", "principal"],
    ["roles", "role"],
    ["tokens", "token"],
    ["audit", "audit record"],
  ] as const;
  return counts.map(([table, noun]) => plural(count(table) ?? 0, noun)).join(", ");
}

/** Finds a snapshot and reads all of it, because corruption is often at the end. */
async function open(
  file: string,
  flags: SourceFlags,
  { find = findSnapshot, isCopy = false } = {},
) {
  const keys = masterKeysOf(flags);
  let url = file;
  try {
    const { location, name, choice, rivals, warning } = await find(file, s3SettingsFrom(flags));
    if (choice !== undefined) say(`Reading ${name}. ${choice}.`);
    if (warning !== undefined) say(`Warning: reading ${name}. ${warning}.`);
    if (!file.endsWith(name)) url = `${location.url}/${name}`;
    const source = { read: () => location.read(name), masterKeys: keys };
    const contents = await checkSnapshot(source, { isCopy });
    if (keys !== undefined && !contents.isEncrypted)
      say(`${url} is not encrypted, so the encryption key cannot verify its origin.`);
    return { ...source, ...contents, location, url, rivals };
  } catch (error) {
    fail(
      isOutage(error) ? "unavailable" : "usage",
      error instanceof InvalidSnapshot
        ? `${url} ${error.message}`
        : `cannot read ${url}: ${messageOf(error)}`,
    );
  }
}
