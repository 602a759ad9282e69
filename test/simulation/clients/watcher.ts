import { anyone } from "../../../src/core/machine/caller.ts";
import type { ChangeBatch, WatchTarget } from "../../../src/core/machine/change.ts";
import type { Watch } from "../../../src/core/service/service.ts";
import type { Report } from "../checks/finding.ts";
import type { SnapshotRecord } from "../checks/snapshot-checks.ts";
import type { WatchRecord } from "../checks/watch-checks.ts";
import type { RandomStream } from "../world/random.ts";
import type { ClientPort } from "./client-port.ts";
import { SnapshotReading } from "./snapshot-reading.ts";

export type WatcherWorld = {
  readonly port: ClientPort;
  readonly random: RandomStream;
  /** Runs a callback in the node's current process. A paused node runs it later. */
  readonly atNode: (node: number, run: () => void) => void;
  readonly report: Report;
  /** Checks the limit of rows that a node keeps for slow readers. */
  readonly checkBound: (node: number) => void;
};

/** A watcher's behaviour. Probabilities are per open and per read. */
export type WatcherBehaviour = {
  /** Starts with a snapshot whenever it has no position. */
  readonly snapshots: boolean;
  /** It stops reading until `hurry`. */
  readonly stops: number;
  /** It reads late. */
  readonly readsLate: number;
  /** It closes the watch, then resumes on another node or starts over. */
  readonly leaves: number;
};

/** The behaviour of watchers without snapshots. */
export const plainBehaviour: WatcherBehaviour = {
  snapshots: false,
  stops: 0,
  readsLate: 0.02,
  leaves: 0.01,
};

export function drawBehaviour(random: RandomStream): WatcherBehaviour {
  return {
    snapshots: true,
    stops: random.pick([0, 0, 0.02, 0.2]),
    readsLate: random.pick([0.02, 0.2]),
    leaves: random.pick([0.02, 0.1]),
  };
}

type Current = {
  readonly watch: Watch;
  /** The snapshot that must be read before the watch's events. */
  reading: SnapshotReading | null;
  readonly openedAtIndex: number;
  readonly openedAtRevision: number;
  closed: boolean;
};

/** A watching client, as a run sees it. */
export interface WatchClient {
  readonly counts: ReturnType<typeof noWatchCounts>;
  /** Snapshots that were read completely. */
  readonly snapshots: readonly SnapshotRecord[];
  /** What was received so far, by the open watch and by earlier ones that ended. */
  records(): readonly WatchRecord[];
  /** The revision up to which it has all changes. 0 while it reads a snapshot. */
  readonly covered: number;
  /** Clears the records after they were checked. The position is kept. */
  clearRecords(): void;
  /** Reads without delay from now on, and looks for a node that responds. */
  hurry(): void;
  /** Closes the watch permanently, once its further events no longer matter. */
  end(): void;
  start(): void;
}

export function noWatchCounts() {
  const snapshots = {
    snapshots: 0,
    snapshotPages: 0,
    snapshotsAmidChanges: 0,
    snapshotsLeft: 0,
    snapshotsCompacted: 0,
  };
  return {
    resumed: 0,
    batches: 0,
    refused: 0,
    compacted: 0,
    storeChanged: 0,
    stopped: 0,
    ...snapshots,
  };
}

/**
 * A watch that calls the service directly. It starts with a snapshot or from a revision, and reads
 * at its own pace or not at all. When its node crashes, or at random, it resumes on another node
 * from its last revision.
 */
export class Watcher implements WatchClient {
  readonly counts = noWatchCounts();
  /** Snapshots that were read completely. */
  readonly snapshots: SnapshotRecord[] = [];
  /** The records of earlier watches, after each of which this one started over. */
  #ended: WatchRecord[] = [];
  readonly #number: number;
  readonly #world: WatcherWorld;
  readonly #targets: readonly WatchTarget[];
  #batches: ChangeBatch[] = [];
  #node: number;
  #from: number | null;
  #covered: number | null = null;
  /** The store that its revisions belong to. */
  #storeId: string | null = null;
  #open: Current | null = null;
  #hurried = false;
  /** Resumes a watcher that has stopped reading. */
  #stopped: (() => void) | null = null;
  readonly #behaviour: WatcherBehaviour;

