/**
 * Runs nodes that share one configuration, as an orchestrator would. A pod is a name and an
 * address. Each data directory that a pod ever has is a `SimNode` of its own, whose member id is
 * fixed in advance, so all checks treat two instances as two members.
 */
import { assert } from "../../../src/core/base/assert.ts";
import { memberName } from "../../../src/core/base/member-name.ts";
import { err, ok } from "../../../src/core/base/result.ts";
import { registeredId } from "../../../src/core/raft/registered-ids.ts";
import { type NodeId, toNodeId } from "../../../src/core/raft/types.ts";
import type { AutopilotOptions } from "../../../src/core/service/cluster/autopilot.ts";
import { awaitRemoval } from "../../../src/node/bootstrap/discovery.ts";
import type { BootstrapPorts } from "../../../src/node/bootstrap/ports.ts";
import type { Discovery } from "../../../src/node/settings/discovery.ts";
import { memberState } from "../../../src/server/member-state.ts";
import type { Report } from "../checks/finding.ts";
import { addressOf } from "../faults/operators.ts";
import type { RunOptions } from "../faults/plan.ts";
import { Cluster } from "./cluster.ts";
import type { SimNode } from "./sim-node.ts";
import { clusterName } from "./startup.ts";
import { Trace } from "./trace.ts";

export const voterNames = ["n0", "n1", "n2", "n3", "n4"];
export const replicaName = "replica";
const instancesPerName = 12;
const reconcileMs = 100;

type DiscoveryPorts = Pick<BootstrapPorts, "resolve" | "discover" | "clusterSize"> &
  Pick<AutopilotOptions, "stateOf">;

export class StatefulSet {
  readonly cluster: Cluster;
  readonly trace = new Trace({ fullTrace: false });
  readonly autopilot: Omit<AutopilotOptions, "stateOf">;
  /** The ids that are not founders'. The last one is for a member that an operator adds. */
  readonly spareIds: readonly NodeId[];
  clusterSize: number;
  /** Whether the DNS name lists a pod in one lookup. */
  isListed: (name: string) => boolean = () => true;
  /** While true, no pod gets a new data directory. */
  isFrozen = false;
  readonly #pods = new Set<string>();
  /** The data directory that each name has mounted, or kept while it has no pod. */
  readonly #volumes = new Map<string, SimNode>();
  /** The cluster size that each terminating pod saw last. */
  readonly #staleSizes = new Map<SimNode, number>();
  readonly #report: Report;

  constructor(options: RunOptions, report: Report, autopilot: Partial<AutopilotOptions> = {}) {
    this.#report = report;
    this.clusterSize = options.nodes;
    const instances = Array.from({ length: instancesPerName }, (_, number) =>
      number.toString(16).padStart(8, "0"),
    );
    const idsOf = (name: string) =>
      instances.map((instance) => registeredId(name, roleOf(name), instance));
    this.spareIds = [...[...voterNames, replicaName].flatMap(idsOf), toNodeId("manual")];
    this.autopilot = {
      isEnabled: true,
      clusterSize: () => this.clusterSize,
      deadMs: 6 * options.tickMs * options.electionTicks,
      onChanged: (change) => this.log(`autopilot: ${JSON.stringify(change)}`),
      ...autopilot,
    };
    this.cluster = new Cluster(
      { ...options, spares: this.spareIds.length },
      { trace: this.trace, report, statefulSet: this },
    );
    for (const node of this.cluster.nodes.slice(0, options.nodes)) this.#volumes.set(node.id, node);
    this.cluster.calls.streams.dial();
    this.#reconcile();
  }

