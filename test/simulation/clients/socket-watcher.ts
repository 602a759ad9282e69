import type { WatchTarget } from "../../../src/core/machine/change.ts";
import type { Report } from "../checks/finding.ts";
import type { SnapshotRecord } from "../checks/snapshot-checks.ts";
import type { WatchRecord } from "../checks/watch-checks.ts";
import type { WireItem } from "../checks/wire-form.ts";
import type { RandomStream } from "../world/random.ts";
import type { SimNode } from "../world/sim-node.ts";
import type { SimSocket } from "../world/sim-socket.ts";
import type { ClientPort } from "./client-port.ts";
import { noWatchCounts, type WatchClient, type WatcherBehaviour } from "./watcher.ts";

export type SocketWatcherWorld = {
  readonly port: ClientPort;
  readonly random: RandomStream;
  /** The machine that listens at a node's address. */
  readonly machineAt: (node: number) => SimNode | undefined;
  readonly loss: () => number;
  readonly report: Report;
};

type Batch = WatchRecord["batches"][number];

/** One connection of the watch. */
type Current = {
  readonly socket: SimSocket;
  /** The node's applied index when it opened the watch. Only for the snapshot check. */
  openedAtIndex: number;
  snapshot: {
    readonly config: WireItem[];
    readonly locks: WireItem[];
    readonly leases: WireItem[];
  } | null;
  pages: number;
  unackedMax: number;
  /**
   * The number of flow-controlled messages received, and the number of the last one acknowledged.
   */
  sent: number;
  acked: number;
  /** The numbers of the messages whose requested acknowledgement has not been sent. */
  asked: number[];
  closed: boolean;
};

const watchId = "w";
/** Errors after which the watch resumes on another node. */
const passing: ReadonlySet<string> = new Set([
  "future_revision",
  "slow_consumer",
  "shutting_down",
  "recovering",
]);
const noItems = { config: [], locks: [], leases: [] };
/** Longer than the node's keepalive timeout. */
const silentMs = 15_000;

/**
 * A watch over Socket.IO, which receives what a node's real session sends. It acknowledges and
 * reads at its own pace or not at all. When the connection breaks, it resumes on another node from
 * its last revision.
 */
export class SocketWatcher implements WatchClient {
  readonly counts = noWatchCounts();
  readonly snapshots: SnapshotRecord[] = [];
  readonly #number: number;
  readonly #world: SocketWatcherWorld;
  readonly #targets: readonly WatchTarget[];
  readonly #behaviour: WatcherBehaviour;
  #ended: WatchRecord[] = [];
  #batches: Batch[] = [];
  #node: number;
  #from: number | null;
  #covered: number | null = null;
  #storeId: string | null = null;
  #open: Current | null = null;
  #hurried = false;
  #over = false;

