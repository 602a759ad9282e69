import { createReadStream, createWriteStream, type WriteStream } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { finished } from "node:stream/promises";
import type { Expectation, KeyOutput } from "../simulation/clients/history.ts";

/** A change that a watch delivered. A revision can have several. */
export type Change =
  | { readonly kind: "put"; readonly key: string; readonly value: string; readonly version: number }
  | { readonly kind: "granted" | "released"; readonly lock: string; readonly fence: number };

export type Fence = { readonly lock: string; readonly fence: number };

/** `rejected` means that the SDK promised that nothing was written. */
export type PutOutput = KeyOutput | { readonly kind: "rejected"; readonly code: string };

/**
 * `running` lists the voters that serve and are neither paused nor slowed down. The two nodes of a
 * `cut` pair lack a link in some direction.
 */
export type Topology = {
  readonly voters: readonly string[];
  readonly running: readonly string[];
  readonly cut: readonly (readonly [string, string])[];
};

/** What a process has after a full garbage collection. */
export type MemorySample = {
  readonly heapMib: number;
  /** Buffers, and whatever else JavaScript objects hold outside the heap. */
  readonly buffersMib: number;
  readonly mallocUsedMib: number;
  /** Freed by the process, but not returned to the kernel. */
  readonly mallocFreeMib: number;
  /** Without mapped files. */
  readonly residentMib: number;
  readonly files: number;
};

/** The keys and values of a node or a restored backup. */
type Contents = {
  readonly revision: number;
  readonly entries: readonly (readonly [string, string])[];
};

export type Fact =
  /** The workloads and faults that must make progress. */
  | {
      readonly kind: "start";
      readonly seed: number;
      readonly workloads: readonly string[];
      readonly faults: readonly string[];
    }
  /** Recorded before the request is sent. The value is unique, and identifies the write. */
  | {
      readonly kind: "put";
      readonly client: number;
      readonly key: string;
      readonly value: string;
      readonly expectation: Expectation;
      readonly guard?: Fence;
    }
  | { readonly kind: "putResult"; readonly value: string; readonly output: PutOutput }
  | {
      readonly kind: "get";
      readonly client: number;
      readonly key: string;
      readonly calledAt: number;
      readonly output: KeyOutput;
    }
  /** The SDK reported the lock as held at both times. */
  | ({ readonly kind: "hold"; readonly from: number; readonly until: number } & Fence)
  /**
   * A write to the fenced resource, and whether the SDK reported the lock as held right after it.
   */
  | ({ readonly kind: "resource"; readonly isAccepted: boolean; readonly isHeld: boolean } & Fence)
  /**
   * A holder that never releases had its lock from `from` until now, when it was lost or the run
   * ended.
   */
  | {
      readonly kind: "tenure";
      readonly ttlMs: number;
      readonly from: number;
      readonly isLost: boolean;
    }
  /** What a live config of the probes' keys reported. A pinned one knows a single node. */
  | {
      readonly kind: "live";
      readonly observer: string;
      readonly isPinned: boolean;
      readonly isLive: boolean;
      readonly revision: number;
    }
  | {
      readonly kind: "watched";
      readonly watcher: string;
      readonly revision: number;
      readonly changes: readonly Change[];
    }
  | ({ readonly kind: "topology" } & Topology)
  | { readonly kind: "fault"; readonly name: string; readonly phase: "begun" | "recovered" }
  | {
      readonly kind: "exit";
      readonly node: string;
      readonly status: string;
      readonly isOrdered: boolean;
    }
  | ({ readonly kind: "memory" } & MemorySample)
  /**
   * A node's count of state comparisons since its start, and whether one has found a difference.
   */
  | {
      readonly kind: "stateHashes";
      readonly process: string;
      readonly compared: number;
      readonly isDifferent: boolean;
    }
  | ({ readonly kind: "backup"; readonly name: string; readonly createdAt: number } & Contents)
  | ({ readonly kind: "finalState"; readonly node: string } & Contents)
  /** The harness's event loop, or its own disk sync, was held up for the last `ms`. */
  | { readonly kind: "stall"; readonly of: "eventLoop" | "disk"; readonly ms: number }
  | { readonly kind: "failure"; readonly detail: string }
  /** The workloads start no more operations. */
  | { readonly kind: "stopped"; readonly cpuSeconds: number }
  | { readonly kind: "end" };

/** All times are milliseconds on the harness's monotonic clock. */
export type Entry = Fact & { readonly at: number };
export type EntryOf<Kind extends Fact["kind"]> = Extract<Entry, { readonly kind: Kind }>;

export function now(): number {
  return Math.round(performance.now() * 1000) / 1000;
}

export function entriesOf<Kind extends Fact["kind"]>(
  history: readonly Entry[],
  kind: Kind,
): EntryOf<Kind>[] {
  return history.filter((entry): entry is EntryOf<Kind> => entry.kind === kind);
}

/**
 * Appends to a run's history. Writes are asynchronous, so that a slow disk does not stall the
 * clients.
 */
export class Recorder {
  readonly #stream: WriteStream;
  readonly #counts = new Map<Fact["kind"], number>();

  constructor(directory: string) {
    this.#stream = createWriteStream(join(directory, "history.jsonl"));
  }

  record(fact: Fact): void {
    if (this.#stream.writableEnded) return;
    this.#counts.set(fact.kind, this.count(fact.kind) + 1);
    this.#stream.write(`${JSON.stringify({ at: now(), ...fact })}\n`);
  }

  /** Records a failure that needs no checker, and prints it at once. */
  fail(detail: string): void {
    this.record({ kind: "failure", detail });
    process.stdout.write(`Failure at ${Math.round(now() / 1000)} s: ${detail}\n`);
  }

  count(kind: Fact["kind"]): number {
    return this.#counts.get(kind) ?? 0;
  }

  async close(): Promise<void> {
    await finished(this.#stream.end());
  }
}

/** Reads a run's history. Only the last line may be incomplete, as it is after a kill. */
export async function readHistory(directory: string): Promise<Entry[]> {
  const history: Entry[] = [];
  let damage: unknown;
  for await (const line of createInterface({
    input: createReadStream(join(directory, "history.jsonl")),
  })) {
    if (damage !== undefined)
      throw new Error(`line ${history.length + 1} of the history is damaged`, { cause: damage });
    try {
      history.push(JSON.parse(line));
    } catch (error) {
      damage = error;
    }
  }
  return history;
}
