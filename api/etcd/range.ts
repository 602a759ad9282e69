import { ok, type Result } from "../../src/core/base/result.ts";
import {
  type ConfigEntry,
  type ConfigRecord,
  type Revision,
  toRevision,
} from "../../src/core/service/service.ts";
import {
  type Call,
  currentRevision,
  entryAt,
  fitsResponse,
  headerOf,
  readOptions,
  rejectWithServiceError,
  tooLarge,
  visitEntries,
} from "./call.ts";
import type { EtcdError } from "./errors.ts";
import { holdAt, recordOfHold } from "./hold-keys.ts";
import { bytesOf, keyBytes, keyValue, nameOf, rangeOf } from "./keys.ts";
import { flag, integer, message, oneOf, type Read } from "./proto-json.ts";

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
export type RangeRequest = Read<typeof rangeRequest>;

export async function range(request: RangeRequest, call: Call): Promise<Result<object, EtcdError>> {
  const current = await currentRevision(call, request.serializable ? "stale" : "linearizable");
  if (!current.ok) return current;
  const found = await readRange(request, current.value, call);
  return found.ok ? ok({ header: headerOf(call, current.value), ...found.value }) : found;
}

/** Reads a range at the revision in the request, or at `current` if the request has none. */
export async function readRange(
  request: RangeRequest,
  current: Revision,
  call: Call,
): Promise<Result<object, EtcdError>> {
  const {
    limit: requestedLimit,
    count_only: countOnly,
    keys_only: keysOnly,
    sort_order: order,
    sort_target: target,
  } = request;
  const limit = requestedLimit > 0 ? requestedLimit : Number.POSITIVE_INFINITY;
  const isInOrder = order !== "DESCEND" && target === "KEY";
  const dropsValues = keysOnly && target !== "VALUE";
  const costOf = (entry: ConfigEntry) => bytesOf(entry, { keysOnly: dropsValues });
  const kept: ConfigEntry[] = [];
  const keepFirst = (): void => {
    if (!isInOrder) kept.sort((a, b) => (order === "DESCEND" ? -1 : 1) * compare[target](a, b));
    for (const entry of kept.splice(limit)) call.responseSize.bytes -= costOf(entry);
  };
  let [count, passed] = [0, 0];
  const visit = (entry: ConfigEntry): void => {
    count += 1;
    if (countOnly || !fitsResponse(call) || !passes(entry.record, request)) return;
    passed += 1;
    if (isInOrder && passed > limit) return;
    call.responseSize.bytes += costOf(entry);
    kept.push(
      dropsValues ? { key: entry.key, record: { ...entry.record, value: noValue } } : entry,
    );
    if (kept.length > 2 * limit || !fitsResponse(call)) keepFirst();
  };
  const visited = await visitAll(request, { current, call, visit });
  if (!visited.ok) return visited;
  keepFirst();
  if (!fitsResponse(call)) return tooLarge();
  return ok({
    kvs: kept.map((entry) => keyValue(entry, { keysOnly })),
    more: passed > limit,
    count,
  });
}

const noValue = new Uint8Array(0);

/**
 * Fails if the range cannot be read: because of its revision or the caller's permissions. A
 * transaction checks this before it writes.
 */
export async function checkRange(
  request: RangeRequest,
  current: Revision,
  call: Call,
): Promise<Result<unknown, EtcdError>> {
  const { key, range_end: end } = request;
  if (request.revision > current)
    return rejectWithServiceError({ kind: "futureRevision", revision: current });
  const revision = request.revision > 0 ? toRevision(request.revision) : current;
  if (end.length === 0) return entryAt(key.toString("utf8"), revision, call);
  const query = {
    kind: "configList",
    prefix: rangeOf(key, end).prefix,
    after: null,
    revision,
    limit: 1,
    bytesMax: 1,
  } as const;
  const page = await call.context.service.read(query, readOptions(call, "stale"));
  return page.ok ? page : rejectWithServiceError(page.error);
}

/** Whether the requested range includes the key. */
export function covers(
  { key, range_end: end }: Pick<RangeRequest, "key" | "range_end">,
  name: string,
): boolean {
  return end.length > 0 ? rangeOf(key, end).includes(name) : key.equals(Buffer.from(name));
}

type Visit = {
  readonly current: Revision;
  readonly call: Call;
  readonly visit: (entry: ConfigEntry) => void;
};

async function visitAll(
  request: RangeRequest,
  { current, call, visit }: Visit,
): Promise<Result<void, EtcdError>> {
  const { key, range_end: end } = request;
  const revision = request.revision > 0 ? toRevision(request.revision) : current;
  if (end.length > 0 && key.length > 0)
    return visitEntries(rangeOf(key, end), { revision, call, visit });
  const name = nameOf(key);
  if (!name.ok) return name;
  const found = await entryAt(name.value, revision, call);
  if (!found.ok) return found;
  if (found.value !== null) return ok(visit(found.value));
  const hold = await holdAt(name.value, call);
  if (!hold.ok) return hold;
  if (hold.value !== null && hold.value.fence <= revision)
    visit({ key: name.value, record: recordOfHold(hold.value) });
  return ok(undefined);
}

function passes({ modRevision, createRevision }: ConfigRecord, request: RangeRequest): boolean {
  const isWithin = (revision: Revision, min: number, max: number) =>
    revision >= min && (max === 0 || revision <= max);
  return (
    isWithin(modRevision, request.min_mod_revision, request.max_mod_revision) &&
    isWithin(createRevision, request.min_create_revision, request.max_create_revision)
  );
}

type Compare = (a: ConfigEntry, b: ConfigEntry) => number;

/** The comparator for each sort target. */
const compare: { readonly [Target in RangeRequest["sort_target"]]: Compare } = {
  KEY: (a, b) => Buffer.from(a.key).compare(Buffer.from(b.key)),
  VERSION: (a, b) => a.record.version - b.record.version,
  CREATE: (a, b) => a.record.createRevision - b.record.createRevision,
  MOD: (a, b) => a.record.modRevision - b.record.modRevision,
  VALUE: (a, b) => Buffer.compare(a.record.value, b.record.value),
};