  constructor(
    number: number,
    world: WatcherWorld,
    drawn: { readonly targets: readonly WatchTarget[]; readonly behaviour: WatcherBehaviour },
  ) {
    this.#number = number;
    this.#world = world;
    this.#targets = drawn.targets;
    this.#behaviour = drawn.behaviour;
    const { random, port } = world;
    this.#node = random.integer(0, port.nodeCount - 1);
    this.#from = !drawn.behaviour.snapshots && random.chance(0.5) ? 1 : null;
  }

  /** What was received so far, by the open watch and by earlier ones that ended. */
  records(): readonly WatchRecord[] {
    const last = this.#record(null);
    return last === null ? this.#ended : [...this.#ended, last];
  }

  #record(compacted: WatchRecord["compacted"]): WatchRecord | null {
    if (this.#from === null || this.#covered === null) return null;
    return {
      watch: this.#number,
      targets: this.#targets,
      fromRevision: this.#from,
      batches: this.#batches,
      coveredRevision: Math.max(this.#covered, this.#open?.watch.revision ?? 0),
      compacted,
    };
  }

  get covered(): number {
    return this.#open?.reading === null || this.#open === null ? this.#reached : 0;
  }

  get #reached(): number {
    return Math.max(this.#covered ?? 0, this.#open?.watch.revision ?? 0);
  }

  /** Clears the records after they were checked. The position is kept. */
  clearRecords(): void {
    this.#ended = [];
    this.#batches = [];
    this.snapshots.length = 0;
  }

  /** Reads without delay from now on, and looks for a node that responds. */
  hurry(): void {
    this.#hurried = true;
    const stopped = this.#stopped;
    this.#stopped = null;
    if (stopped !== null) this.#world.port.after(1, stopped);
  }

  /** Closes the watch permanently, once its further events no longer matter. */
  end(): void {
    const current = this.#open;
    if (current === null) return;
    current.closed = true;
    current.reading?.close();
    current.watch.close();
  }

  start(): void {
    const { random, port } = this.#world;
    const from = this.#covered === null ? this.#from : this.#covered + 1;
    const known = from === null && this.#behaviour.snapshots ? "snapshot" : (from ?? "now");
    const opened = port.openWatch(
      this.#node,
      {
        caller: anyone,
        targets: this.#targets,
        from: known,
        storeId: this.#storeId,
        onReady: () => this.#onReady(current),
        twin: random.chance(0.3),
      },
      () => this.#moveOn(current),
    );
    if (opened.kind !== "open") {
      // A lagging node does not have the revision yet.
      if (opened.kind === "refused") {
        this.counts.refused++;
        if (opened.why === "compacted") this.#beginAnew(opened.revision);
        else if (opened.why === "storeChanged") this.#beginElsewhere();
        else if (opened.why !== "futureRevision" && opened.why !== "recovering")
          this.#world.report(
            "watches",
            `watch ${this.#number} was refused: ${opened.why} ${opened.revision}`,
          );
      }
      this.#node = random.integer(0, port.nodeCount - 1);
      port.after(random.magnitude(5, 500), () => this.start());
      return;
    }
    const { watch, snapshot, twin, appliedIndex } = opened;
    const current: Current = {
      watch,
      reading: snapshot === null ? null : new SnapshotReading(snapshot, twin, random),
      openedAtIndex: appliedIndex,
      openedAtRevision: snapshot?.revision ?? watch.revision,
      closed: false,
    };
    this.#open = current;
    this.#storeId = opened.storeId;
    if (current.reading !== null) {
      this.#soon(current);
      return;
    }
    if (this.#from === null) this.#from = opened.watch.revision + 1;
    this.#covered ??= Math.max(this.#from - 1, 0);
  }

  #onReady(current: Current): void {
    // The snapshot is read first. The watch is read after it, whether or not it was ready earlier.
    if (current.reading === null) this.#soon(current);
  }

