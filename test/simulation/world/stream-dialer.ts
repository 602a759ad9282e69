import type { PeerDecision } from "../../../src/node/transport/incarnation.ts";
import type { CallsWorld } from "./cluster-calls.ts";
import type { Process } from "./node-world.ts";
import type { Envelope, SimIncarnation } from "./peer-links.ts";
import type { SimNode } from "./sim-node.ts";

export type StreamDialerWorld = CallsWorld & {
  readonly nodes: readonly SimNode[];
  /** Running stale nodes, which claim a member's id. */
  readonly runningStaleNodes: () => readonly SimNode[];
  readonly isUndetectable: (run: SimIncarnation, by: SimNode) => boolean;
  readonly onPeerDecision: (by: SimNode, run: SimIncarnation, admission: PeerDecision) => void;
  /** About the interval at which production reopens a broken stream. */
  readonly dialEveryMs: number;
};

type Lookups = { readonly durationMs: number; readonly lookupMs: number; readonly fails: boolean };

/** Each node resends its incarnation report after this many dial rounds. */
const repeatedDials = 8;

/**
 * Opens peer streams with a handshake in which each side accepts or rejects the other. Every node
 * keeps a stream to every other, even an idle one, because that is how a second copy of a data
 * directory is detected.
 */
export class StreamDialer {
  readonly counts = { streamsOpened: 0 };
  readonly #world: StreamDialerWorld;
  /** Handshakes in flight: the machines that each process is dialing. */
  readonly #calling = new Map<Process, Set<SimNode>>();
  readonly #slowLookups = new Map<SimNode, Lookups & { readonly untilMs: number }>();
  #dials = 0;
  #ended = false;

  constructor(world: StreamDialerWorld) {
    this.#world = world;
  }

  /** Dials now and then periodically. */
  dial(): void {
    if (this.#ended) return;
    this.#dials++;
    for (const caller of this.#machines()) {
      this.dialFrom(caller);
      const { process } = caller;
      if (process !== null && !caller.paused && this.#dials % repeatedDials === 0)
        caller.enter(process, () => process.links.repeat());
    }
    this.#world.scheduler.after(this.#world.dialEveryMs, () => this.dial());
  }

  end(): void {
    this.#ended = true;
  }

  /** Dials every peer to which no stream is open. */
  dialFrom(caller: SimNode): void {
    // Most machines of a StatefulSet are spares that never start.
    if (caller.process === null) return;
    for (const { id } of this.#world.nodes)
      if (id !== caller.id) this.#call(caller, this.#world.machineOf(id));
  }

  /**
   * Breaks the streams to `node`, and makes the lookups of its name slow or failing for a while.
   */
  slowLookups(node: SimNode, lookups: Lookups): void {
    this.#slowLookups.set(node, {
      ...lookups,
      untilMs: this.#world.scheduler.nowMs + lookups.durationMs,
    });
    for (const { process } of this.#world.nodes) process?.links.close(node.id);
  }

  /** Sends an incarnation report on its own. Later messages on the stream carry it too. */
  carry(from: SimNode, envelope: Envelope): void {
    const { scheduler, streams, network } = this.#world;
    scheduler.after(streams.directories.exponential(3), () => {
      const to = this.#world.machineOf(envelope.stream.to.nodeId);
      const { process } = to;
      if (process === null || to.deaf || network().isBlocked(from.index, to.index)) return;
      to.enter(process, () => void process.links.take(envelope));
    });
  }

  /**
   * Closes the streams of a process that has exited. Each peer notices with the probability
   * `reportRate`, because a machine that loses power closes nothing.
   */
  closeFrom(from: SimNode, run: SimIncarnation, reportRate: number): void {
    const { scheduler, streams, network } = this.#world;
    for (const to of this.#machines()) {
      const { process } = to;
      if (process?.links.accepts(run) !== true || !streams.net.chance(reportRate)) continue;
      const distanceMs = network().distanceMs(from.index, to.index);
      scheduler.after(distanceMs + streams.net.exponential(3), () => {
        if (to.deaf || network().isBlocked(from.index, to.index)) return;
        to.enter(process, () => process.service.unreachable(run.nodeId));
      });
    }
  }

  /** Whether `node` is connected to, and accepts, another process with the node id of `run`. */
  isLinked(run: SimIncarnation, node: SimNode): boolean {
    const { network } = this.#world;
    return this.#machines().some(({ id, index, process, paused }) => {
      if (id !== run.nodeId || process === null || process.run === run || paused) return false;
      const connected =
        !network().isBlocked(index, node.index) && !network().isBlocked(node.index, index);
      return connected && node.process?.links.accepts(process.run) === true;
    });
  }

