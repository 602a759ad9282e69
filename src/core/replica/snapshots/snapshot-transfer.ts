import { messageOf } from "../../base/assert.ts";
import { backoffMs } from "../../base/backoff.ts";
import type { NodeId, SnapshotMeta, Term } from "../../raft/types.ts";
import type { Snapshots, Timers } from "../ports.ts";

/** `read` returns any chunk, also repeatedly, and null after the last. */
export type SnapshotSource = { read(sequence: number): Uint8Array | null; close(): void };

/**
 * Stages a snapshot next to the current state. `write` expects chunk `nextSequence`, and rejects an
 * invalid one.
 */
export type SnapshotSink = {
  readonly nextSequence: number;
  readonly complete: boolean;
  readonly meta: SnapshotMeta | undefined;
  write(chunk: Uint8Array): Promise<void>;
};

export interface SnapshotStore {
  openSnapshot(options: {
    readonly meta: SnapshotMeta;
    readonly chunkBytesMax: number;
  }): SnapshotSource;
  beginSnapshot(): SnapshotSink;
  discardSnapshot(): Promise<void>;
}

/** `transferId` identifies one attempt by one sender to send one snapshot. */
export type ChunkHeader = {
  readonly transferId: string;
  readonly term: Term;
  readonly sequence: number;
};
export type ChunkResponse =
  | { readonly kind: "next"; readonly sequence: number; readonly complete: boolean }
  | { readonly kind: "refused"; readonly reason: string };

export interface SnapshotChannel {
  /** Rejects if the receiver neither responds nor gets more of the chunk for `timeoutMs`. */
  sendChunk(
    to: NodeId,
    header: ChunkHeader,
    chunk: Uint8Array,
    timeoutMs: number,
  ): Promise<ChunkResponse>;
}

export type SnapshotTransferPorts = {
  readonly store: SnapshotStore;
  readonly channel: SnapshotChannel;
  readonly timers: Timers;
};

/** `server/node-options.ts` has the production values. */
export type SnapshotTransferOptions = {
  readonly chunkBytesMax: number;
  readonly chunkTimeoutMs: number;
  /**
   * A transfer fails after this many consecutive attempts at one chunk, or after this many
   * restarts.
   */
  readonly attemptsMax: number;
  /** The delay between attempts at one chunk. */
  readonly retryDelayMs: number;
  /**
   * A failure is reported after a backoff, because the leader starts the next transfer immediately.
   * The backoff doubles from `retryDelayMs` up to this limit, so that a receiver that rejects every
   * snapshot does not keep the disk busy.
   */
  readonly failureDelayMsMax: number;
  /** The receiver discards a partial snapshot after this long without a part of a new chunk. */
  readonly idleMsMax: number;
  /** Limits a received snapshot to what fits into the receiver's LMDB map. */
  readonly receivedBytesMax: number;
  /** Must be unique across restarts. */
  readonly newTransferId: () => string;
};

export type SnapshotTransferEvents = {
  readonly currentTerm: () => Term;
  /** The leader of the current term, which may be this node, or null if none is known. */
  readonly leaderId: () => NodeId | null;
  readonly onReceived: (received: {
    readonly from: NodeId;
    readonly term: Term;
    readonly snapshot: SnapshotMeta;
  }) => void;
  readonly onEvent?: (event: TransferEvent) => void;
};

/** For logging. `reason` is null after a successful transfer. */
export type TransferEvent =
  | { readonly kind: "sendingStarted" | "receivingStarted"; readonly peer: NodeId }
  /** The first attempt at a chunk has failed. The sender retries it. */
  | { readonly kind: "sendingInterrupted"; readonly peer: NodeId; readonly reason: string }
  | ({
      readonly kind: "sendingEnded" | "receivingEnded";
      readonly reason: string | null;
    } & TransferProgress);

/** How much of a snapshot in flight the receiver has. */
export type TransferProgress = {
  readonly peer: NodeId;
  readonly chunks: number;
  readonly bytes: number;
};

type Sending = {
  readonly transferId: string;
  readonly to: NodeId;
  readonly term: Term;
  readonly source: SnapshotSource;
  readonly ended: AbortController;
  /** The transfer has succeeded, or has failed and is in its backoff, which `ended` can abort. */
  isOver: boolean;
  progress: TransferProgress;
};

type Receiving =
  /** `taken` is the last installed transfer. Its sender may have missed the final response. */
  | { readonly kind: "idle"; readonly taken: string | null }
  | {
      readonly kind: "receiving";
      readonly transferId: string;
      readonly term: Term;
      readonly sink: SnapshotSink;
      cancelIdle: () => void;
      progress: TransferProgress;
    }
  /** Complete, and waiting for the driver to install or discard it. */
  | { readonly kind: "offered"; readonly transferId: string };

