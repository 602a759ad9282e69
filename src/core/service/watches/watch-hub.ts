import { violated } from "../../base/assert.ts";
import { err, ok, type Result } from "../../base/result.ts";
import type { ChangeBatch, WatchTarget } from "../../machine/change.ts";
import type { QueryError } from "../../machine/query.ts";
import { type Revision, toRevision } from "../../machine/types.ts";
import type { Watch, WatchSelection } from "../types.ts";
import type { ChangeLog, Wanted } from "./change-log.ts";
import { batchBytes, RecentBatches } from "./recent-batches.ts";
import { type ReadLimits, type Selection, Selections } from "./selections.ts";
import { subjectOf, WatchIndex } from "./watch-index.ts";

export type WatchHubOptions = {
  readonly changeLog: ChangeLog;
  readonly recentBatchesMax: number;
  readonly recentBytesMax: number;
  /** Runs a task after the current call has returned. */
  readonly soon: (task: () => void) => void;
};

/**
 * One `next` scans at most this many batches, however few match. Reading them from disk takes a few
 * milliseconds.
 */
const scanBatchesMax = 512;
/**
 * Each change is compared with each target, so a watch with n times this many targets scans 1/n of
 * the batches.
 */
const scanTargets = 100;
/**
 * Limits the targets of closed watches that one task removes from the index, to a few milliseconds
 * of work.
 */
const sweptTargetsMax = 5_000;

/** The watches with the same targets. */
class Group extends Set<HubWatch> {
  /** No change after this revision has matched the targets. Null if no such revision is known. */
  unchangedSince: Revision | null = null;
}

/**
 * Serves a node's watches.
 *
 * Each watch has a cursor and pulls from there: recent batches from memory, older ones from the
 * change log. So a slow watch costs reads but no memory, and no watch can see a gap. A watch that
 * has read everything is "live", and costs nothing until the index finds a published change that
 * matches it. Without watches, the hub keeps no batches, so large values are freed early.
 */
export class WatchHub {
  readonly #options: WatchHubOptions;
  readonly #recent: RecentBatches;
  readonly #watches = new Set<HubWatch>();
  /**
   * Watches with the same targets form one item in the index, which makes closing thousands of them
   * cheap.
   */
  readonly #groups = new Map<readonly WatchTarget[], Group>();
  readonly #index = new WatchIndex<Group>();
  /** Index items whose watches have all closed, waiting to be removed. */
  readonly #unused = new Map<Group, readonly WatchTarget[]>();
  readonly #selections = new Selections();
  /** Watches whose `onReady` is about to be called. */
  #woken: HubWatch[] = [];
  /** The newest revision that was published to live watches. */
  #published: Revision;
  /**
   * The size of the shared reads that include previous versions, which nothing else keeps in
   * memory.
   */
  #previousBytes = 0;
  /**
   * Counts the watches that published changes have visited. Tests use it to check the cost of a
   * revision.
   */
  watchesVisited = 0;
  /** See `KeyholdService.historyEpoch`. */
  historyEpoch = 0;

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

