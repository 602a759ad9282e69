/**
 * This file serves watches. Each has a cursor, the revision it has read up to, and pulls from there: recent batches out
 * of memory, older ones from the change log. So a slow watch costs reads, never memory, and none can see a gap. A watch
 * that has read everything is live: it costs nothing until a change that it selects is published, which an index finds.
 */
import { assert } from "../../base/assert.ts";
import { err, ok, type Result } from "../../base/result.ts";
import type { Change, ChangeBatch, WatchTarget } from "../../machine/change.ts";
import type { QueryRefusal } from "../../machine/query.ts";
import type { StoredChange } from "../../machine/state/records.ts";
import { type Revision, toRevision } from "../../machine/types.ts";
import type { Watch, WatchSelection } from "../types.ts";
import { batchBytes } from "./batch-bytes.ts";
import { RecentBatches } from "./recent-batches.ts";
import { type Selection, Selections } from "./selections.ts";
import { WatchIndex } from "./watch-index.ts";
import { subjectOf } from "./watch-targets.ts";

/** The most that one read returns: batches, and bytes of their values. */
export type ReadLimits = { readonly batchesMax: number; readonly bytesMax: number };

/** Selects the changes of a batch. The others need not be read, but a batch without any is returned all the same. */
export type Wanted = { readonly wants: (change: Change | StoredChange) => boolean };

/** The change log of the state: batches after a revision, oldest first. */
export type ChangeLog = {
  readonly revision: () => Revision;
  readonly read: (after: Revision, limits: ReadLimits & Wanted) => Result<readonly ChangeBatch[], QueryRefusal>;
  /** The batch, in which the changes that `wants` selects have the version that they ended. */
  readonly withPrevious: (batch: ChangeBatch, wants: (change: Change) => boolean) => Result<ChangeBatch, QueryRefusal>;
};

/** What a hub reads from, and how much it keeps in memory. */
export type WatchHubOptions = {
  readonly changeLog: ChangeLog;
  readonly recentBatchesMax: number;
  readonly recentBytesMax: number;
  /** Runs a task after the present call is over. */
  readonly soon: (task: () => void) => void;
};

/**
 * How many batches one `next` looks at when few of them match, before others get their turn: read from disk and unpacked,
 * they are some milliseconds.
 */
const scanBatchesMax = 512;
/** Each change is compared with each target, so a watch with a multiple of so many looks at that part of the batches. */
const scanTargets = 100;
/** Targets of closed watches that are taken out of the index at a time: some milliseconds. */
const sweptTargetsMax = 5_000;

/** All watches of a node. */
export class WatchHub {
  readonly #options: WatchHubOptions;
  readonly #recent: RecentBatches;
  readonly #watches = new Set<HubWatch>();
  /** Watches that share their targets are one item of the index, so that thousands can be closed at once. */
  readonly #alike = new Map<readonly WatchTarget[], Set<HubWatch>>();
  readonly #index = new WatchIndex<ReadonlySet<HubWatch>>();
  /** Items of the index that have no watch any more, with their targets. */
  readonly #unused = new Map<ReadonlySet<HubWatch>, readonly WatchTarget[]>();
  readonly #selections = new Selections();
  /** Watches whose `onReady` is about to be called. */
  #woken: HubWatch[] = [];
  /** The newest revision that was published to live watches. */
  #published: Revision;
  /** Of shared reads with previous versions, which nothing else keeps in memory. */
  #previousBytes = 0;
  /** How many times a published change was compared with a watch, for tests of what a revision costs. */
  watchesVisited = 0;

  constructor(options: WatchHubOptions) {
    this.#options = options;
    this.#recent = new RecentBatches(options);
    this.#published = options.changeLog.revision();
  }

  get count(): number {
    return this.#watches.size;
  }

  get published(): Revision {
    return this.#published;
  }

