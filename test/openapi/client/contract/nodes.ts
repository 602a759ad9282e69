import { mkdtemp, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { createClient } from "../../../../openapi/client/index.ts";
import { clusterVersionSupported } from "../../../../src/core/machine/versions.ts";
import { loadSettings } from "../../../../src/node/settings/settings.ts";
import { startNode } from "../../../../src/server/start-node.ts";
import { freePorts } from "../../../kit/ports.ts";
import { until } from "../../../kit/until.ts";
import { parentFolder } from "../test-cluster-clients.ts";

export type Nodes = {
  readonly apiPorts: readonly number[];
  readonly adminToken: string;
  stop(): Promise<void>;
};

const nothing = () => undefined;
const fail = (error: unknown) => {
  throw error;
};
const logger = { debug: nothing, info: nothing, warn: nothing, error: nothing };

/** Starts a cluster in this process that requires tokens, and waits for its newest version. */
export async function startNodes(count: number): Promise<Nodes> {
  const directory = await mkdtemp(join(parentFolder, "keyhold-contract-"));
  const ports = await freePorts(2 * count);
  const [apiPorts, peerPorts] = [ports.slice(0, count), ports.slice(count)];
  const urlOf = (port: number) => `http://127.0.0.1:${port}`;
  const members = apiPorts.map((port, i) => `n${i}=${urlOf(peerPorts[i])}|${urlOf(port)}`);
  const starting = apiPorts.map((apiPort, i) => {
    const flags = {
      ...{ nodeId: `n${i}`, dataDir: join(directory, `n${i}`), apiPort, peerPort: peerPorts[i] },
      // A lone node with these would first listen for former peers, for its long election timeout.
      ...(count > 1 && {
        initialCluster: members.join(","),
        peerSecret: "known-to-all-nodes-of-the-contract-suite",
      }),
      auth: "required",
      mapBytesMax: 512 * 1024 * 1024,
      logSegmentBytes: 1024 * 1024,
      shutdownGraceMs: 500,
      // A busy machine must not cause an election, so only the first leader has a short timeout.
      electionTicks: i === 0 && count > 1 ? 15 : 500,
    };
    const settings = loadSettings({ flags, env: {}, configFile: undefined, readText: () => "" });
    if (!settings.ok) throw new Error(settings.error.message);
    return startNode(settings.value, { logger, onFatal: fail, onRetired: fail });
  });
  const nodes = await Promise.all(starting);

  const tokenIn = (i: number) =>
    readFile(join(directory, `n${i}`, "admin-token"), "utf8").catch(nothing);
  const adminToken = await until("a node has written the first token", async () =>
    (await Promise.all(apiPorts.map((_, i) => tokenIn(i)))).find(Boolean),
  );
  const admin = createClient({
    endpoints: apiPorts.map(urlOf),
    token: adminToken,
    callsOver: "rest",
  });
  await until("the cluster has its newest version", async () => {
    const status = await admin.cluster.status();
    return status.ok && status.value.clusterVersion === clusterVersionSupported;
  });
  if (count > 1)
    await until("n1 leads", async () => (await admin.cluster.transfer({ to: "n1" })).ok);
  admin.close();
  return {
    apiPorts,
    adminToken,
    async stop() {
      await Promise.all(nodes.map((node) => node.stop()));
      await rm(directory, { recursive: true });
    },
  };
}
