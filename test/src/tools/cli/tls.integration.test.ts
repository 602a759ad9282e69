import { X509Certificate } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { loadSettings } from "../../../../src/node/settings/settings.ts";
import { endAll, keyhold as run, startDev } from "./command.ts";

const directory = mkdtempSync(join(tmpdir(), "keyhold-tls-"));
const ca = join(directory, "data", "certs", "ca.crt");
let dev: readonly string[] = [];
let env: Record<string, string> = {};

beforeAll(async () => {
  const node = await startDev(1, ["--tls", "--data-dir", join(directory, "data")]);
  dev = ["dev", "--one", "--data-dir", join(directory, "data")];
  dev = [...dev, "--base-port", String(Number(new URL(node.endpoints).port) - 1)];
  env = { KEYHOLD_ENDPOINTS: node.endpoints, XDG_CONFIG_HOME: directory, NO_COLOR: "1" };
  expect(node.stdout).toContain(
    `export KEYHOLD_ENDPOINTS=${env["KEYHOLD_ENDPOINTS"]} KEYHOLD_CA_FILE=${ca}`,
  );
}, 90_000);

afterAll(async () => {
  await endAll();
  rmSync(directory, { recursive: true });
});

const keyhold = (args: readonly string[], more: Readonly<Record<string, string>> = {}) =>
  run(args, { env: { ...env, ...more }, cwd: directory });

test("the CLI trusts only the CA from a flag, a variable or a context", async () => {
  const unknown = await keyhold(["get", "a", "--timeout", "500ms"]);
  expect([unknown.status, unknown.stderr]).toEqual([5, expect.stringContaining("--ca")]);
  expect(await keyhold(["--ca", ca, "put", "a", "b"])).toMatchObject({ status: 0 });
  expect(await keyhold(["get", "a"], { KEYHOLD_CA_FILE: ca })).toMatchObject({ stdout: "b\n" });
  await keyhold([
    "context",
    "set",
    "lab",
    env["KEYHOLD_ENDPOINTS"] ?? "",
    "--ca",
    "data/certs/ca.crt",
  ]);
  expect(
    await keyhold(["get", "a", "--context", "lab"], { KEYHOLD_CA_FILE: "not-there" }),
  ).toMatchObject({ stdout: "b\n" });
  expect(await keyhold(["get", "a", "--ca", "not-there"])).toMatchObject({
    status: 2,
    stderr: expect.stringContaining("not-there"),
  });
});

test("a snapshot is downloaded over TLS, and doctor reports the certificate's expiry", async () => {
  expect(await keyhold(["snapshot", "save", "all.keyhold", "--ca", ca])).toMatchObject({
    status: 0,
  });
  const { stdout } = await keyhold(["status", "-o", "json", "--ca", ca]);
  expect(JSON.parse(stdout).members[0].status.certificateDaysLeft).toBe(364);
});

test("a data directory created with TLS is not used without it", async () => {
  const { status, stderr } = await keyhold(dev);
  expect([status, stderr]).toEqual([2, expect.stringContaining(" --tls ")]);
});

test("certs prints settings that a node accepts", async () => {
  const { stdout, stderr } = await keyhold(["certs", "node", "n7", "10.0.0.7"]);
  expect(stderr).toContain(join(directory, "certs", "ca.crt"));
  const settings = Object.fromEntries(
    stdout
      .trim()
      .split("\n")
      .map((line) => line.split("=", 2)),
  );
  const loaded = loadSettings({
    flags: {},
    env: { ...settings, KEYHOLD_NODE_ID: "n7" },
    configFile: undefined,
    readText: () => "",
  });
  expect(loaded.ok && loaded.value.members[0]?.peerUrl).toBe("https://127.0.0.1:7101");
  expect((await keyhold(["certs", "node", "N7"])).status).toBe(2);
});

test("certs takes an IPv6 address in brackets, and rejects a host with a port", async () => {
  await keyhold(["certs", "node", "n8", "[fd12::9]", "--dir", "six"]);
  const { subjectAltName } = new X509Certificate(readFileSync(join(directory, "six/node-n8.crt")));
  expect(subjectAltName).toContain("IP Address:FD12:0:0:0:0:0:0:9");
  expect(await keyhold(["certs", "node", "n8", "n8:7001", "--dir", "six"])).toMatchObject({
    status: 2,
    stderr: expect.stringContaining("without a scheme or port"),
  });
});

test("the CLI names the mistake in an endpoint's scheme, port or path", async () => {
  const { endpoints: plain } = await startDev(1, ["--data-dir", join(directory, "plain")]);
  const peerOf = (url) => url.replace(/\d+$/, (port) => Number(port) + 100);
  const securePeer = peerOf(env["KEYHOLD_ENDPOINTS"]);
  for (const [endpoint, advice, timeout = "10s"] of [
    [plain.replace("http:", "https:"), "use http://", "3s"],
    [`${plain}/ui#/keys`, "such as /ui"],
    [peerOf(plain), "use its API port"],
    [securePeer, "use its API port"],
    [securePeer.replace("https:", "http:"), "use its API port"],
  ]) {
    const flags = ["--endpoints", endpoint, "--ca", ca, "--timeout", timeout];
    const ended = await Promise.all(
      [["status"], ["put", "a", "b"]].map((args) => keyhold([...args, ...flags])),
    );
    for (const { stderr } of ended) expect(stderr).toContain(advice);
  }
});

test("the table of contexts shows no password", async () => {
  const own = { XDG_CONFIG_HOME: join(directory, "contexts") };
  await keyhold(["context", "set", "gateway", "https://ann:my secret@127.0.0.1:1"], own);
  expect((await keyhold(["context", "ls"], own)).stdout).toContain("https://***@127.0.0.1:1");
});
