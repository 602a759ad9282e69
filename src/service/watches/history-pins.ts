/**
 * This file asks the cluster to keep the history that the slowest watcher of this node still needs. Compaction is the same on all nodes, so
 * it can wait only for what is in the log.
 */

import { pinMs, revisionsKeptMax } from "../../machine/limits.ts";
import type { NodeId } from "../../raft/types.ts";
import type { Store } from "../store.ts";
import type { WatchHub } from "./watch-hub.ts";

/** Revisions by which a watcher lags before a pin is proposed for it: early enough for the pin to arrive, and never for one that keeps up. */
const lagMin = revisionsKeptMax / 2;
/** Pins within the life of one: all but one may be lost. */
const pinsPerLife = 3;

type Parts = { readonly hub: Pick<WatchHub, "published" | "slowest">; readonly store: Pick<Store, "proposeAsNode"> };

/** Returns what is to be called every few ticks, with the monotonic time. */
export function historyPins(member: NodeId, { hub, store }: Parts): (nowMs: number) => void {
  let last = { revision: Number.POSITIVE_INFINITY, renewAtMs: 0 };
  return (nowMs) => {
    if (hub.published < lagMin) return;
    const revision = hub.slowest();
    if (hub.published - revision < lagMin || (revision >= last.revision && nowMs < last.renewAtMs)) return;
    last = { revision, renewAtMs: nowMs + pinMs / pinsPerLife };
    store.proposeAsNode({ kind: "historyPin", member, revision }, last.renewAtMs);
  };
}
