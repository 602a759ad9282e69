/**
 * This file is the start of a simulated process until it may take part: the production code forms a cluster, joins one, or goes on with
 * the one of its folder. Here it is given that folder, a clock, and the other machines.
 */

import { err, ok } from "../../../src/base/result.ts";
import { type Established, establish } from "../../../src/bootstrap/establish.ts";
import { NotAdmitted } from "../../../src/bootstrap/form-cluster.ts";
import type { BootstrapConfig, BootstrapPorts } from "../../../src/bootstrap/ports.ts";
import type { NodeId } from "../../../src/raft/types.ts";
import type { FirstMember, GenesisResponse } from "../../../src/transport/genesis.ts";
import type { ForeignCaller } from "../../../src/transport/handshake.ts";
import type { ClockModel } from "./clock-model.ts";
import { DiedAtWrite } from "./folder.ts";
import { messageOf } from "./node-world.ts";
import type { Scheduler } from "./scheduler.ts";

/** The name of every simulated cluster. */
export const clusterName = "simulated";

/** What one start uses of its machine and of its run. */
export type StartingWorld = {
  readonly records: BootstrapPorts["records"];
  readonly scheduler: Scheduler;
  readonly clock: ClockModel;
  /** The folder and the run, should they need names. */
  readonly instanceId: string;
  readonly runId: string;
  readonly settings: Pick<BootstrapConfig, "readLeases" | "tickMs" | "electionTicks">;
  /** Those that the cluster begins with, as all of them were told. */
  readonly firstMembers: readonly FirstMember[];
  /** Whom a node asks that is none of them. */
  readonly joins: readonly FirstMember[];
  /** Asks the node at an address who it is; null when no answer came. */
  readonly ask: (to: NodeId, answered: (answer: GenesisResponse | null) => void) => void;
  readonly onEstablished: (established: Established) => void;
  readonly onRefused: (why: string) => void;
  /** The process ended, as one does that a supervisor starts again after so long. */
  readonly onEnded: (downMs: number) => void;
  /** It ended in a way that no start may. */
  readonly onBroken: (detail: string) => void;
};

/** What a supervisor waits before it starts a process again that nobody has answered. */
const restartMs = 1000;

/** One process that does not take part yet. */
export class Starting {
  readonly #self: NodeId;
  readonly #world: StartingWorld;
  #answer: (() => GenesisResponse) | null = null;
  #onCaller: ((caller: ForeignCaller) => void) | null = null;
  #ended = false;

  constructor(self: NodeId, world: StartingWorld) {
    this.#self = self;
    this.#world = world;
  }

  /** What it tells those who ask; null when it has nothing to say. */
  get saying(): GenesisResponse | null {
    return this.#ended ? null : (this.#answer?.() ?? null);
  }

  /** A node that takes part in a cluster tries to open a stream. */
  calledBy(caller: ForeignCaller): void {
    if (!this.#ended) this.#onCaller?.(caller);
  }

  begin(): void {
    const { scheduler, onEstablished } = this.#world;
    scheduler.touched();
    const log = { info: () => undefined, warn: () => undefined };
    establish(this.#config(), { log, signal: new AbortController().signal, ports: this.#ports() }).then(
      (established) => this.#finish(() => onEstablished(established)),
      (error: unknown) => this.#finish(() => this.#fail(error)),
    );
  }

  /** The process is gone. Whatever it waits for never comes, so nothing of it goes on. */
  end(): void {
    this.#ended = true;
  }

  #finish(act: () => void): void {
    if (this.#ended) return;
    this.#ended = true;
    act();
  }

  #fail(error: unknown): void {
    const { onRefused, onEnded, onBroken } = this.#world;
    if (error instanceof NotAdmitted) onRefused(error.message);
    else if (error instanceof DiedAtWrite) onEnded(error.downMs);
    else if (error instanceof Error && "code" in error && error.code === "noMemberAnswered") onEnded(restartMs);
    else onBroken(messageOf(error));
  }

  #config(): BootstrapConfig {
    const { firstMembers, joins, settings } = this.#world;
    const isFirst = firstMembers.some(({ id }) => id === this.#self);
    return {
      ...settings,
      nodeId: this.#self,
      dataDir: `/${this.#self}`,
      clusterName,
      initialCluster: isFirst ? "as all were told" : "",
      members: isFirst ? firstMembers : [],
      joinUrls: isFirst ? [] : joins.filter(({ id }) => id !== this.#self).map(({ peerUrl }) => peerUrl),
      insecure: true,
      peerSecret: "",
      peerCertFile: "",
    };
  }

  #ports(): BootstrapPorts {
    const { records, instanceId, runId, clock, firstMembers, joins } = this.#world;
    const addresses = new Map([...firstMembers, ...joins].map(({ id, peerUrl }) => [peerUrl, id]));
    return {
      records,
      newInstanceId: () => instanceId,
      newRunId: () => runId,
      monotonicMs: () => clock.monotonicMs(),
      pause: (delayMs, end) =>
        new Promise((resolve) => {
          const goOn = (): void => {
            end.removeEventListener("abort", goOn);
            resolve();
          };
          end.addEventListener("abort", goOn);
          this.#later(clock.realMs(delayMs), goOn);
        }),
      queryPeer: (peerUrl) =>
        new Promise((resolve) => {
          const to = addresses.get(peerUrl);
          if (to === undefined) throw new Error(`nobody has the address ${peerUrl}`);
          this.#world.ask(to, (answer) =>
            this.#later(0, () => resolve(answer === null ? err({ kind: "unreachable", detail: "no answer" }) : ok(answer))),
          );
        }),
      serveFormation: (answer, { onCaller }) => {
        this.#onCaller = onCaller;
        this.#answer = answer;
        return Promise.resolve(() => {
          this.#answer = null;
          return Promise.resolve();
        });
      },
    };
  }

  /** Goes on after `delayMs`, if the process is still there. */
  #later(delayMs: number, run: () => void): void {
    const { scheduler } = this.#world;
    scheduler.after(delayMs, () => {
      if (this.#ended) return;
      scheduler.touched();
      run();
    });
  }
}