  /** The lowest revision that a watch has read up to; the newest one when all keep up. */
  slowest(): Revision {
    let slowest = this.#published;
    for (const { revision } of this.#watches) if (revision < slowest) slowest = revision;
    return slowest;
  }

  /** A batch as the watches of a selection get it. */
  completed(batch: ChangeBatch, { wantsPrevious }: Selection): Result<ChangeBatch, QueryRefusal> {
    return wantsPrevious === null ? ok(batch) : this.#options.changeLog.withPrevious(batch, wantsPrevious);
  }

  /** Takes the batches of an applied entry, in revision order. */
  publish(batches: readonly ChangeBatch[]): void {
    if (batches.length > 0) this.#forgetReads();
    for (const batch of batches) {
      const { revision, changes } = batch;
      assert(revision === this.#published + 1, `revision ${revision} is published after ${this.#published}`);
      this.#recent.add(batch, { isWatched: this.#watches.size > 0 });
      for (const change of changes) {
        this.#index.visit(subjectOf(change), (alike) => {
          this.watchesVisited += alike.size;
          for (const watch of alike) watch.concerned(revision);
        });
      }
      this.#published = revision;
    }
  }

  /** The state was replaced as a whole; watches go on from the change log, or learn that it does not reach back. */
  stateReplaced(): void {
    this.#recent.clear();
    this.#forgetReads();
    for (const watch of this.#watches) watch.uncertain();
    this.#published = this.#options.changeLog.revision();
  }

  /** Opens a watch. Fails for a revision that is compacted, or more than one ahead. */
  open(options: WatchSelection): Result<Watch, QueryRefusal> {
    const present = this.#options.changeLog.revision();
    const after = toRevision(options.from === null ? present : Math.max(options.from - 1, 0));
    if (after > present) return err({ kind: "futureRevision", revision: present });
    if (after < present) {
      // Not of the recent batches: they may reach below what is compacted, and hold a value that was to be dropped.
      const readable = this.#options.changeLog.read(after, { batchesMax: 1, bytesMax: 1, wants: () => false });
      if (!readable.ok) return readable;
    }
    const watch = new HubWatch(this, after, { options, selection: this.#selections.of(options.targets) });
    this.#watches.add(watch);
    this.#alikeOf(options.targets).add(watch);
    this.noteLive();
    if (after < present) watch.wake();
    return ok(watch);
  }

  close(watch: HubWatch, { targets }: WatchSelection): void {
    this.#watches.delete(watch);
    const alike = this.#alikeOf(targets);
    alike.delete(watch);
    if (alike.size > 0) return;
    this.#alike.delete(targets);
    this.#unused.set(alike, targets);
    if (this.#unused.size === 1) this.#options.soon(() => this.#sweep());
  }

  read(after: Revision, limits: ReadLimits & Wanted): Result<readonly ChangeBatch[], QueryRefusal> {
    const recent = this.#recent.after(after, limits);
    return recent === undefined ? this.#options.changeLog.read(after, limits) : ok(recent);
  }

  /** Keeps what a watch read to the end for the others that select the same, as long as its changes are in memory anyway. */
  share(selection: Selection, read: ReadLimits & { readonly after: Revision; readonly batches: readonly ChangeBatch[] }): void {
    if (read.batches.length === 0 || !this.#recent.reachBackTo(read.after)) return;
    if (selection.wantsPrevious !== null) {
      if (this.#previousBytes >= this.#options.recentBytesMax) return;
      for (const batch of read.batches) this.#previousBytes += batchBytes(batch);
    }
    this.#selections.keep(selection, { ...read, upTo: this.#published });
  }

  /** A watch is live, and must be told of the next change that it selects. */
  noteLive(): void {
    this.#index.visitAgain();
  }

  /** Calls `watch` after the present call: its opener must have it before `onReady` is called. */
  callSoon(watch: HubWatch): void {
    this.#woken.push(watch);
    if (this.#woken.length === 1) this.#options.soon(() => this.#callWoken());
  }

  #alikeOf(targets: readonly WatchTarget[]): Set<HubWatch> {
    const known = this.#alike.get(targets);
    if (known !== undefined) return known;
    const alike = new Set<HubWatch>();
    this.#alike.set(targets, alike);
    this.#index.add(alike, targets);
    return alike;
  }

  #sweep(): void {
    let swept = 0;
    for (const [alike, targets] of this.#unused) {
      if (swept >= sweptTargetsMax) break;
      this.#unused.delete(alike);
      this.#index.delete(alike, targets);
      swept += targets.length;
    }
    if (this.#unused.size > 0) this.#options.soon(() => this.#sweep());
  }

  #forgetReads(): void {
    this.#selections.forgetReads();
    this.#previousBytes = 0;
  }

  #callWoken(): void {
    const woken = this.#woken;
    this.#woken = [];
    let called = 0;
    try {
      for (const watch of woken) {
        called++;
        watch.call();
      }
    } finally {
      // One of them threw: the others are called all the same.
      for (const watch of woken.slice(called)) this.callSoon(watch);
    }
  }
}

class HubWatch implements Watch {
  readonly #hub: WatchHub;
  readonly #options: WatchSelection;
  readonly #selection: Selection;
  /** The revision it has read up to. While it is live, no change published since is for it. */
  #read: Revision;
  /** It has read everything, and `onReady` neither was called since nor is about to be. */
  #live = true;
  /** `onReady` is about to be called. */
  #callComing = false;
  #closed = false;

  constructor(
    hub: WatchHub,
    revision: Revision,
    { options, selection }: { readonly options: WatchSelection; readonly selection: Selection },
  ) {
    this.#hub = hub;
    this.#read = revision;
    this.#options = options;
    this.#selection = selection;
  }

  get revision(): Revision {
    return this.#live ? toRevision(Math.max(this.#read, this.#hub.published)) : this.#read;
  }

  /** A change that it selects is published at `revision`. */
  concerned(revision: Revision): void {
    if (!this.#live) return;
    // A watch that is opened during a publication may have read ahead of it.
    if (revision <= this.#read) {
      this.#becomeLive();
      return;
    }
    this.#read = toRevision(revision - 1);
    this.wake();
  }

  /** The revisions it has not read may concern it: it has to read the change log. */
  uncertain(): void {
    if (!this.#live) return;
    this.#read = this.revision;
    this.wake();
  }

  wake(): void {
    this.#live = false;
    if (this.#callComing) return;
    this.#callComing = true;
    this.#hub.callSoon(this);
  }

  /** Tells its owner that there is something to read. */
  call(): void {
    this.#callComing = false;
    // It may have been read to the end meanwhile.
    if (!this.#closed && !this.#live) this.#options.onReady();
  }

  next(limits: ReadLimits): Result<readonly ChangeBatch[], QueryRefusal> {
    const after = this.revision;
    const { lastRead } = this.#selection;
    if (lastRead?.after === after && lastRead.batchesMax === limits.batchesMax && lastRead.bytesMax === limits.bytesMax) {
      this.#read = lastRead.upTo;
      this.#becomeLive();
      return ok(lastRead.batches);
    }
    this.#read = after;
    this.#live = false;
    const found = this.#collect(limits);
    if (!found.ok) return found;
    if (this.#read < this.#hub.published) this.wake();
    else {
      this.#becomeLive();
      this.#hub.share(this.#selection, { ...limits, after, batches: found.value });
    }
    return found;
  }

  #becomeLive(): void {
    this.#live = true;
    this.#hub.noteLive();
  }

  /** Reads on from where it is, as far as the limits allow. */
  #collect(limits: ReadLimits): Result<readonly ChangeBatch[], QueryRefusal> {
    const found: ChangeBatch[] = [];
    let bytes = 0;
    let scanned = 0;
    const scannedMax = Math.ceil(scanBatchesMax / Math.max(1, this.#options.targets.length / scanTargets));
    while (this.#read < this.#hub.published && found.length < limits.batchesMax && bytes < limits.bytesMax) {
      if (scanned >= scannedMax) break;
      const read = this.#hub.read(this.#read, {
        batchesMax: Math.min(limits.batchesMax, scannedMax),
        bytesMax: limits.bytesMax - bytes,
        wants: this.#selection.wants,
      });
      if (!read.ok) return read;
      for (const batch of read.value) {
        if (found.length >= limits.batchesMax || bytes >= limits.bytesMax) break;
        scanned++;
        this.#read = batch.revision;
        const matching = this.#select(batch);
        if (matching === undefined) continue;
        const whole = this.#hub.completed(matching, this.#selection);
        if (!whole.ok) return whole;
        found.push(whole.value);
        bytes += batchBytes(whole.value);
      }
      if (read.value.length === 0) break;
    }
    return ok(found);
  }

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#hub.close(this, this.#options);
  }

  /** The batch itself when all of it matches, so that equal watches share one object. */
  #select(batch: ChangeBatch): ChangeBatch | undefined {
    const changes = batch.changes.filter(this.#selection.wants);
    if (changes.length === 0) return undefined;
    return changes.length === batch.changes.length ? batch : { ...batch, changes };
  }
}
