import { type ChildProcess, spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { mkdir, mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { fileURLToPath } from "node:url";

const program = fileURLToPath(new URL("../../dist/bin/keyhold.js", import.meta.url));
const shiftedClock = fileURLToPath(new URL("shifted-clock.cjs", import.meta.url));
const startMsMax = 120_000;

export type NodesOptions = {
  readonly nodes: number;
  /** Node i serves the API on basePort + i, and its peers on basePort + 100 + i. */
  readonly basePort: number;
  /** How far the wall clocks start in the past. */
  readonly agoMs: number;
  readonly signal: AbortSignal;
};

export type Nodes = {
  readonly endpoints: readonly string[];
  readonly adminToken: string;
  /** Moves the wall clocks. Once it is 0, they keep the real time. */
  setClocks(agoMs: number): Promise<void>;
  /** Stops the processes and deletes their data. */
  stop(): Promise<void>;
};

/**
 * Starts the built server with authentication, as one process per node, in a temporary directory.
 */
export async function startNodes({ nodes, basePort, agoMs, signal }: NodesOptions): Promise<Nodes> {
  if (!existsSync(program)) throw new Error("Keyhold is not built yet. Run: make build");
  const directory = await mkdtemp(join(tmpdir(), "keyhold-demo-"));
  await mkdir(join(directory, "backups"));
  const plans = Array.from({ length: nodes }, (_, index) => ({
    id: `n${index + 1}`,
    dataDir: join(directory, `n${index + 1}`),
    apiPort: basePort + index + 1,
    peerPort: basePort + index + 101,
  }));
  const url = (port: number) => `http://127.0.0.1:${port}`;
  const shared = {
    ...Object.fromEntries(
      Object.entries(process.env).filter(([name]) => !name.startsWith("KEYHOLD_")),
    ),
    DEMO_AGO_MS: String(agoMs),
    KEYHOLD_AUTH: "required",
    KEYHOLD_INITIAL_CLUSTER: plans
      .map(({ id, peerPort, apiPort }) => `${id}=${url(peerPort)}|${url(apiPort)}`)
      .join(","),
    KEYHOLD_PEER_SECRET: randomBytes(32).toString("hex"),
    KEYHOLD_BACKUP_TO: join(directory, "backups"),
    // Short, so that a backup of the present soon follows the first one, which is a day old.
    KEYHOLD_BACKUP_INTERVAL_MS: "15000",
    KEYHOLD_BACKUP_KEEP: "12",
    KEYHOLD_LOG_FORMAT: "text",
    KEYHOLD_LOG_LEVEL: "error",
  };
  const children = plans.map(({ id, dataDir, apiPort, peerPort }) => {
    const own = { NODE_ID: id, DATA_DIR: dataDir, API_PORT: apiPort, PEER_PORT: peerPort };
    const env = {
      ...shared,
      ...Object.fromEntries(
        Object.entries(own).map(([name, value]) => [`KEYHOLD_${name}`, `${value}`]),
      ),
    };
    // Its own process group shields a node from Ctrl-C, so that only `stop` ends it. It exits by
    // itself if the IPC channel closes.
    return spawn(process.execPath, ["--require", shiftedClock, program, "server"], {
      env,
      stdio: ["ignore", "inherit", "inherit", "ipc"],
      detached: true,
    });
  });
  const stop = async () => {
    await Promise.all(children.map(kill));
    await rm(directory, { recursive: true, force: true });
  };
  try {
    const tokenFiles = plans.map(({ dataDir }) => join(dataDir, "admin-token"));
    const deadline = performance.now() + startMsMax;
    let tokenFile: string | undefined;
    while (tokenFile === undefined) {
      if (children.some(hasExited))
        throw new Error("A node exited during startup. See its message above.");
      if (performance.now() > deadline)
        throw new Error(`The cluster did not start within ${startMsMax / 1000} s.`);
      await delay(50, undefined, { signal });
      tokenFile = tokenFiles.find((file) => existsSync(file));
    }
    return {
      endpoints: plans.map(({ apiPort }) => url(apiPort)),
      adminToken: (await readFile(tokenFile, "utf8")).trim(),
      async setClocks(to) {
        const shifted = children.map(async (child) => {
          child.send({ agoMs: to });
          await once(child, "message", { signal });
        });
        await Promise.all(shifted);
      },
      stop,
    };
  } catch (error) {
    await stop();
    throw error;
  }
}

function hasExited(child: ChildProcess): boolean {
  return child.exitCode !== null || child.signalCode !== null;
}

/** The data is about to be deleted, so a graceful shutdown would only take longer. */
async function kill(child: ChildProcess): Promise<void> {
  if (hasExited(child)) return;
  const exited = once(child, "exit");
  child.kill("SIGKILL");
  await exited;
}
