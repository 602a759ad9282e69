/**
 * This file starts clusters of real processes on loopback, each node with a data folder of its own.
 */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createClient } from "../../openapi/client/index.ts";
import { at } from "../../src/base/at.ts";
import { refuseSecretsIn } from "../logged-secrets.ts";
import { lab } from "../security/tls/lab.ts";
import { freePorts } from "./ports.ts";
import { RotatingCaller } from "./rest.ts";
import { TestNode } from "./test-node.ts";
import { get, tlsSettings } from "./tls-files.ts";
import { until } from "./until.ts";

/** How the processes of a cluster are started. */
export type ClusterOptions = {
  /** How many nodes; default 3. */
  readonly nodes?: number;
  /** Whether clients and nodes use TLS: with certificates instead of the secret; default no. */
  readonly tls?: boolean;
  /**
   * For tests that need one leader in one term; default no. All nodes but the first bear seconds of silence, and one of those leads. The first keeps
   * the usual timeouts, so that the cluster begins as soon as any; it is the `follower`.
   */
  readonly steady?: boolean;
  /** Settings on top of the defaults, for every node. */
  readonly environment?: Readonly<Record<string, string>>;
  /** Default: a temporary folder. */
  readonly dataDir?: string;
  /** Whether the data stays at the end; default no. */
  readonly keepData?: boolean;
};

/** A node on its way into the cluster. */
export type Newcomer = {
  readonly node: TestNode;
  readonly member: { readonly id: string; readonly peerUrl: string; readonly apiUrl: string };
};

const leaderMsMax = 10_000;
/** Three seconds. */
const steadyElectionTicks = 150;
/** Known to all nodes of all test clusters, unless a test says otherwise. */
export const testPeerSecret = "known-to-all-nodes-of-the-test-clusters";

/** A running cluster; disposing it ends every process and removes its data. */
export class TestCluster {
  readonly nodes: readonly TestNode[];
  /** Where each node listens for the others, in the same order. */
  readonly peerUrls: readonly string[];
  readonly #joined: TestNode[] = [];
  /** To be removed at the end; undefined when the data stays. */
  readonly #folder: string | undefined;

  private constructor(nodes: readonly TestNode[], peerUrls: readonly string[], folder: string | undefined) {
    this.nodes = nodes;
    this.peerUrls = peerUrls;
    this.#folder = folder;
  }

  /** Settles once every node serves. */
  static async start(options: ClusterOptions = {}): Promise<TestCluster> {
    const folder = options.dataDir ?? mkdtempSync(join(tmpdir(), "keyhold-test-"));
    const { nodes, peerUrls } = await planNodes(options, folder);
    const cluster = new TestCluster(nodes, peerUrls, options.keepData === true ? undefined : folder);
    try {
      await cluster.startAll();
      if (options.steady === true) await cluster.#relieveFirst();
    } catch (error) {
      await cluster[Symbol.asyncDispose]();
      throw error;
    }
    return cluster;
  }

  get urls(): readonly string[] {
    return this.nodes.map((node) => node.apiUrl);
  }

  /** A node that is not a member yet, and what the cluster is told to make it one. It has an empty folder and does not run. */
  async newcomer(id: string): Promise<Newcomer> {
    const [apiPort = 0, peerPort = 0] = await freePorts(2);
    const dataDir = join(at(this.nodes, 0).dataDir, "..", id);
    const isTls = at(this.peerUrls, 0).startsWith("https:");
    const at127 = (port: number) => `${isTls ? "https" : "http"}://127.0.0.1:${port}`;
    const apiUrl = at127(apiPort);
    const environment = {
      KEYHOLD_NODE_ID: id,
      KEYHOLD_DATA_DIR: dataDir,
      KEYHOLD_API_PORT: String(apiPort),
      KEYHOLD_PEER_PORT: String(peerPort),
      KEYHOLD_JOIN: this.peerUrls.join(","),
      ...(await trustOf({ isTls, id, dataDir })),
      KEYHOLD_LOG_LEVEL: "info",
    };
    const node = new TestNode({ id, apiUrl, dataDir, environment });
    this.#joined.push(node);
    return { node, member: { id, peerUrl: at127(peerPort), apiUrl } };
  }

  /** A node under the id of `node`, on ports and a folder of its own; it does not run, and its folder is not there. */
  async twinOf(node: TestNode): Promise<TestNode> {
    const [apiPort = 0, peerPort = 0] = await freePorts(2);
    const dataDir = `${node.dataDir}.twin`;
    const twin = node.with({
      apiUrl: `http://127.0.0.1:${apiPort}`,
      dataDir,
      environment: { KEYHOLD_DATA_DIR: dataDir, KEYHOLD_API_PORT: String(apiPort), KEYHOLD_PEER_PORT: String(peerPort) },
    });
    this.#joined.push(twin);
    return twin;
  }

