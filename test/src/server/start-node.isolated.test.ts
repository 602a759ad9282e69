import fs from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { createServer, type Server } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { assert, at } from "../../../src/core/base/assert.ts";
import { loadSettings, type NodeSettings } from "../../../src/node/settings/settings.ts";
import type { RunningNode } from "../../../src/server/host.ts";
import { startNode } from "../../../src/server/start-node.ts";
import { canTrace, intercept, systemError } from "../../kit/file-calls.ts";
import { freePorts } from "../../kit/ports.ts";
import { memoryDirectory } from "../../kit/temporary-directory.ts";

const silent = {
  debug: () => undefined,
  info: () => undefined,
  warn: () => undefined,
  error: () => undefined,
};
const fail = (error: unknown) => {
  throw error;
};
const host = { logger: silent, onFatal: fail, onRetired: fail };

function settingsOf(flags: Readonly<Record<string, unknown>>): NodeSettings {
  const config = loadSettings({ flags, env: {}, configFile: undefined, readText: () => "" });
  if (!config.ok) throw new Error(config.error.message);
  return config.value;
}

test("a start that is aborted at any step releases its ports and its data directory", async () => {
  const dataDir = await mkdtemp(join(tmpdir(), "keyhold-start-"));
  const peerPort = at(await freePorts(1), 0);
  const config = settingsOf({
    dataDir,
    peerPort,
    apiPort: 0,
    tickMs: 5,
    mapBytesMax: 512 * 1024 * 1024,
  });
  try {
    for (let checks = 0; ; checks++) {
      assert(checks < 20, "a start does not look at its signal that often");
      const { signal, looked } = abortedAfter(checks);
      const started = await startNode(config, { ...host, signal }).catch((error: unknown) => error);
      if (looked() <= checks) {
        // It was never aborted, so every check of the signal has been tried: one for each step, and
        // one while waiting for peers.
        assert(!(started instanceof Error), String(started));
        await (started as RunningNode).stop();
        expect(checks).toBeGreaterThanOrEqual(4);
        return;
      }
      expect(started).toBe("stop");
    }
  } finally {
    await rm(dataDir, { recursive: true });
  }
}, 60_000);

/** A server on a port that the system will not assign to another process after it closes. */
async function listening(): Promise<{ readonly server: Server; readonly port: number }> {
  const server = createServer();
  const port = at(await freePorts(1), 0);
  await new Promise<void>((ready) => void server.listen(port, "127.0.0.1", ready));
  return { server, port };
}

/** A signal that reports an abort after it has been checked `checks` times. */
function abortedAfter(checks: number): {
  readonly signal: AbortSignal;
  readonly looked: () => number;
} {
  const controller = new AbortController();
  const { signal } = controller;
  let count = 0;
  const look = () => {
    count++;
    if (count > checks) controller.abort("stop");
  };
  const isAborted = Object.getOwnPropertyDescriptor(AbortSignal.prototype, "aborted")?.get;
  Object.defineProperty(signal, "aborted", {
    get: () => {
      look();
      return isAborted?.call(signal);
    },
  });
  return { signal, looked: () => count };
}

test("a node whose peer port is taken releases its data directory, and starts once the port is free", async () => {
  const dataDir = await mkdtemp(join(tmpdir(), "keyhold-start-"));
  const { server: taken, port: peerPort } = await listening();
  const config = settingsOf({
    dataDir,
    peerPort,
    apiPort: 0,
    tickMs: 5,
    mapBytesMax: 512 * 1024 * 1024,
  });
  try {
    await expect(startNode(config, host)).rejects.toThrow(String(peerPort));
    await new Promise((closed) => taken.close(closed));
    const node = await startNode(config, host);
    try {
      await expect
        .poll(async () => (await fetch(`${node.apiUrl}/readyz`)).status, {
          timeout: 20_000,
          interval: 50,
        })
        .toBe(200);
    } finally {
      await node.stop();
    }
  } finally {
    await rm(dataDir, { recursive: true });
  }
}, 60_000);

test.runIf(canTrace)(
  "a disk error at the start names its file and its remedy, and costs no data",
  async () => {
    const dataDir = memoryDirectory();
    const peerPort = at(await freePorts(1), 0);
    const config = settingsOf({ dataDir, peerPort, apiPort: 0, tickMs: 5, mapBytesMax: 2 ** 29 });
    await (await startNode(config, host)).stop();
    for (const name of [
      "IDENTITY",
      "HIGH-WATER",
      "DAMAGED",
      "state-00000001/log/",
      "state-00000001/data.mdb",
    ]) {
      const restores = ["readSync", "readFileSync"].map((call) =>
        intercept(fs, call, (real, file, ...rest) => {
          const path = typeof file === "number" ? fs.readlinkSync(`/proc/self/fd/${file}`) : file;
          if (!String(path).startsWith(join(dataDir, name))) return real(file, ...rest);
          throw Object.assign(systemError("EIO"), { errno: -5 });
        }),
      );
      await expect(startNode(config, host)).rejects.toMatchObject({
        code: "diskError",
        message: expect.stringMatching(`${join(dataDir, name)}.*only node.*restore a backup`),
      });
      for (const restore of restores) restore();
    }
    await (await startNode(config, host)).stop();
    expect(fs.readdirSync(dataDir).filter((name) => /^(state|damaged)/.test(name))).toEqual([
      "state-00000001",
    ]);
  },
);

test.runIf(canTrace).each([
  ["PROBE", "PROBE"],
  ["IDENTITY.new", "IDENTITY"],
  ["", ""],
])("a failed sync of %j in the data directory is a disk error of %j", async (failing, named) => {
  const dataDir = memoryDirectory();
  const peerPort = at(await freePorts(1), 0);
  intercept(fs, "fsyncSync", (real, fd) => {
    if (fs.readlinkSync(`/proc/self/fd/${fd}`) !== join(dataDir, failing)) return real(fd);
    throw Object.assign(systemError("EIO"), { errno: -5 });
  });
  const config = settingsOf({ dataDir, peerPort, apiPort: 0, tickMs: 5, mapBytesMax: 2 ** 29 });
  await expect(startNode(config, host)).rejects.toMatchObject({
    code: "diskError",
    message: expect.stringContaining(`${join(dataDir, named)} (`),
  });
});
