import type { NodeId } from "../../../src/core/raft/types.ts";
import type {
  ChunkHeader,
  ChunkResponse,
} from "../../../src/core/replica/snapshots/snapshot-transfer.ts";
import type { CallsWorld } from "./cluster-calls.ts";
import type { Process } from "./node-world.ts";
import type { SimNode } from "./sim-node.ts";
import type { StreamDialer } from "./stream-dialer.ts";

/** A chunk in flight. `enter` runs a callback in the sending process, unless that has exited. */
export type ChunkCall = {
  readonly from: SimNode;
  readonly sender: Process;
  readonly to: NodeId;
  readonly header: ChunkHeader;
  readonly chunk: Uint8Array;
  readonly timeoutMs: number;
  readonly enter: (act: () => void) => void;
};

type Parcel = Pick<ChunkCall, "from" | "sender" | "to" | "header" | "chunk">;

/** Probabilities while fault injection is active. */
const rates = { lost: 0.03, repeated: 0.03, stateRepeated: 0.5, slow: 0.3 };

/**
 * Carries snapshot chunks between machines, as requests outside the peer streams. A chunk or its
 * response may be lost, and a chunk may be duplicated much later. Sometimes a whole transfer is
 * replayed.
 */
export class SnapshotLink {
  readonly counts = {
    snapshotsRepeated: 0,
    chunksLost: 0,
    chunkAnswersLost: 0,
    chunksRepeated: 0,
    chunksRefused: 0,
    transfersBegunAnew: 0,
  };
  readonly #world: CallsWorld;
  readonly #streams: StreamDialer;
  /** The chunks sent so far of each transfer that will be replayed. */
  readonly #kept = new Map<string, Uint8Array[]>();
  /** The mean one-way delay of each transfer's chunks. */
  readonly #paceMs = new Map<string, number>();

  constructor(world: CallsWorld, streams: StreamDialer) {
    this.#world = world;
    this.#streams = streams;
  }

  /** Like the production transport's channel, rejects if no response arrives within the timeout. */
  send(call: ChunkCall): Promise<ChunkResponse> {
    return new Promise((resolve, reject) => {
      const { scheduler, streams, isCalm } = this.#world;
      const random = streams.net;
      this.#beforeFirst(call);
      let ended = false;
      const end = (act: () => void): void => {
        if (ended) return;
        ended = true;
        scheduler.cancel(timeout);
        call.enter(act);
      };
      const fail = (why: string): void => end(() => reject(new Error(why)));
      const timeout = scheduler.after(call.timeoutMs, () => fail("no answer in time"));
      this.#keep(call);
      if (!isCalm() && random.chance(rates.repeated)) this.#repeatLater(call);
      if (this.#isLost(call.from, this.#world.machineOf(call.to))) {
        this.counts.chunksLost++;
        // The connection is either refused at once or times out.
        if (random.chance(0.5)) scheduler.after(random.exponential(5), () => fail("not connected"));
        return;
      }
      scheduler.after(this.#delayMs(call), () =>
        this.#arrive(call, (answer, by) => {
          if (this.#isLost(by, call.from)) {
            this.counts.chunkAnswersLost++;
            return;
          }
          scheduler.after(this.#delayMs(call), () => end(() => resolve(answer)));
        }),
      );
    });
  }

  #beforeFirst({ header: { transferId } }: Parcel): void {
    if (this.#paceMs.has(transferId)) return;
    const { streams, isCalm } = this.#world;
    const isSlow = !isCalm() && streams.net.chance(rates.slow);
    this.#paceMs.set(transferId, streams.net.magnitude(1, isSlow ? 1000 : 30));
    if (!isCalm() && streams.net.chance(rates.stateRepeated)) this.#kept.set(transferId, []);
  }

  #delayMs({ header, from, to }: Parcel): number {
    const { streams, isCalm, network, machineOf } = this.#world;
    const meanMs = isCalm() ? 1 : (this.#paceMs.get(header.transferId) ?? 1);
    return network().distanceMs(from.index, machineOf(to).index) + streams.net.exponential(meanMs);
  }

  #isLost(from: SimNode, to: SimNode): boolean {
    const { network, isCalm, streams } = this.#world;
    return (
      network().isBlocked(from.index, to.index) || (!isCalm() && streams.net.chance(rates.lost))
    );
  }

  /**
   * Delivers the chunk to the machine at the address, if it accepts the sender. `answered` receives
   * the response and that machine.
   */
  #arrive(parcel: Parcel, onResponse: (answer: ChunkResponse, by: SimNode) => void): void {
    const { from, header } = parcel;
    const to = this.#world.machineOf(parcel.to);
    const { process } = to;
    if (process === null || to.deaf || this.#world.network().isBlocked(from.index, to.index))
      return;
    const answer = (answer: ChunkResponse): void => {
      if (!process.alive) return;
      if (answer.kind === "refused") this.counts.chunksRefused++;
      else if (answer.sequence === 0 && header.sequence > 0) this.counts.transfersBegunAnew++;
      onResponse(answer, to);
    };
    to.enter(process, () => {
      if (this.#isLetIn(parcel, to, process)) process.transfer.receive(from.id, parcel, answer);
    });
  }

  /**
   * Each chunk is a separate request. A chunk from an exited process may still arrive where its
   * stream was open.
   */
  #isLetIn({ from, sender }: Parcel, to: SimNode, process: Process): boolean {
    if (!sender.alive) return process.links.accepts(sender.run);
    if (this.#streams.validate(to, process, sender.run)?.kind !== "accepted") return false;
    // The sender validates the receiver too.
    return (
      !sender.alive ||
      sender.links.isOpenTo(process.run) ||
      this.#streams.validate(from, sender, process.run)?.kind === "accepted"
    );
  }

  #repeatLater(parcel: Parcel): void {
    const { scheduler, streams } = this.#world;
    scheduler.after(streams.net.magnitude(10, 10_000), () =>
      this.#arrive(parcel, () => {
        this.counts.chunksRepeated++;
      }),
    );
  }

  /**
   * Records a transfer's chunks for replay. Only the last chunk's response shows that the snapshot
   * is complete.
   */
  #keep(call: ChunkCall): void {
    const { transferId, sequence } = call.header;
    const chunks = this.#kept.get(transferId);
    if (chunks === undefined) return;
    chunks[sequence] = call.chunk;
    if (sequence > 0) return;
    const { scheduler, streams } = this.#world;
    scheduler.after(streams.net.magnitude(10, 10_000), () => this.#repeatState(call, chunks, 0));
  }

  #repeatState(parcel: Parcel, chunks: readonly Uint8Array[], sequence: number): void {
    const chunk = chunks[sequence];
    if (chunk === undefined) return;
    const { scheduler, streams } = this.#world;
    this.#arrive({ ...parcel, header: { ...parcel.header, sequence }, chunk }, (answer) => {
      if (answer.kind === "refused") return;
      if (answer.complete) this.counts.snapshotsRepeated++;
      else if (answer.sequence === sequence + 1)
        scheduler.after(streams.net.exponential(1), () =>
          this.#repeatState(parcel, chunks, sequence + 1),
        );
    });
  }
}
