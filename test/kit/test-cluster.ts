/** Starts clusters of real processes on loopback, each node with its own data directory. */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createClient } from "../../openapi/client/index.ts";
import { at } from "../../src/core/base/assert.ts";
import { RotatingCaller } from "../cluster/rest.ts";
import { lab } from "../src/node/security/tls/lab.ts";
import { refuseSecretsIn } from "./logged-secrets.ts";
import { freePorts } from "./ports.ts";
import { type Expected, unsettledBecause } from "./settled.ts";
import type { SlowNetwork } from "./slow-network.ts";
import { TestNode } from "./test-node.ts";
import { get, tlsSettings } from "./tls-files.ts";
import { eventually, until } from "./until.ts";

export type ClusterOptions = {
  /** Default: 3. */
  readonly nodes?: number;
  /**
   * Use TLS for clients and peers, with certificates in place of the peer secret. Default: false.
   */
  readonly tls?: boolean;
  /**
   * Keeps one leader in one term. Default: false. All nodes but the first get an election timeout
   * of seconds, and one of them leads. The first keeps the default, so that the cluster starts
   * quickly, and then becomes the `follower`.
   */
  readonly steady?: boolean;
  /**
   * Members know each other as `n1.test` and so on. Needs the environment of a `SlowSystem`.
   * Default: false.
   */
  readonly byName?: boolean;
  /** Members reach each other through its relays, also at their API ports. `urls` stay direct. */
  readonly network?: SlowNetwork;
  /** Settings on top of the defaults, for every node. */
  readonly environment?: Readonly<Record<string, string>>;
  /** The `keyhold` command of the first start. Default: that of this checkout. */
  readonly main?: string;
  /** Default: a temporary directory. */
  readonly dataDir?: string;
  /** Keep the data on dispose. Default: false. */
  readonly keepData?: boolean;
};

/** A node that is about to join the cluster. */
export type Newcomer = {
  readonly node: TestNode;
  readonly member: { readonly id: string; readonly peerUrl: string; readonly apiUrl: string };
};

const leaderMsMax = 10_000;
/** Three seconds. */
const steadyElectionTicks = 150;
/** The default peer secret of all test clusters. */
export const testPeerSecret = "known-to-all-nodes-of-the-test-clusters";

/** A running cluster. Disposing it kills every process and removes the data. */
export class TestCluster {
  readonly nodes: readonly TestNode[];
  /** The peer URL of each node, in the same order. */
  readonly peerUrls: readonly string[];
  readonly #joined: TestNode[] = [];
  /** Removed on dispose. Undefined if the data is kept. */
  readonly #directory: string | undefined;

  private constructor(
    nodes: readonly TestNode[],
    peerUrls: readonly string[],
    directory: string | undefined,
  ) {
    this.nodes = nodes;
    this.peerUrls = peerUrls;
    this.#directory = directory;
  }

  /** Resolves once every node is ready. */
  static async start(options: ClusterOptions = {}): Promise<TestCluster> {
    const directory = options.dataDir ?? mkdtempSync(join(tmpdir(), "keyhold-test-"));
    const { nodes, peerUrls } = await planNodes(options, directory);
    const cluster = new TestCluster(
      nodes,
      peerUrls,
      options.keepData === true ? undefined : directory,
    );
    try {
      await cluster.startAll(options.main);
      await cluster.#untilVersionIsRaised();
      if (options.steady === true) await cluster.#transferToSecond();
    } catch (error) {
      await cluster[Symbol.asyncDispose]();
      throw error;
    }
    return cluster;
  }

  get urls(): readonly string[] {
    return this.nodes.map((node) => node.apiUrl);
  }

