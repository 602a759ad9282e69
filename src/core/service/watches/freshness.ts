import { err, ok, type Result } from "../../base/result.ts";
import type { RaftOptions } from "../../raft/index.ts";
import type { Driver } from "../../replica/driver.ts";
import type { Clock } from "../../replica/ports.ts";
import type { NotCurrent, Watch } from "../types.ts";

/** An election takes up to two election timeouts, and must not end any watch. */
const staleElectionTimeouts = 3;
/** A short election timeout must not make every pause of the process end all watches. */
const staleMsMin = 3_000;
const probesPerStaleMs = 10;
/**
 * A process that was paused for this long gets as long again for a probe before it ends its watches.
 * Otherwise all of its clients would reopen them just when it has a backlog. `currentForMs` is not
 * extended.
 */
const pauseMs = 1_000;

type Parts = {
  readonly driver: Pick<Driver, "readIndex">;
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly timing: Pick<RaftOptions, "tickMs" | "electionTicks">;
};

/** A node that cannot complete a ReadIndex within this time is stale. */
export function staleMsOf({ tickMs, electionTicks }: Parts["timing"]): number {
  return Math.max(staleMsMin, staleElectionTimeouts * electionTicks * tickMs);
}

/**
 * Knows whether this node is current, for the clients that wait for changes and would take silence
 * to mean that there are none.
 *
 * Once a ReadIndex that started at some time is applied, the node has every change that was
 * acknowledged before that time. The node repeats this probe while anything waits, and is stale
 * when the newest such time is too long ago. Contact with a leader would prove less: that leader
 * may have lost its quorum, and this node may lag in its log or in apply.
 */
export class Freshness {
  readonly #parts: Parts;
  readonly #staleMs: number;
  /** The watches that end when the node is stale. */
  readonly #watches = new Set<{ readonly end: () => void }>();
  /**
   * When the newest successful probe started, or when probing resumed after a time in which nothing
   * waited.
   */
  #asOfMs = 0;
  #probedAtMs = Number.NEGATIVE_INFINITY;
  /** Why the last probe failed, if it did. */
  #failure: NotCurrent | undefined;
  #tickedAtMs = Number.POSITIVE_INFINITY;
  /** The end of the first pause since `#asOfMs`, or of an earlier one. */
  #resumedAtMs = Number.NEGATIVE_INFINITY;
  /**
   * Probing outlasts the last client, so that a node that is stale knows it when the next one
   * comes.
   */
  #wantedAtMs: number | undefined;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#staleMs = staleMsOf(parts.timing);
  }

  /** See `KeyholdService.currentForMs`. */
  currentForMs(): number {
    const nowMs = this.#parts.clock.monotonicMs();
    if (this.#wantedAtMs === undefined) this.#asOfMs = nowMs;
    this.#wantedAtMs = nowMs;
    return this.#asOfMs + this.#staleMs - nowMs;
  }

  /** See `KeyholdService.confirmCurrent`. */
  confirm({ timeoutMs }: { readonly timeoutMs: number }): Promise<Result<null, NotCurrent>> {
    // A node that is stale only because its process was paused can confirm at once.
    if (this.currentForMs() <= 0 && this.#failure !== undefined)
      return Promise.resolve(err(this.#failure));
    return new Promise((resolve) => this.#probe(Math.min(timeoutMs, this.#staleMs), resolve));
  }

  /** Wraps `watch` so that it fails, permanently, once the node is stale. */
  guard(watch: Watch, onReady: () => void): Watch {
    let isEnded = false;
    const guarded = {
      end: () => {
        isEnded = true;
        onReady();
      },
    };
    this.#watches.add(guarded);
    return {
      get revision() {
        return watch.revision;
      },
      next: (limits) => (isEnded ? err({ kind: "noLeader" }) : watch.next(limits)),
      close: () => {
        this.#watches.delete(guarded);
        watch.close();
      },
    };
  }

  /**
   * Call once per tick. `isAwaited`: something other than a watch waits for changes. Returns
   * whether the node is stale.
   */
  tick(isAwaited: boolean): boolean {
    const nowMs = this.#parts.clock.monotonicMs();
    const lateMs = nowMs - this.#tickedAtMs - this.#parts.timing.tickMs;
    if (lateMs >= pauseMs && this.#resumedAtMs <= this.#asOfMs) this.#resumedAtMs = nowMs;
    this.#tickedAtMs = nowMs;
    const isStale = (isAwaited || this.#watches.size > 0) && this.currentForMs() <= 0;
    if (this.#wantedAtMs === undefined) return false;
    if (nowMs - this.#wantedAtMs > 2 * this.#staleMs) this.#wantedAtMs = undefined;
    else if (nowMs - this.#probedAtMs >= this.#staleMs / probesPerStaleMs)
      this.#probe(this.#staleMs);
    if (isStale && nowMs - this.#resumedAtMs >= pauseMs) this.endWatches();
    return isStale;
  }

  /** Fails every guarded watch. */
  endWatches(): void {
    const ended = [...this.#watches];
    this.#watches.clear();
    for (const { end } of ended) end();
  }

  #probe(timeoutMs: number, settle?: (result: Result<null, NotCurrent>) => void): void {
    const startedAtMs = this.#parts.clock.monotonicMs();
    this.#probedAtMs = startedAtMs;
    this.#parts.driver.readIndex({
      deadlineMs: startedAtMs + timeoutMs,
      settle: (end) => {
        this.#failure = end.kind === "ready" ? undefined : end;
        if (end.kind === "ready") this.#asOfMs = Math.max(this.#asOfMs, startedAtMs);
        settle?.(end.kind === "ready" ? ok(null) : err(end));
      },
    });
  }
}