  /** Starts the nodes that do not run, and waits until all serve. */
  async startAll(): Promise<void> {
    for (const node of this.nodes) if (!node.isRunning) node.start();
    await Promise.all(this.nodes.map((node) => node.untilReady()));
  }

  /** The node that leads, by its own word; `except` is not asked. */
  async leader(except?: TestNode): Promise<TestNode> {
    return until("a node leads", leaderMsMax, async () => {
      for (const node of this.nodes) {
        if (node === except || !node.isRunning) continue;
        if ((await statusOf(node))["role"] === "leader") return node;
      }
      return undefined;
    });
  }

  /** Some node that does not lead. */
  async follower(): Promise<TestNode> {
    const leader = await this.leader();
    return at(
      this.nodes.filter((node) => node !== leader && node.isRunning),
      0,
    );
  }

  /** Makes `count` puts, and settles when no node that runs can serve one that is down, or new, from its log. The last revision. */
  async leaveBehind(count: number, put: Parameters<RotatingCaller["putMany"]>[1]): Promise<number> {
    const running = this.nodes.filter((node) => node.isRunning);
    const { lastIndex } = await statusOf(await this.leader());
    const urls = running.map((node) => node.apiUrl);
    const caller = new RotatingCaller(urls, 0);
    let revision = 0;
    // One at a time, because concurrent writes would share log entries.
    for (let index = 0; index < count; index++) revision = await caller.putMany(1, () => put(index));
    // A leader keeps the entries of a follower until it has missed it for an election timeout.
    for (const node of running) {
      const isCut = async () => Number((await statusOf(node))["firstIndex"]) > Number(lastIndex) + 1;
      await until(`${node.id} has cut its log`, leaderMsMax, async () => ((await isCut()) ? true : undefined));
    }
    return revision;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const nodes = [...this.nodes, ...this.#joined];
    for (const node of nodes) node.resume();
    await Promise.all(nodes.map((node) => node.kill()));
    const logs = nodes.map((node) => node.output);
    if (this.#folder !== undefined) rmSync(this.#folder, { recursive: true, force: true });
    for (const log of logs) refuseSecretsIn(log);
  }

  /** Settles when all nodes know that the second one leads. */
  async #relieveFirst(): Promise<void> {
    const { id, apiUrl } = at(this.nodes, 1);
    const client = createClient({ endpoints: this.urls, ...(apiUrl.startsWith("https:") ? { ca: lab.cert } : {}) });
    await until(`${id} leads`, leaderMsMax, async () => {
      await client.cluster.transfer({ to: id });
      const statuses = await Promise.all(this.nodes.map(statusOf));
      return statuses.every((status) => status["leaderId"] === id) || undefined;
    }).finally(client.close);
  }
}

/** By what a node shows the others that it belongs. */
function trustOf({ isTls, id, dataDir }: { readonly isTls: boolean; readonly id: string; readonly dataDir: string }) {
  return isTls ? tlsSettings(join(dataDir, "..", "tls"), id) : { KEYHOLD_PEER_SECRET: testPeerSecret };
}

async function planNodes(
  options: ClusterOptions,
  folder: string,
): Promise<{ readonly nodes: readonly TestNode[]; readonly peerUrls: readonly string[] }> {
  const count = options.nodes ?? 3;
  const ports = await freePorts(2 * count);
  const addresses = Array.from({ length: count }, (_, index) => ({
    id: `n${index + 1}`,
    apiPort: at(ports, 2 * index),
    peerPort: at(ports, 2 * index + 1),
  }));
  const isTls = options.tls === true;
  const local = `${isTls ? "https" : "http"}://127.0.0.1`;
  const members = addresses.map((a) => `${a.id}=${local}:${a.peerPort}|${local}:${a.apiPort}`).join(",");
  const trust = await Promise.all(addresses.map(({ id }) => trustOf({ isTls, id, dataDir: join(folder, id) })));
  const nodes = addresses.map(
    ({ id, apiPort, peerPort }, index) =>
      new TestNode({
        id,
        apiUrl: `${local}:${apiPort}`,
        dataDir: join(folder, id),
        environment: {
          KEYHOLD_NODE_ID: id,
          KEYHOLD_DATA_DIR: join(folder, id),
          KEYHOLD_API_PORT: String(apiPort),
          KEYHOLD_PEER_PORT: String(peerPort),
          KEYHOLD_INITIAL_CLUSTER: members,
          ...trust[index],
          KEYHOLD_LOG_LEVEL: "info",
          ...(options.steady === true && index > 0 ? { KEYHOLD_ELECTION_TICKS: String(steadyElectionTicks) } : {}),
          ...options.environment,
        },
      }),
  );
  return { nodes, peerUrls: addresses.map(({ peerPort }) => `${local}:${peerPort}`) };
}

/** Empty when the node does not answer. */
async function statusOf(node: TestNode): Promise<Readonly<Record<string, unknown>>> {
  const answer = await get(`${node.apiUrl}/v1/cluster`);
  return answer === undefined ? {} : (JSON.parse(answer.text) as Record<string, unknown>);
}
