/**
 * The incarnation history of a data directory. Each process that starts on the directory is an
 * incarnation with a random id. A copy of the directory shares the history up to the moment of the
 * copy, and diverges after it.
 *
 * Invariant: each earlier incarnation is either still listed, or has a number of at most
 * `forgotten`. Whichever incarnation a peer remembers, it can therefore recognize a later one of
 * the same directory, however often and wherever the node crashed in between.
 */
import { at } from "../../core/base/assert.ts";

/** One incarnation. */
export type IncarnationEntry = {
  readonly incarnationId: string;
  /**
   * The incarnation number. It rises only after an incarnation that reached a peer, so restarting
   * an isolated copy gains little.
   */
  readonly incarnationNumber: number;
  /** Whether a peer accepted this incarnation. */
  readonly hasReachedPeer: boolean;
};

export type IncarnationHistory = {
  /** Oldest first, at most `historyLengthMax`. The last one is the current incarnation. */
  readonly incarnations: readonly IncarnationEntry[];
  /** The highest number of an incarnation that is no longer listed; 0 when all are listed. */
  readonly forgotten: number;
};

/** The history of a new data directory. */
export const emptyHistory: IncarnationHistory = { incarnations: [], forgotten: 0 };

/**
 * The length of the history. It is small because each handshake carries all ids, in at most 8 KiB
 * of headers.
 */
export const historyLengthMax = 32;

/** Appends a new incarnation. The result must be durable before the process contacts a peer. */
export function withIncarnation(
  history: IncarnationHistory,
  incarnationId: string,
): IncarnationHistory {
  const isFull = history.incarnations.length >= historyLengthMax;
  const incarnations = isFull ? history.incarnations.slice(1) : history.incarnations;
  const forgotten = isFull
    ? Math.max(history.forgotten, at(history.incarnations, 0).incarnationNumber)
    : history.forgotten;
  const incarnationNumber =
    1 +
    incarnations.reduce(
      (last, entry) => (entry.hasReachedPeer ? Math.max(last, entry.incarnationNumber) : last),
      forgotten,
    );
  return {
    incarnations: [...incarnations, { incarnationId, incarnationNumber, hasReachedPeer: false }],
    forgotten,
  };
}

/** Notes that a peer accepted the current incarnation. */
export function withPeerContact({
  incarnations,
  forgotten,
}: IncarnationHistory): IncarnationHistory {
  return {
    incarnations: incarnations.map((entry, index) =>
      index === incarnations.length - 1 ? { ...entry, hasReachedPeer: true } : entry,
    ),
    forgotten,
  };
}

/** The current incarnation as it is presented to peers. The history must not be empty. */
export function currentIncarnation({ incarnations, forgotten }: IncarnationHistory): {
  readonly incarnationNumber: number;
  readonly incarnationId: string;
  readonly ancestors: readonly string[];
  readonly forgotten: number;
} {
  const { incarnationNumber, incarnationId } = at(incarnations, incarnations.length - 1);
  return {
    incarnationNumber,
    incarnationId,
    ancestors: incarnations.slice(0, -1).map((entry) => entry.incarnationId),
    forgotten,
  };
}