  #soon(current: Current): void {
    const { random, port, atNode } = this.#world;
    const { stops, readsLate } = this.#behaviour;
    const node = this.#node;
    const go = (): void => {
      if (!current.closed)
        atNode(node, () =>
          current.reading === null ? this.#read(current) : this.#readPage(current, current.reading),
        );
    };
    if (!this.#hurried && random.chance(stops)) {
      this.counts.stopped++;
      this.#stopped = go;
      return;
    }
    port.after(
      this.#hurried
        ? 1
        : random.chance(readsLate)
          ? random.magnitude(100, 10_000)
          : random.exponential(current.reading?.pauseMsMean ?? 5),
      go,
    );
  }

  #readPage(current: Current, reading: SnapshotReading): void {
    if (current.closed) return;
    const { random } = this.#world;
    if (!this.#hurried && random.chance(this.#behaviour.leaves)) {
      this.counts.snapshotsLeft++;
      reading.close();
      current.watch.close();
      this.#moveOn(current);
      return;
    }
    const page = reading.next();
    this.#world.checkBound(this.#node);
    if (page.kind === "more") {
      this.#soon(current);
      return;
    }
    if (page.kind === "refused") {
      this.counts.snapshotsCompacted++;
      if (page.refusal.kind !== "compacted")
        this.#world.report(
          "watches",
          `watch ${this.#number}: its snapshot ended: ${page.refusal.kind}`,
        );
      current.watch.close();
      this.#moveOn(current);
      return;
    }
    const { openedAtIndex: appliedIndex, openedAtRevision: revision } = current;
    this.counts.snapshots++;
    this.counts.snapshotPages += reading.pages;
    if (this.#world.port.revisionAt(this.#node) > revision) this.counts.snapshotsAmidChanges++;
    this.snapshots.push({
      watch: this.#number,
      targets: this.#targets,
      appliedIndex,
      revision,
      items: page.items,
    });
    current.reading = null;
    this.#from = revision + 1;
    this.#covered = revision;
    this.#read(current);
  }

  #read(current: Current): void {
    if (current.closed) return;
    const { random, report } = this.#world;
    const read = current.watch.next({
      batchesMax: random.integer(1, 50),
      bytesMax: random.pick([1, 1000, 100_000]),
    });
    if (!read.ok) {
      current.watch.close();
      if (read.error.kind !== "compacted")
        report("watches", `watch ${this.#number} ended: ${read.error.kind}`);
      else {
        this.#beginAnew(read.error.compactRevision);
        this.#moveOn(current);
      }
      return;
    }
    this.counts.batches += read.value.length;
    this.#batches.push(...read.value);
    this.#covered = Math.max(this.#reached, current.watch.revision);
    if (this.#hurried || !random.chance(this.#behaviour.leaves)) return;
    current.watch.close();
    if (this.#behaviour.snapshots && random.chance(0.5)) this.#forget();
    this.#moveOn(current);
  }

  /** Compaction has overtaken the watch. It loses the missed changes and starts over. */
  #beginAnew(compactRevision: number): void {
    this.counts.compacted++;
    this.#forget({ nextRevision: this.#reached + 1, compactRevision });
  }

  /** Keeps the record so far, and starts a new logical watch. */
  #forget(compacted: WatchRecord["compacted"] = null): void {
    const record = this.#record(compacted);
    if (record !== null) this.#ended.push(record);
    this.#batches = [];
    this.#covered = null;
    this.#from = null;
  }

  /** The store has changed, so the watch's position is invalid. */
  #beginElsewhere(): void {
    this.counts.storeChanged++;
    this.#batches = [];
    this.#covered = null;
    this.#from = !this.#behaviour.snapshots && this.#world.random.chance(0.5) ? 1 : null;
    this.#storeId = null;
  }

  #moveOn(current: Current): void {
    if (current.closed || this.#open !== current) return;
    // Revisions without a match count as covered too, because the node reported them before it
    // crashed.
    current.closed = true;
    this.#open = null;
    this.counts.resumed++;
    const { random, port } = this.#world;
    this.#node = random.integer(0, port.nodeCount - 1);
    port.after(random.magnitude(1, 1000), () => this.start());
  }
}
