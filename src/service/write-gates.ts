/**
 * This file bounds the writes that wait on this node. Urgent ones have a gate of their own, so that a flood of other writes costs no holder its
 * lock, and does not keep an admin from ending it.
 */
import { ok } from "../base/result.ts";
import type { Caller } from "../machine/caller.ts";
import type { CommandBody } from "../machine/command.ts";
import { Gate, type PendingLimits, weightOf } from "./gate.ts";

/** Urgent is what keeps a lock, gives it back, or takes access away. */
export type Urgency = "usual" | "urgent";

const urgentKinds: ReadonlySet<CommandBody["kind"]> = new Set([
  ...(["leaseRenew", "leaseRevoke", "lockRelease", "lockCancel"] as const),
  ...(["tokenRevoke", "principalDelete"] as const),
]);
/** Of the urgent gate, for one principal: no budget bounds real renewals and releases, and some take no right. */
const principalShare = 1 / 4;

/** How urgent a write is. */
export function urgencyOf({ kind }: CommandBody): Urgency {
  return urgentKinds.has(kind) ? "urgent" : "usual";
}

/** The gates for the writes of one node. */
export class WriteGates {
  readonly usual: Gate;
  readonly #urgent: Gate;
  /** Of the principals that have urgent writes waiting. */
  readonly #shares = new Map<string, Gate>();
  readonly #limits: PendingLimits;

  constructor(limits: PendingLimits) {
    this.#limits = limits;
    this.usual = gateOf(limits, 1);
    this.#urgent = gateOf(limits, 1);
  }

  get count(): number {
    return this.usual.count + this.#urgent.count;
  }

  /** As `Gate.enter`. */
  enter(body: CommandBody, caller: Caller): ReturnType<Gate["enter"]> {
    const bytes = weightOf(body);
    if (urgencyOf(body) === "usual") return this.usual.enter(bytes);
    const entered = this.#urgent.enter(bytes);
    if (!entered.ok || caller.kind !== "principal") return entered;
    const share = this.#shares.get(caller.name) ?? gateOf(this.#limits, principalShare);
    const own = share.enter(bytes);
    if (!own.ok) {
      entered.value();
      return own;
    }
    this.#shares.set(caller.name, share);
    return ok(() => {
      entered.value();
      own.value();
      if (this.#shares.get(caller.name)?.count === 0) this.#shares.delete(caller.name);
    });
  }
}

function gateOf({ pendingProposalsMax, pendingBytesMax }: PendingLimits, share: number): Gate {
  return new Gate({
    count: { limit: "pendingProposalsMax", max: Math.ceil(pendingProposalsMax * share) },
    bytes: { limit: "pendingBytesMax", max: Math.ceil(pendingBytesMax * share) },
  });
}
