/** Checks the files under deploy/ against the table of settings. */
import { spawnSync } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { parse } from "yaml";
import { checkCredentials } from "../../src/node/security/tls/credentials.ts";
import { commandVariables, options, settingsFileEnv } from "../../src/node/settings/options.ts";
import { loadSettings } from "../../src/node/settings/settings.ts";
import { temporaryDirectory } from "../kit/temporary-directory.ts";
import { lacks, program } from "../programs.ts";
import { entrypoint } from "./containers.ts";
import { lastCallOf } from "./last-call.ts";

const read = (path: string) => readFileSync(new URL(`../../${path}`, import.meta.url), "utf8");
const variables: ReadonlySet<string> = new Set([
  settingsFileEnv,
  ...Object.values(options).map((spec) => spec.env),
  ...Object.keys(commandVariables),
]);

function load(env: Readonly<Record<string, string>>, hostName: string) {
  const result = loadSettings({
    flags: {},
    env,
    configFile: undefined,
    readText: () => "",
    hostName,
  });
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
    const unknown = [...read(path).matchAll(/KEYHOLD_[A-Z0-9_]*[A-Z0-9]/g)]
      .map(String)
      .filter((name) => !variables.has(name));
    expect(unknown).toEqual([]);
  });
}

describe("Dockerfile", () => {
  const text = read("deploy/Dockerfile");

  test("it exposes the ports that its settings and the defaults name", () => {
    expect(/^EXPOSE (.*)$/m.exec(text)?.[1]).toBe(
      `${options.apiPort.default} ${options.peerPort.default}`,
    );
    expect(/KEYHOLD_API_PORT=(\d+)/.exec(text)?.[1]).toBe(String(options.apiPort.default));
    expect(/KEYHOLD_PEER_PORT=(\d+)/.exec(text)?.[1]).toBe(String(options.peerPort.default));
  });

  test("the last stage runs as a user, checks its health and copies only the build and the start script", () => {
    const last = text.slice(text.lastIndexOf("\nFROM "));
    expect(last).toMatch(/^USER node$/m);
    expect(last).toMatch(/^HEALTHCHECK [^\n]*\\\n +CMD .*"healthcheck"/m);
    expect([...last.matchAll(/^COPY (.*)$/gm)].map((match) => match[1])).toEqual([
      "package.json package-lock.json ./",
      "openapi/package.json openapi/",
      "--from=build /keyhold/dist dist",
      "deploy/start.mjs deploy/",
    ]);
  });

  test.each([
    [{}, "--max-semi-space-size=16 "],
    [{ NODE_OPTIONS: '--title="a $b"' }, '--max-semi-space-size=16 --title="a $b"'],
  ])("the entry point limits the young generation, and keeps its arguments and %j", (env, all) => {
    expect(lastCallOf("node", [...entrypoint, "put", "a $b", ""], env)).toBe(
      `${all}|dist/bin/keyhold.js|put|a $b||`,
    );
  });

  test("the volume is the data directory, and belongs to the user", () => {
    const directory = /KEYHOLD_DATA_DIR=(\S+)/.exec(text)?.[1];
    expect(directory).toBe("/var/lib/keyhold");
    expect(text).toContain(`VOLUME ${directory}\n`);
    expect(text).toContain(`chown node:node ${directory}`);
  });
});

