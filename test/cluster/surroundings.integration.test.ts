/** A connected majority serves, whatever its resolver, its files and its backup location do. */
import { execFileSync, spawn } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { pathToFileURL } from "node:url";
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from "vitest";
import { keyringOf, newKey } from "../../src/node/security/encryption.ts";
import { projectRoot } from "../kit/project-root.ts";
import { TestCluster } from "../kit/test-cluster.ts";
import type { TestNode } from "../kit/test-node.ts";
import { tlsSettings } from "../kit/tls-files.ts";
import { transcript } from "../kit/transcript.ts";
import { until } from "../kit/until.ts";
import { provider, rules } from "../src/node/security/jwt/provider.ts";
import { forever, lacksSlowSystem, SlowSystem } from "../src/node/system/slow-system.ts";
import { call, RotatingCaller } from "./rest.ts";

/** A node without authentication ignores it. */
const token = `khk_first_${"a".repeat(43)}`;
const headers = { authorization: `Bearer ${token}` };

async function put(node: TestNode, key = "probe", json: unknown = Math.random()): Promise<void> {
  const reply = await new RotatingCaller([node.apiUrl], 0).repeat(
    { method: "PUT", path: `/v1/config/${key}`, json, headers },
    30_000,
  );
  expect([200, 201]).toContain(reply.status);
}

describe.skipIf(lacksSlowSystem())("five members that know each other by name", transcript, () => {
  let system: SlowSystem;
  let cluster: TestCluster;

  beforeAll(async () => {
    system = new SlowSystem();
    cluster = await TestCluster.start({ nodes: 5, byName: true, environment: system.environment });
    for (const node of cluster.nodes.slice(3)) await node.kill();
  });
  beforeEach(() => system.clear());
  afterAll(async () => {
    await cluster?.[Symbol.asyncDispose]();
    system[Symbol.dispose]();
  });

  test("a node that restarts joins the quorum while the lookups of two dead members hang, and exits without them", async () => {
    const [, , restarted] = cluster.nodes;
    for (const name of ["n4.test", "n5.test"]) system.name(name, forever, "timeout");
    await until(
      "each living node looks up both",
      30_000,
      () => system.held("n4") + system.held("n5") >= 6 || undefined,
    );
    expect(await restarted.stop()).toBe(0);
    restarted.start();
    await put(restarted);
    await until(
      "its liveness worker connects",
      30_000,
      () => restarted.lastOutput.includes("liveness connection opened") || undefined,
    );
    // One lookup from each of the four processes, however often they tried to connect.
    expect(system.held("n4")).toBe(4);
  });

  test("a node reconnects and queries its peers while the whole resolver hangs", async () => {
    const [, , asking] = cluster.nodes;
    const others = async () => {
      const reply = await call(asking.apiUrl, { path: "/v1/cluster/nodes", timeoutMs: 10_000 });
      return JSON.stringify(reply?.body).match(/"role"/g)?.length === 3 || undefined;
    };
    system.name(".test", forever, "timeout");
    await until("the statuses of the living nodes arrive", 30_000, others);
    await put(asking);
    expect(system.held("n1.test")).toBeGreaterThan(0);
  });

  test("a node finds peers whose every lookup takes longer than a connection may", async () => {
    const [, , restarted] = cluster.nodes;
    await restarted.kill();
    system.name(".test", 2500);
    restarted.start();
    await put(restarted);
  });

  test("an SDK client looks a hanging name up once, however many calls and watches try it", async () => {
    const [living] = cluster.nodes;
    const endpoints = ["http://dead.test:1", living.apiUrl.replace("127.0.0.1", "n1.test")];
    const script = `
      import { createClient } from "${pathToFileURL(join(projectRoot(), "dist/sdk/client/index.js"))}";
      const [dead, living] = ${JSON.stringify(endpoints)}.map((url) => createClient({ endpoints: [url] }));
      for (let call = 0; call < 4; call++) void dead.config.get("a");
      for (let watch = 0; watch < 2; watch++) void dead.elections.observe("a")[Symbol.asyncIterator]().next().catch(() => {});
      for await (const _ of living.elections.observe("a")) break;
      console.log((await living.config.put("sdk", 1)).ok);
      process.kill(process.pid, "SIGKILL");`;
    system.name("dead.test", forever, "timeout");
    const env = { ...process.env, ...system.environment };
    const client = spawn(process.execPath, ["--input-type=module", "-e", script], {
      env,
      stdio: ["ignore", "pipe", "inherit"],
    });
    onTestFinished(() => void client.kill("SIGKILL"));
    expect([await text(client.stdout), system.held("dead.test")]).toEqual(["true\n", 1]);
  });

  test("a name that pointed to the wrong address is followed to the right one", async () => {
    const [, , restarted] = cluster.nodes;
    await restarted.kill();
    for (const name of ["n1.test", "n2.test"]) system.name(name, 1, "127.0.0.2");
    restarted.start();
    await until(
      "it has tried the wrong address",
      30_000,
      () => restarted.lastOutput.includes("127.0.0.2") || undefined,
    );
    system.clear();
    await put(restarted);
  });
});

/** The helper process of `node` with this title. */
function helperOf(node: TestNode, title: string): number | undefined {
  const children = readFileSync(`/proc/${node.pid}/task/${node.pid}/children`, "utf8")
    .split(" ")
    .filter(Boolean);
  return children
    .map(Number)
    .find((pid) => readFileSync(`/proc/${pid}/cmdline`, "utf8").startsWith(`keyhold ${title}`));
}

