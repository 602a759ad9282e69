// Reads the records of change requests, and their values from history. As with pending requests,
// this node reads them itself, and the functions here decide what the caller learns.
import { ok, type Result } from "../../base/result.ts";
import { isNamed, type Permissions } from "../../machine/caller.ts";
import { emptyHead, stepOf } from "../../machine/config/change-request-records.ts";
import { reviewOf } from "../../machine/config/change-requests.ts";
import { deletionType, stagedRoot } from "../../machine/rule-keys.ts";
import type {
  ChangeRequestOutcome,
  ChangeRequestView,
} from "../../machine/state/change-request-rows.ts";
import { type Revision, toRevision, valueBytesOf } from "../../machine/types.ts";
import type { ServiceError } from "../types.ts";
import {
  isOutdated,
  mayRead,
  type RecordedVersion,
  readRequestRecords,
  readTargetVersions,
  versionWrittenAt,
} from "./change-request-targets.ts";
import { forEachStaged, maySee } from "./change-requests.ts";
import type { CompoundCall } from "./compound-call.ts";

export type RecordedChange = {
  readonly key: string;
  readonly deletes: boolean;
  readonly state: ChangeRequestOutcome | "pending";
  readonly proposed: RecordedVersion;
  /** This and `movedTo` are absent if the caller may not read the key. */
  readonly base?: RecordedVersion;
  readonly movedTo?: RecordedVersion;
};

/** `outdated`: a waiting key that the caller may read has changed since it was proposed. */
export type RecordSummary = ChangeRequestView & { readonly outdated: boolean };

/** `keys` and `changes` have those that the caller may see. */
export type ChangeRequestDetail = RecordSummary & {
  readonly complete: boolean;
  readonly changes: readonly RecordedChange[];
};

type Selection = {
  readonly prefix: string;
  readonly state: ChangeRequestOutcome | "pending" | "decided" | undefined;
  readonly proposer: string | undefined;
  /** Only requests with a smaller id. */
  readonly before: Revision | null;
  readonly limit: number;
};

/** The values that a record's changes replace can take 128 MiB. A response carries this much. */
const replacedBytesMax = 4 * 1024 * 1024;
/** A page ends with the request that takes its keys past this many characters. */
const pageKeyLengthMax = 512 * 1024;

/** Lists requests without their steps and values, the newest first. */
export async function listRecords(
  call: CompoundCall,
  { prefix, state, proposer, before, limit }: Selection,
): Promise<
  Result<
    {
      readonly items: readonly RecordSummary[];
      readonly hasMore: boolean;
      readonly revision: Revision;
    },
    ServiceError
  >
> {
  const self = await call.service.read({ kind: "self" }, call.reads());
  if (!self.ok) return self;
  const pending = await pendingViews(call, (id) => before === null || id < before);
  if (!pending.ok) return pending;
  const isSelected = ({ head, keys }: ChangeRequestView) =>
    keys.some(({ key }) => key.startsWith(prefix)) &&
    (proposer === undefined || isNamed(head.proposer, proposer)) &&
    (state === undefined ||
      (state === "decided" ? !!head.decision : state === (head.decision?.state ?? "pending")));

  const items: RecordSummary[] = [];
  let keyLength = 0;
  for (let below = before; ;) {
    const page = await readRequestRecords(call, { id: null, before: below });
    if (!page.ok) return page;
    const { next, revision } = page.value;
    const recorded = new Map(page.value.items.map((view) => [view.id, view]));
    const inPage = [...pending.value.keys()].filter((id) => id >= Number(next));
    for (const id of [...new Set([...recorded.keys(), ...inPage])].sort((a, b) => b - a)) {
      const view = visible(self.value, merged(recorded.get(id), pending.value.get(id)));
      pending.value.delete(id);
      if (view === undefined || !isSelected(view)) continue;
      if (items.length === limit || keyLength > pageKeyLengthMax)
        return ok({ items, hasMore: true, revision });
      const outdated = await isOutdated(call, self.value, { ...view.head, keys: view.keys });
      if (!outdated.ok) return outdated;
      items.push({ ...view, outdated: outdated.value });
      for (const { key } of view.keys) keyLength += key.length;
    }
    if (next === null || (state === "pending" && pending.value.size === 0))
      return ok({ items, hasMore: false, revision });
    below = toRevision(Number(next));
  }
}

