/**
 * The layout of a data directory:
 *
 * - `IDENTITY`: the node that owns the directory, and what it has promised
 * - `PEERS`: the last known incarnation of every other node
 * - `KEYS`: the data keys, if the directory is encrypted
 * - `HIGH-WATER`: a lower bound on the end of the log
 * - `LINEAGE`: the last takeover by or from the node's store, or the origin of one made offline
 * - `RECOVERY`: a pending request of `keyhold recover`
 * - `LOCK`: held by the owning process
 * - `DAMAGED`: names a state with a corrupt record, until that state is set aside
 * - `state-00000001/`: the node's state, with log and vote in `log/` and the tables in one LMDB
 *   environment
 * - `DIVERGED` in a state: a majority has contradicted its tables, so it is set aside when a
 *   snapshot replaces it
 * - `damaged-*`: the newest state that was set aside, kept only for inspection
 * - `removed-*`: the files of a former member, whose node has rejoined as a new instance
 * - `store-*`: the files of a store that lost its quorum, from before its recovery
 * - `state-*.new/`: a state under construction, removed when the directory is opened
 *
 * The state with the highest number is current. A state becomes current by one rename that drops
 * its `.new`, after all of it was synced. So a first start or a snapshot installation is atomic
 * across crashes.
 */

import {
  closeSync,
  existsSync,
  fsyncSync,
  mkdirSync,
  openSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  writeSync,
} from "node:fs";
import { mkdir, open, readdir, rename, rm } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { assert, messageOf } from "../../core/base/assert.ts";
import { withPath } from "./disk-errors.ts";
import { syncDirectory, syncParent, syncPath } from "./durable-writes.ts";
import { StorageError } from "./errors.ts";

const statePattern = /^state-(\d{8})$/;
const damagedPattern = /^damaged-\d{8}$/;
const newPattern = /^state-(\d{8})\.new$/;
const divergedName = "DIVERGED";

/** The directory of one numbered state. */
export type StateDirectory = { readonly number: number; readonly path: string };

/**
 * Creates the directory with mode 0700 if needed, and checks that it is writable. Throws
 * StorageError `cannotUse`.
 */
export function ensureDirectory(directory: string): void {
  try {
    const path = resolve(directory);
    makeDirectories(path);
    // Some file systems allow creating a directory but no file in it. Detect that here rather than
    // halfway through startup.
    const probe = join(path, "PROBE");
    const fd = openSync(probe, "w", 0o600);
    try {
      writeSync(fd, "x");
      fsyncSync(fd);
    } catch (error) {
      throw withPath(error, probe);
    } finally {
      closeSync(fd);
      rmSync(probe, { force: true });
    }
  } catch (cause) {
    const why = messageOf(cause);
    const advice =
      "Set KEYHOLD_DATA_DIR to a directory that this user can write to, on a local disk with free space.";
    throw new StorageError(
      "cannotUse",
      `the data directory ${directory} cannot be used: ${why}. ${advice}`,
      { cause },
    );
  }
}

/**
 * One level at a time: with `recursive`, Node.js retries forever where no directory can be created,
 * as below /proc.
 */
function makeDirectories(path: string): void {
  if (statSync(path, { throwIfNoEntry: false })?.isDirectory() === true) return;
  const parent = dirname(path);
  if (parent !== path) makeDirectories(parent);
  try {
    mkdirSync(path, { mode: 0o700 });
  } catch (error) {
    // Nodes that start together may create a common parent at the same time.
    if (statSync(path, { throwIfNoEntry: false })?.isDirectory() !== true) throw error;
  }
  syncParent(path);
}

/** The current state, which has the highest number, or undefined if there has never been one. */
export function currentState(directory: string): StateDirectory | undefined {
  return states(directory).at(-1);
}

/** The names of all states (complete, under construction or set aside) and of the damage marker. */
export function tracesOfState(directory: string): string[] {
  const patterns = [statePattern, newPattern, damagedPattern, /^DAMAGED$/];
  return readdirSync(directory).filter((name) => patterns.some((pattern) => pattern.test(name)));
}

/** Removes states under construction. */
export function removeUnfinishedStates(directory: string): void {
  for (const name of readdirSync(directory)) {
    if (newPattern.test(name)) rmSync(join(directory, name), { recursive: true });
  }
}

export function isDiverged(state: StateDirectory): boolean {
  return existsSync(join(state.path, divergedName));
}

/** Durable when it resolves. */
export async function markDiverged(state: StateDirectory): Promise<void> {
  await (await open(join(state.path, divergedName), "w", 0o600)).close();
  await syncPath(state.path);
}

/**
 * Removes the states before `current`, except that a diverged one replaces the state that was set
 * aside before. A serving node must name `current`, because a newer one may be visible and not yet
 * durable.
 */
export async function removeOldStates(
  directory: string,
  current = currentState(directory),
): Promise<void> {
  for (const state of states(directory).filter(({ number }) => number < (current?.number ?? 0))) {
    if (isDiverged(state)) {
      for (const name of await readdir(directory))
        if (damagedPattern.test(name)) await rm(join(directory, name), { recursive: true });
      await rename(state.path, damagedPath(directory, state.number));
    } else await rm(state.path, { recursive: true });
  }
  await syncPath(directory);
}

/** The path of a state after it was set aside. */
export function damagedPath(directory: string, number: number): string {
  return join(directory, `damaged-${digits(number)}`);
}

/**
 * Sets aside the state `number` if it exists and is not current, and removes the state that was set
 * aside before.
 */
export function setAside(directory: string, number: number): void {
  const state = states(directory)
    .slice(0, -1)
    .find((candidate) => candidate.number === number);
  if (state === undefined) return;
  for (const name of readdirSync(directory)) {
    if (damagedPattern.test(name)) rmSync(join(directory, name), { recursive: true });
  }
  renameSync(state.path, damagedPath(directory, number));
  syncDirectory(directory);
}

/** Creates an empty directory with an unused number, for the successor of the current state. */
export async function beginState(directory: string): Promise<StateDirectory> {
  // A state under construction that is being discarded may still exist.
  const taken = (await readdir(directory)).map(
    (name) => statePattern.exec(name)?.[1] ?? newPattern.exec(name)?.[1] ?? 0,
  );
  const number = Math.max(0, ...taken.map(Number)) + 1;
  assert(number < 100_000_000, `state number ${number} has more than 8 digits`);
  const path = join(directory, `state-${digits(number)}.new`);
  await mkdir(path, { mode: 0o700 });
  return { number, path };
}

/** Removes a closed state that was not published. */
export function discardState(state: StateDirectory): Promise<void> {
  return rm(state.path, { recursive: true });
}

export function logDirectory(state: StateDirectory): string {
  return join(state.path, "log");
}

/**
 * Makes a finished, closed state current. Durable when it resolves. Its log must already be
 * durable.
 */
export async function publishState(
  directory: string,
  state: StateDirectory,
): Promise<StateDirectory> {
  for (const entry of await readdir(state.path, { withFileTypes: true }))
    if (entry.isFile()) await syncPath(join(state.path, entry.name), "r+");
  await syncPath(state.path);
  const path = state.path.slice(0, -".new".length);
  await rename(state.path, path);
  await syncPath(directory);
  return { number: state.number, path };
}

function digits(number: number): string {
  return String(number).padStart(8, "0");
}

function states(directory: string): readonly StateDirectory[] {
  const found: StateDirectory[] = [];
  for (const name of readdirSync(directory)) {
    const match = statePattern.exec(name);
    if (match !== null) found.push({ number: Number(match[1]), path: join(directory, name) });
  }
  return found.sort((a, b) => a.number - b.number);
}
