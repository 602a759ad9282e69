/**
 * Starts the compared systems with durable settings: on loopback, on the same disk, and syncing
 * every write before acknowledging it.
 */
import { once } from "node:events";
import { mkdirSync, rmSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { at } from "../../../src/core/base/assert.ts";
import { freePorts } from "../../kit/ports.ts";
import type { SlowNetwork } from "../../kit/slow-network.ts";
import { TestCluster } from "../../kit/test-cluster.ts";
import type { TestNode } from "../../kit/test-node.ts";
import { get } from "../../kit/tls-files.ts";
import { until } from "../../kit/until.ts";
import { EtcdClient } from "./etcd-client.ts";
import { NativeNode } from "./native-node.ts";

export type SystemName = "keyhold" | "etcd" | "consul" | "redis";

/** One node of a system, as a process. */
export type SystemNode = {
  /** Where clients reach it. */
  readonly url: string;
  readonly processId: () => number;
  /** Starts it on its existing data, and resolves once it is ready. */
  readonly start: () => Promise<void>;
  /** Sends SIGKILL and waits for the exit. */
  readonly kill: () => Promise<void>;
  /** Sends SIGTERM and waits for the exit. */
  readonly stop: () => Promise<void>;
};

/** A running system. Disposing it kills every process and removes the data. */
export type System = AsyncDisposable & {
  readonly name: SystemName;
  readonly nodes: readonly SystemNode[];
  readonly urls: readonly string[];
  /** The current leader of Keyhold or etcd. */
  readonly leader?: () => Promise<SystemNode>;
};

export type SystemOptions = {
  readonly nodes: number;
  readonly directory: string;
  /** The `keyhold` command, if it is another build's. */
  readonly main?: string;
  /** The nodes of Keyhold or etcd reach each other through its relays. */
  readonly network?: SlowNetwork;
};

const leaderMsMax = 20_000;

/** Resolves once every node is ready. */
export async function startSystem(name: SystemName, options: SystemOptions): Promise<System> {
  const dataDir = join(options.directory, name);
  mkdirSync(dataDir, { recursive: true });
  const starts = { keyhold: startKeyhold, etcd: startEtcd, consul: startConsul, redis: startRedis };
  return starts[name]({ ...options, directory: dataDir });
}

async function startKeyhold({ directory, ...options }: SystemOptions): Promise<System> {
  // Queue thousands of clients as etcd does, instead of rejecting them.
  const environment = { KEYHOLD_LOG_LEVEL: "warn", KEYHOLD_BACKLOG_MAX: "10000" };
  const cluster = await TestCluster.start({ ...options, dataDir: directory, environment });
  const nodes = cluster.nodes.map(systemNode);
  return {
    name: "keyhold",
    nodes,
    urls: cluster.urls,
    leader: async () => at(nodes, cluster.nodes.indexOf(await cluster.leader())),
    [Symbol.asyncDispose]: () => cluster[Symbol.asyncDispose](),
  };
}

export function systemNode(node: TestNode): SystemNode {
  return {
    url: node.apiUrl,
    processId: () => node.pid,
    start: async () => {
      node.start();
      await node.untilReady();
    },
    kill: () => node.kill(),
    stop: async () => {
      // A node takes its time to send a large fleet away.
      const code = await node.stop(60_000);
      if (code !== 0) throw new Error(`${node.id} stopped with exit code ${code}`);
    },
  };
}

/** A node's name, and its URLs for clients and for peers. */
export type Member = { readonly name: string; readonly url: string; readonly peer: string };

/** Members on free loopback ports. `scheme` is that of the clients. */
export async function freeMembers(count: number, scheme = "http"): Promise<readonly Member[]> {
  const ports = await freePorts(2 * count);
  return Array.from({ length: count }, (_, index) => ({
    name: `n${index + 1}`,
    url: `${scheme}://127.0.0.1:${at(ports, 2 * index)}`,
    peer: `http://127.0.0.1:${at(ports, 2 * index + 1)}`,
  }));
}

/** The command line of one member of a new etcd cluster. `members` has the advertised URLs. */
export function etcdArguments(
  { name, url, peer }: Member,
  members: readonly Member[],
  directory: string,
): readonly string[] {
  const advertised = members.find((each) => each.name === name).peer;
  return [
    ...["--name", name, "--data-dir", join(directory, name)],
    ...["--log-level", "error", "--logger", "zap"],
    ...["--listen-client-urls", url, "--advertise-client-urls", url],
    ...["--listen-peer-urls", peer, "--initial-advertise-peer-urls", advertised],
    ...["--initial-cluster", members.map((each) => `${each.name}=${each.peer}`).join()],
    ...["--initial-cluster-state", "new", "--quota-backend-bytes", String(8 * 2 ** 30)],
  ];
}

async function startEtcd({ nodes: count, directory, network }: SystemOptions): Promise<System> {
  const members = await freeMembers(count);
  const advertised = await Promise.all(
    members.map(async (one) => ({ ...one, peer: (await network?.relayUrl(one.peer)) ?? one.peer })),
  );
  const nodes = members.map(
    (member) =>
      new NativeNode({
        url: member.url,
        program: "etcd",
        args: etcdArguments(member, advertised, directory),
        output: join(directory, `${member.name}.log`),
        serves: () => etcdWrites(member.url),
      }),
  );
  return startNative({ name: "etcd", nodes, directory, leader: () => etcdLeader(nodes) });
}

async function startConsul({ nodes: count, directory }: SystemOptions): Promise<System> {
  const ports = await freePorts(3 * count);
  const nodes = Array.from({ length: count }, (_, index) => {
    const [gossip, http, server] = ports.slice(3 * index);
    const url = `http://127.0.0.1:${http}`;
    const args = [
      ...["agent", "-server", `-bootstrap-expect=${count}`, `-node=n${index}`, "-log-level=err"],
      ...["-bind=127.0.0.1", "-client=127.0.0.1", `-data-dir=${join(directory, `n${index}`)}`],
      ...[`-retry-join=127.0.0.1:${ports[0]}`, "-retry-interval=1s"],
      ...["-hcl", "disable_update_check=true performance { raft_multiplier=1 }"],
      ...["-hcl", `ports { http=${http} server=${server} serf_lan=${gossip} serf_wan=-1 dns=-1 }`],
    ];
    // A session needs its node in the catalog.
    const serves = async () => (await get(`${url}/v1/catalog/nodes`))?.text.includes(`"n${index}"`);
    const output = join(directory, `n${index}.log`);
    return new NativeNode({ url, program: "consul", args, output, serves });
  });
  return startNative({ name: "consul", nodes, directory });
}

async function startRedis({ nodes: count, directory }: SystemOptions): Promise<System> {
  const nodes = (await freePorts(count)).map((port) => {
    const dir = join(directory, String(port));
    mkdirSync(dir);
    const args = ["--port", String(port), "--bind", "127.0.0.1", "--dir", dir];
    return new NativeNode({
      url: `redis://127.0.0.1:${port}`,
      program: "redis-server",
      args: [...args, "--appendonly", "yes", "--appendfsync", "always", "--save", ""],
      output: join(directory, `${port}.log`),
      serves: () => listens(port),
    });
  });
  return startNative({ name: "redis", nodes, directory });
}

type NativeSystem = Pick<System, "name" | "nodes" | "leader"> & { readonly directory: string };

/** Starts the nodes. Disposing the result kills them and removes `directory`. */
export async function startNative({ directory, ...system }: NativeSystem): Promise<System> {
  const stop = async () => {
    await Promise.all(system.nodes.map((node) => node.kill()));
    rmSync(directory, { recursive: true, force: true });
  };
  try {
    await Promise.all(system.nodes.map((node) => node.start()));
  } catch (error) {
    await stop();
    throw error;
  }
  return { ...system, urls: system.nodes.map(({ url }) => url), [Symbol.asyncDispose]: stop };
}

async function etcdWrites(url: string): Promise<boolean> {
  const client = new EtcdClient(url);
  try {
    await client.put("ready", "");
    return true;
  } catch {
    // Not listening yet, or without a leader.
    return false;
  } finally {
    client.close();
  }
}

async function etcdLeader(nodes: readonly SystemNode[]): Promise<SystemNode> {
  return until("etcd has a leader", leaderMsMax, async () => {
    for (const node of nodes) {
      const client = new EtcdClient(node.url);
      const status = await client.status().catch(() => undefined);
      client.close();
      if (status !== undefined && status.memberId === status.leaderId) return node;
    }
    return undefined;
  });
}

async function listens(port: number): Promise<boolean> {
  const socket = connect({ port, host: "127.0.0.1" });
  try {
    await once(socket, "connect");
    return true;
  } catch {
    // The connection was refused.
    return false;
  } finally {
    socket.destroy();
  }
}