/** A request with its steps and values. Null if there is none that the caller may see. */
export async function readChangeRequestDetail(
  call: CompoundCall,
  id: Revision,
): Promise<Result<ChangeRequestDetail | null, ServiceError>> {
  const self = await call.service.read({ kind: "self" }, call.reads());
  if (!self.ok) return self;
  const whole = await findView(call, id);
  if (!whole.ok) return whole;
  const view = visible(self.value, whole.value);
  if (whole.value === undefined || view === undefined) return ok(null);

  let bytes = 0;
  const limited = (version: RecordedVersion): RecordedVersion => {
    bytes += version.record === undefined ? 0 : valueBytesOf(version.record);
    return version.record === undefined || bytes <= replacedBytesMax
      ? version
      : { revision: version.revision, missing: "tooLarge" };
  };
  const changes: RecordedChange[] = [];
  for (const reviewed of view.keys) {
    const { key, deletes, outcome: state = "pending" } = reviewed;
    const proposed = await versionWrittenAt(call, stagedRoot + key, view.head.revision);
    if (!proposed.ok) return proposed;
    const change = { key, deletes, state, proposed: proposed.value } as const;
    if (!mayRead(self.value, key)) {
      changes.push(change);
      continue;
    }
    const replaced = await readTargetVersions(call, reviewed, view.head.revision);
    if (!replaced.ok) return replaced;
    const { base, movedTo } = replaced.value;
    const moved = movedTo && { movedTo: limited(movedTo) };
    changes.push({ ...change, ...moved, base: limited(base) });
  }
  const { head, keys } = whole.value;
  const waiting = keys.filter(({ outcome }) => outcome === undefined).length;
  // Changes that plain writes staged together are independent of each other.
  const isWhole = changes.some(({ proposed }) => proposed.record?.metadata?.review !== undefined);
  const complete = head.decision !== undefined || !isWhole || waiting === head.size;
  const size = head.decision !== undefined || isWhole ? head.size : waiting;
  const outdated = changes.some(({ state, movedTo }) => state === "pending" && movedTo);
  return ok({ ...view, head: { ...view.head, size }, complete, outdated, changes });
}

async function findView(
  call: CompoundCall,
  id: Revision,
): Promise<Result<ChangeRequestView | undefined, ServiceError>> {
  const first = await readRequestRecords(call, { id, before: null });
  if (!first.ok) return first;
  const [recorded] = first.value.items;
  if (recorded !== undefined && recorded.head.isAdopted !== true) return ok(recorded);
  const pending = await pendingViews(call, (other) => other === id);
  if (!pending.ok) return pending;
  // The request may have been decided during the scan.
  const second = await readRequestRecords(call, { id, before: null });
  return second.ok ? ok(merged(second.value.items[0], pending.value.get(id))) : second;
}

/** The waiting requests as their staged keys describe them. Older ones have no other record. */
async function pendingViews(
  call: CompoundCall,
  isWanted: (id: Revision) => boolean,
): Promise<Result<Map<Revision, ChangeRequestView>, ServiceError>> {
  const views = new Map<Revision, ChangeRequestView>();
  const scanned = await forEachStaged(call, ({ key, record }) => {
    const { id } = reviewOf(record);
    if (!isWanted(id)) return;
    const view = views.get(id) ?? {
      id,
      head: emptyHead(record),
      keys: [],
      steps: [stepOf(record)],
    };
    const deletes = record.contentType === deletionType;
    const keys = [...view.keys, { key: key.slice(stagedRoot.length), deletes }];
    const size = Math.max(view.head.size, keys.length);
    views.set(id, { ...view, keys, head: { ...view.head, size } });
  });
  return scanned.ok ? ok(views) : scanned;
}

/** `recorded` must have been read after `pending`, so it is the newer of the two. */
function merged(
  recorded: ChangeRequestView | undefined,
  pending: ChangeRequestView | undefined,
): ChangeRequestView | undefined {
  if (recorded?.head.isAdopted !== true) return recorded ?? pending;
  const ended = new Set(recorded.keys.map(({ key }) => key));
  const waiting = pending?.keys.filter(({ key }) => !ended.has(key)) ?? [];
  if (waiting.length === 0) return recorded;
  const { decision: _, ...head } = recorded.head;
  const keys = [...recorded.keys, ...waiting];
  return { ...recorded, head: { ...head, size: Math.max(head.size, keys.length) }, keys };
}

function visible(
  granted: Permissions,
  view: ChangeRequestView | undefined,
): ChangeRequestView | undefined {
  const keys = view?.keys.filter(({ key }) =>
    maySee(granted, stagedRoot + key, view.head.proposer),
  );
  if (view === undefined || !keys?.length) return undefined;
  if (keys.length === view.keys.length) return view;
  // The proposer's comment is that of one key, which may be a hidden one.
  const steps = view.steps.map((step) =>
    step.revision <= view.head.revision ? { ...step, comment: null } : step,
  );
  return { ...view, keys, head: { ...view.head, comment: null }, steps };
}
