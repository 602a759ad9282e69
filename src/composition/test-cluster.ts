/**
 * This file is `keyhold/testing`: a cluster for the unit tests of programs that use Keyhold. It is one real node, in the process of the test,
 * with its data in a folder that goes with it.
 */
import { mkdtemp, rm } from "node:fs/promises";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { loadConfig } from "../config/config.ts";
import { type RunningNode, startNode } from "./start-node.ts";

/** Options of `createTestCluster`. */
export type TestClusterOptions = {
  /** Where the folder for its data is made; default: the system's folder for temporary files. A disk in memory, such as `/dev/shm`, is faster. */
  readonly parentFolder?: string;
  /** Called with each line that the node would log, as JSON. Default: nothing is logged. */
  readonly log?: (line: string) => void;
};

/** A running cluster of one node. */
export type TestCluster = {
  /** For `createClient`: the address of the node, on a free port of the loopback interface. */
  readonly endpoints: readonly string[];
  /** Stops the node and removes its data. Settles when both are gone; a second call does nothing more. */
  readonly stop: () => Promise<void>;
  /** As `stop`. */
  readonly [Symbol.asyncDispose]: () => Promise<void>;
};

const mebibyte = 1024 * 1024;
/** Another process may take a free port before the node has it. */
const portsMax = 10;

/**
 * Starts an empty cluster, and settles when it serves. It is the service itself, and not an imitation: leases end, locks queue, watches resume.
 * So it needs real timers: a test that fakes the clock must leave `setTimeout`, `setInterval`, `setImmediate` and `performance` as they are.
 *
 * @example
 * ```ts
 * const cluster = await createTestCluster();
 * const client = createClient({ endpoints: cluster.endpoints });
 * await client.config.put("shop/theme", "dark");
 * client.close();
 * await cluster.stop();
 * ```
 */
export async function createTestCluster(options: TestClusterOptions = {}): Promise<TestCluster> {
  const folder = await mkdtemp(join(options.parentFolder ?? tmpdir(), "keyhold-test-"));
  let node: RunningNode | undefined;
  let stopped: Promise<void> | undefined;
  const stop = () => {
    stopped ??= Promise.resolve(node?.stop()).finally(() => rm(folder, { recursive: true, force: true }));
    return stopped;
  };
  try {
    node = await startOnFreePort(folder, options);
    // It is answered when there is a leader.
    await (await fetch(`${node.apiUrl}/v1/config?limit=1`)).arrayBuffer();
  } catch (error) {
    await stop();
    throw error;
  }
  return { endpoints: [node.apiUrl], stop, [Symbol.asyncDispose]: stop };
}

async function startOnFreePort(dataDir: string, { log }: TestClusterOptions): Promise<RunningNode> {
  const write = (level: string) => (fields: object, message: string) => log?.(JSON.stringify({ level, ...fields, message }));
  const logger = { debug: write("debug"), info: write("info"), warn: write("warn"), error: write("error") };
  // Nobody can go on with the node, so the test must not.
  const end = (reason: unknown) => {
    setImmediate(() => {
      throw reason;
    });
  };
  for (let tries = 1; ; tries++) {
    // Alone it elects itself at once, whatever its timeout; but it steps down when its disk takes longer than that. No file is larger than a test needs.
    const flags = {
      ...{ dataDir, apiPort: 0, peerPort: await freePort(), tickMs: 10, electionTicks: 200, heartbeatTicks: 1 },
      ...{ mapBytesMax: 512 * mebibyte, logSegmentBytes: mebibyte, shutdownGraceMs: 500 },
    };
    const config = loadConfig({ flags, env: {}, configFile: undefined, readText: () => "" });
    if (!config.ok) throw new Error(config.error.message);
    const host = { logger, onFatal: end, onRetired: ({ message }: { readonly message: string }) => end(new Error(message)) };
    try {
      return await startNode(config.value, host);
    } catch (error) {
      const isTaken = error instanceof Error && "code" in error && error.code === "EADDRINUSE";
      if (!isTaken || tries === portsMax) throw error;
    }
  }
}

/** A port on which nobody listens now. */
async function freePort(): Promise<number> {
  const server = createServer();
  await new Promise<void>((resolve, reject) => {
    server.once("error", reject);
    server.listen(0, "127.0.0.1", resolve);
  });
  const address = server.address();
  await new Promise((resolve) => server.close(resolve));
  return typeof address === "object" && address !== null ? address.port : 0;
}