/**
 * Streams snapshots between nodes, holding one chunk per transfer in memory.
 *
 * Each response names the chunk that the receiver wants next, so an interrupted transfer resumes,
 * and starts over if the receiver has lost its part. A node can send to several followers at once,
 * but receives one snapshot at a time.
 *
 * A transfer that makes progress has no time limit. It keeps LMDB from reusing pages, so the storage
 * aborts it if the file grows too large.
 */
export class SnapshotTransfer implements Snapshots {
  readonly #options: SnapshotTransferOptions;
  readonly #ports: SnapshotTransferPorts;
  readonly #events: SnapshotTransferEvents;
  /** The latest transfer to each follower, until its result is reported. */
  readonly #sending = new Map<NodeId, Sending>();
  /** Each promise settles when its transfer has stopped using the store. */
  readonly #sends = new Set<Promise<void>>();
  /** Consecutive failures, by follower. */
  readonly #failures = new Map<NodeId, number>();
  #receiving: Receiving = { kind: "idle", taken: null };
  /** Serializes the received chunks, whichever connection they arrive on. Never rejects. */
  #lastChunk: Promise<unknown> = Promise.resolve();
  #closed = false;

  constructor(
    options: SnapshotTransferOptions,
    ports: SnapshotTransferPorts,
    events: SnapshotTransferEvents,
  ) {
    this.#options = options;
    this.#ports = ports;
    this.#events = events;
  }

  progress(): {
    readonly sending: readonly TransferProgress[];
    readonly receiving: TransferProgress | null;
  } {
    const receiving = this.#receiving.kind === "receiving" ? this.#receiving.progress : null;
    const sending = [...this.#sending.values()].filter(({ isOver }) => !isOver);
    return { sending: sending.map(({ progress }) => progress), receiving };
  }

  /** Aborts an older transfer to the same follower. */
  send(
    order: { readonly to: NodeId; readonly term: Term; readonly meta: SnapshotMeta },
    done: (delivered: boolean) => void,
  ): void {
    const { to, term, meta } = order;
    const { chunkBytesMax, newTransferId } = this.#options;
    this.#sending.get(to)?.ended.abort(new Error("superseded by a newer transfer"));
    const sending: Sending = {
      transferId: newTransferId(),
      to,
      term,
      // Open it synchronously, because `meta` describes the checkpoint that is on disk now.
      source: this.#ports.store.openSnapshot({ meta, chunkBytesMax }),
      ended: new AbortController(),
      isOver: false,
      progress: { peer: to, chunks: 0, bytes: 0 },
    };
    this.#sending.set(to, sending);
    if (this.#closed) sending.ended.abort(new Error("shutting down"));
    this.#events.onEvent?.({ kind: "sendingStarted", peer: to });
    const send = this.#run(sending).then((delivered) => {
      this.#sends.delete(send);
      done(delivered);
    });
    this.#sends.add(send);
  }

