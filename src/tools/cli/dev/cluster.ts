/**
 * `keyhold dev` supervises a local cluster. As in production, each node has its own process and
 * data directory.
 */

import { setTimeout as delay } from "node:timers/promises";
import { at } from "../../../core/base/assert.ts";
import { defaultEndpoints, resolveConnection } from "../cluster/connection.ts";
import { noContext } from "../cluster/contexts.ts";
import { describeTakenPort, isPortFree } from "../server/ports.ts";
import { CommandError, fail } from "../terminal/command-error.ts";
import { endEchoedLine, say } from "../terminal/messages.ts";
import { paragraph, writeLines } from "../terminal/output.ts";
import { plural, shellWord } from "../terminal/text.ts";
import { adminTokenFileIn, devDataAdvice } from "./data-directory.ts";
import { DevLog } from "./log.ts";
import { DevNode } from "./node.ts";
import { devTrust } from "./trust.ts";

const host = "127.0.0.1";
const readyMsMax = 60_000;
const readyPollMs = 50;
const restartDelayMs = 3000;
/**
 * A node that exits this soon after starting is not restarted, because it would only exit again.
 */
const restartAgeMsMin = 5000;

export type DevOptions = {
  readonly nodes: number;
  readonly auth: boolean;
  readonly dataDir: string;
  /** Node i: API on basePort + i, peers on basePort + 100 + i. */
  readonly basePort: number;
  readonly logLevel: string;
  /** Whether only warnings and errors are shown until the cluster is ready. */
  readonly isQuietStart: boolean;
  readonly isTls: boolean;
};

/** Settles once every node has exited, after a signal or a failed start. */
export async function runDev(options: DevOptions): Promise<void> {
  const plans = planNodes(options);
  const otherData = devDataAdvice(options.dataDir, plans);
  if (otherData !== undefined) fail("usage", otherData);
  for (const port of plans.flatMap((plan) => [plan.apiPort, plan.peerPort])) {
    if (await isPortFree(host, port)) continue;
    fail(
      "failed",
      `${describeTakenPort(port)}. Stop that process, or start a new cluster on other ports with --base-port (now ${options.basePort}) and --data-dir (make run BASE_PORT=8000 DATA=/tmp/keyhold)`,
    );
  }
  const stop = stopSignal();
  const log = new DevLog(options);
  // Only after the checks, so that a rejected command leaves no secret or certificates in the data
  // directory.
  const nodes: DevNode[] = [];
  for (const plan of plans) {
    const { environment, caFile } = await devTrust(plan.id, options);
    nodes.push(
      new DevNode({ ...plan, log, caFile, environment: { ...plan.environment, ...environment } }),
    );
  }
  const started = Date.now();
  let resumeHint = " Run the same command to restart the cluster.";
  try {
    const failure = await untilReady(nodes, stop);
    if (failure !== undefined || stop.aborted) log.endStart({ isReady: false });
    if (failure !== undefined) {
      resumeHint = "";
      // It refers to the log above it, to which the other nodes add while they stop.
      throw new CommandError("failed", `${failure}. See its log above for the cause`).print();
    }
    if (!stop.aborted) {
      const tookMs = Date.now() - started;
      const dataDirs = plans.map(({ dataDir }) => dataDir);
      announce(nodes, {
        ...options,
        tookMs,
        tokenFile: options.auth ? await adminTokenFileIn(dataDirs, stop) : undefined,
      });
      log.endStart({ isReady: true });
      await Promise.all(nodes.map((node) => supervise(node, stop)));
    }
  } finally {
    await Promise.all(nodes.map((node) => node.stop()));
    writeLines(
      paragraph(`All nodes have stopped. Their data is in ${options.dataDir}.${resumeHint}`),
    );
  }
}

function planNodes(options: DevOptions) {
  const local = `${options.isTls ? "https" : "http"}://${host}`;
  const ports = Array.from({ length: options.nodes }, (_, index) => ({
    id: `n${index + 1}`,
    apiPort: options.basePort + index + 1,
    peerPort: options.basePort + 100 + index + 1,
  }));
  const members = ports.map(
    ({ id, apiPort, peerPort }) => `${id}=${local}:${peerPort}|${local}:${apiPort}`,
  );
  return ports.map(({ id, apiPort, peerPort }) => ({
    id,
    dataDir: `${options.dataDir}/${id}`,
    apiPort,
    peerPort,
    apiUrl: `${local}:${apiPort}`,
    peerUrl: `${local}:${peerPort}`,
    environment: {
      KEYHOLD_NODE_ID: id,
      KEYHOLD_DATA_DIR: `${options.dataDir}/${id}`,
      KEYHOLD_API_HOST: host,
      KEYHOLD_API_PORT: String(apiPort),
      KEYHOLD_PEER_HOST: host,
      KEYHOLD_PEER_PORT: String(peerPort),
      KEYHOLD_INITIAL_CLUSTER: members.join(","),
      // The same data may be run with and without `--auth`.
      ...(options.auth || process.env["KEYHOLD_AUTH"] === "required"
        ? { KEYHOLD_AUTH: "required" }
        : { KEYHOLD_TURN_OFF: "authentication" }),
      KEYHOLD_LOG_FORMAT: "text",
      KEYHOLD_LOG_LEVEL: options.logLevel,
    },
  }));
}

