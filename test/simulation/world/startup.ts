import { err, ok } from "../../../src/core/base/result.ts";
import type { NodeId } from "../../../src/core/raft/types.ts";
import { NotAdmitted, SettingContradicted } from "../../../src/node/bootstrap/errors.ts";
import { type Established, establish } from "../../../src/node/bootstrap/establish.ts";
import type { BootstrapPorts, BootstrapSettings } from "../../../src/node/bootstrap/ports.ts";
import type { Discovery } from "../../../src/node/settings/discovery.ts";
import type { ClusterInfo, FirstMember } from "../../../src/node/transport/cluster-info.ts";
import type { ForeignCaller } from "../../../src/node/transport/handshake.ts";
import type { ClockModel } from "./clock-model.ts";
import { DiedAtWrite } from "./data-directory.ts";
import { messageOf } from "./node-world.ts";
import type { Scheduler } from "./scheduler.ts";
import { silentLog } from "./silent-log.ts";
import type { StatefulSet } from "./stateful-set.ts";

export const clusterName = "simulated";

export type StartupWorld = {
  readonly records: BootstrapPorts["records"];
  readonly scheduler: Scheduler;
  readonly clock: ClockModel;
  /** The ids to use for a new data directory and for this incarnation. */
  readonly instanceId: string;
  readonly incarnationId: string;
  readonly settings: Pick<BootstrapSettings, "readLeases" | "tickMs" | "electionTicks">;
  /** The initial members, configured identically on each of them. */
  readonly firstMembers: readonly FirstMember[];
  /** Set if the node discovers its cluster. */
  readonly discovery:
    | {
        readonly settings: Discovery;
        readonly ports: (later: (run: () => void) => void) => ReturnType<StatefulSet["portsOf"]>;
      }
    | undefined;
  /** The nodes that a joining node queries. */
  readonly joins: readonly FirstMember[];
  /** Queries the identity of the node at an address. The response is null if none arrives. */
  readonly queryIdentity: (to: NodeId, onResponse: (answer: ClusterInfo | null) => void) => void;
  readonly onEstablished: (established: Established) => void;
  readonly onRefused: (why: string) => void;
  /** The process exited, and a supervisor restarts it after `downMs`. */
  readonly onEnded: (downMs: number) => void;
  /** Startup failed unexpectedly. */
  readonly onBroken: (detail: string) => void;
};

/** The supervisor's delay before it restarts a process that reached no member or lacks a setting. */
const restartMs = 1000;

/**
 * A process until it is part of a cluster. Production code forms a cluster, joins one, or resumes
 * the data directory's cluster. This class supplies it with the directory, a clock and the other
 * machines.
 */
export class Startup {
  readonly #self: NodeId;
  readonly #world: StartupWorld;
  #answer: (() => ClusterInfo) | null = null;
  #onCaller: ((caller: ForeignCaller) => void) | null = null;
  #ended = false;

  constructor(self: NodeId, world: StartupWorld) {
    this.#self = self;
    this.#world = world;
  }

  /** The response to an identity query, or null if there is none yet. */
  get response(): ClusterInfo | null {
    return this.#ended ? null : (this.#answer?.() ?? null);
  }

  /** A member of a cluster tries to open a stream. */
  calledBy(caller: ForeignCaller): void {
    if (!this.#ended) this.#onCaller?.(caller);
  }

  begin(): void {
    const { scheduler, onEstablished } = this.#world;
    scheduler.touched();
    establish(this.#config(), {
      log: silentLog,
      signal: new AbortController().signal,
      ports: this.ports(),
    }).then(
      (established) => this.#finish(() => onEstablished(established)),
      (error: unknown) => this.#finish(() => this.#fail(error)),
    );
  }

  /** The process has exited. Its pending promises never settle, so none of its code continues. */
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
    else if (error instanceof SettingContradicted && error.exitCode === 78) onEnded(restartMs);
    else if (error instanceof DiedAtWrite) onEnded(error.downMs);
    else if (error instanceof Error && "code" in error && error.code === "noMemberAnswered")
      onEnded(restartMs);
    else onBroken(messageOf(error));
  }

  #config(): BootstrapSettings {
    const { firstMembers, joins, settings, discovery } = this.#world;
    const isFirst = firstMembers.some(({ id }) => id === this.#self);
    return {
      ...settings,
      nodeId: this.#self,
      dataDir: `/${this.#self}`,
      clusterName,
      initialCluster: isFirst ? "as all were told" : "",
      members: isFirst ? firstMembers : [],
      joinUrls: isFirst
        ? []
        : joins.filter(({ id }) => id !== this.#self).map(({ peerUrl }) => peerUrl),
      insecure: true,
      peerHost: "::",
      peerSecret: "",
      peerCertFile: "",
      restoreFrom: "",
      ...(discovery && {
        nodeId: discovery.settings.self.id,
        initialCluster: "",
        members: [],
        joinUrls: [],
      }),
      discovery: discovery?.settings,
      autopilot: true,
    };
  }

  /** What bootstrap gets in place of `realPorts`. */
  ports(): BootstrapPorts {
    const { records, instanceId, incarnationId, clock, firstMembers, joins } = this.#world;
    const addresses = new Map([...firstMembers, ...joins].map(({ id, peerUrl }) => [peerUrl, id]));
    return {
      records,
      // Without a stateful set, there is no name to resolve and nothing to discover.
      clusterSize: () => firstMembers.length,
      resolve: (peerUrl) => Promise.resolve(ok([peerUrl])),
      discover: () => Promise.resolve(err({ kind: "unreachable", detail: "no response" })),
      ...this.#world.discovery?.ports((run) => this.#later(0, run)),
      setAside: () => undefined,
      newInstanceId: () => {
        // A simulated node is one instance. The stateful set starts the next one.
        if (records.readIdentity() !== undefined)
          throw new NotAdmitted("it continues as a new instance");
        return instanceId;
      },
      newIncarnationId: () => incarnationId,
      monotonicMs: () => clock.monotonicMs(),
      pause: (delayMs, end) =>
        new Promise((resolve) => {
          const resume = (): void => {
            end.removeEventListener("abort", resume);
            resolve();
          };
          if (end.aborted) return resolve();
          end.addEventListener("abort", resume);
          this.#later(clock.realMs(delayMs), resume);
        }),
      queryPeer: (peerUrl, expected) =>
        new Promise((resolve) => {
          const to = addresses.get(peerUrl);
          if (to === undefined)
            return resolve(
              err({ kind: "unreachable", detail: `no node has the address ${peerUrl}` }),
            );
          this.#world.queryIdentity(to, (answer) =>
            this.#later(0, () => {
              if (answer === null) resolve(err({ kind: "unreachable", detail: "no answer" }));
              else if (expected === null || expected === to) resolve(ok(answer));
              else resolve(err({ kind: "refused", detail: `it is ${to}, not ${expected}` }));
            }),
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

  /** Runs `run` after `delayMs`, if the process is still alive. */
  #later(delayMs: number, run: () => void): void {
    const { scheduler } = this.#world;
    scheduler.after(delayMs, () => {
      if (this.#ended) return;
      scheduler.touched();
      run();
    });
  }
}
