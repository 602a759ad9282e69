/** What the invariant checks remember about one node between events. */
export type NodeObservations = {
  term: number;
  durableTerm: number;
  votes: Map<number, string>;
  commitIndex: number;
  /** The node's in-memory log matches the committed entries up to this index. */
  heldTo: number;
  durableApplied: number;
  /** Whether the current process has written a checkpoint. */
  wroteState: boolean;
  quarantined: boolean;
  /** The term in which it is leader, or -1. */
  leads: number;
  /** It was already the leader of this term before the current event. */
  ledBefore: boolean;
  leaderLastIndex: number;
};

export function newObservations(): NodeObservations {
  return {
    term: 0,
    durableTerm: 0,
    votes: new Map(),
    commitIndex: 0,
    heldTo: 0,
    durableApplied: 0,
    wroteState: false,
    quarantined: false,
    leads: -1,
    ledBefore: false,
    leaderLastIndex: 0,
  };
}
