import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { rename, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { Readable } from "node:stream";
import { setTimeout as delay } from "node:timers/promises";
import { createClient, type KeyholdClient } from "../../openapi/client/client.ts";
import { Cancellation } from "../../openapi/client/connection/cancellation.ts";
import { httpOf } from "../../openapi/client/connection/host-fetch.ts";
import type { ClusterStatus } from "../../openapi/generated/types.ts";
import { messageOf } from "../../src/core/base/assert.ts";
import { createAuthority, issue } from "../../src/node/security/ca/issuer.ts";
import { nodeUri } from "../../src/node/security/tls/certificate-names.ts";
import { withSemiSpaceLimit } from "../../src/tools/cli/dev/node-options.ts";
import { cpuSecondsOf } from "../kit/cpu-time.ts";
import { keyholdMain } from "../kit/test-node.ts";
import { until } from "../kit/until.ts";
import { SlowSystem } from "../src/node/system/slow-system.ts";
import type { Recorder } from "./history.ts";
import { buildMemorySampler, type MemorySampler } from "./memory-sampler.ts";
import {
  addressesOf,
  apiPort,
  type Cut,
  hostOf,
  nodeNames,
  peerPort,
  setCuts,
  setRate,
} from "./network.ts";
import { NodeLog } from "./node-log.ts";

/** This node is not stopped after the upgrade, so that a leak can accumulate in it. */
export const survivor = "n1";

/**
 * The longest that a start, a stop or a recovery may take. It detects a cluster that is stuck, not
 * one that is slow.
 */
export const stuckMs = 90_000;

type Process = { readonly child: ChildProcess; orderedSignal?: "SIGKILL" | "SIGTERM" };

export type ClusterOptions = {
  readonly directory: string;
  readonly recorder: Recorder;
  /** The `keyhold` command of the release on which the cluster starts. */
  readonly releaseMain: string;
  /** Settings for the current build only. */
  readonly settings: Readonly<Record<string, string>>;
};

export function apiUrlOf(name: string): string {
  return `https://${addressesOf(name)[0]}:${apiPort}`;
}

/**
 * The five nodes. Every method that changes who runs or who is connected records the new topology.
 */
export class Cluster {
  /** The nodes that should be voters. During a change of size it is the larger set. */
  voters: readonly string[] = nodeNames;
  adminToken = "";
  /** The resolver and the disks of all nodes. */
  readonly system = new SlowSystem();
  readonly #options: ClusterOptions;
  readonly #sampler: MemorySampler;
  readonly #logs: ReadonlyMap<string, NodeLog>;
  /** Nodes with a slow link or disk. The others must serve without them. */
  readonly #slowed = new Set<string>();
  readonly #processes = new Map<string, Process>();
  readonly #serving = new Set<string>();
  readonly #paused = new Set<string>();
  /** Nodes that have lost their vote, and are not yet known to have a new one. */
  readonly #joining = new Set<string>();
  readonly #upgraded = new Set<string>();
  readonly #peerAddresses = new Map<string, string>();
  #cuts: readonly Cut[] = [];
  #ca = "";
  #http = httpOf(undefined);

  constructor(options: ClusterOptions) {
    this.#options = options;
    this.#sampler = buildMemorySampler(options.directory);
    this.#logs = new Map(nodeNames.map((name) => [name, new NodeLog(this.#path(`${name}.log`))]));
    this.setLookups(nodeNames, 0);
  }

  /** Founds the cluster on the earlier release. */
  async found(): Promise<void> {
    const validity = { fromMs: Date.now() - 86_400_000, untilMs: Date.now() + 365 * 86_400_000 };
    const authority = await createAuthority("chaos", validity);
    this.#ca = authority.cert;
    this.#http = httpOf(undefined, { ca: this.#ca });
    mkdirSync(this.#path("tls"));
    writeFileSync(this.#path("tls/ca.crt"), this.#ca);
    for (const name of nodeNames) {
      const { cert, key } = await issue(
        authority,
        { name, uris: [nodeUri(name)], hosts: addressesOf(name) },
        validity,
      );
      writeFileSync(this.#path(`tls/${name}.crt`), cert);
      writeFileSync(this.#path(`tls/${name}.key`), key, { mode: 0o600 });
    }
    await this.setSize(nodeNames.length);
    await Promise.all(nodeNames.map((name) => this.start(name)));
    this.adminToken = await until("a node writes the first token", stuckMs, () => {
      const file = nodeNames
        .map((name) => this.#path(`${name}/admin-token`))
        .find((path) => existsSync(path));
      return file === undefined ? undefined : readFileSync(file, "utf8").trim() || undefined;
    });
    await this.untilHealthy();
  }

  /** A client that fails over among `names`. */
  client(token = this.adminToken, names: readonly string[] = nodeNames): KeyholdClient {
    return createClient({ endpoints: names.map(apiUrlOf), ca: this.#ca, token });
  }

  /** Returns the body of a successful GET, or undefined. */
  async get(name: string, path: string): Promise<string | undefined> {
    const headers = this.adminToken === "" ? {} : { authorization: `Bearer ${this.adminToken}` };
    const cancellation = new Cancellation();
    const timer = setTimeout(() => cancellation.cancel(new Error("timeout")), 2000);
    const request = { method: "GET", baseUrl: apiUrlOf(name), path, headers, body: undefined };
    const response = await this.#http({ ...request, cancellation }).catch(() => undefined);
    clearTimeout(timer);
    return response?.ok ? response.text : undefined;
  }

  async status(name: string): Promise<ClusterStatus | undefined> {
    return JSON.parse((await this.get(name, "/v1/cluster")) ?? "null") ?? undefined;
  }

  /** Records the state comparisons of each node that runs the current build. */
  async recordStateHashes(): Promise<void> {
    const scrape = async (name: string) => {
      const process = `${name} (process ${this.#pidOf(name)})`;
      const text = (await this.get(name, "/metrics")) ?? "";
      const [compared, ...alarms] = [
        "keyhold_state_checks_total",
        "keyhold_state_mismatch",
        "keyhold_state_repairs_total",
      ].map((metric) => new RegExp(`^${metric} (.*)$`, "m").exec(text)?.[1]);
      if (compared === undefined) return;
      const isDifferent = alarms.some((value) => value !== "0");
      this.#options.recorder.record({
        kind: "stateHashes",
        process,
        compared: Number(compared),
        isDifferent,
      });
    };
    await Promise.all([...this.#upgraded].map(scrape));
  }

  /** The CPU time of the harness and of every process that it has started. */
  cpuSeconds(): number {
    const pids = [process.pid, ...nodeNames.flatMap((name) => this.#pidOf(name) ?? [])];
    return pids.reduce((sum, pid) => sum + cpuSecondsOf(pid), 0);
  }

  peerUrlOf(name: string): string {
    return `https://${hostOf(this.#peerAddresses.get(name) ?? addressesOf(name)[0])}:${peerPort}`;
  }

  /** From its next start on, the node runs the current build. */
  useCurrentBuild(name: string): void {
    this.#upgraded.add(name);
  }

  /** From its next start on, the node advertises its other address to its peers. */
  useOtherAddress(name: string): void {
    const [first, second] = addressesOf(name);
    this.#peerAddresses.set(name, this.#peerAddresses.get(name) === second ? first : second);
  }

  /** Starts a node and waits until its API responds. */
  async start(name: string): Promise<void> {
    const { recorder, releaseMain } = this.#options;
    const isUpgraded = this.#upgraded.has(name);
    const isMeasured = isUpgraded && name === survivor;
    const preload = isMeasured ? this.#sampler.nodeArguments : [];
    const command = [
      process.execPath,
      ...preload,
      isUpgraded ? keyholdMain : releaseMain,
      "server",
    ];
    const log = this.#logs.get(name)?.descriptor;
    const env = {
      PATH: process.env["PATH"],
      ...this.system.environment,
      ...this.#sampler.environment,
      ...this.#settingsOf(name),
    };
    const child = spawn("nsenter", [`--net=/run/netns/${name}`, ...command], {
      env: { ...env, NODE_OPTIONS: withSemiSpaceLimit(env["NODE_OPTIONS"]) },
      stdio: ["ignore", log, log, isMeasured ? "pipe" : "ignore"],
    });
    if (isMeasured) {
      const lines = createInterface({ input: child.stdio[3] as Readable });
      lines.on("line", (line) => recorder.record({ kind: "memory", ...JSON.parse(line) }));
    }
    const started: Process = { child };
    this.#processes.set(name, started);
    child.once("exit", (code, signal) => {
      const isOrdered =
        started.orderedSignal === "SIGTERM" ? code === 0 : started.orderedSignal === signal;
      recorder.record({ kind: "exit", node: name, status: String(signal ?? code), isOrdered });
      this.#processes.delete(name);
      this.#serving.delete(name);
      this.#paused.delete(name);
      this.#recordTopology();
    });
    await until(`${name} responds after its start`, stuckMs, () => {
      if (this.#processes.get(name) !== started)
        throw new Error(`${name} exited during its start; see ${name}.log`);
      return this.get(name, "/livez");
    });
    this.#serving.add(name);
    this.#recordTopology();
  }

  async stop(name: string, signal: "SIGKILL" | "SIGTERM"): Promise<void> {
    const running = this.#processes.get(name);
    if (running === undefined) return;
    running.orderedSignal = signal;
    this.#serving.delete(name);
    this.#recordTopology();
    running.child.kill(signal);
    await once(running.child, "exit", { signal: AbortSignal.timeout(stuckMs) }).catch(() => {
      running.child.kill("SIGKILL");
      throw new Error(`${name} did not exit within ${stuckMs} ms of ${signal}`);
    });
  }

  setPaused(name: string, isPaused: boolean): void {
    this.#processes.get(name)?.child.kill(isPaused ? "SIGSTOP" : "SIGCONT");
    if (isPaused) this.#paused.add(name);
    else this.#paused.delete(name);
    this.#recordTopology();
  }

  /** While the rules change, both the old and the new cuts count. */
  async cut(cuts: readonly Cut[]): Promise<void> {
    this.#cuts = [...this.#cuts, ...cuts];
    this.#recordTopology();
    await setCuts(cuts);
    this.#cuts = cuts;
    this.#recordTopology();
  }

  /** Lookups of these nodes' names take `delayMs`, and then succeed or fail. */
  setLookups(names: readonly string[], delayMs: number, failure?: "timeout" | "unknown"): void {
    for (const address of names.flatMap(addressesOf))
      this.system.name(hostOf(address), delayMs, failure ?? address);
  }

  /** Each open, write and sync in the node's data directory takes `delayMs`. */
  setDiskDelay(name: string, delayMs: number): void {
    this.system.file(`${this.#path(name)}/`, delayMs);
  }

  /** Records that a node cannot be expected to keep up until the next `heal`. */
  markSlow(name: string): void {
    this.#slowed.add(name);
    this.#recordTopology();
  }

  stallLogs(): void {
    for (const log of this.#logs.values()) log.stall();
  }

  /** Deletes the data directory of a stopped node. */
  async loseVolume(name: string): Promise<void> {
    this.#joining.add(name);
    await rm(this.#path(name), { recursive: true, force: true });
  }

  /** Sets the number of voters that the autopilot aims for. */
  async setSize(size: number): Promise<void> {
    await writeFile(this.#path("size.new"), String(size));
    await rename(this.#path("size.new"), this.#path("size"));
  }

  setVoters(voters: readonly string[]): void {
    for (const name of nodeNames) if (!voters.includes(name)) this.#joining.add(name);
    this.voters = voters;
    this.#recordTopology();
  }

  /**
   * Ends every fault, including those that a failed step left behind, and returns to five voters.
   */
  async heal(): Promise<void> {
    if (this.#cuts.length > 0) await this.cut([]);
    this.setLookups(nodeNames, 0);
    for (const name of nodeNames) this.setDiskDelay(name, 0);
    for (const name of this.#slowed) await setRate(name, null);
    for (const log of this.#logs.values()) log.resume();
    for (const name of this.#paused) this.setPaused(name, false);
    if (this.voters.length < nodeNames.length) this.setVoters(nodeNames);
    await this.setSize(nodeNames.length);
    await Promise.all(
      nodeNames.filter((name) => !this.#processes.has(name)).map((name) => this.start(name)),
    );
    await this.untilHealthy();
    this.#slowed.clear();
    this.#recordTopology();
  }

  /**
   * Waits until the members are exactly the running instances of `voters`, all ready and under one
   * leader. Returns the leader.
   */
  async untilHealthy(): Promise<string> {
    let blocker = "";
    const leader = await until("the cluster is healthy", stuckMs, async () => {
      const health = await this.#health();
      if ("leader" in health) return health.leader;
      blocker = health.blocker;
      await delay(200);
      return undefined;
    }).catch((error) => {
      throw new Error(`${messageOf(error)}: ${blocker}`);
    });
    if (this.voters.filter((name) => this.#joining.delete(name)).length > 0) this.#recordTopology();
    return leader;
  }

  async #health(): Promise<{ readonly leader: string } | { readonly blocker: string }> {
    const { voters } = this;
    const readiness = await Promise.all(voters.map((name) => this.get(name, "/readyz")));
    if (readiness.includes(undefined))
      return { blocker: `${voters[readiness.indexOf(undefined)]} is not ready` };
    const statuses = await Promise.all(voters.map((name) => this.status(name)));
    const leader = statuses.findIndex((status) => status?.role === "leader");
    const wanted = voters
      .map((name, index) => `${statuses[index]?.nodeId} voter ${this.peerUrlOf(name)}`)
      .sort();
    for (const [index, status] of statuses.entries()) {
      const name = voters[index];
      if (status === undefined) return { blocker: `${name} returns no status` };
      if (status.leaderId !== statuses[leader]?.nodeId)
        return { blocker: `${name} has the leader ${status.leaderId}` };
      if (status.joint || status.quarantined)
        return { blocker: `${name} is in joint consensus or in quarantine` };
      const members = status.members
        .map(({ id, kind, peerUrl }) => `${id} ${kind} ${peerUrl}`)
        .sort();
      if (members.join() !== wanted.join())
        return { blocker: `${name} has the members ${members.join(", ")}` };
    }
    return { leader: voters[leader] ?? "" };
  }

  #recordTopology(): void {
    this.#options.recorder.record({
      kind: "topology",
      voters: this.voters,
      running: this.voters.filter(
        (name) =>
          this.#serving.has(name) &&
          ![this.#paused, this.#joining, this.#slowed].some((set) => set.has(name)),
      ),
      cut: this.#cuts.map(({ from, to }) => [from, to]),
    });
  }

  #settingsOf(name: string): Record<string, string> {
    const [cert, key] = [this.#path(`tls/${name}.crt`), this.#path(`tls/${name}.key`)];
    const common = {
      KEYHOLD_NODE_ID: name,
      KEYHOLD_DATA_DIR: this.#path(name),
      KEYHOLD_API_HOST: "0.0.0.0",
      KEYHOLD_API_PORT: String(apiPort),
      KEYHOLD_PEER_HOST: "0.0.0.0",
      KEYHOLD_PEER_PORT: String(peerPort),
      KEYHOLD_AUTH: "required",
      KEYHOLD_CLUSTER_CA_FILE: this.#path("tls/ca.crt"),
      KEYHOLD_PEER_CERT_FILE: cert,
      KEYHOLD_PEER_KEY_FILE: key,
      KEYHOLD_API_CERT_FILE: cert,
      KEYHOLD_API_KEY_FILE: key,
      // A short log makes some nodes that were away catch up by snapshot.
      KEYHOLD_LOG_ENTRIES_MAX: "400",
      KEYHOLD_LOG_SEGMENT_BYTES: String(1024 * 1024),
      // The smallest map, so that the store can be filled.
      KEYHOLD_MAP_BYTES_MAX: String(512 * 1024 * 1024),
    };
    if (!this.#upgraded.has(name)) {
      const members = nodeNames.map((each) => `${each}=${this.peerUrlOf(each)}|${apiUrlOf(each)}`);
      return { ...common, KEYHOLD_INITIAL_CLUSTER: members.join() };
    }
    return {
      ...common,
      KEYHOLD_PEERS: nodeNames.map((each) => hostOf(addressesOf(each)[0])).join(),
      KEYHOLD_CLUSTER_SIZE_FILE: this.#path("size"),
      KEYHOLD_ADVERTISE_PEER_URL: this.peerUrlOf(name),
      KEYHOLD_ADVERTISE_API_URL: apiUrlOf(name),
      // Shorter than many of the faults, so that the autopilot sees dead voters that it must keep.
      KEYHOLD_AUTOPILOT_DEAD_MS: "4000",
      KEYHOLD_STATE_CHECK_INTERVAL_MS: "10000",
      ...this.#options.settings,
    };
  }

  #pidOf(name: string): number | undefined {
    return this.#processes.get(name)?.child.pid;
  }

  #path(name: string): string {
    return join(this.#options.directory, name);
  }
}
