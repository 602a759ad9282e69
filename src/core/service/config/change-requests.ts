// Finds change requests among the staged keys. A proposer need not be allowed to read those, so
// this node reads them itself, and the functions here decide what the caller learns.
import { err, ok, type Result } from "../../base/result.ts";
import { type Permissions, principalOf, thisNode } from "../../machine/caller.ts";
import type { BodyOf, CommandResults, SeenKey } from "../../machine/command.ts";
import { planOf } from "../../machine/commands/change-request-commands.ts";
import { reviewOf } from "../../machine/config/change-requests.ts";
import { covers, denied, mayKnow } from "../../machine/identity/authorize.ts";
import type { ChangesCursor, ConfigEntry, QueryResults } from "../../machine/query.ts";
import { deletionType, isStagedKey, stagedRoot } from "../../machine/rule-keys.ts";
import { type Revision, type RolloutPlan, toRevision } from "../../machine/types.ts";
import type { ReadOptions, ServiceError } from "../types.ts";
import { type CompoundCall, readRecord, unlessExecuted } from "./compound-call.ts";

/** A change request at the revision of its staged keys. */
export type ChangeRequestName = { readonly id: Revision; readonly revision: Revision };

/** `changes` has those that the caller may see, each under the key that it would change. */
export type ChangeRequest = ChangeRequestName & {
  readonly size: number;
  /** False if a plain write has replaced or deleted one of its staged keys. */
  readonly complete: boolean;
  readonly changes: readonly [ConfigEntry, ...ConfigEntry[]];
};

type Selection = {
  /** Only requests with a visible change under this prefix. */
  readonly prefix: string;
  readonly id: number | undefined;
  /** Only requests with a greater id. */
  readonly after: number;
  readonly limit: number;
};

type RequestPage = {
  readonly items: readonly ChangeRequest[];
  /** The number of selected requests on all pages. */
  readonly total: number;
  readonly hasMore: boolean;
  readonly revision: Revision;
};

const page = { prefix: stagedRoot, limit: 1_000, bytesMax: 1024 * 1024 };

/** Lists the requests that wait, by id. The scan keeps no values, so it needs little memory. */
export async function listPendingChangeRequests(
  call: CompoundCall,
  { prefix, id, after, limit }: Selection,
): Promise<Result<RequestPage, ServiceError>> {
  // This linearizable read brings the permissions and the following local reads up to date.
  const self = await call.service.read({ kind: "self" }, call.reads());
  if (!self.ok) return self;
  type Found = ChangeRequestName & { size: number | undefined; count: number; visible: string[] };
  const found = new Map<Revision, Found>();
  const scanned = await forEachStaged(call, ({ key, record }) => {
    const request = found.getOrInsertComputed(record.modRevision, () => ({
      id: reviewOf(record).id,
      revision: record.modRevision,
      size: record.metadata?.review?.size,
      count: 0,
      visible: [],
    }));
    request.count += 1;
    if (maySee(self.value, key, record.author)) request.visible.push(key);
  });
  if (!scanned.ok) return scanned;
  const revision = scanned.value;

  const selected = [...found.values()]
    .filter((one) => id === undefined || one.id === id)
    .filter(({ visible }) => visible.some((key) => key.startsWith(stagedRoot + prefix)))
    .sort((a, b) => a.id - b.id);
  const rest = selected.filter((one) => one.id > after);
  const items: ChangeRequest[] = [];
  let bytes = 0;
  for (const { visible, count, size = count, ...name } of rest) {
    if (items.length === limit || bytes >= page.bytesMax) break;
    const changes: ConfigEntry[] = [];
    for (const key of visible) {
      const record = await readRecord({ ...call, reads: () => ownReads(call) }, key, revision);
      if (!record.ok) return record;
      changes.push({ key: key.slice(stagedRoot.length), record: record.value });
      bytes += key.length + record.value.value.byteLength;
    }
    const [first, ...others] = changes;
    if (first) items.push({ ...name, size, complete: count === size, changes: [first, ...others] });
  }
  return ok({ items, total: selected.length, hasMore: items.length < rest.length, revision });
}

/** Visits every staged change at one revision, and returns that revision. */
export async function forEachStaged(
  call: CompoundCall,
  visit: (staged: ConfigEntry) => void,
): Promise<Result<Revision, ServiceError>> {
  let revision: Revision | null = null;
  let next: string | null = null;
  do {
    const read: Result<QueryResults["configList"], ServiceError> = await call.service.read(
      { kind: "configList", ...page, after: next, revision },
      ownReads(call),
    );
    if (!read.ok) return read;
    for (const entry of read.value.items) if (isStagedKey(entry.key)) visit(entry);
    ({ next, revision } = read.value);
  } while (next !== null);
  return ok(revision);
}

