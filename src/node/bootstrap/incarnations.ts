/**
 * Distinguishes a node from copies of its data directory. Each process on a directory is an
 * incarnation with a random id, and presents the ids of the directory's earlier incarnations. Peers
 * remember the last incarnation that they accepted. A restored backup does not descend from it, and
 * a second live process connects while the first one is still sending. Both are rejected.
 *
 * The original is never rejected. An incarnation is durable in its directory's history before it
 * contacts a peer, so each later incarnation descends from whichever one a peer remembers
 * (`storage/incarnation-history.ts`).
 *
 * The check is a safeguard, not a guarantee. A peer rejects only on evidence, and a node never
 * waits for approval, because that could stall a majority that Raft would keep available. Take five
 * voters. E is backed up, restarts, and acknowledges a write with C and D while A and B are
 * partitioned. E is then restored and reaches only A and B. To them it looks like an ordinary
 * restart, and the three can elect a leader that lacks the write. Operators must therefore never
 * restore a member's data directory.
 *
 * This module is pure. The caller makes a record durable before it takes a message from the peer.
 */
import type { NodeId } from "../../core/raft/types.ts";
import type { Incarnation, OtherIncarnation, PeerIncarnation } from "../transport/incarnation.ts";

/** What the checking node knows besides the claim. */
export type PeerContext = OtherIncarnation & {
  /** The instance id that the replicated state has for that node, if any. */
  readonly instanceId: string | undefined;
};

/** Error codes, as the rejected peer and the log see them. */
export type IncarnationErrorCode =
  "instance_mismatch" | "start_outdated" | "start_duplicate" | "start_contested";

export type IncarnationDecision =
  /**
   * `remember` must be durable before a message of the peer is taken; null when it is known
   * already.
   */
  | { readonly kind: "accepted"; readonly remember: Incarnation | null }
  /** `isPermanent`: this incarnation will never be accepted. */
  | {
      readonly kind: "refused";
      readonly isPermanent: boolean;
      readonly code: IncarnationErrorCode;
      readonly detail: string;
    };

/** How many incarnations of one node are tracked while they connect beside a live one. */
const contestantsMax = 64;

/** The latest known incarnation of each peer. */
export class IncarnationRegister {
  #known: ReadonlyMap<NodeId, Incarnation>;
  /** By incarnation: `activeMs` of the live one when this one first connected beside it. */
  readonly #contested = new Map<NodeId, Map<string, number>>();
  readonly #contestMs: number;

  /**
   * `known` comes from `PEERS`. A newer incarnation that connects while an older one is live is
   * rejected permanently once the older one has kept sending for another `contestMs`. After an
   * ordinary restart, the older one sends nothing.
   */
  constructor(known: ReadonlyMap<NodeId, Incarnation>, options: { readonly contestMs: number }) {
    this.#known = new Map(known);
    this.#contestMs = options.contestMs;
  }

  get known(): ReadonlyMap<NodeId, Incarnation> {
    return this.#known;
  }

  /** Decides whether to accept the incarnation. Only `remember` changes the records. */
  check(claim: PeerIncarnation, situation: PeerContext): IncarnationDecision {
    const { nodeId, instanceId, incarnationNumber, incarnationId } = claim;
    const known = this.#known.get(nodeId);
    const expected = situation.instanceId ?? known?.instanceId;
    if (expected !== undefined && expected !== instanceId) {
      return refusal(
        "instance_mismatch",
        `${nodeId} is registered with a different data directory`,
      );
    }
    // A record of an earlier data directory under this id proves nothing about the current one.
    if (known === undefined || known.instanceId !== instanceId)
      return this.#unlessContested(claim, situation);
    if (known.incarnationId === incarnationId) return { kind: "accepted", remember: null };
    if (descends(claim, known)) return this.#unlessContested(claim, situation);
    if (descends(known, claim) || incarnationNumber < known.incarnationNumber)
      return refusal("start_outdated", outdatedDetail(claim, known));
    const detail = `incarnation ${incarnationId} of ${nodeId} does not descend from the last known incarnation, ${known.incarnationId}`;
    return refusal("start_duplicate", detail);
  }

  /**
   * Whether a reported incarnation belongs to the node's registered data directory and supersedes
   * the one known here.
   */
  isNews(claim: PeerIncarnation, situation: Pick<PeerContext, "instanceId">): boolean {
    const { nodeId, instanceId } = claim;
    const known = this.#known.get(nodeId);
    const expected = situation.instanceId ?? known?.instanceId;
    if (expected !== undefined && expected !== instanceId) return false;
    return known === undefined || known.instanceId !== instanceId || supersedes(claim, known);
  }

  remember(nodeId: NodeId, known: Incarnation): void {
    this.#known = new Map(this.#known).set(nodeId, known);
  }

  #unlessContested(
    { nodeId, ...claimed }: PeerIncarnation,
    { alive, activeMs }: PeerContext,
  ): IncarnationDecision {
    const { incarnationId } = claimed;
    if (!alive) {
      this.#contested.delete(nodeId);
      return { kind: "accepted", remember: claimed };
    }
    const contested = this.#contested.getOrInsert(nodeId, new Map());
    const sinceMs = Math.min(contested.get(incarnationId) ?? activeMs, activeMs);
    // Several copies may connect alternately. Evict the least recently seen ones, which have
    // probably exited.
    contested.delete(incarnationId);
    contested.set(incarnationId, sinceMs);
    for (const ended of [...contested.keys()].slice(0, -contestantsMax)) contested.delete(ended);
    if (activeMs - sinceMs >= this.#contestMs) {
      return refusal(
        "start_duplicate",
        `${nodeId} is already running in another process, so this data directory is a copy`,
      );
    }
    const detail = `the connection from the previous process of ${nodeId} has not timed out yet`;
    return { kind: "refused", isPermanent: false, code: "start_contested", detail };
  }
}

/** Whether `earlier` is in the incarnation history of `later`. */
function descends(later: Incarnation, earlier: Incarnation): boolean {
  if (later.ancestors.includes(earlier.incarnationId)) return true;
  // Beyond the listed ancestors, only the numbers can be compared.
  return earlier.incarnationNumber <= later.forgotten;
}

/**
 * Whether a reported incarnation replaces a known one. If neither descends from the other, one of
 * them is a copy, but there is no proof of which. The higher number wins, so that they do not both
 * continue.
 */
export function supersedes(reported: Incarnation, known: Incarnation): boolean {
  if (reported.incarnationId === known.incarnationId || descends(known, reported)) return false;
  return descends(reported, known) || reported.incarnationNumber > known.incarnationNumber;
}

/** Explains that `claim` comes from an old copy, because `seen` is later. */
export function outdatedDetail(claim: PeerIncarnation, seen: Incarnation): string {
  const { nodeId, incarnationId, incarnationNumber } = claim;
  return `this is incarnation ${incarnationNumber} (${incarnationId}) of ${nodeId}, but the later incarnation ${seen.incarnationNumber} (${seen.incarnationId}) has already run`;
}

/** Advice for the operator of a node that `by` has rejected permanently. */
export function rejectedIncarnationAdvice(self: string, by: string, detail: string): string {
  return (
    `${by} rejected this node: ${detail}. A node must never run on a copied or restored data directory, because the copy lacks the votes ` +
    `and writes that ${self} acknowledged later. If ${self} is running elsewhere, keep it and delete this directory. Otherwise remove ${self} ` +
    "from the cluster, and add this node under a new id with an empty data directory"
  );
}

function refusal(code: IncarnationErrorCode, detail: string): IncarnationDecision {
  return { kind: "refused", isPermanent: true, code, detail };
}
