/** Times the README's quick start: a fresh clone, `make run`, and the first lock. */
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { secondsOfChildren } from "../cluster/cpu-time.ts";
import { freeBasePort } from "../cluster/ports.ts";
import { call } from "../cluster/rest.ts";
import { projectRoot } from "../cluster/test-node.ts";
import { until } from "../cluster/until.ts";

const readyMsMax = 600_000;

/** Clones the committed state of this checkout, runs it and prints the seconds until a lock was held. */
export async function runFirstLock(options: { readonly json?: boolean }): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), "keyhold-fresh-"));
  const basePort = await freeBasePort(3);
  const startedMs = performance.now();
  execFileSync("git", ["clone", "--quiet", projectRoot(), folder]);
  const make = spawn("make", ["run", `BASE_PORT=${basePort}`], {
    cwd: folder,
    stdio: ["ignore", "ignore", "pipe"],
    detached: true,
  });
  let errors = "";
  make.stderr?.on("data", (chunk: Buffer) => {
    errors = (errors + chunk.toString()).slice(-2000);
  });
  let seconds = Number.NaN;
  try {
    await until("the first lock is held", readyMsMax, async () => {
      if (make.exitCode !== null) throw new Error(`make run ended with ${make.exitCode}: ${errors}`);
      const acquire = { method: "POST" as const, path: "/v1/locks/nightly/acquire", json: { ttlMs: 300_000 }, timeoutMs: 1000 };
      const reply = await call(`http://127.0.0.1:${basePort + 1}`, acquire);
      return reply?.status === 200 ? true : undefined;
    });
    seconds = Math.round((performance.now() - startedMs) / 100) / 10;
  } finally {
    await stopGroup(make);
    rmSync(folder, { recursive: true, force: true });
  }
  const report = { command: "first-lock", seconds, processorSeconds: Math.round(secondsOfChildren()) };
  process.stdout.write(
    options.json === true
      ? `${JSON.stringify(report)}\n`
      : `${seconds} s from nothing to the first lock, with ${report.processorSeconds} s of processor time\n`,
  );
}

/** Sends Ctrl-C like a terminal, to make's whole process group. */
async function stopGroup(make: ChildProcess): Promise<void> {
  if (make.pid === undefined || make.exitCode !== null) return;
  const ended = once(make, "exit");
  process.kill(-make.pid, "SIGINT");
  await ended;
}