  /**
   * Decides whether `by` accepts this incarnation. Must be called in `process`, the process of
   * `by`. Returns null for a clone that Keyhold does not promise to detect.
   */
  validate(by: SimNode, process: Process, run: SimIncarnation): PeerDecision | null {
    if (this.#world.isUndetectable(run, by)) return null;
    const admission = process.links.validate(run);
    this.#world.onPeerDecision(by, run, admission);
    return admission;
  }

  #machines(): readonly SimNode[] {
    return [...this.#world.nodes, ...this.#world.runningStaleNodes()];
  }

  #call(from: SimNode, to: SimNode): void {
    const caller = from.process;
    if (caller === null || from.paused) return;
    if (to.process === null && !this.#world.network().isBlocked(from.index, to.index))
      to.calledBy(from);
    if (to.process === null || caller.links.isOpenTo(to.process.run)) return;
    const calling = this.#calling.get(caller) ?? new Set();
    if (calling.has(to)) return;
    this.#calling.set(caller, calling.add(to));
    caller.onGone.add(() => this.#calling.delete(caller));
    const { scheduler, streams } = this.#world;
    const ended = (): void => void calling.delete(to);
    const requestMs = this.#world.network().firstRequestMs(from.index, to.index);
    const connect = (): void =>
      void scheduler.after(requestMs + streams.directories.exponential(2), () =>
        this.#answer({ from, caller, to }, ended),
      );
    const lookups = this.#slowLookups.get(to);
    if (lookups === undefined || this.#world.isCalm() || lookups.untilMs <= scheduler.nowMs)
      connect();
    else this.#afterLookup(lookups.lookupMs, lookups.fails ? ended : connect);
  }

  /** A lookup in flight ends early when all faults end. */
  #afterLookup(leftMs: number, then: () => void): void {
    const { scheduler, isCalm, dialEveryMs } = this.#world;
    if (leftMs <= 0 || isCalm()) then();
    else
      scheduler.after(Math.min(leftMs, dialEveryMs), () =>
        this.#afterLookup(leftMs - dialEveryMs, then),
      );
  }

  #answer(
    call: { readonly from: SimNode; readonly caller: Process; readonly to: SimNode },
    ended: () => void,
  ): void {
    const { from, caller, to } = call;
    const { scheduler, streams, network } = this.#world;
    const receiver = to.process;
    if (
      receiver === null ||
      !caller.alive ||
      to.paused ||
      network().isBlocked(from.index, to.index)
    ) {
      ended();
      return;
    }
    to.enter(receiver, () => {
      let admission: PeerDecision | null = null;
      try {
        admission = this.validate(to, receiver, caller.run);
      } finally {
        // The process may have crashed while it wrote `PEERS`.
        if (admission === null) ended();
      }
      if (admission === null) return;
      const answer = admission;
      if (admission.kind === "accepted") {
        receiver.links.accept(caller.run);
        // The accepting node dials back at once.
        this.#call(to, from);
      }
      const responseMs = network().distanceMs(to.index, from.index);
      scheduler.after(responseMs + streams.directories.exponential(2), () => {
        ended();
        if (!network().isBlocked(to.index, from.index))
          from.enter(caller, () => this.#onResponse(call, receiver, answer));
      });
    });
  }

  #onResponse(
    {
      from,
      caller,
      to,
    }: { readonly from: SimNode; readonly caller: Process; readonly to: SimNode },
    receiver: Process,
    admission: PeerDecision,
  ): void {
    if (admission.kind === "refused") {
      // A permanent rejection is valid only if it comes from a known member.
      if (admission.isPermanent && caller.service.isMember(to.id))
        from.refused(`${to.id}: ${admission.code}: ${admission.detail}`);
      return;
    }
    if (this.validate(from, caller, receiver.run)?.kind !== "accepted") return;
    this.counts.streamsOpened++;
    caller.links.opened(receiver.run);
  }
}
