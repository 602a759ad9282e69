import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { callerSinceVersion } from "../../src/machine/versions.ts";
import { adminTokenFile, createFirstAdmin } from "../../src/server/first-admin.ts";
import type { KeyholdService } from "../../src/service/service.ts";
import { until } from "../api/harness.ts";
import { type RealNode, startRealNode } from "../api/real-node.ts";

let real: RealNode;
const folder = mkdtempSync(join(tmpdir(), "keyhold-admin-"));
const folderOf = (name: string) => mkdtempSync(join(folder, name));
beforeAll(async () => {
  real = await startRealNode();
  await until(() => real.node.status().clusterVersion >= callerSinceVersion);
});
afterAll(async () => {
  await real.stop();
  rmSync(folder, { recursive: true });
});

const tokenIn = (dataDir: string) => readFileSync(join(dataDir, adminTokenFile), "utf8").trim();
const timeoutMs = 10_000;

function make(dataDir: string, nodeId: string, service: Pick<KeyholdService, "read" | "execute" | "identify"> = real.node) {
  const logged: object[] = [];
  const logger = { info: (fields: object) => void logged.push(fields) };
  return createFirstAdmin({ service, nodeId, dataDir, logger, signal: new AbortController().signal }).then(() => logged);
}

test("the token is in a private file before it is proposed, and the next start finishes what a crash interrupted", async () => {
  const dataDir = folderOf("crash");
  const crash = new Error("crash");
  let proposed: string | undefined;
  // Stops after the proposal is sent and before its result arrives, so the outcome is unknown.
  const dying: Pick<KeyholdService, "read" | "execute" | "identify"> = {
    read: (query, options) => real.node.read(query, options),
    identify: (token, options) => real.node.identify(token, options),
    execute: async (command, options) => {
      const [name = ""] = readdirSync(dataDir);
      proposed = readFileSync(join(dataDir, name), "utf8").trim();
      expect(statSync(join(dataDir, name)).mode & 0o777).toBe(0o600);
      await real.node.execute(command, options);
      throw crash;
    },
  };
  await expect(make(dataDir, "n1", dying)).rejects.toBe(crash);
  expect(existsSync(join(dataDir, adminTokenFile))).toBe(false);
  await make(dataDir, "n1");
  expect(tokenIn(dataDir)).toBe(proposed);
  expect(readdirSync(dataDir)).toEqual([adminTokenFile]);
  expect((await real.node.identify(tokenIn(dataDir), { timeoutMs })).ok).toBe(true);
});

test("one of several concurrent nodes wins, and the others delete their tokens", async () => {
  const fresh = await startRealNode();
  await until(() => fresh.node.status().clusterVersion >= callerSinceVersion);
  const folders = ["a", "b", "c"].map(folderOf);
  await Promise.all(folders.map((dataDir, i) => make(dataDir, `n${i + 1}`, fresh.node)));
  const winners = folders.filter((dataDir) => readdirSync(dataDir).length > 0);
  expect(winners).toHaveLength(1);
  expect((await fresh.node.identify(tokenIn(winners[0] ?? ""), { timeoutMs })).ok).toBe(true);
  await fresh.stop();
});

test("no token is created if the cluster has an administrator", async () => {
  const dataDir = folderOf("later");
  expect(await make(dataDir, "n1")).toEqual([]);
  expect(readdirSync(dataDir)).toEqual([]);
});
