/** Starts Keyhold or etcd for a fleet, and does what its operator would do. */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmdirSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import {
  type ClientPage,
  createClient,
  type KeyholdClient,
  pagesOf,
  unwrap,
} from "../../../openapi/client/index.ts";
import { at } from "../../../src/core/base/assert.ts";
import { TestCluster } from "../../kit/test-cluster.ts";
import { until } from "../../kit/until.ts";
import { lab } from "../../src/node/security/tls/lab.ts";
import { EtcdClient } from "../compare/etcd-client.ts";
import { Decoded } from "../compare/protobuf.ts";
import { type SystemNode, startSystem, systemNode } from "../compare/systems.ts";
import { provideSystems } from "../compare/tools.ts";
import { HttpClient } from "../http-client.ts";
import { configPrefix, lockPrefix } from "./workload.ts";

export type ClusterOptions = {
  readonly tls: boolean;
  readonly auth: boolean;
  readonly principals: number;
  readonly learners?: number;
  readonly dataDir?: string;
  /** The `keyhold` command of the voters' first start. Default: that of this checkout. */
  readonly main?: string;
};

/** `syncs` counts from the start of the node's process. */
export type NodeMetrics = Record<"watches" | "commitIndex" | "syncs" | "isLeader", number>;

export type FleetCluster = AsyncDisposable & {
  /** Three voters, then the learners. */
  readonly nodes: readonly SystemNode[];
  /** One for each principal, or none. */
  readonly tokens: readonly string[];
  /** Retries until the write is acknowledged. */
  readonly put: (key: string, value: string | number) => Promise<unknown>;
  /** The fencing token of each held lock. */
  readonly fences: () => Promise<ReadonlyMap<string, number>>;
  readonly metrics: (node: SystemNode) => Promise<NodeMetrics>;
  /** Reads the whole list of clients. etcd has none. */
  readonly clients?: () => Promise<readonly ClientPage[]>;
};

const operatorMsMax = 60_000;

export async function startKeyhold(options: ClusterOptions): Promise<FleetCluster> {
  const { tls, auth, learners = 0, dataDir, main } = options;
  const environment = {
    KEYHOLD_LOG_LEVEL: "warn",
    KEYHOLD_AUTH: auth ? "required" : "off",
    // As docs/operations/sizing.md advises for a large fleet.
    KEYHOLD_SHUTDOWN_GRACE_MS: "50000",
  };
  if (dataDir !== undefined) mkdirSync(dataDir, { recursive: true });
  const kept = dataDir === undefined ? {} : { dataDir, keepData: true };
  const cluster = await TestCluster.start({ tls, environment, main, ...kept });
  let admin: KeyholdClient | undefined;
  const dispose = () => {
    admin?.close();
    return cluster[Symbol.asyncDispose]();
  };

  try {
    const token = auth ? await adminTokenOf(cluster) : undefined;
    const client = createClient({ endpoints: cluster.urls, ca: lab.cert, token });
    admin = client;
    const nodes = cluster.nodes.map(systemNode);
    for (let number = 4; number < 4 + learners; number++) {
      const { node, member } = await cluster.newcomer(`n${number}`, environment);
      await unwrap(client.cluster.addLearner(member));
      nodes.push(systemNode(node));
      await nodes.at(-1)?.start();
    }
    const headers = token === undefined ? {} : { authorization: `Bearer ${token}` };
    return {
      nodes,
      tokens: auth ? await createTokens(client, options.principals) : [],
      put: (key, value) => {
        // A retry must not take effect after a later write.
        const requestId = crypto.randomUUID();
        return retried(`put ${key}`, () => unwrap(client.config.put(key, value, { requestId })));
      },
      fences: () => retried("list the locks", () => keyholdFences(client)),
      clients: async () => {
        const pages: ClientPage[] = [];
        const read = (next: object) =>
          client.cluster.clients({ prefix: configPrefix, limit: 1_000, ...next });
        for await (const page of pagesOf(read)) pages.push(unwrap(page));
        return pages;
      },
      metrics: ({ url }) =>
        scrape(url, headers, {
          watches: "keyhold_watches",
          commitIndex: "keyhold_raft_commit_index",
          syncs: "keyhold_log_writes_total",
          isLeader: "keyhold_raft_is_leader",
        }),
      [Symbol.asyncDispose]: dispose,
    };
  } catch (error) {
    await dispose();
    throw error;
  }
}

