/**
 * This file opens watches and snapshots for callers that may read what they select, and ends them when a right has gone, or the token has
 * expired: before anything more is read, and also when there is nothing to read.
 */
import { ok, type Result } from "../../base/result.ts";
import { type AccessRefusal, allRights, type Caller, isTrusted, type Rights, thisNode } from "../../machine/caller.ts";
import type { WatchTarget } from "../../machine/change.ts";
import { visibleTargets } from "../../machine/identity/authorize.ts";
import { targetTouches } from "../../machine/identity/touches.ts";
import type { Access, Checked } from "../access.ts";
import type { Watch, WatchSnapshot } from "../service.ts";

/** What a caller reads for as long as it may. */
type Guarded = { readonly caller: Caller; readonly targets: readonly WatchTarget[]; readonly onReady: () => void };

/** The open watches of principals. */
export class GuardedWatches {
  readonly #access: Access;
  readonly #open = new Set<Guard>();
  /** While it counts, so does the last look at each of them. */
  #checked: Checked = { identityIndex: -1, untilMs: 0 };

  constructor(access: Access) {
    this.#access = access;
  }

  /** The rights of the caller, if they cover whole targets. */
  check({ caller, targets }: Pick<Guarded, "caller" | "targets">): Result<Rights, AccessRefusal> {
    return isTrusted(caller) ? ok(allRights) : this.#access.rights(caller, targets.flatMap(targetTouches));
  }

  /** What of `targets` the caller may read. */
  visible(caller: Caller, targets: readonly WatchTarget[]): Result<readonly WatchTarget[], AccessRefusal> {
    const rights = this.#access.rights(caller, []);
    return rights.ok ? visibleTargets(rights.value, targets) : rights;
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

  /** To be called often: calls those that have lost a right, so that they ask and learn of it. */
  tick(): void {
    if (this.#open.size === 0 || this.#access.stillCounts(this.#checked)) return;
    let { identityIndex, untilMs } = this.#access.checkedNow(thisNode);
    for (const guard of this.#open) {
      guard.wakeIfOver();
      untilMs = Math.min(untilMs, guard.untilMs);
    }
    this.#checked = { identityIndex, untilMs };
  }
}

class Guard {
  readonly #watches: GuardedWatches;
  readonly #access: Access;
  readonly #guarded: Guarded;
  #checked: Checked;
  #isTold = false;

  constructor(watches: GuardedWatches, access: Access, guarded: Guarded) {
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

  wakeIfOver(): void {
    if (this.#isTold || this.refusal() === undefined) return;
    this.#isTold = true;
    this.#guarded.onReady();
  }
}
