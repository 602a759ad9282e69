// Fixtures for snapshot transfers: an in-memory store, a sender and a receiver.

import {
  type NodeId,
  type SnapshotMeta,
  type Term,
  toClusterTimeMs,
  toLogIndex,
  toNodeId,
  toTerm,
} from "../../../../src/core/raft/types.ts";
import {
  type ChunkHeader,
  type ChunkResponse,
  type SnapshotChannel,
  type SnapshotStore,
  SnapshotTransfer,
  type SnapshotTransferEvents,
  type SnapshotTransferOptions,
  type TransferEvent,
} from "../../../../src/core/replica/snapshots/snapshot-transfer.ts";
import { realTime } from "../../../../src/server/real-ports.ts";

export const [n1, n2, n3] = [toNodeId("n1"), toNodeId("n2"), toNodeId("n3")];
const membership = {
  voters: [n1, n2, n3],
  votersOutgoing: [],
  learners: [],
  learnersNext: [],
  addresses: {},
  removed: [],
};
/** The metadata of every snapshot in these tests. */
export const meta: SnapshotMeta = {
  lastIncludedIndex: toLogIndex(40),
  lastIncludedTerm: toTerm(3),
  clusterTimeMs: toClusterTimeMs(0),
  membership,
};

/**
 * A store whose snapshots are lists of one-byte chunks. Chunk 255 is corrupt, and chunk 0 is the
 * last.
 */
export class FakeStore implements SnapshotStore {
  readonly chunks: readonly number[];
  /** The chunks received so far, or undefined if there is no incoming transfer. */
  received: number[] | undefined;
  readonly openSources = new Set<object>();
  discards = 0;
  readonly fail = { read: -1, write: -1 };
  /** Set it to block writes. */
  gate: Promise<void> = Promise.resolve();

  constructor(chunks: readonly number[] = []) {
    this.chunks = chunks;
  }

  openSnapshot() {
    const source = {
      read: (sequence: number) => {
        if (sequence === this.fail.read) throw new Error("row 7 is damaged on disk");
        const chunk = this.chunks[sequence];
        return chunk === undefined ? null : Uint8Array.of(chunk);
      },
      close: () => void this.openSources.delete(source),
    };
    this.openSources.add(source);
    return source;
  }

  beginSnapshot() {
    if (this.received !== undefined) throw new Error("a snapshot is being received");
    const received: number[] = [];
    this.received = received;
    return {
      get nextSequence() {
        return received.length;
      },
      get complete() {
        return received.at(-1) === 0;
      },
      get meta() {
        return received.length > 0 ? meta : undefined;
      },
      write: async (chunk: Uint8Array) => {
        await this.gate;
        if (chunk[0] === 255) throw new Error(`chunk ${received.length} is damaged`);
        if (received.length === this.fail.write) throw new Error("no space left on device");
        received.push(chunk[0] ?? -1);
      },
    };
  }

  async discardSnapshot() {
    this.discards += 1;
    this.received = undefined;
  }
}

type Sent = { readonly sequence: number; readonly transferId: string };

/** One node's `SnapshotTransfer` and the events that it reported. */
export class Peer {
  readonly store: FakeStore;
  readonly received: {
    readonly from: NodeId;
    readonly term: Term;
    readonly snapshot: SnapshotMeta;
  }[] = [];
  readonly events: TransferEvent[] = [];
  readonly sent: Sent[] = [];
  /** Vitest's own count includes the timers of whatever else runs in this process. */
  readonly pendingTimers = new Set<() => void>();
  term = toTerm(5);
  leaderId: NodeId | null = null;
  transfer: SnapshotTransfer;
  readonly #id: NodeId;
  readonly #options: SnapshotTransferOptions;
  readonly #channel: SnapshotChannel;

  constructor(
    id: NodeId,
    channel: SnapshotChannel["sendChunk"],
    options: Partial<SnapshotTransferOptions> & { chunks?: number[] } = {},
  ) {
    const { chunks = [], ...rest } = options;
    this.#id = id;
    this.store = new FakeStore(chunks);
    let transfers = 0;
    this.#options = {
      chunkBytesMax: 1,
      chunkTimeoutMs: 1000,
      attemptsMax: 3,
      retryDelayMs: 1,
      failureDelayMsMax: 1000,
      idleMsMax: 60_000,
      receivedBytesMax: 1000,
      newTransferId: () => `${id}-${++transfers}`,
      ...rest,
    };
    this.#channel = {
      sendChunk: (to, header, chunk, timeoutMs) => {
        this.sent.push({ sequence: header.sequence, transferId: header.transferId });
        return channel(to, header, chunk, timeoutMs);
      },
    };
    this.transfer = this.#open();
  }

  get id(): NodeId {
    return this.#id;
  }

  get sequences(): readonly number[] {
    return this.sent.map(({ sequence }) => sequence);
  }

  /** A restart loses the partial snapshot. */
  restart(events?: Partial<SnapshotTransferEvents>): void {
    this.store.received = undefined;
    this.transfer = this.#open(events);
  }

  send(to: NodeId = n2): Promise<boolean> {
    return new Promise((resolve) => this.transfer.send({ to, term: this.term, meta }, resolve));
  }

  #open(events?: Partial<SnapshotTransferEvents>): SnapshotTransfer {
    const after = (delayMs: number, run: () => void) => {
      const cancel = realTime.timers.after(delayMs, () => {
        this.pendingTimers.delete(cancel);
        run();
      });
      this.pendingTimers.add(cancel);
      return () => {
        this.pendingTimers.delete(cancel);
        cancel();
      };
    };
    const timers = { ...realTime.timers, after };
    return new SnapshotTransfer(
      this.#options,
      { store: this.store, channel: this.#channel, ...realTime, timers },
      {
        currentTerm: () => this.term,
        leaderId: () => this.leaderId,
        onReceived: (received) => this.received.push(received),
        onEvent: (event) => this.events.push(event),
        ...events,
      },
    );
  }
}

/** Decides what happens to one chunk. `deliver` passes it to the receiver. */
export type Step = (
  deliver: () => Promise<ChunkResponse>,
  header: ChunkHeader,
  chunk: Uint8Array,
) => Promise<ChunkResponse>;

/**
 * Sender n1 and receiver n2. `steps[n]` handles the nth chunk sent. Without a step, the chunk is
 * delivered.
 */
export function pair(
  chunks: number[],
  steps: Readonly<Record<number, Step>> = {},
  options: Partial<SnapshotTransferOptions> = {},
) {
  const receiver = new Peer(n2, async () => Promise.reject(new Error("not connected")), options);
  let count = 0;
  const sender = new Peer(
    n1,
    async (_to, header, chunk) => {
      const deliver = () => receiver.transfer.receiveChunk(n1, header, chunk);
      const step = steps[count++];
      return step === undefined ? deliver() : step(deliver, header, chunk);
    },
    { chunks, ...options },
  );
  return { sender, receiver };
}

/** Drops the chunk. */
export const chunkLost: Step = () => Promise.reject(new Error("connection refused"));
/** Delivers the chunk and drops the response. */
export const answerLost: Step = async (deliver) => {
  await deliver();
  throw new Error("connection reset");
};
