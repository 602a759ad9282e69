import { onTestFinished } from "vitest";
import { loadSettings } from "../../src/node/settings/settings.ts";
import { startNode } from "../../src/server/start-node.ts";
import { freePorts } from "../kit/ports.ts";
import { memoryDirectory } from "../kit/temporary-directory.ts";

export type ExampleNode = {
  readonly url: string;
  readonly port: number;
  /** Stops the node gracefully, as SIGTERM does, and starts it again on the same data and port. */
  restart(): Promise<void>;
};

/** Starts a node with the default settings in this process. It runs until the test ends. */
export async function startExampleNode({ etcdApi = false } = {}): Promise<ExampleNode> {
  const [port = 0, peerPort] = await freePorts(2);
  const flags = { dataDir: memoryDirectory(), apiPort: port, peerPort, etcdApi };
  const config = loadSettings({ flags, env: {}, configFile: undefined, readText: () => "" });
  if (!config.ok) throw new Error(config.error.message);

  const ignore = () => undefined;
  const end = (reason: unknown) => {
    throw reason;
  };
  const logger = { debug: ignore, info: ignore, warn: ignore, error: ignore };
  const start = async () => {
    const started = await startNode(config.value, { logger, onFatal: end, onRetired: end });
    // The response comes once the node is the leader.
    await (await fetch(`${started.apiUrl}/v1/config?limit=1`)).arrayBuffer();
    return started;
  };

  let node = await start();
  onTestFinished(async () => void (await node.stop()));
  return {
    url: node.apiUrl,
    port,
    async restart() {
      await node.stop();
      node = await start();
    },
  };
}