  settle(taken: boolean): void {
    if (this.#receiving.kind !== "offered") return;
    if (taken) this.#receiving = { kind: "idle", taken: this.#receiving.transferId };
    else this.#lastChunk = this.#lastChunk.then(() => this.#discard());
  }

  /** Stores a chunk and returns the response for its sender. Never rejects. */
  receiveChunk(from: NodeId, header: ChunkHeader, chunk: Uint8Array): Promise<ChunkResponse> {
    const response = this.#lastChunk
      .then(() => this.#storeChunk(from, header, chunk))
      .catch((error: unknown) => this.#abortReceiving(error));
    this.#lastChunk = response;
    return response;
  }

  /** A part of a chunk has arrived. On a slow link, one chunk can take longer than `idleMsMax`. */
  noteArriving({ transferId, sequence }: ChunkHeader): void {
    const receiving = this.#receiving;
    if (receiving.kind !== "receiving" || receiving.transferId !== transferId) return;
    if (sequence !== receiving.sink.nextSequence) return;
    receiving.cancelIdle();
    receiving.cancelIdle = this.#expireLater(transferId);
  }

  /** Aborts all transfers. Await it before closing the store. */
  async close(): Promise<void> {
    this.#closed = true;
    for (const sending of this.#sending.values()) sending.ended.abort(new Error("shutting down"));
    if (this.#receiving.kind === "receiving") this.#receiving.cancelIdle();
    await Promise.all([this.#lastChunk, ...this.#sends]);
  }

  async #run(sending: Sending): Promise<boolean> {
    const { to, source, ended } = sending;
    const reason = await this.#sendAll(sending).catch((error: unknown) => messageOf(error));
    source.close();
    sending.isOver = true;
    this.#events.onEvent?.({ kind: "sendingEnded", ...sending.progress, reason });
    if (reason === null) this.#failures.delete(to);
    // An aborted transfer is not the receiver's failure.
    else if (!ended.signal.aborted) await this.#delay(this.#failureDelayMs(to), ended.signal);
    if (this.#sending.get(to) === sending) this.#sending.delete(to);
    return reason === null;
  }

  /** Resolves after `delayMs`, or as soon as `signal` is aborted. It must not be aborted yet. */
  #delay(delayMs: number, signal: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const end = (): void => {
        cancel();
        signal.removeEventListener("abort", end);
        resolve();
      };
      const cancel = this.#ports.timers.after(delayMs, end);
      signal.addEventListener("abort", end);
    });
  }

  #failureDelayMs(to: NodeId): number {
    const failures = this.#failures.get(to) ?? 0;
    this.#failures.set(to, failures + 1);
    return backoffMs(failures, this.#options.retryDelayMs, this.#options.failureDelayMsMax);
  }

  /** Returns null once the receiver has the whole snapshot, or else the reason for the failure. */
  async #sendAll(sending: Sending): Promise<string | null> {
    const { transferId, term, to, source } = sending;
    let sequence = 0;
    let restarts = 0;
    while (true) {
      const chunk = source.read(sequence);
      if (chunk === null) return `the receiver requested chunk ${sequence}, after the last`;
      const response = await this.#deliver(sending, { transferId, term, sequence }, chunk);
      if (response.kind === "refused") return `refused: ${response.reason}`;
      const { chunks, bytes } = sending.progress;
      const taken = response.sequence > sequence || response.complete;
      if (taken)
        sending.progress = { peer: to, chunks: chunks + 1, bytes: bytes + chunk.byteLength };
      if (response.complete) return null;
      if (response.sequence > sequence + 1)
        return `the receiver requested chunk ${response.sequence} after ${sequence}`;
      if (response.sequence <= sequence) {
        // The receiver has lost chunks, most likely in a restart.
        if (++restarts >= this.#options.attemptsMax)
          return `the receiver restarted the transfer ${restarts} times`;
        if (response.sequence === 0) sending.progress = { peer: to, chunks: 0, bytes: 0 };
      }
      sequence = response.sequence;
    }
  }

  /** Sends one chunk, with retries. Rejects when they are exhausted or the transfer is aborted. */
  async #deliver(
    { to, ended }: Sending,
    header: ChunkHeader,
    chunk: Uint8Array,
  ): Promise<ChunkResponse> {
    const { attemptsMax, chunkTimeoutMs, retryDelayMs } = this.#options;
    const { signal } = ended;
    for (let attempt = 1; ; attempt++) {
      signal.throwIfAborted();
      try {
        return await unlessAborted(
          signal,
          this.#ports.channel.sendChunk(to, header, chunk, chunkTimeoutMs),
        );
      } catch (error) {
        if (attempt >= attemptsMax || signal.aborted) throw error;
        if (attempt === 1)
          this.#events.onEvent?.({
            kind: "sendingInterrupted",
            peer: to,
            reason: messageOf(error),
          });
        // A retry is safe, because the receiver ignores duplicates and names the chunk that it
        // wants.
        await this.#delay(retryDelayMs, signal);
      }
    }
  }

