import { ok, type Result } from "../../base/result.ts";
import {
  type AccessError,
  allPermissions,
  type Caller,
  isTrusted,
  type Permissions,
  thisNode,
} from "../../machine/caller.ts";
import type { WatchTarget } from "../../machine/change.ts";
import { visibleTargets } from "../../machine/identity/authorize.ts";
import { watchPermissions } from "../../machine/identity/permissions.ts";
import type { Authorizer, Validity } from "../authorization.ts";
import type { NarrowingOptions, Watch, WatchSnapshot } from "../types.ts";

type Guarded = {
  readonly caller: Caller;
  readonly targets: readonly WatchTarget[];
  readonly onReady: () => void;
};

/**
 * A tick stops after this many comparisons of a target with a grant, which take a few milliseconds.
 */
const comparisonsPerTick = 100_000;
/** Loading a caller's permissions costs as much as this many comparisons. */
const loadComparisons = 50;

/**
 * Fails watches and snapshots once their caller loses a permission or its credential expires. The
 * check runs before every read, and periodically for watches that have nothing to read.
 */
export class AuthorizedWatches {
  readonly #authorizer: Authorizer;
  readonly #open = new Set<Guard>();
  /** The watches to check in the next ticks, in order. */
  readonly #due = new Set<Guard>();
  /** While this is valid, so is the last check of every watch that is not due. */
  #validity: Validity = { identityIndex: -1, untilMs: 0 };

  constructor(authorizer: Authorizer) {
    this.#authorizer = authorizer;
  }

  /** Returns the caller's permissions if they cover every target in full. */
  check({
    caller,
    targets,
  }: Pick<Guarded, "caller" | "targets">): Result<Permissions, AccessError> {
    return isTrusted(caller)
      ? ok(allPermissions)
      : this.#authorizer.granted(caller, targets.flatMap(watchPermissions));
  }

  /** Narrows `targets` to what the caller may read. */
  visible(
    targets: readonly WatchTarget[],
    options: NarrowingOptions,
  ): Result<readonly WatchTarget[], AccessError> {
    const granted = this.#authorizer.granted(options.caller, []);
    return granted.ok ? visibleTargets(granted.value, targets, options) : granted;
  }

  /** Wraps `watch` with permission checks. */
  watch(watch: Watch, guarded: Guarded): Watch {
    if (isTrusted(guarded.caller)) return watch;
    const guard = new Guard(this, this.#authorizer, guarded);
    this.#open.add(guard);
    this.#validity = {
      ...this.#validity,
      untilMs: Math.min(this.#validity.untilMs, guard.untilMs),
    };
    return {
      get revision() {
        return watch.revision;
      },
      next: (limits) => guard.denial() ?? watch.next(limits),
      close: () => {
        this.#open.delete(guard);
        this.#due.delete(guard);
        watch.close();
      },
    };
  }

  /** Wraps `snapshot` with permission checks. */
  snapshot(snapshot: WatchSnapshot, guarded: Pick<Guarded, "caller" | "targets">): WatchSnapshot {
    if (isTrusted(guarded.caller)) return snapshot;
    const guard = new Guard(this, this.#authorizer, { ...guarded, onReady: () => undefined });
    return {
      revision: snapshot.revision,
      unchangedSince: snapshot.unchangedSince,
      get cursor() {
        // With a cursor, the reader could use pages that were read for other callers, and never
        // call `next`.
        return guard.denial() === undefined ? snapshot.cursor : null;
      },
      next: (limits) => {
        const denial = guard.denial();
        if (denial !== undefined) snapshot.close();
        return denial ?? snapshot.next(limits);
      },
      skip: (cursor) => snapshot.skip(cursor),
      close: () => snapshot.close(),
    };
  }

  /**
   * Checks some of the watches, and wakes those that have lost a permission so that their next read
   * fails. Call once per tick.
   */
  tick(): void {
    if (this.#open.size === 0) return;
    if (!this.#authorizer.isValid(this.#validity)) {
      this.#validity = this.#authorizer.validityOf(thisNode);
      // Watches that are already due keep their position, so frequent identity changes cannot
      // starve them.
      for (const guard of this.#open) this.#due.add(guard);
    }
    let comparisons = 0;
    for (const guard of this.#due) {
      if (comparisons >= comparisonsPerTick) return;
      this.#due.delete(guard);
      comparisons += guard.checkCost();
      guard.wakeIfDenied();
      if (guard.untilMs < this.#validity.untilMs)
        this.#validity = { ...this.#validity, untilMs: guard.untilMs };
    }
  }
}

class Guard {
  readonly #watches: AuthorizedWatches;
  readonly #authorizer: Authorizer;
  readonly #guarded: Guarded;
  #validity: Validity;
  #isNotified = false;

  constructor(watches: AuthorizedWatches, authorizer: Authorizer, guarded: Guarded) {
    this.#watches = watches;
    this.#authorizer = authorizer;
    this.#guarded = guarded;
    this.#validity = authorizer.validityOf(guarded.caller);
  }

  /** The Unix time until which no check is needed, unless identity data changes. */
  get untilMs(): number {
    return this.#isNotified ? Number.POSITIVE_INFINITY : this.#validity.untilMs;
  }

  /** The error if the caller may no longer read the targets. */
  denial(): Result<never, AccessError> | undefined {
    if (this.#authorizer.isValid(this.#validity)) return undefined;
    const validity = this.#authorizer.validityOf(this.#guarded.caller);
    const granted = this.#watches.check(this.#guarded);
    if (!granted.ok) return granted;
    this.#validity = validity;
    return undefined;
  }

  /** An upper limit on the cost of the next `wakeIfDenied`. */
  checkCost(): number {
    if (this.#isNotified || this.#authorizer.isValid(this.#validity)) return 1;
    const granted = this.#authorizer.granted(this.#guarded.caller, []);
    return (
      loadComparisons +
      (granted.ok ? this.#guarded.targets.length * granted.value.grants.length : 0)
    );
  }

  wakeIfDenied(): void {
    if (this.#isNotified || this.denial() === undefined) return;
    this.#isNotified = true;
    this.#guarded.onReady();
  }
}
