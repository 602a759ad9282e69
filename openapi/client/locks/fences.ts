/** What the fenced stores, PostgreSQL and Redis, know of a hold. */
import type { LockLostError } from "../errors.ts";

// They are registered, because a program may have two copies of the SDK.
const sharedKey = Symbol.for("keyhold.hold.shared");
const lossKey = Symbol.for("keyhold.hold.loss");

type LossCheck = () => LockLostError | undefined;

export type Fencing = {
  readonly storeId: string;
  /** The fencing token of each lock, starting with the hold's `name`. */
  readonly fences: ReadonlyMap<string, number>;
  /** Why "highest fence wins" does not suit the hold, if that is so. */
  readonly objection: string | undefined;
  /** Why the hold is lost, if it is. Fields from another process are never known to be lost. */
  readonly loss: LossCheck;
};

export function markShared(hold: object): void {
  Object.defineProperty(hold, sharedKey, { value: true });
}

/**
 * The stores cannot use a hold's signal. It also aborts in a graceful shutdown, and work that has
 * read it then counts as interrupted.
 */
export function setLossCheck(hold: object, check: LossCheck): void {
  Object.defineProperty(hold, lossKey, { value: check, configurable: true });
}

type Lock = { readonly name: string; readonly fence: number };

/** The hold of a set has `fences`, and the token of its handover has `otherLocks`. */
type Locks = Lock & {
  readonly fences?: ReadonlyMap<string, number>;
  readonly otherLocks?: readonly Lock[];
};

/** The locks of a set, apart from the one that the hold is named after. */
export function otherLocksOf(hold: Locks): Lock[] {
  const locks = Array.from(hold.fences ?? [], ([name, fence]) => ({ name, fence }));
  return [...locks, ...(hold.otherLocks ?? [])].filter(({ name }) => name !== hold.name);
}

/** Throws TypeError if the hold no longer names all of its locks. */
export function fencingOf(hold: Locks & { readonly storeId: string }): Fencing {
  const others =
    hold.fences ?? hold.otherLocks?.map(({ name, fence }) => [name, fence] as const) ?? [];
  // JSON turns a Map into {}, which would leave all locks but the first unfenced.
  if (typeof others.entries !== "function") throw new TypeError("the hold's fences must be a Map");
  return {
    storeId: hold.storeId,
    fences: new Map([[hold.name, hold.fence], ...others]),
    objection:
      sharedKey in hold
        ? `cannot fence ${hold.name}: it is a shared lock, whose holders would reject each other. Acquire it without limit.`
        : undefined,
    loss: () => (hold as { readonly [lossKey]?: LossCheck })[lossKey]?.(),
  };
}