export function ownReads({ remainingMs }: CompoundCall): ReadOptions {
  return { caller: thisNode, consistency: "stale", minRevision: null, timeoutMs: remainingMs() };
}

/** Whether the caller may see what `proposer` staged at the staged key `key`. */
export function maySee(granted: Permissions, key: string, proposer: string | null): boolean {
  const may = (verb: "read" | "write") => covers(granted, { kind: "config", verb, exact: key });
  return may("read") || (principalOf(proposer) === granted.principal && may("write"));
}

/**
 * The changes that a request had at its revision, each under the key that it would change. They
 * come from history, so that a retry builds the same command after the staged keys are gone.
 */
export async function stagedEntriesOf(
  call: CompoundCall,
  { id, revision }: ChangeRequestName,
): Promise<Result<readonly ConfigEntry[], ServiceError>> {
  const self = await call.service.read({ kind: "self" }, call.reads());
  if (!self.ok) return self;
  const since = { revision: toRevision(Math.max(0, revision - 1)), wallTimeMs: -1 };
  const staged: ConfigEntry[] = [];
  let after: ChangesCursor | null = null;
  do {
    const read: Result<QueryResults["configChanges"], ServiceError> = await call.service.read(
      { kind: "configChanges", ...page, since, after },
      ownReads(call),
    );
    if (!read.ok && read.error.kind === "futureRevision") break;
    if (!read.ok) return read;
    for (const event of read.value.items.filter(({ key }) => isStagedKey(key)))
      if (event.kind === "configPut" && event.record.modRevision === revision) staged.push(event);
    after = read.value.next;
  } while (after !== null);

  if (staged[0] === undefined || reviewOf(staged[0].record).id !== id)
    return unlessExecuted(call, { kind: "reviewConflict", cause: "outdated", key: null });
  // The command's own denial would name a key that the caller may not know of.
  if (!staged.every(({ key }) => mayKnow(self.value, "config", key)))
    return err(denied({ kind: "config", verb: "read", prefix: stagedRoot }));
  return ok(staged.map(({ key, record }) => ({ key: key.slice(stagedRoot.length), record })));
}

/** The rollout that a request proposes, without its value. */
export function rolloutOfChangeRequest([first]: readonly ConfigEntry[]): RolloutPlan | null {
  const rollout = first?.record.metadata?.review?.rollout;
  return rollout === undefined ? null : planOf(rollout, new Uint8Array());
}

/**
 * Proposes the same changes again, on the present versions of their keys. The values come from the
 * store and not from the caller, so a refresh cannot change them.
 */
export async function refreshChangeRequest(
  call: CompoundCall,
  name: ChangeRequestName,
  seen: readonly SeenKey[],
): Promise<Result<CommandResults["reviewPropose"], ServiceError>> {
  const found = await stagedEntriesOf(call, name);
  if (!found.ok) return found;
  const changes = found.value.map(({ key, record: { value, contentType, comment } }) => ({
    key,
    value,
    contentType,
    comment,
    precondition: { kind: "none" } as const,
  }));
  const amends = { revision: name.revision, keys: changes.map(({ key }) => key) };
  const rollout = rolloutOfChangeRequest(found.value);
  return call.service.execute<"reviewPropose">(
    { kind: "reviewPropose", changes, comment: null, rollout, amends, seen },
    call.writes(),
  );
}

/** Approves, rejects or withdraws a request, unless it has changed since `name.revision`. */
export async function decideChangeRequest(
  call: CompoundCall,
  name: ChangeRequestName,
  decision: Pick<BodyOf<"reviewDecide">, "state" | "reason"> & {
    readonly size: number | undefined;
    readonly seen: readonly SeenKey[];
  },
): Promise<Result<CommandResults["reviewDecide"], ServiceError>> {
  const found = await stagedEntriesOf(call, name);
  if (!found.ok) return found;
  const { state, reason, seen, size = found.value.length } = decision;
  const changes = found.value.map(({ key, record }) => ({
    key,
    value: state === "approved" && record.contentType !== deletionType ? record.value : null,
  }));
  return call.service.execute<"reviewDecide">(
    {
      kind: "reviewDecide",
      state,
      revision: name.revision,
      size,
      reason,
      changes,
      ...(seen.length > 0 && { seen }),
    },
    call.writes(),
  );
}