describe.skipIf(lacksSlowSystem())(
  "a node whose keys, certificates and backups are on another mount",
  transcript,
  () => {
    const key = newKey();
    let system: SlowSystem;
    let cluster: TestCluster;
    let node: TestNode;
    let mount: string;
    const setKeys = (...keys: Buffer[]) =>
      writeFileSync(join(mount, "master.key"), keys.map((one) => one.toString("hex")).join("\n"), {
        mode: 0o600,
      });
    const logs = (text: string) =>
      until(`the node logs ${text}`, 60_000, () => node.lastOutput.includes(text) || undefined);

    beforeAll(async () => {
      system = new SlowSystem();
      mount = join(system.directory, "mount");
      mkdirSync(join(mount, "backups"), { recursive: true });
      setKeys(key);
      writeFileSync(join(system.directory, "token"), token);
      writeFileSync(join(mount, "jwks.json"), provider.jwks);
      const certificates = Object.entries(await tlsSettings(mount, "n1")).filter(
        ([name]) => !name.includes("_API_"),
      );
      const environment = {
        ...system.environment,
        ...Object.fromEntries(certificates),
        KEYHOLD_AUTH: "required",
        KEYHOLD_ADMIN_TOKEN_FILE: join(system.directory, "token"),
        KEYHOLD_JWT_ISSUER: rules.issuer,
        KEYHOLD_JWT_AUDIENCE: rules.audience,
        KEYHOLD_JWT_KEYS: join(mount, "jwks.json"),
        KEYHOLD_BACKUP_TO: join(mount, "backups"),
        KEYHOLD_BACKUP_INTERVAL_MS: "1000",
        KEYHOLD_ENCRYPTION_KEY_FILE: join(mount, "master.key"),
      };
      cluster = await TestCluster.start({ nodes: 1, environment });
      [node] = cluster.nodes;
      await until(async () => (await fetch(`${node.apiUrl}/v1/cluster`, { headers })).ok);
    });
    beforeEach(() => system.clear());
    afterAll(async () => {
      await cluster?.[Symbol.asyncDispose]();
      system[Symbol.dispose]();
    });

    test("a key file that has become a silent FIFO is reported, and its replacement is loaded", async () => {
      rmSync(join(mount, "master.key"));
      execFileSync("mkfifo", ["-m", "600", join(mount, "master.key")]);
      process.kill(node.pid, "SIGHUP");
      await put(node);
      await logs("master.key did not return within");
      rmSync(join(mount, "master.key"));
      const next = newKey();
      setKeys(next, key);
      await logs(keyringOf([next]).keyId);
    });

    test("a schema process that is silent delays only the writes that need it", async () => {
      await put(node, "_schemas/checked/", { type: "number" });
      const checker = Number(helperOf(node, "schemas"));
      process.kill(checker, "SIGSTOP");
      try {
        const request = {
          method: "PUT",
          path: "/v1/config/checked/a",
          json: 1,
          timeoutMs: 30_000,
        } as const;
        const checked = call(node.apiUrl, {
          ...request,
          headers: { ...headers, "keyhold-timeout-ms": "1000" },
        });
        await put(node, "unchecked");
        expect(await checked).toMatchObject({ status: 503, body: { code: "overloaded" } });
      } finally {
        process.kill(checker, "SIGCONT");
      }
      await put(node, "checked/a", 1);
    });

    test("while the mount hangs the node commits, and afterwards it backs up again", async () => {
      system.file(mount, forever);
      const files = ["master.key", "jwks.json", "ca.crt", "n1.crt", "n1.key", "backups"];
      await until(
        "every file hangs",
        60_000,
        () => files.every((file) => system.held(file) > 0) || undefined,
      );
      await put(node);
      expect(await (await fetch(`${node.apiUrl}/metrics`, { headers })).text()).toContain(
        "keyhold_logger_dropped_lines_total 0",
      );
      const before = new Set(readdirSync(join(mount, "backups")));
      system.clear();
      await until("a new backup", 60_000, () =>
        readdirSync(join(mount, "backups")).find((name) => !before.has(name)),
      );
    });

    test("the node exits while the mount hangs, and leaves no helper behind", async () => {
      system.file(mount, forever);
      await until("a backup hangs", 60_000, () => system.held("backups") > 0 || undefined);
      const helper = Number(helperOf(node, "backups"));
      expect(await node.stop()).toBe(0);
      const stateOf = () => readFileSync(`/proc/${helper}/stat`, "utf8");
      await until(
        "the helper is gone",
        30_000,
        () => !existsSync(`/proc/${helper}`) || stateOf().includes(") Z") || undefined,
      );
    });
  },
);

test.skipIf(lacksSlowSystem())(
  "a leader whose checkpoint hangs hands over, and catches up when its disk returns",
  async () => {
    using system = new SlowSystem();
    await using cluster = await TestCluster.start({ environment: system.environment });
    const stuck = await cluster.leader();
    const files = readdirSync(stuck.dataDir, { recursive: true, encoding: "utf8" });
    system.file(
      join(stuck.dataDir, String(files.find((name) => name.endsWith("data.mdb")))),
      forever,
    );
    await put(stuck);
    await until(
      "the checkpoint hangs",
      60_000,
      () => stuck.output.includes("a checkpoint is slow") || undefined,
    );
    await until(
      "another node leads",
      60_000,
      async () => (await cluster.leader()) !== stuck || undefined,
    );
    await put(await cluster.leader(stuck));
    system.clear();
    await put(stuck);
  },
);
