import {
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { clusterVersionSupported } from "../../../src/core/machine/versions.ts";
import type { KeyholdService } from "../../../src/core/service/service.ts";
import {
  adminTokenFile,
  createFirstAdmin,
  readSuppliedToken,
} from "../../../src/server/first-admin.ts";
import { startRealNode } from "../../kit/api/real-node.ts";
import { until } from "../../kit/until.ts";

const folder = mkdtempSync(join(tmpdir(), "keyhold-admin-"));
const folderOf = (name: string) => mkdtempSync(join(folder, name));
afterAll(() => rmSync(folder, { recursive: true }));

async function nodeWithoutAdmin() {
  const real = await startRealNode();
  onTestFinished(() => real.stop());
  await until(() => real.node.status().clusterVersion >= clusterVersionSupported);
  return real;
}

const tokenIn = (dataDir: string) => readFileSync(join(dataDir, adminTokenFile), "utf8").trim();
const timeoutMs = 10_000;

function make(
  dataDir: string,
  nodeId: string,
  service: Pick<KeyholdService, "read" | "execute" | "identify">,
) {
  const logged: object[] = [];
  const logger = { info: (fields: object) => void logged.push(fields) };
  return createFirstAdmin({
    service,
    nodeId,
    dataDir,
    logger,
    signal: new AbortController().signal,
  }).then(() => logged);
}

test("the token is in a private file before it is proposed, and the next start finishes what a crash interrupted", async () => {
  const real = await nodeWithoutAdmin();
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
  await make(dataDir, "n1", real.node);
  expect(tokenIn(dataDir)).toBe(proposed);
  expect(readdirSync(dataDir)).toEqual([adminTokenFile]);
  expect((await real.node.identify(tokenIn(dataDir), { timeoutMs })).ok).toBe(true);
});

test("one of several concurrent nodes wins, and the others delete their tokens", async () => {
  const fresh = await nodeWithoutAdmin();
  const folders = ["a", "b", "c"].map(folderOf);
  await Promise.all(folders.map((dataDir, i) => make(dataDir, `n${i + 1}`, fresh.node)));
  const winners = folders.filter((dataDir) => readdirSync(dataDir).length > 0);
  expect(winners).toHaveLength(1);
  expect((await fresh.node.identify(tokenIn(winners[0] ?? ""), { timeoutMs })).ok).toBe(true);
});

test("no token is created if the cluster has an administrator", async () => {
  const { node } = await nodeWithoutAdmin();
  await make(folderOf("earlier"), "n1", node);
  const dataDir = folderOf("later");
  expect(await make(dataDir, "n1", node)).toEqual([]);
  expect(readdirSync(dataDir)).toEqual([]);
});

const supplied = `khk_first_${"a".repeat(43)}`;

function fileWith(text: string) {
  const path = join(folderOf("secret"), "token");
  writeFileSync(path, text);
  return path;
}

test("a supplied token becomes the first administrator's, and a later one is ignored", async () => {
  const fresh = await nodeWithoutAdmin();
  const dataDir = folderOf("supplied");
  const logged: string[] = [];
  const start = (text: string) =>
    createFirstAdmin({
      suppliedToken: readSuppliedToken({ adminTokenFile: fileWith(text), auth: "required" }),
      service: fresh.node,
      nodeId: "n1",
      dataDir,
      logger: { info: (_, message) => void logged.push(message) },
      signal: new AbortController().signal,
    });
  await Promise.all([start(`\uFEFF${supplied}\r\n`), start(supplied)]);
  expect(logged).toEqual([]);
  const later = `khk_first_${"b".repeat(43)}`;
  await start(later);
  expect(logged).toEqual([expect.stringContaining("KEYHOLD_ADMIN_TOKEN_FILE is not valid")]);
  expect((await fresh.node.identify(supplied, { timeoutMs })).ok).toBe(true);
  expect((await fresh.node.identify(later, { timeoutMs })).error?.kind).toBe("unauthenticated");
  expect(readdirSync(dataDir)).toEqual([]);
});

test("an unusable token file is rejected with the fix, and without its content", () => {
  const read = (adminTokenFile: string, auth: "off" | "required") => () =>
    readSuppliedToken({ adminTokenFile, auth });
  expect(read(fileWith("hunter2"), "required")).toThrow(
    /^KEYHOLD_ADMIN_TOKEN_FILE(?!.*hunter2).*Create one with/,
  );
  expect(read(join(folder, "missing"), "required")).toThrow(/^KEYHOLD_ADMIN_TOKEN_FILE.*ENOENT/);
  expect(read(fileWith(supplied), "off")).toThrow("Set KEYHOLD_AUTH=required");
});
