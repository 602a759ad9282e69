/** Checks the files under deploy/ against the table of settings. */
import { spawnSync } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { parse } from "yaml";
import { loadConfig } from "../../src/config/config.ts";
import { commandVariables, configFileEnv, options } from "../../src/config/options.ts";
import { checkCredentials } from "../../src/security/tls/credentials.ts";

const read = (path: string) => readFileSync(new URL(`../../${path}`, import.meta.url), "utf8");
const variables: ReadonlySet<string> = new Set([
  configFileEnv,
  ...Object.values(options).map((spec) => spec.env),
  ...Object.keys(commandVariables),
]);

function load(env: Readonly<Record<string, string>>) {
  const result = loadConfig({ flags: {}, env, configFile: undefined, readText: () => "" });
  if (!result.ok) throw new Error(result.error.message);
  return result.value;
}

for (const path of [
  "deploy/Dockerfile",
  "deploy/compose.yaml",
  "deploy/systemd/keyhold.service",
  "deploy/systemd/keyhold.env.example",
]) {
  test(`${path} names only variables that are server or CLI settings`, () => {
    const unknown = [...read(path).matchAll(/KEYHOLD_[A-Z0-9_]*[A-Z0-9]/g)].map(String).filter((name) => !variables.has(name));
    expect(unknown).toEqual([]);
  });
}

describe("Dockerfile", () => {
  const text = read("deploy/Dockerfile");

  test("it exposes the ports that its settings and the defaults name", () => {
    expect(/^EXPOSE (.*)$/m.exec(text)?.[1]).toBe(`${options.apiPort.default} ${options.peerPort.default}`);
    expect(/KEYHOLD_API_PORT=(\d+)/.exec(text)?.[1]).toBe(String(options.apiPort.default));
    expect(/KEYHOLD_PEER_PORT=(\d+)/.exec(text)?.[1]).toBe(String(options.peerPort.default));
  });

  test("the last stage runs as a user, checks its health and copies nothing but the build", () => {
    const last = text.slice(text.lastIndexOf("\nFROM "));
    expect(last).toMatch(/^USER node$/m);
    expect(last).toMatch(/^HEALTHCHECK [^\n]*\\\n +CMD .*\/readyz/m);
    expect([...last.matchAll(/^COPY (.*)$/gm)].map((match) => match[1])).toEqual([
      "package.json package-lock.json ./",
      "openapi/package.json openapi/",
      "--from=build /keyhold/dist dist",
    ]);
  });

  test("the volume is the data directory, and belongs to the user", () => {
    const folder = /KEYHOLD_DATA_DIR=(\S+)/.exec(text)?.[1];
    expect(folder).toBe("/var/lib/keyhold");
    expect(text).toContain(`VOLUME ${folder}\n`);
    expect(text).toContain(`chown node:node ${folder}`);
  });
});

type Compose = {
  readonly services: Readonly<
    Record<
      string,
      {
        readonly environment: Record<string, string>;
        readonly ports: string[];
        readonly volumes: string[];
        readonly entrypoint?: string[];
      }
    >
  >;
};

