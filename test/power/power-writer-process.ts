/**
 * This file is a process that opens the storage in the folder of its first argument, says what it found there, and then writes entries, votes,
 * tables and snapshots until the disk fails. Of each write it says on standard output what the storage holds after it, once when the write begins
 * and once when it was acknowledged. With `without-sync` as second argument, records of the log are written without O_DSYNC; with `one-in-memory`
 * one such record is, and the process ends there: so a write may end that the disk refused.
 */
import { randomInt } from "node:crypto";
import fs, { constants, writeSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { at } from "../../src/base/at.ts";
import { toNodeId } from "../../src/raft/types.ts";
import type { LogWrite } from "../../src/replica/ports.ts";
import { LmdbStorage } from "../../src/storage/lmdb-storage.ts";
import { baseAt, logWrite } from "../contracts/entries.ts";
import { optionsFor } from "../storage/storage-options.ts";
import { entryOf, type LogState, logStateAfter, logStateOf, nextVote, tablesStateOf, tablesWrite } from "./written-state.ts";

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
    process.kill(process.pid, "SIGKILL");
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

/** Mostly new entries; now and then a vote, entries in place of others, or a cut. */
function nextLogWrite(): LogWrite {
  const last = lastOf(log);
  const { hardState } = log;
  const kind = randomInt(10);
  if (kind === 0) return logWrite({ hardState: nextVote(hardState, at(voters, randomInt(3))) });
  if (kind === 1) {
    const next = nextVote(hardState, null);
    return logWrite({ hardState: next, entries: entriesFrom(randomInt(committed, last + 1) + 1, next.currentTerm) });
  }
  const entries = entriesFrom(last + 1, hardState.currentTerm);
  // What was applied is in the tables durably, so the log may begin after it.
  return logWrite({ entries, compactTo: kind === 2 ? baseAt(...tables.applied) : undefined });
}

function entriesFrom(first: number, term: number): LogWrite["entries"] {
  return Array.from({ length: randomInt(1, 6) }, (_, i) => entryOf(first + i, term));
}

async function writeTables(writes: number): Promise<void> {
  for (let i = 0; i < writes; i++) {
    const index = randomInt(tables.applied[0], committed + 1);
    const term = index === tables.applied[0] ? tables.applied[1] : at(log.terms, index - log.base[0] - 1);
    const next = tablesWrite(tables, ++transaction, [index, term]);
    await told("tables", next.after, (done) => storage.writeTables(next.writes, done));
    tables = next.after;
  }
}

/** The own tables as a snapshot, with a new vote and other entries after it. */
async function installSnapshot(): Promise<void> {
  const base = baseAt(...tables.applied);
  const source = storage.openSnapshot({ meta: base, chunkBytesMax: 64 * 1024 });
  const sink = storage.beginSnapshot();
  for (let bytes = source.read(0); bytes !== null; bytes = source.read(sink.nextSequence)) await sink.write(bytes);
  source.close();
  const hardState = nextVote(log.hardState, null);
  const entries = entriesFrom(base.lastIncludedIndex + 1, hardState.currentTerm);
  const after: LogState = { hardState, base: tables.applied, terms: entries.map(({ term }) => term) };
  await told("log", after, (done) => storage.installSnapshot({ hardState, entries }, done));
  log = after;
  committed = tables.applied[0];
}

async function told(part: "log" | "tables", after: unknown, write: (done: () => void) => void): Promise<void> {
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

/** At once, as production does: after a failed write LMDB's memory cannot be trusted to survive an orderly exit. */
function end(error: unknown): never {
  say("ends", error instanceof Error ? error.message : String(error));
  process.kill(process.pid, "SIGKILL");
  throw error;
}

/** A segment is still made durably: only what is written into it later is not. */
function openWithoutSync(): void {
  const { openSync } = fs;
  const without = (path: string, flags: string | number, permissions?: number) =>
    openSync(
      path,
      typeof flags === "number" && (flags & constants.O_CREAT) === 0 ? flags & ~constants.O_DSYNC : flags,
      permissions,
    );
  Object.assign(fs, { openSync: without });
  syncBuiltinESMExports();
}
