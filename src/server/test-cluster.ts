/**
 * `keyhold/testing`: a cluster for the tests of programs that use Keyhold. It is one real node in
 * the test's own process, with a temporary data directory. Installed packages reach it through
 * `deploy/testing.cjs`.
 */

import { mkdtemp, rm } from "node:fs/promises";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { loadSettings } from "../node/settings/settings.ts";
import { requestText } from "../node/system/http-client.ts";
import { nodeVersionError } from "../node/system/node-version.ts";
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

/** The record of a run, as `jobs.get` returns it. */
export type TestJobRun = {
  readonly tick: number;
  readonly attempt: number;
  /** It is still `running` only if an outage has kept the runner from recording the end. */
  readonly outcome: "running" | "succeeded" | "failed" | "timedOut" | "interrupted";
  /** Why the run did not succeed. */
  readonly error: string | null;
  readonly owner: string | null;
  readonly fence: number;
  readonly startedAt: string;
  readonly endedAt: string | null;
  readonly timeLimitMs: number | null;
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
  /**
   * Gives a job an extra tick at the current time, and resolves with the record of its first
   * attempt once that has ended, also if it failed. The tick waits for a run in progress. Rejects
   * unless a client of this cluster, in this process, has called `jobs.schedule` for the job.
   */
  readonly runJob: (name: string) => Promise<TestJobRun>;
  /**
   * Starts an outage: the node stops and keeps its data. Calls fail when their timeout has passed,
   * and a hold is lost if the outage outlasts its TTL. Does nothing if the node is down.
   */
  readonly takeDown: () => Promise<void>;
  /**
   * Ends an outage: the node starts on the same URL, with its keys, locks and jobs. Resolves when it
   * accepts requests. Clients reconnect by themselves. Does nothing if the node is up.
   */
  readonly bringUp: () => Promise<void>;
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
  const tooOld = nodeVersionError();
  if (tooOld !== undefined) throw new Error(tooOld);

  const directory = await mkdtemp(join(options.parentFolder ?? tmpdir(), "keyhold-test-"));
  let node: RunningNode | undefined;
  let apiUrl = "";
  const down = async () => {
    const running = node;
    node = undefined;
    await running?.stop();
  };
  const up = async () => {
    node ??= await startOnFreePort(directory, Number(apiUrl.split(":")[2] ?? 0), options);
    apiUrl = node.apiUrl;
    // The response comes once the node is the leader.
    await requestText({ url: `${apiUrl}/v1/config?limit=1`, ...limits });
  };

  // A test that timed out may call `stop` while the node is starting, so changes run one by one.
  let lastChange: Promise<unknown> = Promise.resolve();
  const change = (step: () => Promise<void>) => {
    const changed = lastChange.then(step);
    lastChange = changed.catch(() => undefined);
    return changed;
  };
  let stopped: Promise<void> | undefined;
  const stop = () => {
    stopped ??= change(down).finally(() => rm(directory, { recursive: true, force: true }));
    return stopped;
  };
  try {
    await up();
  } catch (error) {
    await stop();
    throw error;
  }

  // Created now, so that the SDK registers every hold and schedule on this cluster.
  const holds = registryOf<Hold>("keyhold.testing.holds");
  const schedules = registryOf<Schedule>("keyhold.testing.schedules");
  const checkUp = (action: string) => {
    if (node === undefined) throw new Error(`Cannot ${action}: the test cluster is down.`);
  };
  let lastTick = 0;
  return {
    endpoints: [apiUrl],
    async breakLock(name, { reason } = {}) {
      checkUp(`break the lock ${name}`);
      await breakLock({ apiUrl, holds }, name, reason);
    },
    async runJob(name) {
      checkUp(`run the job ${name}`);
      lastTick = Math.max(lastTick + 1, Date.now());
      return runJob({ apiUrl, schedules }, name, lastTick);
    },
    takeDown: () => change(down),
    async bringUp() {
      if (stopped !== undefined)
        throw new Error("Cannot bring the test cluster up: stop() has deleted its data.");
      await change(up);
    },
    stop,
    [Symbol.asyncDispose]: stop,
  };
}

/** What this module uses of the SDK's holds. */
type Hold = { readonly storeId: string; readonly leaseId: string; verify(): Promise<unknown> };

/** What the SDK registers for each call of `jobs.schedule`. */
type Schedule = {
  readonly name: string;
  readonly endpoints: readonly string[];
  addTick(tick: number): Promise<void>;
};

/** The SDK keeps its objects in such a set, if it exists. `deploy/testing.cjs` shares it with Jest. */
function registryOf<Entry>(name: string): Set<Entry> {
  const key = Symbol.for(name);
  const globals = globalThis as { [key: symbol]: Set<Entry> | undefined };
  const entries = globals[key] ?? new Set();
  globals[key] = entries;
  return entries;
}

async function runJob(
  { apiUrl, schedules }: { readonly apiUrl: string; readonly schedules: ReadonlySet<Schedule> },
  name: string,
  tick: number,
): Promise<TestJobRun> {
  const failure = (why: string) => new Error(`Cannot run the job ${name}: ${why}.`);
  const replicas = [...schedules].filter(
    (schedule) => schedule.name === name && schedule.endpoints.includes(apiUrl),
  );
  if (replicas.length === 0)
    throw failure(`no client of ${apiUrl} in this process has scheduled it with jobs.schedule`);

  // They compete for the tick, as for any other.
  await Promise.all(replicas.map((schedule) => schedule.addTick(tick)));
  const url = `${apiUrl}/v1/jobs/-?${new URLSearchParams({ name })}`;
  const { text } = await requestText({ url, ...limits });
  const { runs = [] } = JSON.parse(text) as { runs?: readonly TestJobRun[] };
  const run = runs.findLast((each) => each.tick === tick);
  if (run === undefined) throw failure("its schedule has stopped, or has skipped the tick");
  return run;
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

/** Finds a free peer port. With an `apiPort` of 0, the system picks that one too. */
async function startOnFreePort(
  dataDir: string,
  apiPort: number,
  { log }: TestClusterOptions,
): Promise<RunningNode> {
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
      apiPort,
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
