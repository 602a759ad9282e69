import { governedPrefix } from "../../machine/activity.ts";
import type { Change, ChangeBatch, WatchTarget } from "../../machine/change.ts";
import type { StoredChange } from "../../machine/state/records.ts";
import type { Revision } from "../../machine/types.ts";
import { type Subject, subjectOf } from "./watch-index.ts";

export type ReadLimits = { readonly batchesMax: number; readonly bytesMax: number };

/** The matching batches from `after` up to the newest revision. */
export type SharedRead = ReadLimits & {
  readonly after: Revision;
  readonly upTo: Revision;
  readonly batches: readonly ChangeBatch[];
};

/**
 * The state shared by watches with the same targets, so that a thousand of them read a change only
 * once.
 */
export type Selection = {
  readonly wants: (change: Change | StoredChange) => boolean;
  /** Selects the changes that include their previous version. Null if none do. */
  readonly wantsPrevious: ((change: Change) => boolean) | null;
  /** Valid until the next change is published. */
  lastRead: SharedRead | null;
  /** Revisions without a match. A fleet that resumes its watches scans them only once. */
  unmatched: { readonly after: Revision; readonly upTo: Revision; readonly epoch: number } | null;
};

export class Selections {
  /** Keyed by identity, because equal watches are usually opened with the same array. */
  readonly #byTargets = new WeakMap<readonly WatchTarget[], Selection>();
  readonly #withRead: Selection[] = [];

  of(targets: readonly WatchTarget[]): Selection {
    const known = this.#byTargets.get(targets);
    if (known !== undefined) return known;
    const withPrevious = targets.filter(({ previous }) => previous === true);
    const wantsPrevious = withPrevious.length === 0 ? null : selectorOf(withPrevious);
    const selection: Selection = {
      wants: selectorOf(targets),
      wantsPrevious,
      lastRead: null,
      unmatched: null,
    };
    this.#byTargets.set(targets, selection);
    return selection;
  }

  /** Caches a read for the other watches of the selection. */
  keep(selection: Selection, read: SharedRead): void {
    if (selection.lastRead === null) this.#withRead.push(selection);
    selection.lastRead = read;
  }

  /** Drops the cached reads, which are outdated and would keep old batches in memory. */
  forgetReads(): void {
    for (const selection of this.#withRead) selection.lastRead = null;
    if (this.#withRead.length > 0) this.#withRead.length = 0;
  }
}

/** Compiles `targets` into a predicate. Exact keys are looked up in a set. */
export function selectorOf(
  targets: readonly WatchTarget[],
): (change: Change | StoredChange) => boolean {
  const keys = new Set(
    targets.flatMap((target) =>
      "key" in target && target.events === undefined ? [`${target.kind} ${target.key}`] : [],
    ),
  );
  const others = targets.filter(
    (target) =>
      !("key" in target) || target.events !== undefined || target.rulesUnder !== undefined,
  );
  return (change) => {
    const subject = subjectOf(change);
    if (keys.size > 0 && keys.has(`${subject.kind} ${subject.name}`)) return true;
    return others.some(
      (target) =>
        (covers(target, subject) || isGovernedBy(target, subject)) &&
        (target.events?.includes(change.kind) ?? true),
    );
  };
}

function covers(target: WatchTarget, subject: Subject): boolean {
  if (subject.kind !== target.kind) return false;
  if (target.kind === "member") return true;
  return "key" in target ? subject.name === target.key : subject.name.startsWith(target.prefix);
}

/** Whether the subject is a rule that the target asks for, and that applies to one of its keys. */
function isGovernedBy(target: WatchTarget, { kind, name }: Subject): boolean {
  if (target.rulesUnder === undefined || target.kind !== "config" || kind !== "config")
    return false;
  const governed = governedPrefix(name);
  if (governed === undefined || !governed.startsWith(target.rulesUnder)) return false;
  return "key" in target
    ? target.key.startsWith(governed)
    : target.prefix.startsWith(governed) || governed.startsWith(target.prefix);
}