  constructor(
    number: number,
    world: SocketWatcherWorld,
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

  records(): readonly WatchRecord[] {
    const last = this.#record(null);
    return last === null ? this.#ended : [...this.#ended, last];
  }

  get covered(): number {
    return this.#open === null || this.#open.snapshot !== null ? 0 : (this.#covered ?? 0);
  }

  clearRecords(): void {
    this.#ended = [];
    this.#batches = [];
    this.snapshots.length = 0;
  }

  hurry(): void {
    this.#hurried = true;
    const current = this.#open;
    if (current === null) return;
    current.socket.resume();
    this.#acknowledge(current);
  }

  end(): void {
    this.#over = true;
    const current = this.#open;
    if (current === null) return;
    current.closed = true;
    current.socket.emit("watch:close", { watchId });
    current.socket.close();
  }

  start(): void {
    const { random, port, machineAt } = this.#world;
    if (this.#over) return;
    const process = machineAt(this.#node)?.process ?? null;
    if (process === null) {
      this.#goElsewhere(random.magnitude(5, 500));
      return;
    }
    const delayMsMean = random.magnitude(0.2, 20);
    const socket = process.api.connect({
      delayMs: () => random.exponential(delayMsMean),
      kernelBytes: random.pick([100, 1000, 10_000]),
      onSent: () => {
        if (current.openedAtIndex < 0)
          current.openedAtIndex = process.service.position().appliedIndex;
      },
    });
    const current: Current = {
      socket,
      openedAtIndex: 0,
      snapshot: null,
      pages: 0,
      unackedMax: 0,
      sent: 0,
      acked: 0,
      asked: [],
      closed: false,
    };
    this.#open = current;
    socket.on("hello", (payload) => this.#hello(current, payload));
    const listen = (event: string, handle: (message: Message) => void): void =>
      socket.on(event, (payload) => {
        if (!current.closed && this.#open === current) handle(payload as Message);
      });
    listen("watch:snapshot", (message) => this.#page(current, message));
    listen("watch:synced", (message) => this.#synced(current, message.revision));
    listen("watch:events", (message) => this.#events(current, message));
    listen("watch:progress", (message) => this.#covers(message.revision));
    listen("watch:error", (message) => this.#ends(current, message));
    socket.onClose(() => this.#moveOn(current));
    port.after(random.magnitude(10, 500), () => {
      if (current.unackedMax === 0) current.socket.close();
    });
  }

  #hello(current: Current, payload: unknown): void {
    const { storeId, limits } = payload as {
      readonly storeId: string;
      readonly limits: { readonly unackedMax: number };
    };
    current.unackedMax = limits.unackedMax;
    const next = this.#covered === null ? this.#from : this.#covered + 1;
    const isSnapshot = next === null && this.#behaviour.snapshots;
    if (isSnapshot) current.snapshot = { config: [], locks: [], leases: [] };
    // The node's next message is the response.
    current.openedAtIndex = -1;
    const from = isSnapshot ? "snapshot" : next === null ? "now" : { revision: next };
    const known = this.#storeId === null ? {} : { storeId: this.#storeId };
    current.socket.emit(
      "watch:open",
      { watchId, targets: this.#targets, from, ...known },
      (answer) => this.#opened(current, answer as OpenAck, storeId),
    );
  }

  #opened(current: Current, answer: OpenAck, storeId: string): void {
    if (current.closed) return;
    if (!answer.ok) {
      this.counts.refused++;
      current.snapshot = null;
      this.#ends(current, answer.error);
      return;
    }
    this.#storeId = storeId;
    if (current.snapshot !== null) return;
    if (this.#from === null) this.#from = answer.startRevision;
    else if (this.#covered !== null && answer.startRevision !== this.#covered + 1)
      this.#find(`went on at ${answer.startRevision} after ${this.#covered}`);
    this.#covered ??= Math.max(this.#from - 1, 0);
  }

  #page(current: Current, message: Message): void {
    const { snapshot } = current;
    if (snapshot === null) {
      this.#find("was sent a page of a snapshot, which it did not ask for");
      return;
    }
    current.pages++;
    for (const kind of ["config", "locks", "leases"] as const)
      snapshot[kind].push(...message[kind]);
    this.#counted(current, message);
  }

  #synced(current: Current, revision: number): void {
    const { snapshot, openedAtIndex: appliedIndex } = current;
    if (snapshot === null) {
      this.#covers(revision);
      return;
    }
    current.snapshot = null;
    this.counts.snapshots++;
    this.counts.snapshotPages += current.pages;
    if (this.#world.port.revisionAt(this.#node) > revision) this.counts.snapshotsAmidChanges++;
    this.snapshots.push({
      watch: this.#number,
      targets: this.#targets,
      appliedIndex,
      revision,
      items: noItems,
      wireItems: snapshot,
    });
    this.#from = revision + 1;
    this.#covered = revision;
    this.#laterSnapshot(current);
  }

  /**
   * While the watch stays open, other clients take snapshots of the same targets from its node. They
   * get the pages that were read at an earlier revision, unless a change has matched since.
   */
  #laterSnapshot(first: Current): void {
    const { random, port, machineAt } = this.#world;
    port.after(random.magnitude(5, 2_000), () => {
      const process = machineAt(this.#node)?.process ?? null;
      if (first.closed || this.#hurried || process === null) return;
      const targets = this.#targets;
      const wireItems: NonNullable<Current["snapshot"]> = { config: [], locks: [], leases: [] };
      const revisions = new Set<number>();
      let appliedIndex = 0;
      const socket = process.api.connect({
        delayMs: () => 1,
        kernelBytes: 10_000,
        onSent: () => {
          if (appliedIndex < 0) appliedIndex = process.service.position().appliedIndex;
        },
      });
      socket.on("hello", () => {
        appliedIndex = -1;
        socket.emit("watch:open", { watchId, targets, from: "snapshot" }, () => undefined);
      });
      socket.on("watch:snapshot", (payload) => {
        const page = payload as Message;
        revisions.add(page.revision);
        for (const kind of ["config", "locks", "leases"] as const)
          wireItems[kind].push(...page[kind]);
        if (page.ack) socket.emit("watch:ack", { watchId });
      });
      socket.on("watch:synced", (payload) => {
        const { revision } = payload as Message;
        if (revisions.add(revision).size > 1)
          this.#find(`was sent one snapshot at the revisions ${[...revisions]}`);
        const watch = this.#number;
        this.snapshots.push({ watch, targets, appliedIndex, revision, items: noItems, wireItems });
        if (random.chance(0.8)) this.#laterSnapshot(first);
      });
      port.after(500, () => socket.close());
    });
  }

  #events(current: Current, message: Message): void {
    if (current.snapshot !== null) {
      this.#find("was sent events before its snapshot was complete");
      return;
    }
    const { batches } = message;
    this.counts.batches += batches.length;
    for (const { revision, events } of batches) {
      if (revision <= (this.#covered ?? 0))
        this.#find(`was sent revision ${revision} after ${this.#covered}`);
      this.#batches.push({ revision, wireChanges: events });
      this.#covered = Math.max(this.#covered ?? 0, revision);
    }
    this.#counted(current, message);
  }

  /**
   * Handles a flow-controlled message: acknowledges it sooner or later, or moves to another node.
   */
  #counted(current: Current, { ack }: Message): void {
    const { random, port, loss } = this.#world;
    current.sent++;
    if (ack === true) current.asked.push(current.sent);
    if (current.sent - current.acked > current.unackedMax)
      this.#find(`was sent message ${current.sent}, and ${current.acked} was acknowledged`);
    if (this.#hurried) {
      this.#acknowledge(current);
      return;
    }
    if (random.chance(loss())) {
      current.socket.close();
      return;
    }
    if (random.chance(this.#behaviour.leaves)) {
      this.#leave(current);
      return;
    }
    const { stops, readsLate } = this.#behaviour;
    if (random.chance(stops)) {
      this.counts.stopped++;
      if (random.chance(0.5)) current.socket.pause();
      return;
    }
    const pauseMs = random.chance(readsLate)
      ? random.magnitude(100, 10_000)
      : random.exponential(5);
    port.after(pauseMs, () => this.#acknowledge(current));
  }

  #acknowledge(current: Current): void {
    if (current.closed) return;
    for (const message of current.asked.splice(0)) {
      current.acked = message;
      current.socket.emit("watch:ack", { watchId });
    }
  }

  #covers(revision: number): void {
    if (this.#covered !== null && revision < this.#covered)
      this.#find(`is at ${revision} after ${this.#covered}`);
    this.#covered = revision;
  }

  /** The node has ended or rejected the watch. */
  #ends(current: Current, { code, compactRevision, detail }: WireEnd): void {
    if (code === "compacted") {
      if (current.snapshot === null) this.#beginAnew(compactRevision ?? 0);
      else this.counts.snapshotsCompacted++;
    } else if (code === "store_changed") this.#beginElsewhere();
    else if (!passing.has(code)) this.#find(`was told ${code}: ${detail}`);
    current.socket.close();
  }

  /**
   * Closes the connection or goes silent, then continues on another node, with or without its
   * position.
   */
  #leave(current: Current): void {
    if (current.closed) return;
    const { random, port } = this.#world;
    if (current.snapshot !== null) this.counts.snapshotsLeft++;
    else if (this.#behaviour.snapshots && random.chance(0.5)) this.#forget();
    if (random.chance(0.3)) {
      current.socket.pause();
      port.after(silentMs, () => current.socket.close());
      this.#moveOn(current);
    } else current.socket.close();
  }

  #moveOn(current: Current): void {
    if (current.closed || this.#open !== current) return;
    current.closed = true;
    this.#open = null;
    this.counts.resumed++;
    this.#goElsewhere(this.#world.random.magnitude(1, 1000));
  }

  #goElsewhere(delayMs: number): void {
    const { random, port } = this.#world;
    this.#node = random.integer(0, port.nodeCount - 1);
    port.after(delayMs, () => this.start());
  }

  /** Compaction has overtaken the watch. It loses the missed changes and starts over. */
  #beginAnew(compactRevision: number): void {
    this.counts.compacted++;
    this.#forget({ nextRevision: (this.#covered ?? 0) + 1, compactRevision });
  }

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

  #record(compacted: WatchRecord["compacted"]): WatchRecord | null {
    if (this.#from === null || this.#covered === null) return null;
    return {
      watch: this.#number,
      targets: this.#targets,
      fromRevision: this.#from,
      batches: this.#batches,
      coveredRevision: this.#covered,
      compacted,
    };
  }

  #find(detail: string): void {
    this.#world.report("watches", `watch ${this.#number} ${detail}`);
  }
}

/** The union of the fields of all watch messages. */
type Message = WireEnd & {
  readonly ack?: true;
  readonly revision: number;
  readonly batches: readonly { readonly revision: number; readonly events: readonly WireItem[] }[];
} & Readonly<Record<"config" | "locks" | "leases", readonly WireItem[]>>;
type WireEnd = {
  readonly code: string;
  readonly detail: string;
  readonly compactRevision?: number;
};
type OpenAck =
  | { readonly ok: true; readonly startRevision: number }
  | { readonly ok: false; readonly error: WireEnd };
