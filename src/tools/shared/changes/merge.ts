/** Merges a change request with what happened to its keys after it was proposed. */
import {
  type ChangeRecord,
  type KeyholdClient,
  movedKeys,
  type ProposedChange,
  type RecordedChange,
} from "../../../../openapi/client/index.ts";
import { effectOn } from "./rollouts.ts";
import { type FieldChange, hasSameOrder, isEqual, merged, threeWay } from "./three-way.ts";

export type Merge = {
  /** The request with its merged values. In a conflict, the proposed value stands. */
  readonly request: ChangeRecord;
  /** Whether the merge keeps a later change that the request would otherwise undo. */
  readonly differs: boolean;
  /** For each key that has a conflict, the fields that either side changed. */
  readonly conflicts: readonly { readonly key: string; readonly fields: readonly FieldChange[] }[];
};

export function mergeOf(request: ChangeRecord): Merge {
  // A merge is sent as an amendment, which would drop a change that the caller cannot read.
  const isWhole =
    request.changes.length === request.size &&
    request.changes.every(
      ({ state, base, proposed }) => state === "pending" && base && proposed.entry,
    );
  const merges = request.changes.map((recorded) => {
    const { change, fields } = mergeChange(recorded, isWhole);
    return { change, fields: [...fields, ...rolloutConflict(request, recorded)] };
  });
  const changes = merges.map(({ change }) => change);
  return {
    request: { ...request, changes },
    differs: changes.some((change, i) => change !== request.changes[i]),
    conflicts: merges
      .filter(({ fields }) => fields.some(({ isConflict }) => isConflict))
      .map(({ change: { key }, fields }) => ({ key, fields })),
  };
}

/** A proposed raise or promotion conflicts with a later change after which it is none. */
function rolloutConflict(
  { rollout: plan }: ChangeRecord,
  { base, movedTo, proposed, deletes }: RecordedChange,
): readonly FieldChange[] {
  const [then, now] = [base?.entry?.rollout, movedTo?.entry?.rollout];
  if (then === undefined || movedTo === undefined || deletes) return [];
  const meant = effectOn(then, proposed.entry, plan);
  if (meant !== "raises" && meant !== "promotes") return [];
  if (now !== undefined && effectOn(now, proposed.entry, plan) === meant) return [];
  const yours = plan?.steps[0]?.percent ?? 100;
  const path = "(rollout percent)";
  return [{ path, base: then.percent, theirs: now?.percent, yours, isConflict: true }];
}

function mergeChange(
  change: RecordedChange,
  isWhole: boolean,
): { readonly change: RecordedChange; readonly fields: readonly FieldChange[] } {
  const { base, movedTo, proposed, deletes } = change;
  if (movedTo === undefined) return { change, fields: [] };
  const entry = deletes ? undefined : proposed.entry;
  const versions = { base: base?.entry?.value, theirs: movedTo.entry?.value, yours: entry?.value };
  const isAlike = (other: typeof base) =>
    !other?.missing && other?.entry?.contentType === entry?.contentType;
  // A creation, a deletion, another content type or a lost base leaves no fields to merge.
  if (!isWhole || entry === undefined || !isAlike(base) || !isAlike(movedTo)) {
    const isConflict = !isAlike(movedTo) || !isEqual(versions.theirs, versions.yours);
    return { change, fields: [{ path: "", ...versions, isConflict }] };
  }
  const [value, fields] = [merged(versions), threeWay(versions)];
  if (isEqual(value, entry.value) && hasSameOrder(value, entry.value)) return { change, fields };
  return { change: { ...change, proposed: { ...proposed, entry: { ...entry, value } } }, fields };
}

/** Proposes the merged values. Fails if the request or one of its keys has changed again. */
export function sendMerge({ config: { requests } }: KeyholdClient, { request, differs }: Merge) {
  return differs
    ? requests.amend(request, request.changes.map(asProposedChange), { keepRollout: true })
    : requests.refresh(request, { seen: movedKeys(request) });
}

function asProposedChange({
  key,
  deletes,
  proposed: { entry },
  base,
  movedTo,
}: RecordedChange): ProposedChange {
  const revision = (movedTo ?? base)?.revision ?? null;
  return {
    key,
    expect: revision === null ? "absent" : { revision },
    ...(entry && !deletes
      ? { value: entry.value, contentType: entry.contentType }
      : { delete: true as const }),
    ...(entry?.comment && { comment: entry.comment }),
  };
}
