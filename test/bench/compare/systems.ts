/**
 * This file starts the systems that are compared, each as a user would who wants to lose nothing: on loopback, data on the same disk,
 * and every write synced before it is acknowledged.
 */
import { once } from "node:events";
import { mkdirSync, rmSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { at } from "../../../src/base/at.ts";
import { freePorts } from "../../cluster/ports.ts";
import { TestCluster } from "../../cluster/test-cluster.ts";
import type { TestNode } from "../../cluster/test-node.ts";
import { until } from "../../cluster/until.ts";
import { EtcdClient } from "./etcd-client.ts";
import { NativeNode } from "./native-node.ts";

/** The names of all systems. */
export const systemNames = ["keyhold", "etcd", "redis"] as const;
/** The name of one system. */
export type SystemName = (typeof systemNames)[number];

/** One node of a system, as a process. */
export type SystemNode = {
  /** Where clients reach it. */
  readonly url: string;
  readonly processId: () => number;
  /** Starts it on the data that it has; settles once it serves. */
  readonly start: () => Promise<void>;
  /** SIGKILL; settles when the process is gone. */
  readonly kill: () => Promise<void>;
};

/** A running system; disposing it ends every process and removes the data. */
export type System = AsyncDisposable & {
  readonly name: SystemName;
  readonly nodes: readonly SystemNode[];
  readonly urls: readonly string[];
  /** The node that leads now. Redis has none. */
  readonly leader: () => Promise<SystemNode>;
};

/** How many nodes, and the folder for their data. */
export type SystemOptions = { readonly nodes: number; readonly folder: string };

/** How each system keeps a write before it acknowledges it. */
export const durability: Readonly<Record<SystemName, string>> = {
  keyhold: "as always: a majority has synced the write",
  etcd: "as always: a majority has synced the write",
  redis: "appendonly yes, appendfsync always: each server syncs the write, and knows nothing of the others",
};

const leaderMsMax = 20_000;

/** Settles once every node serves. */
export async function startSystem(name: SystemName, { nodes, folder }: SystemOptions): Promise<System> {
  const dataDir = join(folder, name);
  mkdirSync(dataDir, { recursive: true });
  const starts = { keyhold: startKeyhold, etcd: startEtcd, redis: startRedis };
  return starts[name]({ nodes, folder: dataDir });
}

async function startKeyhold({ nodes: count, folder }: SystemOptions): Promise<System> {
  // Thousands of clients are queued, as etcd does it, and not refused.
  const environment = { KEYHOLD_LOG_LEVEL: "warn", KEYHOLD_BACKLOG_MAX: "10000" };
  const cluster = await TestCluster.start({ nodes: count, dataDir: folder, environment });
  const nodes = cluster.nodes.map(systemNode);
  return {
    name: "keyhold",
    nodes,
    urls: cluster.urls,
    leader: async () => at(nodes, cluster.nodes.indexOf(await cluster.leader())),
    [Symbol.asyncDispose]: () => cluster[Symbol.asyncDispose](),
  };
}

function systemNode(node: TestNode): SystemNode {
  return {
    url: node.apiUrl,
    processId: () => node.pid,
    start: async () => {
      node.start();
      await node.untilReady();
    },
    kill: () => node.kill(),
  };
}

async function startEtcd({ nodes: count, folder }: SystemOptions): Promise<System> {
  const ports = await freePorts(2 * count);
  const members = Array.from({ length: count }, (_, index) => ({
    name: `n${index + 1}`,
    url: `http://127.0.0.1:${at(ports, 2 * index)}`,
    peer: `http://127.0.0.1:${at(ports, 2 * index + 1)}`,
  }));
  const cluster = members.map(({ name, peer }) => `${name}=${peer}`).join(",");
  const nodes = members.map(({ name, url, peer }) => {
    const args = [
      ...["--name", name, "--data-dir", join(folder, name), "--log-level", "error", "--logger", "zap"],
      ...["--listen-client-urls", url, "--advertise-client-urls", url],
      ...["--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer],
      ...["--initial-cluster", cluster, "--initial-cluster-state", "new", "--quota-backend-bytes", String(8 * 2 ** 30)],
    ];
    return new NativeNode({ url, program: "etcd", args, output: join(folder, `${name}.log`), serves: () => etcdWrites(url) });
  });
  return startNative({ name: "etcd", nodes, folder, leader: () => etcdLeader(nodes) });
}

async function startRedis({ nodes: count, folder }: SystemOptions): Promise<System> {
  const nodes = (await freePorts(count)).map((port) => {
    const dir = join(folder, String(port));
    mkdirSync(dir);
    const args = ["--port", String(port), "--bind", "127.0.0.1", "--dir", dir];
    return new NativeNode({
      url: `redis://127.0.0.1:${port}`,
      program: "redis-server",
      args: [...args, "--appendonly", "yes", "--appendfsync", "always", "--save", ""],
      output: join(folder, `${port}.log`),
      serves: () => listens(port),
    });
  });
  return startNative({
    name: "redis",
    nodes,
    folder,
    leader: () => Promise.reject(new Error("independent servers have no leader")),
  });
}

type NativeSystem = Pick<System, "name" | "nodes" | "leader"> & { readonly folder: string };

async function startNative({ folder, ...system }: NativeSystem): Promise<System> {
  const stop = async () => {
    await Promise.all(system.nodes.map((node) => node.kill()));
    rmSync(folder, { recursive: true, force: true });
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
    // Refused.
    return false;
  } finally {
    socket.destroy();
  }
}