/**
 * Aborts at the first SIGINT or SIGTERM. The nodes are in their own process groups, so a Ctrl-C
 * reaches only us.
 */
function stopSignal(): AbortSignal {
  const controller = new AbortController();
  let signals = 0;
  for (const name of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
    process.on(name, () => {
      endEchoedLine(name);
      signals += 1;
      if (signals === 1) controller.abort();
      // The nodes notice that their parent has exited, and stop by themselves.
      else process.exit(1);
    });
  }
  return controller.signal;
}

/** Returns why the cluster did not become ready, or undefined if it did or `stop` aborted. */
async function untilReady(
  nodes: readonly DevNode[],
  stop: AbortSignal,
): Promise<string | undefined> {
  const deadline = Date.now() + readyMsMax;
  for (const node of nodes) {
    while (!stop.aborted && !(await node.isReady())) {
      const exited = nodes.find((other) => other.hasExited);
      if (exited !== undefined)
        return `${exited.id} exited before the cluster was ready (${exited.exitReason})`;
      if (Date.now() > deadline) return `${node.id} was not ready within ${readyMsMax / 1000} s`;
      await delay(readyPollMs);
    }
  }
  return undefined;
}

/** Restarts the node until `stop` aborts, so that a user can kill it and watch it catch up. */
async function supervise(node: DevNode, stop: AbortSignal): Promise<void> {
  while (!stop.aborted) {
    await node.waitForExit(stop);
    if (stop.aborted) return;
    if (node.ageMs < restartAgeMsMin) {
      say(
        `keyhold: ${node.id} exited within ${restartAgeMsMin / 1000} s of starting (${node.exitReason}) and will not be restarted`,
      );
      return;
    }
    writeLines([
      `keyhold: ${node.id} exited (${node.exitReason}); restarting it in ${restartDelayMs / 1000} s`,
    ]);
    await delay(restartDelayMs, undefined, { signal: stop }).catch(() => undefined);
    if (stop.aborted) return;
    node.start();
    writeLines([`keyhold: restarted ${node.id} as process ${node.pid}`]);
  }
}

type Started = DevOptions & { readonly tookMs: number; readonly tokenFile: string | undefined };

function announce(nodes: readonly DevNode[], { dataDir, auth, tookMs, tokenFile }: Started): void {
  const first = at(nodes, 0).apiUrl;
  const last = at(nodes, nodes.length - 1).apiUrl;
  const urls = nodes.map((node) => node.apiUrl);
  const caFile = at(nodes, 0).caFile;
  const token = auth
    ? ` -H "Authorization: Bearer $(cat ${shellWord(tokenFile ?? "TOKEN-FILE")})"`
    : "";
  const curl = `curl${caFile === undefined ? "" : ` --cacert ${shellWord(caFile)}`}${token}`;
  const endpoints = urls.join(",");
  const hasOtherContext = !resolveConnection(
    {},
    { ...process.env, KEYHOLD_ENDPOINTS: endpoints, KEYHOLD_TOKEN: undefined },
  ).ok;
  const settings = [
    `KEYHOLD_ENDPOINTS=${endpoints}`,
    ...(hasOtherContext ? [`KEYHOLD_CONTEXT=${noContext}`] : []),
    ...(caFile === undefined ? [] : [`KEYHOLD_CA_FILE=${shellWord(caFile)}`]),
  ].join(" ");
  const directories = nodes.map((node) => shellWord(`${dataDir}/${node.id}`)).join(" ");
  writeLines(
    [
      "",
      `Keyhold is ready: ${plural(nodes.length, "node")} started in ${(tookMs / 1000).toFixed(1)} s. Data directory: ${dataDir}`,
    ],
    "bold",
  );
  const lines = [
    "",
    ...nodes.map((node) => `  ${node.id}  ${node.apiUrl}  (process ${node.pid})`),
    "",
    `Console: ${first}/ui`,
    "",
    "Write a key, read it back and acquire a lock. Any node accepts any request:",
    "",
    `  ${curl} -X PUT ${first}/v1/config/app/color -H 'content-type: application/json' -d '"green"'`,
    `  ${curl} ${last}/v1/config/app/color`,
    `  ${curl} -X POST ${first}/v1/locks/example/acquire -H 'content-type: application/json' -d '{"ttlMs":30000,"owner":"me"}'`,
    "",
    ...(defaultEndpoints.includes(first) && !hasOtherContext
      ? []
      : [`To point the CLI at this cluster: export ${settings}`, ""]),
    ...(tokenFile === undefined
      ? []
      : [`To use the CLI as the administrator: export KEYHOLD_TOKEN=@${shellWord(tokenFile)}`, ""]),
    ...(auth && tokenFile === undefined
      ? [
          `Replace TOKEN-FILE with the path of your token. If you have lost all administrator tokens, stop the nodes and run: npx keyhold recover ${directories}`,
          "",
        ]
      : []),
    ...(nodes.length < 3
      ? []
      : paragraph(
          `To see a failover, kill a node (kill -9 <process>). The others keep serving, and it restarts after ${restartDelayMs / 1000} s.`,
        )),
    "Press Ctrl-C to stop.",
    "",
  ];
  writeLines(lines);
}
