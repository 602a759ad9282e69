import { existsSync, mkdirSync, readdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { Cipher } from "../security/encryption.ts";
import {
  beginState,
  currentState,
  logDirectory,
  publishState,
  removeOldStates,
  removeUnfinishedStates,
  type StateDirectory,
} from "../storage/directory.ts";
import { syncDirectory } from "../storage/durable-writes.ts";
import { isDamage, StorageError } from "../storage/errors.ts";
import { writeIdentity } from "../storage/identity-file.ts";
import { emptyHistory } from "../storage/incarnation-history.ts";
import { takeOwnership } from "../storage/ownership.ts";
import { makePrivate } from "../storage/private-directory.ts";
import { convertState, type Target } from "./convert-state.ts";
import { birthName, Format2State, readBirth } from "./format-2/files.ts";

/** A complete data directory of the current format is built here, inside the old one. */
const stagingName = "migration";

export type MigrationOptions = Omit<
  Target,
  "clusterId" | "storeId" | "initialMembership" | "cipher" | "ownership"
> & {
  /** How long the previous process may have promised a leader not to vote. */
  readonly leasePromiseMs: number;
  readonly storeIdOf: (clusterId: string) => string;
  /**
   * Creates the data keys in an empty directory. Resolves with undefined when encryption at rest is
   * off.
   */
  readonly unlock: (directory: string) => Promise<Cipher | undefined>;
  readonly log: { info(fields: object, message: string): void };
};

/**
 * Converts a data directory of format 2 to the current format, or completes a migration that was
 * interrupted. Leaves any other directory untouched. Rejects with StorageError or DiskFull.
 *
 * One rename commits the migration: the new state takes the next number. Until then the old release
 * can still run on the directory, so an earlier attempt is never reused. From then on the old
 * release rejects it.
 */
export async function migrateDataDirectory(options: MigrationOptions): Promise<void> {
  const { directory, log } = options;
  if (!needsMigration(directory)) return;
  const ownership = await takeOwnership(directory);
  try {
    const state = currentState(directory);
    if (state !== undefined && isFormat2(state)) {
      if (!existsSync(join(directory, birthName))) return await removeIfUnused(state);
      log.info({ dataDir: directory }, "migrating the data directory from storage format 2");
      await stage(state, options);
      await commit(directory);
    }
    await finish(directory);
    log.info({ dataDir: directory }, "migrated the data directory");
  } finally {
    await ownership.release();
  }
}

function needsMigration(directory: string): boolean {
  // Without a state the old release treated the directory as new, whatever BIRTH said.
  if (existsSync(join(directory, birthName))) return currentState(directory) !== undefined;
  const first = { number: 1, path: join(directory, "state-00000001") };
  return existsSync(first.path) && isFormat2(first) && !existsSync(join(directory, "IDENTITY"));
}

/** Later formats keep the log in a directory of its own. */
function isFormat2(state: StateDirectory): boolean {
  return !existsSync(logDirectory(state));
}

/**
 * The old release created its state before BIRTH. A node that stopped between the two has never
 * voted, and starts as new.
 */
async function removeIfUnused(state: StateDirectory): Promise<void> {
  let source: Format2State | undefined;
  try {
    source = new Format2State(state.path);
    if (source.hardState.currentTerm > 0) return;
  } catch (error) {
    // Startup then rejects a state without an identity.
    if (isDamage(error)) return;
    throw error;
  } finally {
    await source?.close();
  }
  rmSync(state.path, { recursive: true });
}

async function stage(state: StateDirectory, options: MigrationOptions): Promise<void> {
  const { directory } = options;
  const staging = join(directory, stagingName);
  rmSync(staging, { recursive: true, force: true });
  removeUnfinishedStates(directory);
  let source: Format2State | undefined;
  try {
    const { instanceId, genesis } = readBirth(directory);
    source = new Format2State(state.path);
    const { clusterId, nodeId } = ownIdentity(source, options);
    makePrivate(directory);
    mkdirSync(staging, { mode: 0o700 });
    const cipher = await options.unlock(staging);
    // The lock on the data directory covers the staging directory.
    const ownership = { release: () => Promise.resolve() };
    const storeId = options.storeIdOf(clusterId);
    await convertState(source, {
      ...options,
      directory: staging,
      clusterId,
      storeId,
      initialMembership: genesis,
      cipher,
      ownership,
    });
    // `first` is empty because format 2 did not derive the cluster id from instance ids. The
    // replicated state has them.
    const standing = { kind: "established", clusterId, genesis, first: {} } as const;
    writeIdentity(staging, {
      nodeId,
      instanceId,
      history: emptyHistory,
      leasePromiseMs: options.leasePromiseMs,
      standing,
    });
    syncDirectory(directory);
  } catch (error) {
    rmSync(staging, { recursive: true, force: true });
    throw withAdvice(error, directory);
  } finally {
    await source?.close();
  }
}

function ownIdentity(
  { identity }: Format2State,
  { directory, nodeId }: MigrationOptions,
): Format2State["identity"] {
  if (identity.formatVersion !== 2) {
    const message = `${directory} has storage format ${identity.formatVersion}, which no release wrote. Use an empty data directory.`;
    throw new StorageError("unknownFormat", message);
  }
  if (identity.nodeId !== nodeId) {
    const message = `${directory} belongs to node ${identity.nodeId}, but this is node ${nodeId}. Check KEYHOLD_DATA_DIR and KEYHOLD_NODE_ID.`;
    throw new StorageError("foreignNode", message);
  }
  return identity;
}

function withAdvice(cause: unknown, directory: string): unknown {
  const failed = `cannot migrate ${directory}, and its data is unchanged`;
  if (cause instanceof StorageError && cause.code === "cannotMigrate") {
    return new StorageError(cause.code, `${failed}: ${cause.message}`, { cause });
  }
  if (!isDamage(cause)) return cause;
  const advice =
    "Upgrade the other nodes, remove this one from the cluster, and add a node with a new id and an empty data directory.";
  return new StorageError("beyondRepair", `${failed}: ${cause.message}. ${advice}`, { cause });
}

async function commit(directory: string): Promise<void> {
  const next = await beginState(directory);
  const staged = join(directory, stagingName, "state-00000001");
  for (const name of readdirSync(staged)) renameSync(join(staged, name), join(next.path, name));
  await publishState(directory, next);
}

/** Every step can be repeated. BIRTH goes last, because it marks the migration as unfinished. */
async function finish(directory: string): Promise<void> {
  const staging = join(directory, stagingName);
  for (const name of ["KEYS", "IDENTITY"]) {
    if (existsSync(join(staging, name))) renameSync(join(staging, name), join(directory, name));
  }
  syncDirectory(directory);
  for (const name of readdirSync(directory)) {
    // States that the old release set aside are unencrypted, and no later release can read them.
    const isObsolete =
      [stagingName, "DAMAGED", `${birthName}.new`].includes(name) || /^damaged-\d{8}$/.test(name);
    if (isObsolete) rmSync(join(directory, name), { recursive: true });
  }
  await removeOldStates(directory);
  rmSync(join(directory, birthName), { force: true });
  syncDirectory(directory);
}