  async #storeChunk(from: NodeId, header: ChunkHeader, chunk: Uint8Array): Promise<ChunkResponse> {
    await this.#discardOutdated();
    const rejection = this.#rejection(from, header);
    if (rejection !== null) return { kind: "refused", reason: rejection };
    const receiving = this.#receiving;
    if (isTaken(receiving, header.transferId))
      return { kind: "next", sequence: header.sequence + 1, complete: true };
    if (receiving.kind !== "receiving" || receiving.transferId !== header.transferId) {
      if (header.sequence !== 0) return { kind: "next", sequence: 0, complete: false };
      await this.#begin(from, header);
    }
    return this.#write(from, header, chunk);
  }

  /**
   * Frees the disk space of a partial snapshot from an earlier term, which will never be completed.
   */
  async #discardOutdated(): Promise<void> {
    if (this.#receiving.kind !== "receiving" || this.#receiving.term >= this.#events.currentTerm())
      return;
    this.#endReceiving("the term is stale");
    await this.#discard();
  }

  /** Returns the reason to reject the chunk, or null. */
  #rejection(from: NodeId, { term, transferId }: ChunkHeader): string | null {
    if (this.#closed) return "shutting down";
    const currentTerm = this.#events.currentTerm();
    if (term < currentTerm) return "the term is stale";
    const leaderId = this.#events.leaderId();
    // A term has one leader (§3.4), and only the leader sends snapshots.
    if (term === currentTerm && leaderId !== null && leaderId !== from)
      return "another node leads this term";
    const receiving = this.#receiving;
    if (receiving.kind === "idle") return null;
    if (receiving.kind === "offered")
      return receiving.transferId === transferId ? null : "another snapshot is being installed";
    if (receiving.transferId === transferId) {
      return receiving.progress.peer === from && receiving.term === term
        ? null
        : "the transfer belongs to another node or term";
    }
    return term < receiving.term ? "a transfer from a newer term is in progress" : null;
  }

  async #begin(from: NodeId, { transferId, term }: ChunkHeader): Promise<void> {
    this.#endReceiving("superseded by another transfer");
    await this.#discard();
    const sink = this.#ports.store.beginSnapshot();
    const cancelIdle = this.#expireLater(transferId);
    const progress = { peer: from, chunks: 0, bytes: 0 };
    this.#receiving = {
      kind: "receiving",
      transferId,
      term,
      sink,
      cancelIdle,
      progress,
    };
    this.#events.onEvent?.({ kind: "receivingStarted", peer: from });
  }

  async #write(
    from: NodeId,
    { transferId, term, sequence }: ChunkHeader,
    chunk: Uint8Array,
  ): Promise<ChunkResponse> {
    const receiving = this.#receiving;
    if (receiving.kind !== "receiving") return { kind: "next", sequence: 0, complete: false };
    const { sink } = receiving;
    // Any other chunk is a duplicate whose response was lost.
    if (sequence === sink.nextSequence) {
      const { chunks, bytes: before } = receiving.progress;
      const bytes = before + chunk.byteLength;
      const { receivedBytesMax } = this.#options;
      if (bytes > receivedBytesMax)
        throw new Error(`the snapshot is larger than ${receivedBytesMax} bytes`);
      await sink.write(chunk);
      receiving.progress = { peer: from, chunks: chunks + 1, bytes };
      receiving.cancelIdle();
      receiving.cancelIdle = this.#expireLater(transferId);
    }
    if (!sink.complete || sink.meta === undefined)
      return { kind: "next", sequence: sink.nextSequence, complete: false };
    this.#endReceiving(null);
    this.#receiving = { kind: "offered", transferId };
    this.#events.onReceived({ from, term, snapshot: sink.meta });
    return { kind: "next", sequence: sink.nextSequence, complete: true };
  }

  /** Discards the partial snapshot after a disk error or invalid data. */
  async #abortReceiving(error: unknown): Promise<ChunkResponse> {
    const reason = messageOf(error);
    if (this.#receiving.kind === "receiving") {
      this.#endReceiving(reason);
      await this.#discard();
    }
    return { kind: "refused", reason };
  }

  /** Starts the idle timeout. Returns a cancel function. */
  #expireLater(transferId: string): () => void {
    if (this.#closed) return () => undefined;
    return this.#ports.timers.after(this.#options.idleMsMax, () => this.#expire(transferId));
  }

  #expire(transferId: string): void {
    this.#lastChunk = this.#lastChunk.then(async () => {
      if (
        this.#closed ||
        this.#receiving.kind !== "receiving" ||
        this.#receiving.transferId !== transferId
      )
        return;
      this.#endReceiving(`no chunk within ${this.#options.idleMsMax} ms`);
      await this.#discard();
    });
  }

  /** Cancels the idle timeout and logs the end of the incoming transfer. */
  #endReceiving(reason: string | null): void {
    if (this.#receiving.kind !== "receiving") return;
    this.#receiving.cancelIdle();
    this.#events.onEvent?.({ kind: "receivingEnded", ...this.#receiving.progress, reason });
  }

  /** Ignores errors, because the next transfer or the next startup removes the files too. */
  async #discard(): Promise<void> {
    this.#receiving = { kind: "idle", taken: null };
    await this.#ports.store.discardSnapshot().catch(() => undefined);
  }
}

function isTaken(receiving: Receiving, transferId: string): boolean {
  if (receiving.kind === "idle") return receiving.taken === transferId;
  return receiving.kind === "offered" && receiving.transferId === transferId;
}

/** Settles like `promise`, or rejects as soon as `signal` is aborted. */
function unlessAborted<T>(signal: AbortSignal, promise: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const abort = () => reject(signal.reason);
    signal.addEventListener("abort", abort, { once: true });
    promise.then(resolve, reject).finally(() => signal.removeEventListener("abort", abort));
  });
}