  /** The lowest cursor of any watch, or the newest revision if none lags. */
  slowest(): Revision {
    let slowest = this.#published;
    for (const { revision } of this.#watches) if (revision < slowest) slowest = revision;
    return slowest;
  }

  /**
   * A revision at which `targets` matched the same state as now. While a watch on the same array is
   * open, the result stays the same until a change matches.
   */
  unchangedSince(targets: readonly WatchTarget[]): Revision {
    const current = this.#options.changeLog.revision();
    const group = this.#groups.get(targets);
    // A change that is applied but not yet published may match.
    if (group === undefined || current !== this.#published) return current;
    this.#index.visitAgain();
    group.unchangedSince ??= current;
    return group.unchangedSince;
  }

  /** Adds the previous versions that the selection requests. */
  withPrevious(batch: ChangeBatch, { wantsPrevious }: Selection): Result<ChangeBatch, QueryError> {
    return wantsPrevious === null
      ? ok(batch)
      : this.#options.changeLog.withPrevious(batch, wantsPrevious);
  }

  /** Publishes the batches of an applied entry, in revision order. */
  publish(batches: readonly ChangeBatch[]): void {
    for (const batch of batches) {
      const { revision } = batch;
      if (revision !== this.#published + 1)
        violated(`revision ${revision} is published after ${this.#published}`);
      if (this.#watches.size > 0) this.#deliver(batch);
      this.#published = revision;
    }
  }

  #deliver(batch: ChangeBatch): void {
    this.#forgetReads();
    this.#recent.add(batch);
    for (const change of batch.changes) {
      this.#index.visit(subjectOf(change), (group) => {
        group.unchangedSince = null;
        this.watchesVisited += group.size;
        for (const watch of group) watch.notify(batch.revision);
      });
    }
  }

  /** Drops the changes in memory, because they may hold values that have been purged. */
  forgetHistory(): void {
    this.#recent.clear();
    this.#forgetReads();
    this.historyEpoch += 1;
  }

  /**
   * After a Raft snapshot is installed, watches continue from the change log, or fail if it does
   * not reach back far enough.
   */
  stateReplaced(): void {
    this.forgetHistory();
    for (const group of this.#groups.values()) group.unchangedSince = null;
    for (const watch of this.#watches) watch.resync();
    this.#published = this.#options.changeLog.revision();
  }

  /** Fails if the start revision is compacted, or more than one past the current revision. */
  open(options: WatchSelection): Result<Watch, QueryError> {
    const current = this.#options.changeLog.revision();
    const after = toRevision(options.from === null ? current : Math.max(options.from - 1, 0));
    if (after > current) return err({ kind: "futureRevision", revision: current });
    if (after < current) {
      // Do not use the recent batches here. They can reach below the compaction point and hold a
      // value that was meant to be erased.
      const readable = this.#options.changeLog.read(after, {
        batchesMax: 1,
        bytesMax: 1,
        wants: () => false,
      });
      if (!readable.ok) return readable;
    }
    const watch = new HubWatch(this, after, {
      options,
      selection: this.#selections.of(options.targets),
    });
    this.#watches.add(watch);
    this.#groupOf(options.targets).add(watch);
    this.noteLive();
    if (after < current) watch.wake();
    return ok(watch);
  }

  close(watch: HubWatch, { targets }: WatchSelection): void {
    this.#watches.delete(watch);
    if (this.#watches.size === 0) {
      // No batch is kept from now on, so these would be followed by a gap.
      this.#recent.clear();
      this.#forgetReads();
    }
    const group = this.#groupOf(targets);
    group.delete(watch);
    if (group.size > 0) return;
    this.#groups.delete(targets);
    this.#unused.set(group, targets);
    if (this.#unused.size === 1) this.#options.soon(() => this.#sweep());
  }

  read(after: Revision, limits: ReadLimits & Wanted): Result<readonly ChangeBatch[], QueryError> {
    const recent = this.#recent.after(after, limits);
    return recent === undefined ? this.#options.changeLog.read(after, limits) : ok(recent);
  }

  /**
   * Shares a completed read with the selection's other watches, provided that its changes are in
   * memory anyway.
   */
  share(
    selection: Selection,
    read: ReadLimits & { readonly after: Revision; readonly batches: readonly ChangeBatch[] },
  ): void {
    if (read.batches.length === 0 || !this.#recent.reachBackTo(read.after)) return;
    if (selection.wantsPrevious !== null) {
      if (this.#previousBytes >= this.#options.recentBytesMax) return;
      for (const batch of read.batches) this.#previousBytes += batchBytes(batch);
    }
    this.#selections.keep(selection, { ...read, upTo: this.#published });
  }

  /** A watch has become live, so the index must report the next matching change. */
  noteLive(): void {
    this.#index.visitAgain();
  }

  /** Defers `onReady`, because `open` must return the watch first. */
  callSoon(watch: HubWatch): void {
    this.#woken.push(watch);
    if (this.#woken.length === 1) this.#options.soon(() => this.#callWoken());
  }

  #groupOf(targets: readonly WatchTarget[]): Group {
    const known = this.#groups.get(targets);
    if (known !== undefined) return known;
    const group = new Group();
    group.unchangedSince = this.#options.changeLog.revision();
    this.#groups.set(targets, group);
    this.#index.add(group, targets);
    return group;
  }

  #sweep(): void {
    let swept = 0;
    for (const [group, targets] of this.#unused) {
      if (swept >= sweptTargetsMax) break;
      this.#unused.delete(group);
      this.#index.delete(group, targets);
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
      // If one callback throws, the others must still be called.
      for (const watch of woken.slice(called)) this.callSoon(watch);
    }
  }
}

class HubWatch implements Watch {
  readonly #hub: WatchHub;
  readonly #options: WatchSelection;
  readonly #selection: Selection;
  /** The last revision read. While the watch is live, no change published after it matches. */
  #cursor: Revision;
  /** The watch has read everything, and no `onReady` has been called or scheduled since. */
  #live = true;
  /** `onReady` is about to be called. */
  #isCallScheduled = false;
  #closed = false;

  constructor(
    hub: WatchHub,
    revision: Revision,
    { options, selection }: { readonly options: WatchSelection; readonly selection: Selection },
  ) {
    this.#hub = hub;
    this.#cursor = revision;
    this.#options = options;
    this.#selection = selection;
  }

  get revision(): Revision {
    return this.#live ? toRevision(Math.max(this.#cursor, this.#hub.published)) : this.#cursor;
  }

  /** A matching change is being published at `revision`. */
  notify(revision: Revision): void {
    if (!this.#live) return;
    // A watch that was opened during a publication may be ahead of it.
    if (revision <= this.#cursor) {
      this.#becomeLive();
      return;
    }
    this.#cursor = toRevision(revision - 1);
    this.wake();
  }

  /** Some revisions were never published, so the watch must read them from the change log. */
  resync(): void {
    if (!this.#live) return;
    this.#cursor = this.revision;
    this.wake();
  }

  wake(): void {
    this.#live = false;
    if (this.#isCallScheduled) return;
    this.#isCallScheduled = true;
    this.#hub.callSoon(this);
  }

  call(): void {
    this.#isCallScheduled = false;
    // The watch may have been read to the end in the meantime.
    if (!this.#closed && !this.#live) this.#options.onReady();
  }

  next(limits: ReadLimits): Result<readonly ChangeBatch[], QueryError> {
    const after = this.revision;
    const { lastRead } = this.#selection;
    if (
      lastRead?.after === after &&
      lastRead.batchesMax === limits.batchesMax &&
      lastRead.bytesMax === limits.bytesMax
    ) {
      this.#cursor = lastRead.upTo;
      this.#becomeLive();
      return ok(lastRead.batches);
    }
    this.#cursor = after;
    this.#live = false;
    const found = this.#skipAndCollect(limits);
    if (!found.ok) return found;
    if (this.#cursor < this.#hub.published) this.wake();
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

  /** Skips the revisions in which an equal watch has found no match, and records further ones. */
  #skipAndCollect(limits: ReadLimits): Result<readonly ChangeBatch[], QueryError> {
    const { unmatched } = this.#selection;
    const epoch = this.#hub.historyEpoch;
    let after = this.#cursor;
    const skip = (): void => {
      if (unmatched?.epoch !== epoch) return;
      if (this.#cursor < unmatched.after || after > unmatched.upTo) return;
      after = toRevision(Math.min(after, unmatched.after));
      this.#cursor = toRevision(Math.max(this.#cursor, unmatched.upTo));
    };
    skip();
    const found = this.#collect(limits);
    if (!found.ok || found.value.length > 0 || after === this.#cursor) return found;
    skip();
    if (unmatched?.epoch !== epoch || this.#cursor >= unmatched.upTo)
      this.#selection.unmatched = { after, upTo: this.#cursor, epoch };
    return found;
  }

  /** Reads from the cursor, up to the limits. */
  #collect(limits: ReadLimits): Result<readonly ChangeBatch[], QueryError> {
    const found: ChangeBatch[] = [];
    let bytes = 0;
    let scanned = 0;
    const scannedMax = Math.ceil(
      scanBatchesMax / Math.max(1, this.#options.targets.length / scanTargets),
    );
    while (
      this.#cursor < this.#hub.published &&
      found.length < limits.batchesMax &&
      bytes < limits.bytesMax
    ) {
      if (scanned >= scannedMax) break;
      const read = this.#hub.read(this.#cursor, {
        batchesMax: Math.min(limits.batchesMax, scannedMax),
        bytesMax: limits.bytesMax - bytes,
        wants: this.#selection.wants,
      });
      if (!read.ok) return read;
      for (const batch of read.value) {
        if (found.length >= limits.batchesMax || bytes >= limits.bytesMax) break;
        scanned++;
        this.#cursor = batch.revision;
        const matching = this.#select(batch);
        if (matching === undefined) continue;
        const whole = this.#hub.withPrevious(matching, this.#selection);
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

  /** Returns the same object if every change matches, so that equal watches share it. */
  #select(batch: ChangeBatch): ChangeBatch | undefined {
    const changes = batch.changes.filter(this.#selection.wants);
    if (changes.length === 0) return undefined;
    return changes.length === batch.changes.length ? batch : { ...batch, changes };
  }
}
