import type { StagedTables } from "../machine/state/staged-tables.ts";
import type { Entry, Message } from "../raft/types.ts";
import type { Batching, NewProposal } from "./proposals.ts";

/**
 * The result of applying one entry. The proposer receives `outcome` if it held one command, or `outcomes` if it held a
 * batch. A command of a batch whose outcome is undefined was skipped, and is proposed again.
 */
export type EntryResult = { readonly outcome: unknown; readonly outcomes?: readonly unknown[] };

/** What a proposer receives when its command has been applied. */
export type OutcomeIn<Applied extends EntryResult> = NonNullable<Applied["outcome"]>;

/**
 * The application that a `Driver` replicates. The driver treats commands as opaque bytes, and uses `tables` only to checkpoint them.
 *
 * An exception thrown during a step stops the node.
 */
export interface StateMachine<Applied extends EntryResult> {
  /** The applied state, including the changes that are not on disk yet. */
  readonly tables: StagedTables;
  /** Checks the commands in a peer's message before they can reach the log. Returns the validation error, or null. */
  validate(message: Message): string | null;
  /** Applies as many of the committed `entries` as fit into one step, in order and at least one. Returns a result for each. */
  apply(entries: readonly Entry[]): readonly Applied[];
  /** Publishes the changes of one entry. Its proposer has received the outcome by then. */
  publish(applied: Applied): void;
  /** A snapshot has replaced `tables`, so some changes were never published. */
  restored(): void;
  /** Every change up to the applied index has been published, or skipped by a snapshot. */
  caughtUp(): void;

  /** Commands that the state machine buffers in order to merge them. The driver collects them at the start of each step. */
  readonly buffer: { readonly ready: boolean; take(nowMs: number): readonly NewProposal<OutcomeIn<Applied>>[] };
  /** How batchable proposals share log entries in this step. Undefined gives each its own entry. */
  batching(): Batching | undefined;
  /** Whether the leader should append an entry just to advance cluster time. Called once per tick. */
  wantsClockEntry(nowMs: number): boolean;
  /** Like `wantsClockEntry`, for timed work that the last entry left unfinished. Called after each apply, so it must be cheap. */
  hasBacklog(): boolean;
  /** The cluster version that the leader should propose in this step, if any. */
  versionToPropose(): number | undefined;

  /** Fails the state machine's own pending requests whose deadline has passed. Called once per tick. */
  expire(nowMs: number): void;
  /** Fails all of them, because the driver is stopping. */
  close(): void;
}
