/**
 * This file reads keys for etcd's clients: one, or a range, at one revision.
 */
import { ok, type Result } from "../../src/base/result.ts";
import { type ConfigEntry, type ConfigRecord, type Revision, toRevision } from "../../src/node/service.ts";
import { type Call, entryAt, hasRoom, headerOf, presentRevision, tooLarge, visitEntries } from "./call.ts";
import type { Fault } from "./faults.ts";
import { bytesOf, keyBytes, keyValue, nameOf, rangeOf } from "./keys.ts";
import { flag, integer, message, oneOf, type Read } from "./proto-json.ts";

/** What to read. */
export const rangeRequest = message({
  key: keyBytes,
  range_end: keyBytes,
  limit: integer,
  revision: integer,
  sort_order: oneOf("NONE", "ASCEND", "DESCEND"),
  sort_target: oneOf("KEY", "VERSION", "CREATE", "MOD", "VALUE"),
  serializable: flag,
  keys_only: flag,
  count_only: flag,
  min_mod_revision: integer,
  max_mod_revision: integer,
  min_create_revision: integer,
  max_create_revision: integer,
});
/** A request to read. */
export type RangeRequest = Read<typeof rangeRequest>;

/** Answers `/kv/range`. */
export async function range(request: RangeRequest, call: Call): Promise<Result<object, Fault>> {
  const present = await presentRevision(call, request.serializable ? "stale" : "linearizable");
  if (!present.ok) return present;
  const found = await readRange(request, request.revision > 0 ? toRevision(request.revision) : present.value, call);
  return found.ok ? ok({ header: headerOf(call, present.value), ...found.value }) : found;
}

/** What a range holds at a revision; the one in the request does not count. */
export async function readRange(request: RangeRequest, revision: Revision, call: Call): Promise<Result<object, Fault>> {
  const { limit, keys_only: keysOnly } = request;
  const selected = await select(request, revision, call);
  if (!selected.ok) return selected;
  const { count, entries } = selected.value;
  const shown = limit > 0 ? entries.slice(0, limit) : entries;
  return ok({ kvs: shown.map((entry) => keyValue(entry, { keysOnly })), more: shown.length < entries.length, count });
}

type Selected = { readonly count: number; readonly entries: readonly ConfigEntry[] };

/** How many there are, and those that pass, in the order that is asked for. Without an order no more than one beyond the limit. */
async function select(request: RangeRequest, revision: Revision, call: Call): Promise<Result<Selected, Fault>> {
  const { limit, count_only: countOnly, sort_order: order, sort_target: target } = request;
  const isInOrder = order !== "DESCEND" && target === "KEY";
  const keptMax = countOnly ? 0 : isInOrder && limit > 0 ? limit + 1 : Number.POSITIVE_INFINITY;
  const entries: ConfigEntry[] = [];
  let count = 0;
  const visit = (entry: ConfigEntry): void => {
    count += 1;
    if (!hasRoom(call) || entries.length >= keptMax || !passes(entry.record, request)) return;
    call.answered.bytes += bytesOf(entry);
    entries.push(entry);
  };
  const visited = await visitAll(request, { revision, call, visit });
  if (!visited.ok) return visited;
  if (!hasRoom(call)) return tooLarge();
  if (!isInOrder) entries.sort((a, b) => (order === "DESCEND" ? -1 : 1) * compare[target](a, b));
  return ok({ count, entries });
}

/** Whether a read of `request` shows the key. */
export function covers({ key, range_end: end }: Pick<RangeRequest, "key" | "range_end">, name: string): boolean {
  return end.length > 0 ? rangeOf(key, end).includes(name) : key.equals(Buffer.from(name));
}

type Visit = { readonly revision: Revision; readonly call: Call; readonly visit: (entry: ConfigEntry) => void };

async function visitAll({ key, range_end: end }: RangeRequest, { revision, call, visit }: Visit): Promise<Result<void, Fault>> {
  if (end.length > 0 && key.length > 0) return visitEntries(rangeOf(key, end), { revision, call, visit });
  const name = nameOf(key);
  if (!name.ok) return name;
  const found = await entryAt(name.value, revision, call);
  if (!found.ok) return found;
  if (found.value !== null) visit(found.value);
  return ok(undefined);
}

function passes({ modRevision, createRevision }: ConfigRecord, request: RangeRequest): boolean {
  const isWithin = (revision: Revision, min: number, max: number) => revision >= min && (max === 0 || revision <= max);
  return (
    isWithin(modRevision, request.min_mod_revision, request.max_mod_revision) &&
    isWithin(createRevision, request.min_create_revision, request.max_create_revision)
  );
}

type Compare = (a: ConfigEntry, b: ConfigEntry) => number;

/** Two entries, in the order of a sort target. */
const compare: { readonly [Target in RangeRequest["sort_target"]]: Compare } = {
  KEY: (a, b) => Buffer.from(a.key).compare(Buffer.from(b.key)),
  VERSION: (a, b) => a.record.version - b.record.version,
  CREATE: (a, b) => a.record.createRevision - b.record.createRevision,
  MOD: (a, b) => a.record.modRevision - b.record.modRevision,
  VALUE: (a, b) => Buffer.compare(a.record.value, b.record.value),
};