function adminTokenOf({ nodes }: TestCluster): Promise<string> {
  return until("a node writes the first token", () => {
    const file = nodes.map(({ dataDir }) => join(dataDir, "admin-token")).find(existsSync);
    return (file !== undefined && readFileSync(file, "utf8").trim()) || undefined;
  });
}

async function createTokens({ identity }: KeyholdClient, principals: number): Promise<string[]> {
  await unwrap(
    identity.putRole("application", [
      { kind: "config", verbs: ["read"], prefix: configPrefix },
      { kind: "lock", verbs: ["acquire"], prefix: lockPrefix },
    ]),
  );
  const tokens: string[] = [];
  let next = 0;
  const createSome = async () => {
    while (next < principals) {
      const principal = `service-${next++}`;
      await unwrap(identity.putPrincipal(principal, ["application"]));
      tokens.push((await unwrap(identity.createToken({ principal }))).token);
    }
  };
  await Promise.all(Array.from({ length: 32 }, createSome));
  return tokens;
}

async function keyholdFences({ locks }: KeyholdClient): Promise<Map<string, number>> {
  const fences = new Map<string, number>();
  for await (const page of pagesOf((next) => locks.list({ prefix: lockPrefix, ...next })))
    for (const { name, holders } of unwrap(page).items)
      for (const { fence } of holders) fences.set(name, fence);
  return fences;
}

export async function startEtcd({ dataDir }: ClusterOptions): Promise<FleetCluster> {
  provideSystems(["etcd"]);
  const directory = dataDir ?? mkdtempSync(join(tmpdir(), "keyhold-fleet-"));
  const system = await startSystem("etcd", { nodes: 3, directory });
  let calls = 0;
  const call = <Value>(what: string, send: (client: EtcdClient) => Promise<Value>) =>
    retried(what, () => {
      const client = new EtcdClient(at(system.urls, calls++ % system.urls.length));
      // The same timeout as that of an attempt of Keyhold's SDK.
      const timeout = setTimeout(() => client.close(), 3_000);
      return send(client).finally(() => {
        clearTimeout(timeout);
        client.close();
      });
    });
  return {
    nodes: system.nodes,
    tokens: [],
    put: (key, value) => call(`put ${key}`, (client) => client.put(key, String(value))),
    fences: async () => {
      const { entries } = await call("list the locks", (client) => client.list(lockPrefix));
      // A lock's keys end with a lease ID, and the oldest one holds it.
      const keys = entries.map((entry) => new Decoded(entry));
      keys.sort((a, b) => b.number(2) - a.number(2));
      return new Map(keys.map((key) => [key.text(1).replace(/\/\w+$/, ""), key.number(2)]));
    },
    metrics: ({ url }) =>
      scrape(
        url,
        {},
        {
          watches: "etcd_debugging_mvcc_watcher_total",
          commitIndex: "etcd_server_proposals_committed_total",
          syncs: "etcd_disk_wal_fsync_duration_seconds_count",
          isLeader: "etcd_server_is_leader",
        },
      ),
    [Symbol.asyncDispose]: async () => {
      await system[Symbol.asyncDispose]();
      if (dataDir === undefined) rmdirSync(directory);
    },
  };
}

function scrape(
  url: string,
  headers: Readonly<Record<string, string>>,
  names: Record<keyof NodeMetrics, string>,
): Promise<NodeMetrics> {
  return retried(`read the metrics of ${url}`, async () => {
    const http = new HttpClient(url, headers);
    const { status, body } = await http
      .send({ method: "GET", path: "/metrics" }, 10_000)
      .finally(() => http.close());
    const values = Object.entries(names).map(([field, name]) => {
      const value = new RegExp(`^${name} (\\S+)$`, "m").exec(body)?.[1];
      if (value === undefined) throw new Error(`the response has status ${status} and no ${name}`);
      return [field, Number(value)];
    });
    return Object.fromEntries(values);
  });
}

/** An overloaded node, or a cluster without a leader, rejects an operator too. */
async function retried<Value>(what: string, attempt: () => Promise<Value>): Promise<Value> {
  const deadlineMs = performance.now() + operatorMsMax;
  for (; ; await delay(100)) {
    try {
      return await attempt();
    } catch (cause) {
      if (performance.now() > deadlineMs) throw new Error(`failed to ${what}: ${cause}`);
    }
  }
}
