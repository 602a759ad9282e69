import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";

/** A running server; `path` is its socket. */
export type RedisServer = AsyncDisposable & { readonly path: string };

/**
 * Starts a redis-server without persistence, on a socket in a temporary directory and, unless
 * `port` is 0, on 127.0.0.1. Resolves when it accepts connections. Rejects if it is not installed
 * or exits at once.
 */
export async function startRedisServer({
  port = 0,
  settings: extra = [] as readonly string[],
} = {}): Promise<RedisServer> {
  const directory = mkdtempSync(join(tmpdir(), "keyhold-redis-"));
  const path = join(directory, "redis.sock");
  const settings = [
    "--port",
    String(port),
    "--bind",
    "127.0.0.1",
    "--unixsocket",
    path,
    "--save",
    "",
    "--appendonly",
    "no",
    "--dir",
    directory,
  ];
  const child = spawn("redis-server", [...settings, ...extra], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  const ended = once(child, "close");
  const ready = (async () => {
    for await (const line of createInterface({ input: child.stdout }))
      if (/ready to accept connections/i.test(line)) return;
    throw new Error("redis-server ended before it was ready");
  })();
  await Promise.race([
    ready,
    once(child, "error").then(([error]) => Promise.reject(error as Error)),
  ]);
  // Later output is not needed, but must be drained.
  child.stdout.resume();
  return {
    path,
    async [Symbol.asyncDispose]() {
      child.kill();
      await ended;
      rmSync(directory, { recursive: true, force: true });
    },
  };
}

/** Whether it can be started. Missing only outside of CI, where `.ci/packages` installs it. */
export const hasRedisServer = process.env["CI"] === "true" || isInstalled();

function isInstalled(): boolean {
  try {
    execFileSync("redis-server", ["--version"], { stdio: "ignore" });
    return true;
  } catch {
    return false;
  }
}
