import type { Change, WatchTarget } from "../../machine/change.ts";
import type { StoredChange } from "../../machine/state/records.ts";

/** What a change concerns. Keys and prefixes are matched against `name`. */
export type Subject = { readonly kind: WatchTarget["kind"]; readonly name: string };

export function subjectOf(change: Change | StoredChange): Subject {
  switch (change.kind) {
    case "configPut":
    case "configDeleted":
      return { kind: "config", name: change.key };
    case "lockGranted":
    case "lockReleased":
    case "lockReleaseAsked":
    case "lockUpdated":
    case "lockQueued":
    case "lockDequeued":
      return { kind: "lock", name: change.name };
    case "leaseGranted":
    case "leaseEnded":
      return { kind: "lease", name: change.leaseId };
    case "memberAdded":
    case "memberPromoted":
    case "memberRemoved":
      return { kind: "member", name: change.id };
  }
}

/** Compiles `targets` into a predicate. Exact keys are looked up in a set. */
export function selectorOf(targets: readonly WatchTarget[]): (change: Change | StoredChange) => boolean {
  const keys = new Set(
    targets.flatMap((target) => ("key" in target && target.events === undefined ? [`${target.kind} ${target.key}`] : [])),
  );
  const others = targets.filter((target) => !("key" in target) || target.events !== undefined);
  return (change) => {
    const subject = subjectOf(change);
    if (keys.size > 0 && keys.has(`${subject.kind} ${subject.name}`)) return true;
    return others.some((target) => covers(target, subject) && (target.events?.includes(change.kind) ?? true));
  };
}

function covers(target: WatchTarget, subject: Subject): boolean {
  if (subject.kind !== target.kind) return false;
  if (target.kind === "member") return true;
  return "key" in target ? subject.name === target.key : subject.name.startsWith(target.prefix);
}
