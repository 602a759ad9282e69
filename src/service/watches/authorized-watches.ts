/**
 * This file opens watches and snapshots for callers that may read what they select, and ends them when a right has gone, or the token has
 * expired: before anything more is read, and also when there is nothing to read.
 */
import { ok, type Result } from "../../base/result.ts";
import { type AccessRefusal, allRights, type Caller, isTrusted, type Rights, thisNode } from "../../machine/caller.ts";
import type { WatchTarget } from "../../machine/change.ts";
import { visibleTargets } from "../../machine/identity/authorize.ts";
import { watchPermissions } from "../../machine/identity/permissions.ts";
import type { Authorizer, Checked } from "../authorization.ts";
import type { NarrowingOptions, Watch, WatchSnapshot } from "../types.ts";

/** What a caller reads for as long as it may. */
type Guarded = { readonly caller: Caller; readonly targets: readonly WatchTarget[]; readonly onReady: () => void };

/** Comparisons of a target with a grant after which a tick looks at no further watch: some milliseconds. */
const comparisonsPerTick = 100_000;
/** So many comparisons take as long as finding the rights of a caller. */
const lookComparisons = 50;

/** The open watches of principals. */
export class AuthorizedWatches {
  readonly #access: Authorizer;
  readonly #open = new Set<Guard>();
  /** Those that the next ticks look at, in this order. */
  readonly #due = new Set<Guard>();
  /** While it counts, so does the last look at each one that is not due. */
  #checked: Checked = { identityIndex: -1, untilMs: 0 };

  constructor(access: Authorizer) {
    this.#access = access;
  }

  /** The rights of the caller, if they cover whole targets. */
  check({ caller, targets }: Pick<Guarded, "caller" | "targets">): Result<Rights, AccessRefusal> {
    return isTrusted(caller) ? ok(allRights) : this.#access.rights(caller, targets.flatMap(watchPermissions));
  }

  /** What of `targets` the caller may read. */
  visible(targets: readonly WatchTarget[], options: NarrowingOptions): Result<readonly WatchTarget[], AccessRefusal> {
    const rights = this.#access.rights(options.caller, []);
    return rights.ok ? visibleTargets(rights.value, targets, options) : rights;
  }

  /** `watch`, for as long as the caller may read its targets. */
  watch(watch: Watch, guarded: Guarded): Watch {
    if (isTrusted(guarded.caller)) return watch;
    const guard = new Guard(this, this.#access, guarded);
    this.#open.add(guard);
    this.#checked = { ...this.#checked, untilMs: Math.min(this.#checked.untilMs, guard.untilMs) };
    return {
      get revision() {
        return watch.revision;
      },
      next: (limits) => guard.refusal() ?? watch.next(limits),
      close: () => {
        this.#open.delete(guard);
        this.#due.delete(guard);
        watch.close();
      },
    };
  }

  /** `snapshot`, for as long as the caller may read its targets. */
  snapshot(snapshot: WatchSnapshot, guarded: Pick<Guarded, "caller" | "targets">): WatchSnapshot {
    if (isTrusted(guarded.caller)) return snapshot;
    const guard = new Guard(this, this.#access, { ...guarded, onReady: () => undefined });
    return {
      revision: snapshot.revision,
      get place() {
        // With a place its reader would take pages that were read for others, and never call `next`.
        return guard.refusal() === undefined ? snapshot.place : null;
      },
      next: (limits) => {
        const refusal = guard.refusal();
        if (refusal !== undefined) snapshot.close();
        return refusal ?? snapshot.next(limits);
      },
      skip: (place) => snapshot.skip(place),
      close: () => snapshot.close(),
    };
  }

  /** To be called often: calls those that have lost a right, so that they ask and learn of it. Each call looks at a portion of them. */
  tick(): void {
    if (this.#open.size === 0) return;
    if (!this.#access.stillCounts(this.#checked)) {
      this.#checked = this.#access.checkedNow(thisNode);
      // Those that are due already keep their places, so that each has its turn however often identity changes.
      for (const guard of this.#open) this.#due.add(guard);
    }
    let comparisons = 0;
    for (const guard of this.#due) {
      if (comparisons >= comparisonsPerTick) return;
      this.#due.delete(guard);
      comparisons += guard.comparisonsOfLook();
      guard.wakeIfOver();
      if (guard.untilMs < this.#checked.untilMs) this.#checked = { ...this.#checked, untilMs: guard.untilMs };
    }
  }
}

class Guard {
  readonly #watches: AuthorizedWatches;
  readonly #access: Authorizer;
  readonly #guarded: Guarded;
  #checked: Checked;
  #isTold = false;

  constructor(watches: AuthorizedWatches, access: Authorizer, guarded: Guarded) {
    this.#watches = watches;
    this.#access = access;
    this.#guarded = guarded;
    this.#checked = access.checkedNow(guarded.caller);
  }

  /** The Unix time up to which it needs no look, unless identity changes. */
  get untilMs(): number {
    return this.#isTold ? Number.POSITIVE_INFINITY : this.#checked.untilMs;
  }

  /** Why nothing more may be read. */
  refusal(): Result<never, AccessRefusal> | undefined {
    if (this.#access.stillCounts(this.#checked)) return undefined;
    const checked = this.#access.checkedNow(this.#guarded.caller);
    const rights = this.#watches.check(this.#guarded);
    if (!rights.ok) return rights;
    this.#checked = checked;
    return undefined;
  }

  /** What `wakeIfOver` costs now, at most. */
  comparisonsOfLook(): number {
    if (this.#isTold || this.#access.stillCounts(this.#checked)) return 1;
    const rights = this.#access.rights(this.#guarded.caller, []);
    return lookComparisons + (rights.ok ? this.#guarded.targets.length * rights.value.grants.length : 0);
  }

  wakeIfOver(): void {
    if (this.#isTold || this.refusal() === undefined) return;
    this.#isTold = true;
    this.#guarded.onReady();
  }
}