  /** Creates a stopped non-member with an empty data directory, and the request that adds it. */
  async newcomer(id: string, settings: ClusterOptions["environment"] = {}): Promise<Newcomer> {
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
      ...(await peerAuthOf({ isTls, id, dataDir })),
      KEYHOLD_LOG_LEVEL: "info",
      ...settings,
    };
    const node = new TestNode({ id, apiUrl, dataDir, environment });
    this.#joined.push(node);
    return { node, member: { id, peerUrl: at127(peerPort), apiUrl } };
  }

  /** Creates a stopped node with the ID of `node`, its own ports, and no data directory yet. */
  async twinOf(node: TestNode): Promise<TestNode> {
    const [apiPort = 0, peerPort = 0] = await freePorts(2);
    const dataDir = `${node.dataDir}.twin`;
    const twin = node.with({
      apiUrl: `http://127.0.0.1:${apiPort}`,
      dataDir,
      environment: {
        KEYHOLD_DATA_DIR: dataDir,
        KEYHOLD_API_PORT: String(apiPort),
        KEYHOLD_PEER_PORT: String(peerPort),
      },
    });
    this.#joined.push(twin);
    return twin;
  }

  /** Starts the stopped nodes and waits until all are ready. */
  async startAll(main?: string): Promise<void> {
    for (const node of this.nodes) if (!node.isRunning) node.start(main);
    await Promise.all(this.nodes.map((node) => node.untilReady()));
  }

  /**
   * Waits until the cluster has exactly these members and is settled, as `unsettledBecause` defines
   * it. By default, the initial nodes are the voters. The nodes must not require a token.
   */
  async untilSettled({
    voters = this.nodes,
    learners = [],
  }: Partial<Expected> = {}): Promise<void> {
    await eventually(async () => {
      const cause = await unsettledBecause({ voters, learners });
      if (cause !== undefined) throw new Error(`the cluster has not settled: ${cause}`);
    });
  }

  /** The node that reports itself as leader, ignoring `except`. */
  async leader(except?: TestNode): Promise<TestNode> {
    return until("a node leads", leaderMsMax, async () => {
      for (const node of this.nodes) {
        if (node === except || !node.isRunning) continue;
        if ((await statusOf(node))["role"] === "leader") return node;
      }
      return undefined;
    });
  }

  /** Any running node other than the leader. */
  async follower(): Promise<TestNode> {
    const leader = await this.leader();
    return at(
      this.nodes.filter((node) => node !== leader && node.isRunning),
      0,
    );
  }

  /**
   * Makes `count` puts, and waits until every running node has compacted the entries that a stopped
   * or new node would need. Returns the last revision.
   */
  async leaveBehind(count: number, put: Parameters<RotatingCaller["putMany"]>[1]): Promise<number> {
    const running = this.nodes.filter((node) => node.isRunning);
    const { lastIndex } = await statusOf(await this.leader());
    const urls = running.map((node) => node.apiUrl);
    const caller = new RotatingCaller(urls, 0);
    let revision = 0;
    // One at a time, because concurrent writes would share log entries.
    for (let index = 0; index < count; index++)
      revision = await caller.putMany(1, () => put(index));
    // A leader keeps a follower's entries until that follower is silent for an election timeout.
    for (const node of running) {
      const isCompacted = async () =>
        Number((await statusOf(node))["firstIndex"]) > Number(lastIndex) + 1;
      await until(`${node.id} has cut its log`, leaderMsMax, async () =>
        (await isCompacted()) ? true : undefined,
      );
    }
    return revision;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const nodes = [...this.nodes, ...this.#joined];
    for (const node of nodes) node.resume();
    await Promise.all(nodes.map((node) => node.kill()));
    const logs = nodes.map((node) => node.output);
    if (this.#directory !== undefined) rmSync(this.#directory, { recursive: true, force: true });
    for (const log of logs) refuseSecretsIn(log);
  }

  /**
   * A voter is ready before it has published its version. If a test stopped it then, the cluster
   * would stay at version 1. Nodes that require a token do not report the version here.
   */
  async #untilVersionIsRaised(): Promise<void> {
    await until("the cluster version is raised", 3 * leaderMsMax, async () => {
      const statuses = await Promise.all(this.nodes.map(statusOf));
      return statuses.every((status) => status["clusterVersion"] !== 1) || undefined;
    });
  }

  /** Transfers leadership to the second node, and waits until all nodes know it. */
  async #transferToSecond(): Promise<void> {
    const { id, apiUrl } = at(this.nodes, 1);
    const client = createClient({
      endpoints: this.urls,
      ...(apiUrl.startsWith("https:") ? { ca: lab.cert } : {}),
    });
    await until(`${id} leads`, leaderMsMax, async () => {
      await client.cluster.transfer({ to: id });
      const statuses = await Promise.all(this.nodes.map(statusOf));
      return statuses.every((status) => status["leaderId"] === id) || undefined;
    }).finally(client.close);
  }
}

/** The settings with which a node authenticates to its peers. */
function peerAuthOf({
  isTls,
  id,
  dataDir,
}: {
  readonly isTls: boolean;
  readonly id: string;
  readonly dataDir: string;
}) {
  return isTls
    ? tlsSettings(join(dataDir, "..", "tls"), id)
    : { KEYHOLD_PEER_SECRET: testPeerSecret };
}

async function planNodes(
  options: ClusterOptions,
  directory: string,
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
  const known = (id: string) =>
    options.byName === true ? local.replace("127.0.0.1", `${id}.test`) : local;
  const relayed = (port: number) => options.network?.relayTo(port) ?? port;
  const advertised = await Promise.all(
    addresses.map(async ({ id, apiPort, peerPort }) => ({
      id,
      apiPort: await relayed(apiPort),
      peerPort: await relayed(peerPort),
    })),
  );
  const members = advertised
    .map((a) => `${a.id}=${known(a.id)}:${a.peerPort}|${known(a.id)}:${a.apiPort}`)
    .join(",");
  const trust = await Promise.all(
    addresses.map(({ id }) => peerAuthOf({ isTls, id, dataDir: join(directory, id) })),
  );
  const nodes = addresses.map(
    ({ id, apiPort, peerPort }, index) =>
      new TestNode({
        id,
        apiUrl: `${local}:${apiPort}`,
        dataDir: join(directory, id),
        environment: {
          KEYHOLD_NODE_ID: id,
          KEYHOLD_DATA_DIR: join(directory, id),
          KEYHOLD_API_PORT: String(apiPort),
          KEYHOLD_PEER_PORT: String(peerPort),
          KEYHOLD_INITIAL_CLUSTER: members,
          ...trust[index],
          KEYHOLD_LOG_LEVEL: "info",
          ...(options.steady === true && index > 0
            ? { KEYHOLD_ELECTION_TICKS: String(steadyElectionTicks) }
            : {}),
          ...options.environment,
        },
      }),
  );
  return { nodes, peerUrls: advertised.map(({ peerPort }) => `${local}:${peerPort}`) };
}

/** Empty if the node does not respond. */
async function statusOf(node: TestNode): Promise<Readonly<Record<string, unknown>>> {
  const response = await get(`${node.apiUrl}/v1/cluster`);
  return response === undefined ? {} : (JSON.parse(response.text) as Record<string, unknown>);
}
