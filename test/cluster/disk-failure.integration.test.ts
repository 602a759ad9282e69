/**
 * When its disk fails under load, a node must always exit with the same clear message, and must
 * have every acknowledged write after a restart.
 */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { freePorts } from "../kit/ports.ts";
import { temporaryDirectory } from "../kit/temporary-directory.ts";
import { keyholdMain, TestNode } from "../kit/test-node.ts";
import { newStore, snapshotOf } from "../src/node/backup/saved-store.ts";
import { call, RotatingCaller } from "./rest.ts";

test.each([1, 2, 3])(
  "a file that cannot grow stops the node with one clear last line, and loses nothing (run %d)",
  async () => {
    const directory = mkdtempSync(join(tmpdir(), "keyhold-test-"));
    const [apiPort = 0, peerPort = 0] = await freePorts(2);
    const apiUrl = `http://127.0.0.1:${apiPort}`;
    const dataDir = join(directory, "n1");
    const environment = {
      KEYHOLD_NODE_ID: "n1",
      KEYHOLD_DATA_DIR: dataDir,
      KEYHOLD_API_PORT: String(apiPort),
      KEYHOLD_PEER_PORT: String(peerPort),
      KEYHOLD_INITIAL_CLUSTER: `n1=http://127.0.0.1:${peerPort}|${apiUrl}`,
    };
    // Limits every file to 3 MiB, so that a write fails as on a full disk.
    const limited = spawn(
      "bash",
      ["-c", `ulimit -f 3072; exec "$0" "$@"`, process.execPath, keyholdMain, "server"],
      {
        env: { ...process.env, ...environment },
        stdio: ["ignore", "ignore", "pipe"],
      },
    );
    const restarted = new TestNode({ id: "n1", apiUrl, dataDir, environment });
    onTestFinished(async () => {
      limited.kill("SIGKILL");
      await restarted.kill();
      rmSync(directory, { recursive: true, force: true });
    });
    let stderr = "";
    limited.stderr.on("data", (chunk: Buffer) => {
      stderr += chunk.toString();
    });
    const closed = once(limited, "close");

    let acknowledged = 0;
    const caller = new RotatingCaller([apiUrl], 0);
    const write = (index: number) => ({
      method: "PUT" as const,
      path: `/v1/config/k/${index}`,
      json: "x".repeat(20_000),
    });
    await caller.repeat(write(0));
    while (limited.exitCode === null && limited.signalCode === null) {
      if ((await call(apiUrl, write(acknowledged + 1))) === undefined) break;
      acknowledged += 1;
    }
    const [code] = await closed;
    expect(code).toBe(73);
    expect(stderr.trim().split("\n").at(-1)).toMatch(
      /^keyhold: stopping: writing to .*n1 failed: .* cannot grow beyond/,
    );
    expect(acknowledged).toBeGreaterThan(10);

    restarted.start();
    await restarted.untilReady();
    // Page size is limited by the bytes scanned, including values, so follow the cursor.
    let found = 0;
    for (let cursor: unknown = ""; typeof cursor === "string";) {
      const list = await call(apiUrl, {
        path: `/v1/config?prefix=k/&keysOnly=true&limit=1000${cursor}`,
      });
      if (list === undefined) throw new Error("the node does not answer");
      found += (list.body["items"] as readonly unknown[]).length;
      const next = list.body["cursor"];
      cursor = typeof next === "string" ? `&cursor=${encodeURIComponent(next)}` : null;
    }
    expect(found).toBeGreaterThan(acknowledged);
  },
  60_000,
);

test("a full disk during a restore exits with 73, so that a supervisor tries again", async () => {
  const directory = temporaryDirectory();
  const [apiPort, peerPort] = await freePorts(2);
  writeFileSync(join(directory, "snapshot"), snapshotOf(newStore()).join(""));
  const flags = [
    "--data-dir",
    "data",
    "--api-port",
    `${apiPort}`,
    "--peer-port",
    `${peerPort}`,
    "--restore-from",
    "snapshot",
  ];
  const command = [
    "-c",
    `ulimit -f 16; exec "$0" "$@"`,
    process.execPath,
    keyholdMain,
    "server",
    ...flags,
  ];
  const { status, stderr } = spawnSync("bash", command, {
    cwd: directory,
    encoding: "utf8",
    timeout: 60_000,
  });
  expect([status, stderr]).toEqual([
    73,
    expect.stringContaining("cannot build the restored store"),
  ]);
});
