import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { freePorts } from "../../../kit/ports.ts";

/** In CI, `.ci/packages` installs etcd, so a missing one fails the test. */
export const hasEtcd =
  process.env["CI"] === "true" || spawnSync("etcd", ["--version"]).status === 0;

/** Starts a single etcd member on loopback, and resolves once it is healthy. */
export async function startEtcd(): Promise<AsyncDisposable & { readonly url: string }> {
  const directory = mkdtempSync(join(tmpdir(), "keyhold-etcd-"));
  const [url, peerUrl] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
  const flags = {
    "data-dir": directory,
    "listen-client-urls": url,
    "advertise-client-urls": url,
    "listen-peer-urls": peerUrl,
    "initial-advertise-peer-urls": peerUrl,
    "initial-cluster": `default=${peerUrl}`,
  };
  const child = spawn(
    "etcd",
    Object.entries(flags).map(([name, value]) => `--${name}=${value}`),
    { stdio: ["ignore", "ignore", "pipe"] },
  );
  let log = "";
  child.stderr.on("data", (part) => {
    log = `${log}${part}`.slice(-4_000);
  });
  await once(child, "spawn");
  const exited = once(child, "close");
  while ((await fetch(`${url}/health`).catch(() => undefined))?.ok !== true) {
    if (child.exitCode !== null)
      throw new Error(`etcd exited with code ${child.exitCode}:\n${log}`);
    await setTimeout(50);
  }
  return {
    url,
    async [Symbol.asyncDispose]() {
      child.kill("SIGKILL");
      await exited;
      rmSync(directory, { recursive: true, force: true });
    },
  };
}
