import type { NodeId } from "../../../src/core/raft/types.ts";
import type { Snapshots, Timers } from "../../../src/core/replica/ports.ts";
import {
  type ChunkResponse,
  type SnapshotChannel,
  SnapshotTransfer,
  type SnapshotTransferEvents,
  type SnapshotTransferOptions,
  type TransferEvent,
} from "../../../src/core/replica/snapshots/snapshot-transfer.ts";
import type { RunOptions } from "../faults/plan.ts";
import type { DiskModel } from "./disk-model.ts";
import type { Scheduler } from "./scheduler.ts";
import type { ChunkCall } from "./snapshot-link.ts";
import { SimSnapshotStore } from "./snapshot-store.ts";

type TransferWorld = {
  readonly scheduler: Scheduler;
  readonly incarnationId: string;
  readonly disk: DiskModel;
  readonly send: (call: Omit<ChunkCall, "from" | "sender">) => Promise<ChunkResponse>;
  readonly timers: Timers;
  /** Runs a callback in the process, unless the process has exited. */
  readonly enter: (act: () => void) => void;
  readonly counts: { snapshotsSent: number; snapshotsLost: number };
};

/** Runs the production snapshot transfer on a simulated process's disk, network and timers. */
export class SimTransfer {
  readonly snapshots: Snapshots & Pick<SnapshotTransfer, "progress">;
  readonly #transfer: SnapshotTransfer;
  readonly #store: SimSnapshotStore;
  readonly #world: TransferWorld;
  /** True while the node is offered a snapshot that bypassed the transfer. */
  #isInjected = false;

  constructor(
    world: TransferWorld,
    options: RunOptions,
    events: Omit<SnapshotTransferEvents, "onEvent">,
  ) {
    this.#world = world;
    const { scheduler, disk, timers } = world;
    const followed = (): void => scheduler.promised();
    const enter = (act: () => void): void =>
      world.enter(() => {
        followed();
        act();
      });
    this.#store = new SimSnapshotStore(
      disk,
      () => new Promise((resolve) => disk.work(() => enter(resolve))),
    );
    const channel: SnapshotChannel = {
      sendChunk: (to, header, chunk, timeoutMs) =>
        world.send({ to, header, chunk, timeoutMs, enter }),
    };
    const ports = {
      store: this.#store,
      channel,
      timers: { ...timers, after: following(timers, followed) },
    };
    this.#transfer = new SnapshotTransfer(transferOptions(options, world.incarnationId), ports, {
      ...events,
      onEvent: (event) => this.#count(event),
    });
    this.snapshots = {
      send: (order, done) => {
        followed();
        this.#transfer.send(order, done);
      },
      settle: (taken) => {
        followed();
        if (this.#isInjected && !taken) disk.receive(null);
        this.#isInjected = false;
        this.#transfer.settle(taken);
      },
      progress: () => this.#transfer.progress(),
    };
  }

  /** The number of snapshots that are being read. */
  get openSources(): number {
    return this.#store.openSources;
  }

  /** Whether a snapshot is being received, or is complete but not yet installed or discarded. */
  get isReceiving(): boolean {
    return this.#world.disk.received !== null || this.#transfer.progress().receiving !== null;
  }

  /** Notes that the disk's received snapshot bypassed the transfer. */
  markInjected(): void {
    this.#isInjected = true;
  }

  /** Must be called in the process. */
  receive(
    from: NodeId,
    { header, chunk }: Pick<ChunkCall, "header" | "chunk">,
    onResponse: (answer: ChunkResponse) => void,
  ): void {
    this.#world.scheduler.promised();
    void this.#transfer.receiveChunk(from, header, chunk).then(onResponse);
  }

  /** Must be called in the process, as its last action. */
  close(): void {
    this.#world.scheduler.promised();
    void this.#transfer.close();
  }

  #count(event: TransferEvent): void {
    const { counts } = this.#world;
    if (event.kind === "sendingStarted") counts.snapshotsSent++;
    if (event.kind === "sendingEnded" && event.reason !== null) counts.snapshotsLost++;
  }
}

function following(timers: Timers, followed: () => void): Timers["after"] {
  return (delayMs, run) =>
    timers.after(delayMs, () => {
      followed();
      run();
    });
}

/** The production options, scaled so that an election takes about as long as a few chunks. */
function transferOptions(
  { tickMs, electionTicks }: RunOptions,
  incarnationId: string,
): SnapshotTransferOptions {
  const electionMs = tickMs * electionTicks;
  let transfers = 0;
  return {
    chunkBytesMax: 1,
    chunkTimeoutMs: 2 * electionMs,
    attemptsMax: 3,
    retryDelayMs: electionMs / 4,
    failureDelayMsMax: electionMs,
    idleMsMax: 10 * electionMs,
    receivedBytesMax: 1e6,
    newTransferId: () => `${incarnationId}-${++transfers}`,
  };
}
