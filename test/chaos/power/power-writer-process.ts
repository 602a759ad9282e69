/**
 * Opens the storage in the directory given as the first argument and reports its contents. Then
 * writes entries, votes, tables and snapshots until the disk fails. For each write it prints the
 * expected state twice: when the write starts and when it is acknowledged.
 *
 * The second argument `without-sync` writes log records without O_DSYNC. `one-in-memory` writes one
 * such record and exits, like a process whose last write the disk rejected.
 */
import { randomInt } from "node:crypto";
import fs, { constants, writeSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { at, messageOf } from "../../../src/core/base/assert.ts";
import { toNodeId } from "../../../src/core/raft/types.ts";
import type { LogWrite } from "../../../src/core/replica/ports.ts";
import { LmdbStorage } from "../../../src/node/storage/lmdb-storage.ts";
import { baseAt, logWrite } from "../../contracts/entries.ts";
import { optionsFor } from "../../src/node/storage/storage-options.ts";
import {
  entryOf,
  type LogState,
  logStateAfter,
  logStateOf,
  nextVote,
  tablesStateOf,
  tablesWrite,
} from "./written-state.ts";

const [directory = "", mode = ""] = process.argv.slice(2);
if (mode !== "synced") openWithoutSync();
say("starts");
const storage = await LmdbStorage.open({
  ...optionsFor(directory),
  onFatal: (error) => end(error),
  onEvent: (event) => say("event", event),
}).catch(end);
let log = logStateOf(storage);
let tables = tablesStateOf(storage);
say("found log", log);
say("found tables", tables);
let transaction = Math.max(0, ...Object.values(tables.rows));
/** Entries up to here are never replaced, so they may be applied. */
let committed = tables.applied[0];
const voters = [toNodeId("a"), toNodeId("b"), null];

try {
  if (mode === "one-in-memory") {
    const write = nextLogWrite();
    say("begins log", logStateAfter(log, write));
    await new Promise<void>((done) => storage.writeLog(write, done));
    throw new Error("the process outlived its unsynced write");
  }
  while (true) {
    await Promise.all([writeLog(randomInt(1, 30)), writeTables(randomInt(1, 10))]);
    if (randomInt(5) === 0) await installSnapshot();
  }
} catch (error) {
  end(error);
}

async function writeLog(writes: number): Promise<void> {
  for (let i = 0; i < writes; i++) {
    const write = nextLogWrite();
    await told("log", logStateAfter(log, write), (done) => storage.writeLog(write, done));
    log = logStateAfter(log, write);
    committed = Math.max(committed, lastOf(log) - randomInt(4));
  }
}

/** Mostly new entries, and occasionally a vote, a truncation or a compaction. */
function nextLogWrite(): LogWrite {
  const last = lastOf(log);
  const { hardState } = log;
  const kind = randomInt(10);
  if (kind === 0) return logWrite({ hardState: nextVote(hardState, at(voters, randomInt(3))) });
  if (kind === 1) {
    const next = nextVote(hardState, null);
    return logWrite({
      hardState: next,
      entries: entriesFrom(randomInt(committed, last + 1) + 1, next.currentTerm),
    });
  }
  const entries = entriesFrom(last + 1, hardState.currentTerm);
  // Applied entries are durable in the tables, so they can be compacted.
  return logWrite({ entries, compactTo: kind === 2 ? baseAt(...tables.applied) : undefined });
}

function entriesFrom(first: number, term: number): LogWrite["entries"] {
  return Array.from({ length: randomInt(1, 6) }, (_, i) => entryOf(first + i, term));
}

async function writeTables(writes: number): Promise<void> {
  for (let i = 0; i < writes; i++) {
    const index = randomInt(tables.applied[0], committed + 1);
    const term =
      index === tables.applied[0] ? tables.applied[1] : at(log.terms, index - log.base[0] - 1);
    const next = tablesWrite(tables, ++transaction, [index, term]);
    await told("tables", next.after, (done) => storage.writeTables(next.writes, done));
    tables = next.after;
  }
}

/** Installs the current tables as a snapshot, with a new vote and different entries after it. */
async function installSnapshot(): Promise<void> {
  const base = baseAt(...tables.applied);
  const source = storage.openSnapshot({ meta: base, chunkBytesMax: 64 * 1024 });
  const sink = storage.beginSnapshot();
  for (let bytes = source.read(0); bytes !== null; bytes = source.read(sink.nextSequence))
    await sink.write(bytes);
  source.close();
  const hardState = nextVote(log.hardState, null);
  const entries = entriesFrom(base.lastIncludedIndex + 1, hardState.currentTerm);
  const after: LogState = {
    hardState,
    base: tables.applied,
    terms: entries.map(({ term }) => term),
  };
  await told("log", after, (done) => storage.installSnapshot({ hardState, entries }, done));
  log = after;
  committed = tables.applied[0];
}

async function told(
  part: "log" | "tables",
  after: unknown,
  write: (done: () => void) => void,
): Promise<void> {
  say(`begins ${part}`, after);
  await new Promise<void>(write);
  say(`wrote ${part}`, after);
}

function lastOf({ base, terms }: LogState): number {
  return base[0] + terms.length;
}

function say(what: string, value: unknown = null): void {
  writeSync(1, `${what} ${JSON.stringify(value)}\n`);
}

/** Exits immediately, as in production: after a failed write, LMDB may not survive a clean exit. */
function end(error: unknown): never {
  say("ends", messageOf(error));
  process.kill(process.pid, "SIGKILL");
  throw error;
}

/** Segments are still created durably. Only later writes to them are not synced. */
function openWithoutSync(): void {
  const { openSync, write } = fs;
  const unsynced = new Set<number>();
  const without = (path: string, flags: string | number, permissions?: number) => {
    if (typeof flags !== "number" || flags & constants.O_CREAT || !(flags & constants.O_DSYNC))
      return openSync(path, flags, permissions);
    const fd = openSync(path, flags & ~constants.O_DSYNC, permissions);
    unsynced.add(fd);
    return fd;
  };
  // The storage must not see this write succeed, or it would move HIGH-WATER past a record that is
  // not durable.
  const writeAndExit = (fd, ...rest) =>
    unsynced.has(fd)
      ? write(fd, ...rest.slice(0, -1), () => process.kill(process.pid, "SIGKILL"))
      : write(fd, ...rest);
  Object.assign(fs, { openSync: without }, mode === "one-in-memory" ? { write: writeAndExit } : {});
  syncBuiltinESMExports();
}
