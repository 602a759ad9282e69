// Everything that a node needs from its environment. Production and the simulator each implement
// these ports. No method returns a promise, so the order of calls alone determines a run.

import type { StagedTables } from "../machine/state/staged-tables.ts";
import type { TableReader, TableWrite } from "../machine/state/tables.ts";
import type {
  Entry,
  HardState,
  LogReader,
  MemberAddress,
  Message,
  NodeId,
  SnapshotMeta,
  Term,
} from "../raft/types.ts";
import type { Batching, NewProposal } from "./proposals.ts";

/** One atomic, durable log write. Its parts take effect in this order. */
export type LogWrite = {
  readonly hardState: HardState | undefined;
  /** Contiguous entries. They replace every stored entry from the first one's index on. */
  readonly entries: readonly Entry[];
  /** Removes the entries up to and including `lastIncludedIndex`. */
  readonly compactTo: SnapshotMeta | undefined;
};

/**
 * A node's durable state: the log and the tables, which are written independently. Reads see only
 * completed writes. A failed write never calls back. The process exits instead, and a restart
 * recovers from disk.
 */
export interface Disk {
  readonly log: LogReader;
  /** The size of the log when it was opened, as measured by `entryBytes`. */
  readonly logBytes: number;
  readonly hardState: HardState;
  readonly tables: TableReader;
  /** Whether `markDiverged` was called for the current state, in this or an earlier incarnation. */
  readonly isDiverged?: boolean;
  /**
   * Records, in the background, that the tables are wrong. The snapshot that replaces them then
   * sets them aside.
   */
  markDiverged?(): void;
  /** Calls `done` after the fsync. At most one log write is in flight. */
  writeLog(write: LogWrite, done: () => void): void;
  /**
   * Writes a checkpoint, including the applied index, in one transaction, and calls `done` once it
   * is durable. At most one is in flight, concurrently with a log write. A crash may undo the
   * newest checkpoint, but never an installed snapshot.
   */
  writeTables(writes: readonly TableWrite[], done: () => void): void;
  /**
   * Replaces the state with the last received snapshot, and the log with `entries`. No other write
   * may be in flight. A crash leaves either the old state or the new one. Calls `done` once the new
   * one is durable and visible to reads.
   */
  installSnapshot(batch: Pick<LogWrite, "hardState" | "entries">, done: () => void): void;
}

/**
 * Transfers snapshots, separately from Raft messages. A received snapshot is reported to
 * `Driver.snapshotReceived`.
 */
export interface Snapshots {
  /**
   * Sends the checkpoint that is on disk now, which `meta` describes. Calls `done` once, and never
   * synchronously.
   */
  send(
    order: { readonly to: NodeId; readonly term: Term; readonly meta: SnapshotMeta },
    done: (delivered: boolean) => void,
  ): void;
  /**
   * Reports whether the last received snapshot was installed. After that, the next one can be
   * received.
   */
  settle(taken: boolean): void;
}

/** Delivers messages in order and at most once. */
export interface Network {
  /** Never blocks. A message that cannot be sent is dropped and reported as `peerUnreachable`. */
  send(message: Message): void;
  /** Writes now what `send` would otherwise collect until the current call has returned. */
  flush?(): void;
  /** Sets the nodes to stay connected to. Called at startup and after each membership change. */
  setPeers(peers: ReadonlyMap<NodeId, MemberAddress>): void;
  /**
   * Resolves with why `peer` cannot be reached at `peerUrl`, or with undefined if it can. Absent if
   * URLs do not route.
   */
  probe?(peer: NodeId, peerUrl: string, timeoutMs: number): Promise<string | undefined>;
  /** The nodes of other clusters that this node is in contact with. */
  foreignPeers?(): readonly ForeignPeer[];
}

export type ForeignPeer = {
  readonly id: NodeId;
  readonly clusterId: string;
  readonly peerUrl: string;
  /** The member that it meant to call, if it has called. */
  readonly to?: string;
};

/**
 * Deadlines use the monotonic clock. Wall time is used only for timestamps and for the expiry of
 * credentials.
 */
export interface Clock {
  /** Never decreases, and may be fractional. Its origin is arbitrary. */
  monotonicMs(): number;
  /** Unix time in milliseconds. */
  wallTimeMs(): number;
}

/** Defers work to a later event-loop iteration, which lets the driver batch its inputs. */
export interface EventLoop {
  /**
   * Runs `task` after the current call has returned and all pending I/O events have been delivered.
   */
  soon(task: () => void): void;
}

/** Timers on the monotonic clock. After a pause of the process, each overdue timer fires once. */
export interface Timers {
  /**
   * Calls `run` once after `delayMs` (>= 0). Returns a cancel function, which does nothing after
   * the timer has fired.
   */
  after(delayMs: number, run: () => void): () => void;
  /** Calls `run` every `periodMs` (> 0), skipping missed periods. Returns a cancel function. */
  every(periodMs: number, run: () => void): () => void;
}

/**
 * The result of applying one entry. The proposer receives `outcome` if it held one command, or
 * `outcomes` if it held a batch. A command of a batch whose outcome is undefined was skipped, and
 * is proposed again.
 */
export type EntryResult = { readonly outcome: unknown; readonly outcomes?: readonly unknown[] };

/** What a proposer receives when its command has been applied. */
export type OutcomeIn<Applied extends EntryResult> = NonNullable<Applied["outcome"]>;

/**
 * The application that a `Driver` replicates. The driver treats commands as opaque bytes, and uses
 * `tables` only to checkpoint them.
 *
 * An exception thrown during a step stops the node.
 */
export interface StateMachine<Applied extends EntryResult> {
  /** The applied state, including the changes that are not on disk yet. */
  readonly tables: StagedTables;
  /**
   * Checks the commands in a peer's message before they can reach the log. Returns the validation
   * error, or null.
   */
  validate(message: Message): string | null;
  /**
   * Applies as many of the committed `entries` as fit into one step, in order and at least one.
   * Returns a result for each.
   */
  apply(entries: readonly Entry[]): readonly Applied[];
  /** Publishes the changes of one entry. Its proposer has received the outcome by then. */
  publish(applied: Applied): void;
  /** A snapshot has replaced `tables`, so some changes were never published. */
  restored(): void;
  /** Every change up to the applied index has been published, or skipped by a snapshot. */
  caughtUp(): void;

  /**
   * Commands that the state machine buffers in order to merge them. The driver collects them at the
   * start of a step, if they are ready and a leader is known.
   */
  readonly buffer: {
    readonly ready: boolean;
    take(nowMs: number): readonly NewProposal<OutcomeIn<Applied>>[];
  };
  /** How batchable proposals share log entries in this step. Undefined gives each its own entry. */
  batching(): Batching | undefined;
  /** Whether to append an entry just to advance cluster time. Called on each tick of a leader. */
  wantsClockEntry(nowMs: number): boolean;
  /**
   * Like `wantsClockEntry`, for timed work that the last entry left unfinished. Called after each
   * apply, so it must be cheap.
   */
  hasBacklog(): boolean;
  /**
   * The cluster version that the leader should propose in this step, if any. Called after its role,
   * the membership or the applied state has changed.
   */
  versionToPropose(): number | undefined;

  /**
   * Fails the state machine's own pending requests whose deadline has passed. Called once per tick.
   */
  expire(nowMs: number): void;
  /** Fails all of them, because the driver is stopping. */
  close(): void;
}
