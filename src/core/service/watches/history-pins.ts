import { pinMs, revisionsKeptMax } from "../../machine/limits.ts";
import type { NodeId } from "../../raft/types.ts";
import type { Store } from "../store.ts";
import type { WatchHub } from "./watch-hub.ts";

/**
 * A watch is pinned once it lags by this many revisions: early enough for the pin to be applied,
 * and never if it keeps up.
 */
const lagMin = revisionsKeptMax / 2;
/** All but one of the pins proposed during a pin's lifetime may be lost. */
const pinsPerLife = 3;

type Parts = {
  readonly hub: Pick<WatchHub, "published" | "slowest">;
  readonly store: Pick<Store, "proposeAsNode">;
};

/**
 * Pins the history that this node's slowest watch still needs. Compaction is deterministic, so the
 * pin has to go through the log. Returns a function to call every few ticks.
 */
export function historyPins(member: NodeId, { hub, store }: Parts): (nowMs: number) => void {
  let last = { revision: Number.POSITIVE_INFINITY, renewAtMs: 0 };
  return (nowMs) => {
    if (hub.published < lagMin) return;
    const revision = hub.slowest();
    if (hub.published - revision < lagMin || (revision >= last.revision && nowMs < last.renewAtMs))
      return;
    last = { revision, renewAtMs: nowMs + pinMs / pinsPerLife };
    store.proposeAsNode({ kind: "historyPin", member, revision }, last.renewAtMs);
  };
}
