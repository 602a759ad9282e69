/**
 * `keyhold/testing`: a cluster for the tests of programs that use Keyhold. It is one real node in
 * the test's own process, with a temporary data directory. Installed packages reach it through
 * `deploy/testing.cjs`.
 */

import { mkdtemp, rm } from "node:fs/promises";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { loadSettings } from "../settings/settings.ts";
import { requestText } from "../system/http-client.ts";
import type { RunningNode } from "./host.ts";
import { startNode } from "./start-node.ts";

const limits = { timeoutMs: 300_000, bytesMax: 16 * 1024 * 1024 };

/** Options of `createTestCluster`. */
export type TestClusterOptions = {
  /**
   * Where to create the data directory. Default: the system's temporary directory. A RAM disk, such
   * as `/dev/shm`, is faster.
   */
  readonly parentFolder?: string;
  /** Receives each log line of the node, as JSON. Default: nothing is logged. */
  readonly log?: (line: string) => void;
};

/** A running single-node cluster. */
export type TestCluster = {
  /** The node's URL, on a free loopback port. Pass it to `createClient`. */
  readonly endpoints: readonly string[];
  /**
   * Makes every holder of a lock, or the leader of an election, lose it. When this resolves, the
   * holds in this process have ended and their signals have aborted. A holder in another process
   * notices at its next renewal. Rejects if the lock is not held.
   */
  readonly breakLock: (name: string, options?: { readonly reason?: string }) => Promise<void>;
  /** Stops the node and deletes its data directory. It is safe to call twice. */
  readonly stop: () => Promise<void>;
  /** Calls `stop`, for `await using`. */
  readonly [Symbol.asyncDispose]: () => Promise<void>;
};

const mebibyte = 1024 * 1024;
/** Another process may take a free port before the node has it. */
const portAttemptsMax = 10;

/**
 * Starts an empty cluster, and resolves when it accepts requests. It is the real server, not a
 * mock: leases expire, locks queue and watches resume. It needs real timers, so a test must not
 * fake `setTimeout`, `setInterval`, `setImmediate` or `performance`.
 *
 * @example
 * ```ts
 * const cluster = await createTestCluster();
 * const client = createClient({ endpoints: cluster.endpoints });
 * await unwrap(client.config.put("shop/theme", "dark"));
 * client.close();
 * await cluster.stop();
 * ```
 */
export async function createTestCluster(options: TestClusterOptions = {}): Promise<TestCluster> {
  const directory = await mkdtemp(join(options.parentFolder ?? tmpdir(), "keyhold-test-"));
  let node: RunningNode | undefined;
  let stopped: Promise<void> | undefined;
  const stop = () => {
    stopped ??= Promise.resolve(node?.stop()).finally(() =>
      rm(directory, { recursive: true, force: true }),
    );
    return stopped;
  };
  try {
    node = await startOnFreePort(directory, options);
    // The response comes once the node is the leader.
    await requestText({ url: `${node.apiUrl}/v1/config?limit=1`, ...limits });
  } catch (error) {
    await stop();
    throw error;
  }
  const { apiUrl } = node;
  // Created now, so that the SDK registers every hold on this cluster.
  const holds = holdsOfProcess();
  return {
    endpoints: [apiUrl],
    breakLock: (name, { reason } = {}) => breakLock({ apiUrl, holds }, name, reason),
    stop,
    [Symbol.asyncDispose]: stop,
  };
}

/** What this module uses of the SDK's holds. */
type Hold = { readonly storeId: string; readonly leaseId: string; verify(): Promise<unknown> };

/** The SDK keeps its holds in this set, if it exists. `deploy/testing.cjs` shares it with Jest. */
function holdsOfProcess(): Set<Hold> {
  const key = Symbol.for("keyhold.testing.holds");
  const globals = globalThis as { [key: symbol]: Set<Hold> | undefined };
  const holds = globals[key] ?? new Set();
  globals[key] = holds;
  return holds;
}

async function breakLock(
  { apiUrl, holds }: { readonly apiUrl: string; readonly holds: ReadonlySet<Hold> },
  name: string,
  reason: string | undefined,
): Promise<void> {
  const send = async (method: string, path: string, query: object = {}) => {
    const search = new URLSearchParams({ name, ...query });
    const url = `${apiUrl}/v1/locks/-${path}?${search}`;
    const { status, headers, text } = await requestText({ url, method, ...limits });
    const body = JSON.parse(text) as { detail?: string; holders?: { leaseId: string }[] };
    if (status >= 300) throw new Error(`Cannot break the lock ${name}: ${body.detail}`);
    return { holders: body.holders ?? [], position: headers["keyhold-position"]?.toString() };
  };
  const { holders, position } = await send("GET", "");
  if (holders.length === 0) throw new Error(`Cannot break the lock ${name}: it is not held.`);

  // Each request ends the oldest hold, so a waiter that is granted the lock meanwhile keeps it.
  for (const _ of holders) await send("DELETE", "/holder", reason === undefined ? {} : { reason });
  const broken = [...holds].filter(
    ({ storeId, leaseId }) =>
      position?.startsWith(`${storeId}.`) && holders.some((holder) => holder.leaseId === leaseId),
  );
  await Promise.all(broken.map((hold) => hold.verify()));
}

async function startOnFreePort(dataDir: string, { log }: TestClusterOptions): Promise<RunningNode> {
  const write = (level: string) => (fields: object, message: string) =>
    log?.(JSON.stringify({ level, ...fields, message }));
  const logger = {
    debug: write("debug"),
    info: write("info"),
    warn: write("warn"),
    error: write("error"),
  };
  // The node cannot continue, so fail the test with an uncaught exception.
  const crash = (reason: unknown) => {
    setImmediate(() => {
      throw reason;
    });
  };
  for (let tries = 1; ; tries++) {
    // A single node elects itself immediately. The long election timeout keeps a slow disk from
    // making it step down.
    const flags = {
      dataDir,
      apiPort: 0,
      peerPort: await freePort(),
      tickMs: 10,
      electionTicks: 200,
      heartbeatTicks: 1,
      mapBytesMax: 512 * mebibyte,
      logSegmentBytes: mebibyte,
      shutdownGraceMs: 500,
    };
    const settings = loadSettings({ flags, env: {}, configFile: undefined, readText: () => "" });
    if (!settings.ok) throw new Error(settings.error.message);
    const host = {
      logger,
      onFatal: crash,
      onRetired: ({ message }: { readonly message: string }) => crash(new Error(message)),
    };
    try {
      return await startNode(settings.value, host);
    } catch (error) {
      const isTaken = error instanceof Error && "code" in error && error.code === "EADDRINUSE";
      if (!isTaken || tries === portAttemptsMax) throw error;
    }
  }
}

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