  /** The node of each pod, whether its process runs or not. */
  get mounted(): readonly SimNode[] {
    return [...this.#pods].map((name) => this.nodeOf(name));
  }

  nodeOf(name: string): SimNode {
    return this.#volumes.get(name) ?? this.#mountEmpty(name);
  }

  log(line: string): void {
    this.trace.log(this.cluster.scheduler.nowMs, line);
  }

  /** Runs this many voter pods, and keeps the volumes of the others. */
  scale(pods: number, clusterSize = pods): void {
    this.log(`scales to ${pods} pods of size ${clusterSize}`);
    this.clusterSize = clusterSize;
    for (const name of voterNames.slice(0, pods)) this.create(name);
    for (const name of voterNames.slice(pods))
      if (this.#pods.delete(name)) this.nodeOf(name).crash({ downMs: null });
  }

  /** The pod runs on, but the kubelet no longer updates its file with the cluster size. */
  markTerminating(name: string): void {
    this.#staleSizes.set(this.nodeOf(name), this.clusterSize);
  }

  create(name: string): void {
    if (this.#pods.has(name)) return;
    this.#pods.add(name);
    this.nodeOf(name).start();
  }

  /** Restarts a pod on an earlier data directory of its name, or else on an empty one. */
  swapVolume(name: string, earlier?: SimNode): void {
    this.nodeOf(name).crash({ downMs: null });
    if (earlier === undefined) this.#mountEmpty(name);
    else this.#volumes.set(name, earlier);
    this.log(`${name} now has the volume of ${this.nodeOf(name).id}`);
    this.nodeOf(name).start();
  }

  mayRun(node: SimNode): boolean {
    const name = memberName(node.id);
    return node.id === "manual" || (this.#pods.has(name) && this.#volumes.get(name) === node);
  }

  discoveryOf(id: NodeId): Discovery {
    const name = toNodeId(memberName(id));
    const role = roleOf(name);
    const self = { id: name, ...addressOf(name) };
    return {
      peerUrls: ["http://all:1"],
      self,
      clusterSize: this.clusterSize,
      role,
      mayFound: role === "voter",
    };
  }

  autopilotOf(node: SimNode): AutopilotOptions {
    const stateOf: AutopilotOptions["stateOf"] = (member) => {
      const { scheduler } = this.cluster;
      const { process } = node;
      scheduler.promised();
      if (process === null) return Promise.resolve("running");
      const later = (run: () => void) =>
        node.enter(process, () => {
          scheduler.promised();
          run();
        });
      return this.portsOf(node, later).stateOf(member);
    };
    const clusterSize = () => this.#staleSizes.get(node) ?? this.autopilot.clusterSize();
    return { ...this.autopilot, clusterSize, stateOf };
  }

  /** `later` runs a continuation in the node's process, unless that has exited. */
  portsOf(node: SimNode, later: (run: () => void) => void): DiscoveryPorts {
    return {
      clusterSize: () => this.clusterSize,
      stateOf: ({ id }) =>
        new Promise((resolve) =>
          this.cluster.calls.queryIdentity(
            node,
            id,
            (it) => later(() => resolve(memberState(it ?? undefined))),
            {},
          ),
        ),
      resolve: (url) => {
        if (url !== "http://all:1") return Promise.resolve(ok([url]));
        const urls = [...this.#pods].filter(this.isListed).map((name) => addressOf(name).peerUrl);
        return Promise.resolve(
          urls.length > 0 ? ok(urls) : err({ code: undefined, detail: "no such host" }),
        );
      },
      discover: (url, request) =>
        new Promise((resolve) => {
          const { hostname } = new URL(url);
          const to = hostname === "manual" ? toNodeId(hostname) : this.nodeOf(hostname).id;
          const silence = err({ kind: "unreachable", detail: "no response" } as const);
          this.cluster.calls.queryIdentity(
            node,
            to,
            (it) => later(() => resolve(it === null ? silence : ok(it))),
            request,
          );
        }),
    };
  }

  /**
   * Starts the check with which a running node learns of a removal that no member it knows can
   * report.
   */
  onStarted(node: SimNode, clusterId: string): void {
    const after = (delayMs: number, run: () => void) =>
      void node.later(delayMs, () => {
        this.cluster.scheduler.touched();
        run();
      });
    const { process } = node;
    const ports = {
      ...this.portsOf(node, (run) => void (process?.alive === true && after(0, run))),
      pause: (delayMs: number) => new Promise<void>((resolve) => after(delayMs, resolve)),
    };
    const config = { clusterName, dataDir: "", discovery: this.discoveryOf(node.id) };
    const self = {
      clusterId,
      nodeId: node.id,
      hasLeader: () => process?.service.inside.raft.status.leaderId !== null,
    };
    void awaitRemoval(config, self, { signal: new AbortController().signal, ports }).then(() =>
      node.refused("it was removed"),
    );
  }

  #mountEmpty(name: string): SimNode {
    const { nodes, spareFrom } = this.cluster;
    const before = this.#volumes.get(name);
    const node = nodes
      .slice(spareFrom)
      .find((one) => memberName(one.id) === name && !one.known && one !== before);
    assert(node !== undefined, `${name} has used all of its ${instancesPerName} instances`);
    this.#volumes.set(name, node);
    return node;
  }

  /** A removed node rejoins as a new instance. */
  #reconcile(): void {
    for (const node of this.mounted) {
      if (node.gone && !this.isFrozen) this.swapVolume(memberName(node.id));
      if (node.index >= this.cluster.spareFrom && node.directory.standing.kind === "locked")
        this.#report("one cluster formed", `${node.id} agrees to found a second cluster`);
    }
    this.cluster.scheduler.after(reconcileMs, () => this.#reconcile());
  }
}

function roleOf(name: string): Discovery["role"] {
  return name === replicaName ? "learner" : "voter";
}