type Compose = {
  readonly services: Readonly<
    Record<
      string,
      {
        readonly environment: Record<string, string>;
        readonly hostname: string;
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

  test("three nodes with the same settings find each other at their services' names", () => {
    expect(nodes.map(([name]) => name)).toEqual(["n1", "n2", "n3"]);
    for (const [name, { environment, hostname }] of nodes) {
      expect(load(environment, hostname)).toMatchObject({
        auth: "required",
        insecure: false,
        discovery: {
          clusterSize: 3,
          peerUrls: ["https://n1:7101", "https://n2:7101", "https://n3:7101"],
          self: { id: name, peerUrl: `https://${name}:7101`, apiUrl: `https://${name}:7001` },
        },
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

  test("every node has its own volumes, and none has that of the CA", () => {
    expect(nodes.map(([, service]) => service.volumes)).toEqual([
      ["n1:/var/lib/keyhold", "n1-certs:/certs:ro"],
      ["n2:/var/lib/keyhold", "n2-certs:/certs:ro"],
      ["n3:/var/lib/keyhold", "n3-certs:/certs:ro"],
    ]);
  });

  test("every node finds its own certificate and key, and no other key", async () => {
    const directory = mkdtempSync(join(tmpdir(), "keyhold-compose-"));
    try {
      const [shell = "", flags = "", script = ""] = certs?.entrypoint ?? [];
      // The script as Docker reads it, with the checkout's CLI, this user, and directories in place
      // of the volumes.
      const here = script
        .replaceAll("$$", "$")
        .replace("-o node", `-o ${process.getuid?.()}`)
        .replaceAll("/certs/", `${directory}/`)
        .replaceAll("/var/lib/keyhold", join(directory, "ca"));
      for (const [name] of nodes) mkdirSync(join(directory, name));
      expect(spawnSync(shell, [flags, here], { encoding: "utf8" })).toMatchObject({ status: 0 });
      for (const [name, { environment }] of nodes) {
        expect(certs?.volumes).toContain(`${name}-certs:/certs/${name}`);
        expect(readdirSync(join(directory, name))).toEqual(["ca.crt", "node.crt", "node.key"]);
        const text = (variable: string) =>
          readFileSync(
            (environment[variable] ?? "").replace("/certs", join(directory, name)),
            "utf8",
          );
        const texts = {
          cert: text("KEYHOLD_PEER_CERT_FILE"),
          key: text("KEYHOLD_PEER_KEY_FILE"),
          ca: text("KEYHOLD_CLUSTER_CA_FILE"),
        };
        expect(await checkCredentials(texts, name), name).toMatchObject({ ok: true });
        expect(new X509Certificate(text("KEYHOLD_API_CERT_FILE")).checkHost(name)).toBe(name);
      }
    } finally {
      rmSync(directory, { recursive: true });
    }
  });
});

describe("systemd", () => {
  test("the example settings are valid, and protect the node", () => {
    const lines = read("deploy/systemd/keyhold.env.example").split("\n");
    const settings = lines
      .filter((line) => /^[A-Z]/.test(line))
      .map((line) => line.split(/=(.*)/s, 2) as [string, string]);
    const example = Object.fromEntries(settings);
    expect(load(example, "n2")).toMatchObject({
      auth: "required",
      insecure: false,
      discovery: {
        clusterSize: 3,
        self: {
          id: "n2",
          peerUrl: "https://n2.example.org:7101",
          apiUrl: "https://n2.example.org:7001",
        },
      },
    });
  });

  test.skipIf(lacks("systemd-sysusers"))("systemd creates the unit's user and group", () => {
    const root = temporaryDirectory();
    mkdirSync(join(root, "etc"));
    const made = spawnSync(program("systemd-sysusers"), [`--root=${root}`, "-"], {
      input: read("deploy/systemd/keyhold.sysusers"),
    });
    expect(made.status, String(made.stderr)).toBe(0);
    const [user, group] = ["passwd", "group"].map(
      (file) => readFileSync(join(root, "etc", file), "utf8").split(":")[0],
    );
    expect(read("deploy/systemd/keyhold.service").match(/^(\w*User|Group)=.*/gm)).toEqual([
      `User=${user}`,
      `Group=${group}`,
    ]);
  });

  test("the unit limits the young generation before the operator's own options", () => {
    expect(read("deploy/systemd/keyhold.service")).toMatch(
      /^ExecStart=\S+ "NODE_OPTIONS=--max-semi-space-size=16 \$\{NODE_OPTIONS\}" node /m,
    );
  });

  test("the unit's stop timeout is longer than the node's own", () => {
    const seconds = Number(
      /^TimeoutStopSec=(\d+)$/m.exec(read("deploy/systemd/keyhold.service"))?.[1],
    );
    expect(seconds * 1000).toBeGreaterThan(options.shutdownGraceMs.default);
  });

  test("the unit restarts a node after a failure, but not after exit code 0, 2 or 78", () => {
    const settings = read("deploy/systemd/keyhold.service").match(
      /^Restart(PreventExitStatus)?=.*/gm,
    );
    expect(settings).toEqual(["Restart=on-failure", "RestartPreventExitStatus=2 78"]);
  });

  const found = spawnSync("systemd-analyze", ["--version"]).status === 0;
  test.skipIf(!found && process.env["CI"] !== "true")(
    "systemd accepts the unit without a warning",
    () => {
      const path = new URL("../../deploy/systemd/keyhold.service", import.meta.url).pathname;
      const { status, stdout, stderr } = spawnSync(
        "systemd-analyze",
        ["verify", "--man=no", path],
        { encoding: "utf8" },
      );
      expect({ status, said: stdout + stderr }).toEqual({ status: 0, said: "" });
    },
  );
});