describe("compose.yaml", () => {
  const compose = parse(read("deploy/compose.yaml"), { merge: true }) as Compose;
  const { certs, ...services } = compose.services;
  const nodes = Object.entries(services);

  test("it starts three nodes whose settings are valid, in one cluster", () => {
    const configs = nodes.map(([, service]) => load(service.environment));
    for (const config of configs) expect(config).toMatchObject({ auth: "required", insecure: false });
    expect(configs.map((config) => config.nodeId)).toEqual(["n1", "n2", "n3"]);
    expect(new Set(configs.map(({ clusterName, members }) => JSON.stringify([clusterName, members]))).size).toBe(1);
    expect(configs[0]?.members.map((member) => member.id)).toEqual(["n1", "n2", "n3"]);
  });

  test("every member is reached at its own service, on the ports that it listens on", () => {
    for (const [name, service] of nodes) {
      const config = load(service.environment);
      expect(config.members.find((member) => member.id === name)).toEqual({
        id: name,
        peerUrl: `https://${name}:${config.peerPort}`,
        apiUrl: `https://${name}:${config.apiPort}`,
      });
    }
  });

  test("every API port is published on loopback only, and no peer port is", () => {
    expect(nodes.map(([, service]) => service.ports)).toEqual([
      ["127.0.0.1:7001:7001"],
      ["127.0.0.1:7002:7001"],
      ["127.0.0.1:7003:7001"],
    ]);
  });

  test("every node keeps its data on a volume of its own", () => {
    expect(nodes.map(([, service]) => service.volumes)).toEqual([
      ["n1:/var/lib/keyhold", "certs:/certs:ro"],
      ["n2:/var/lib/keyhold", "certs:/certs:ro"],
      ["n3:/var/lib/keyhold", "certs:/certs:ro"],
    ]);
  });

  test("every node finds the certificate that is made for it", async () => {
    const folder = mkdtempSync(join(tmpdir(), "keyhold-compose-"));
    try {
      const [, , script = ""] = certs?.entrypoint ?? [];
      // The script as Docker reads it, with the checkout's CLI and a directory in place of the
      // volume.
      const here = script
        .replaceAll("$$", "$")
        .replace("dist/bin/keyhold.js", "--import tsx src/cli/main.ts")
        .replace("/var/lib/keyhold", folder);
      expect(spawnSync("sh", ["-c", here], { encoding: "utf8" })).toMatchObject({ status: 0 });
      for (const [name, { environment }] of nodes) {
        const text = (variable: string) => readFileSync((environment[variable] ?? "").replace("/certs", folder), "utf8");
        const texts = {
          cert: text("KEYHOLD_PEER_CERT_FILE"),
          key: text("KEYHOLD_PEER_KEY_FILE"),
          ca: text("KEYHOLD_CLUSTER_CA_FILE"),
        };
        expect(await checkCredentials(texts, name), name).toMatchObject({ ok: true });
        expect(new X509Certificate(text("KEYHOLD_API_CERT_FILE")).checkHost(name)).toBe(name);
      }
    } finally {
      rmSync(folder, { recursive: true });
    }
  });
});

describe("systemd", () => {
  test("the example settings are valid, and protect the node", () => {
    const lines = read("deploy/systemd/keyhold.env.example").split("\n");
    const settings = lines.filter((line) => /^[A-Z]/.test(line)).map((line) => line.split(/=(.*)/s, 2) as [string, string]);
    const example = Object.fromEntries(settings);
    const config = load(example);
    expect(config).toMatchObject({ auth: "required", insecure: false });
    expect(config.members.find((member) => member.id === config.nodeId)).toEqual({
      id: "n1",
      peerUrl: `https://${config.peerHost}:${config.peerPort}`,
      apiUrl: `https://${config.apiHost}:${config.apiPort}`,
    });
  });

  test("the unit's stop timeout is longer than the node's own", () => {
    const seconds = Number(/^TimeoutStopSec=(\d+)$/m.exec(read("deploy/systemd/keyhold.service"))?.[1]);
    expect(seconds * 1000).toBeGreaterThan(options.shutdownGraceMs.default);
  });

  test("the unit restarts a node after a failure, but not after exit code 0, 2 or 78", () => {
    const settings = read("deploy/systemd/keyhold.service").match(/^Restart(PreventExitStatus)?=.*/gm);
    expect(settings).toEqual(["Restart=on-failure", "RestartPreventExitStatus=2 78"]);
  });

  const found = spawnSync("systemd-analyze", ["--version"]).status === 0;
  test.skipIf(!found && process.env["CI"] !== "true")("systemd accepts the unit without a warning", () => {
    const path = new URL("../../deploy/systemd/keyhold.service", import.meta.url).pathname;
    const { status, stdout, stderr } = spawnSync("systemd-analyze", ["verify", "--man=no", path], { encoding: "utf8" });
    expect({ status, said: stdout + stderr }).toEqual({ status: 0, said: "" });
  });
});
