import type * as wire from "../../generated/types.ts";
import { type ConfigEntry, decodeEntry } from "../config/value.ts";

/** One change. A `configPut` event has the entry with its value decoded. */
export type WatchEvent =
  | Exclude<wire.WatchEvent, { readonly kind: "configPut" }>
  | (ConfigEntry & Pick<wire.ConfigPutEvent, "kind" | "previous">);

/** The state of all watched targets at one revision. It replaces any earlier state. */
export type SnapshotItem = {
  readonly kind: "snapshot";
  readonly revision: number;
  readonly config: readonly ConfigEntry[];
  readonly locks: readonly wire.Lock[];
  readonly leases: readonly wire.Lease[];
};
/** All matching changes of one revision, in order. */
export type EventsItem = {
  readonly kind: "events";
  readonly revision: number;
  readonly wallTimeMs: number;
  readonly events: readonly WatchEvent[];
};
/** The items that a running watch yields. */
export type CursorItem =
  | SnapshotItem
  /**
   * Everything up to `revision` has been yielded, and live changes follow. Yielded once, and again
   * after a `resync`.
   */
  | { readonly kind: "synced"; readonly revision: number }
  | EventsItem
  /** No more changes up to `revision` will follow. */
  | { readonly kind: "progress"; readonly revision: number };

/** Where a watch starts: from a snapshot, now, or at a revision. */
export type WatchStart = wire.WatchOpen["from"];

/**
 * Tracks a watch's progress across sessions. It turns messages into items, each exactly once, and
 * knows where to resume.
 */
export class WatchCursor {
  #from: WatchStart;
  /** Everything up to this revision was yielded. Undefined before the first message. */
  #revision: number | undefined;
  /** The revision of the last snapshot or change. Undefined until there is one. */
  #changedAt: number | undefined;
  #synced = false;
  #parts: wire.WatchSnapshot[] = [];
  /** The events of a revision whose last fragment has not arrived. */
  #partialEvents: readonly wire.WatchEvent[] = [];

  constructor(from: WatchStart) {
    this.#from = from;
    if (typeof from === "object") this.#revision = from.revision - 1;
  }

  /** Drops any incomplete snapshot or revision, and returns where to resume. */
  reopen(): WatchStart {
    this.#partialEvents = [];
    this.#parts = [];
    return this.resumePoint;
  }

  get resumePoint(): WatchStart {
    if (this.#from === "snapshot" && !this.#synced) return "snapshot";
    return this.#revision === undefined ? this.#from : { revision: this.#revision + 1 };
  }

  get awaitsSnapshot(): boolean {
    return this.#from === "snapshot" && !this.#synced;
  }

  /** A consumer that has handled `revision` and no later item has everything up to the result. */
  extend(revision: number): number {
    const isCaughtUp = this.#changedAt !== undefined && revision >= this.#changedAt;
    return isCaughtUp ? Math.max(revision, this.#revision ?? 0) : revision;
  }

  /** Drops all progress and starts over with a snapshot. */
  restart(): void {
    this.#from = "snapshot";
    this.#revision = undefined;
    this.#changedAt = undefined;
    this.#synced = false;
  }

  /** The node accepted the watch and will send changes from `startRevision` on. */
  takeOpened(startRevision: number): void {
    if (this.#from === "now") this.#revision ??= startRevision - 1;
  }

  takeSnapshot(part: wire.WatchSnapshot): void {
    this.#parts.push(part);
  }

  takeSynced(message: wire.WatchSynced): readonly CursorItem[] {
    if (this.#synced) return this.takeProgress(message);
    this.#synced = true;
    const { revision } = message;
    const synced = { kind: "synced", revision } as const;
    this.#advance(revision);
    if (this.#from !== "snapshot") return [synced];
    this.#changedAt = revision;
    const parts = this.#parts;
    this.#parts = [];
    const snapshot: SnapshotItem = {
      kind: "snapshot",
      revision,
      config: parts.flatMap((part) => part.config.map(decodeEntry)),
      locks: parts.flatMap((part) => part.locks),
      leases: parts.flatMap((part) => part.leases),
    };
    return [snapshot, synced];
  }

  /** Returns the new revisions. None is yielded twice. */
  takeEvents(message: wire.WatchEvents): readonly CursorItem[] {
    const items: CursorItem[] = [];
    for (const { revision, wallTimeMs, events: fragment, more } of message.batches) {
      const events = [...this.#partialEvents, ...fragment];
      this.#partialEvents = more === true ? events : [];
      if (more === true) continue;
      if (this.#revision !== undefined && revision <= this.#revision) continue;
      this.#revision = revision;
      this.#changedAt = revision;
      items.push({ kind: "events", revision, wallTimeMs, events: events.map(decodeEvent) });
    }
    return items;
  }

  takeProgress(message: { readonly revision: number }): readonly CursorItem[] {
    if (this.#revision !== undefined && message.revision <= this.#revision) return [];
    this.#advance(message.revision);
    return [{ kind: "progress", revision: message.revision }];
  }

  #advance(revision: number): void {
    this.#revision = Math.max(this.#revision ?? 0, revision);
  }
}

function decodeEvent(event: wire.WatchEvent): WatchEvent {
  if (event.kind !== "configPut" && event.kind !== "configDeleted") return event;
  const { previous } = event;
  const before =
    typeof previous === "object" && previous !== null ? { previous: decodeEntry(previous) } : {};
  return event.kind === "configPut"
    ? { ...decodeEntry(event), kind: "configPut", ...before }
    : { ...event, ...before };
}
