/** Runs every command in the help of the last release's CLI against a cluster of this checkout. */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { readCatalog } from "../../src/node/backup/catalog.ts";
import { directoryLocation } from "../../src/node/backup/directory-location.ts";
import { ownershipOf } from "../../src/node/backup/ownership.ts";
import { freeBasePort, freePorts } from "../kit/ports.ts";
import { hasRedisServer, startRedisServer } from "../kit/redis-server.ts";
import { temporaryDirectory } from "../kit/temporary-directory.ts";
import { testPeerSecret } from "../kit/test-cluster.ts";
import { get } from "../kit/tls-files.ts";
import { until } from "../kit/until.ts";
import { startOpenIdProvider } from "../src/node/security/jwt/openid-provider.ts";
import { endAll, Running } from "../src/tools/cli/command.ts";
import { secret, startReceiver, summaries } from "../src/tools/cli/notify/receiver.ts";
import { startNewestCluster } from "./newest-cluster.ts";
import { builtRelease } from "./releases.ts";
import { helpCommands } from "./surface.ts";

const msMax = 60_000;

async function startSite() {
  const { main } = builtRelease();
  // Node.js parses extra certificates at every start, and there are hundreds of starts.
  vi.stubEnv("NODE_EXTRA_CA_CERTS", "");
  onTestFinished(() => void vi.unstubAllEnvs());
  const self = `${process.execPath} ${main}`;
  const commands = helpCommands(main);
  const provider = await startOpenIdProvider([]);
  onTestFinished(provider.stop);
  const backups = temporaryDirectory();
  const newest = await startNewestCluster({
    KEYHOLD_BACKUP_TO: backups,
    KEYHOLD_JWT_ISSUER: provider.issuer,
    KEYHOLD_JWT_AUDIENCE: "keyhold",
    KEYHOLD_JWT_KEYS: `${provider.issuer}/jwks`,
    KEYHOLD_OIDC_SCOPES: "openid email groups offline_access",
  });
  const { cluster, directory: cwd, token } = newest;
  const unused = new Set(commands);
  const commandOf = (line: string) =>
    commands.findLast((command) => `${line} `.startsWith(`${command} `));
  const connection = { KEYHOLD_ENDPOINTS: cluster.urls.join(), KEYHOLD_TOKEN: token };

  const start = (line: string, env = {}) => {
    for (const each of line.split(` -- ${self} `)) unused.delete(commandOf(each));
    return new Running(line.split(" "), {
      main,
      cwd,
      env: { XDG_CONFIG_HOME: cwd, ...connection, ...env },
    });
  };
  /** `shows` must be in the output. Resolves with standard output. */
  const run = async (line: string, shows: string | RegExp = "", { status = 0, env = {} } = {}) => {
    const ended = await start(line, env).ended();
    const output = ended.stdout + ended.stderr;
    expect.soft(ended.status, `${line}: ${output}`).toBe(status);
    expect.soft(output, line).toMatch(shows);
    return ended.stdout.trim();
  };
  /** Runs a command that does not exit by itself until `holds`. */
  const runUntil = async (line: string, holds, env = {}) => {
    const running = start(line, env);
    await until(`${line} works`, msMax, () => {
      if (running.hasEnded) throw new Error(`${line} exited: ${running.stdout}${running.stderr}`);
      return holds(running);
    });
    return running;
  };
  return {
    ...newest,
    backups,
    main,
    self,
    provider,
    unused,
    start,
    run,
    runUntil,
    write: (name: string, text: string) => writeFileSync(join(cwd, name), text),
    entry: (key: string) => newest.asAdmin(`GET /v1/config/${key}`),
  };
}

async function keys({ run, runUntil, write, entry, directory }) {
  await run("put app/name shop");
  await run('put app/db {"host":"a"}');
  const { modRevision } = await entry("app/db");
  await run('patch app/db {"port":5}');
  await run("get app/db -o raw", /"port": ?5/);
  await run("history app/db", `${modRevision}`);
  await run("txn --if-value app/name=shop --put app/open=true");
  await run("add count --by 2 -o raw", "2");
  await run("cp app/name copied");
  await run("mv copied moved");
  await run("ls app/", "app/open");
  await run("del app/open");
  await run(`rollback app/ --to ${modRevision} --yes`);
  expect((await entry("app/db")).value).toEqual({ host: "a" });
  await run("put leaked first");
  const leaked = await entry("leaked");
  await run("put leaked second");
  await run(`purge leaked ${leaked.modRevision} --yes`);

  write("editor", '#!/bin/sh\necho 7 >"$1"\n');
  await run("edit count", "", { env: { VISUAL: "", EDITOR: "sh editor" } });
  expect((await entry("count")).value).toBe(7);
  write("app.yaml", (await run("export app/", "shop")).replace("shop", "store"));
  await run("diff app.yaml", "store", { status: 10 });
  await run("apply app.yaml");
  write("more.json", '{"size":3}');
  await run("import more.json --prefix more/");
  expect((await entry("more/size")).value).toBe(3);
  await run("env app/ -- printenv NAME", "store");
  write("template", "{{ app/name }}");
  await run("render template -o rendered --once");
  expect(readFileSync(join(directory, "rendered"), "utf8")).toBe("store");
  const watch = await runUntil("watch app/", ({ stdout }) => stdout.includes("store"));
  await run("clients app/", "app/");
  await watch.end();

  await run("rollout start app/name next --steps 50");
  await run("rollout ls", "app/name");
  await run("rollout show app/name", "next");
  await run("rollout raise app/name --to 60", "60");
  await run("rollout abort app/name");
  await run("rollout start app/name last --steps 50");
  await run("rollout promote app/name");
  await run("get app/name", "last");
  await run(`compact ${modRevision}`);
}

async function rules({ run, write }) {
  write("schema.json", '{"type":"number"}');
  await run("schema set more/ schema.json");
  await run("schema check more/");
  await run("schema ls", "more/");
  await run("schema get more/", "number");
  await run("schema rm more/");
  await run("policy set more/ --keys 77");
  await run("policy update more/ --keep-versions 3");
  await run("policy ls", "more/");
  await run("policy get more/", "77");
  await run("policy rm more/");
}

async function identityAndChangeRequests({ run, entry, asAdmin }) {
  await run("whoami", "admin");
  await run("can write config app/name");
  await run("role set editor read,write,delete:config:*");
  await run("role grant editor read:lock:*");
  await run("role revoke editor read:lock:*");
  await run("role ls", "editor");
  await run("principal set ann editor");
  await run("principal limit ann 100");
  await run("principal ls", "ann");
  const token = await run("token create ann", "khk_");
  const asAnn = { env: { KEYHOLD_TOKEN: token } };

  for (const decision of ["reject", "withdraw", "approve"]) {
    const proposed = await run("request propose prod/c 3 prod/d 4 -o json", "", asAnn);
    const { id } = JSON.parse(proposed);
    const refresh = `request refresh ${id} ${JSON.parse(proposed).revision} -o json`;
    const { revision } = JSON.parse(await run(refresh, "", asAnn));
    await run("request ls", `${id}`);
    await run(`request show ${id}`, "prod/d");
    await run(`request ${decision} ${id} ${revision}`, "", decision === "withdraw" ? asAnn : {});
    expect((await entry("prod/d")).value).toBe(decision === "approve" ? 4 : undefined);
  }

  const id = token.split("_")[1];
  await run("token ls", id);
  await run(`token revoke ${id}`);
  await run("principal rm ann");
  await run("role rm editor");
  await run("audit", "ann");
  expect(JSON.stringify(await asAdmin("GET /v1/audit"))).toContain("roleDeleted");
}

async function coordination({ run, self, asAdmin }) {
  await run("lock run job -- printenv KEYHOLD_FENCE", /^\d+/);
  await asAdmin("POST /v1/locks/held/acquire", { ttlMs: 600_000, owner: "worker" });
  await run("lock ls", "worker");
  await run("lock show held", "worker");
  await run("lock ask held");
  await run("lock break held");
  expect((await asAdmin("GET /v1/locks/held")).holders).toEqual([]);
  await run(`elect run boss --value first -- ${self} elect proclaim second`);
  await run(`group join workers w1 -- ${self} group ls workers`, "w1");
  await asAdmin("POST /v1/locks/boss/acquire", { ttlMs: 600_000, owner: "third" });
  await run("elect leader boss", "third");
  await asAdmin("POST /v1/locks/workers%2Fw2/acquire", { ttlMs: 600_000 });
  await run("group ls workers", "w2");
  await run("barrier ready --parties 1");
  const lease = await run("lease grant --ttl 5m -o raw");
  await run("lease ls", lease);
  await run(`lease renew ${lease}`);
  await run(`lease revoke ${lease}`);
}

async function jobs({ run, runUntil, asAdmin }) {
  await run("job once report --rerun --tick 1 -- echo printed", "printed");
  await run("job once report --rerun --tick 2 -- false", "", { status: 1 });
  await run("job ls", "report");
  await run("job show report", "failed");
  await run("job retry report --wait 0s");
  await run("job pause report");
  await run("job show report", "Paused");
  await run("job resume report");
  await run("job rm report");
  // Tabs, because the line is split at spaces.
  const line = "job run often --rerun --cron *\t*\t*\t*\t*\t* -- echo printed";
  await (await runUntil(line, ({ stdout }) => stdout.includes("printed"))).end();

  const yearly = "job run rare --rerun --cron 0\t3\t29\t2\t* -- sleep 600";
  const job = () => asAdmin("GET /v1/jobs/rare");
  const scheduler = await runUntil(yearly, async () => (await job()).schedule);
  await run("job trigger rare --wait 0s");
  await until("the run starts", msMax, async () => (await job()).runs[0]?.outcome === "running");
  await run("job cancel rare");
  expect((await job()).runs[0].outcome).not.toBe("running");
  await scheduler.end();
}

async function neighbours({ run, runUntil, asAdmin, entry }) {
  const [port] = await freePorts(1);
  await using _ = await startRedisServer({ port });
  const url = `redis://127.0.0.1:${port}`;
  const line = `bridge redis --to ${url} --prefix app/ --into cfg:`;
  const bridge = await runUntil(line, async () => {
    await run(`import redis --from ${url} --match cfg:*name --strip cfg: --prefix back/`);
    return (await asAdmin("GET /v1/config?prefix=back/")).items.length > 0;
  });
  await bridge.end();

  const receiver = await startReceiver();
  const env = { KEYHOLD_WEBHOOK_URL: receiver.url, KEYHOLD_WEBHOOK_SECRET: secret };
  const changed = async () => {
    await asAdmin("PUT /v1/config/noted/a", (await entry("noted/a")).version ?? 0);
    return receiver.requests.length > 0;
  };
  await (await runUntil("notify hook noted/", changed, env)).end();
  expect(summaries(await receiver.received(1))[0]).toContain("noted/a");
}

async function contextsAndLogin({ run, runUntil, cluster, provider, asAdmin }) {
  const unset = { env: { KEYHOLD_ENDPOINTS: undefined, KEYHOLD_TOKEN: undefined } };
  await run(`context set prod ${cluster.urls.join()}`, "", unset);
  await run("context use prod", "", unset);
  await run("context ls", "prod", unset);
  await asAdmin("PUT /v1/identity/principals/group:ops", { roles: ["admin"] });
  provider.accounts.set("1", { email: "bob@example.org", groups: ["ops"] });
  const urlIn = ({ stderr }) => /at (http\S+)\n/.exec(stderr)?.[1];
  const login = await runUntil("login --no-browser", urlIn, unset.env);
  await signIn(urlIn(login));
  expect(await login.ended()).toMatchObject({ status: 0 });
  await run("whoami", "bob@example.org", unset);
  await run("logout", "", unset);
  await run("context rm prod", "", unset);
}

/** Follows the provider's redirects as a browser does, and fills in its form. */
async function signIn(first: string): Promise<void> {
  const cookies = new Map();
  for (let [url, body] = [first, undefined]; ;) {
    const headers = { cookie: [...cookies.values()].join("; ") };
    const method = body === undefined ? "GET" : "POST";
    const response = await fetch(url, { method, body, headers, redirect: "manual" });
    for (const cookie of response.headers.getSetCookie())
      cookies.set(cookie.split("=")[0], cookie.split(";")[0]);
    const next = response.headers.get("location");
    const isForm = (await response.text()).includes('name="subject"');
    if (next !== null) [url, body] = [new URL(next, url).href, undefined];
    else if (isForm) body = "subject=1";
    else return;
  }
}

/** The changelog says that it cannot verify or restore a file of the new cluster version. */
async function snapshots({ run, directory }) {
  await run("snapshot save saved");
  await run("snapshot inspect saved");
  await run("snapshot verify saved", /upgrade Keyhold/, { status: 2 });
  const members = "n1=http://127.0.0.1:7101|http://127.0.0.1:7001";
  await run(`snapshot restore saved --to restored --members ${members}`, /upgrade Keyhold/, {
    status: 2,
  });
  expect(existsSync(join(directory, "restored/n1"))).toBe(false);
}

async function takeover({ run, backups, asAdmin }) {
  const { storeId } = await asAdmin("GET /v1/cluster");
  const catalog = () => readCatalog(directoryLocation(backups));
  await until("there is a backup", msMax, async () => (await catalog()).backups.length > 0);
  expect(ownershipOf(await catalog()).takeover).toBe(0);
  await run(`snapshot take-over ${backups} --store ${storeId}`, `Store ${storeId} owns`);
  const ownership = ownershipOf(await catalog());
  expect(ownership.owner).toBe(storeId);
  expect(ownership.takeover).toBeGreaterThan(0);
}

async function membership({ run, cluster, catchUp, asAdmin }) {
  await run("status", "leader");
  await run("doctor");
  await run("healthcheck", "", { env: { KEYHOLD_API_PORT: new URL(cluster.urls[0]).port } });
  await run("transfer n1");
  const add = async (id: string) => {
    const { node, member } = await cluster.newcomer(id);
    const urls = `--peer-url ${member.peerUrl} --api-url ${member.apiUrl}`;
    await run(`member add ${id} ${urls}`);
    await catchUp(node);
    await run(`member update ${id} ${urls.replace(/(api-url http:\/\/)127.0.0.1/, "$1localhost")}`);
  };
  await add("n4");
  await run("member promote n4");
  await run("member remove n4");
  await add("n5");
  await run("member replace n3 --by n5");
  await run("member ls", "n5");
  const { members } = await asAdmin("GET /v1/cluster");
  expect(members.map(({ id, kind }) => `${id} ${kind}`)).toEqual([
    "n1 voter",
    "n2 voter",
    "n5 voter",
  ]);
}

async function stopPermit({ run, cluster }) {
  const peers = { KEYHOLD_INITIAL_CLUSTER: "", KEYHOLD_PEERS: cluster.peerUrls.join() };
  const restart = async (environment) => {
    await Promise.all(cluster.nodes.map((node) => node.kill()));
    for (const node of cluster.nodes) node.start(undefined, environment);
    await Promise.all(cluster.nodes.map((node) => node.untilReady()));
  };
  await restart(peers);
  const env = { ...peers, KEYHOLD_NODE_ID: "n2", KEYHOLD_PEER_SECRET: testPeerSecret };
  await run("ok-to-stop", "n2 may stop now", { env });
  await restart({});
}

/** The commands that need no cluster. */
async function local({ run, runUntil }) {
  const env = { KEYHOLD_ENDPOINTS: undefined, KEYHOLD_TOKEN: undefined };
  await run("config check", "", { env });
  await run("config print", /data.?dir/i, { env });
  await run("certs node n1 127.0.0.1", "KEYHOLD_");
  await run("certs client ann", "KEYHOLD_");
  for (const shell of ["bash", "zsh", "fish"]) await run(`completion ${shell}`, "keyhold");
  const port = await freeBasePort(1);
  const isReady = async () => (await get(`http://127.0.0.1:${port + 1}/readyz`))?.status === 200;
  await (await runUntil(`dev --nodes 1 --base-port ${port}`, isReady, env)).end();
}

/** The release must leave a data directory of the newest cluster usable. */
async function dataDirectory({ run, cluster, main, unused, asAdmin }) {
  const [, node] = cluster.nodes;
  await node.stop();
  await run(`recover ${node.dataDir}`);
  unused.delete("server");
  await run(`recover-cluster ${node.dataDir}`, "upgrade this node", { status: 2 });
  node.start(main);
  expect.soft(await node.untilEnded(msMax), node.lastOutput).toBe(78);
  node.start();
  await node.untilReady();
  await asAdmin("PUT /v1/config/afterwards", 1);
  expect((await asAdmin("GET /v1/config/afterwards", undefined, node.apiUrl)).value).toBe(1);
}

test.runIf(hasRedisServer)(
  "the released CLI runs every command",
  { timeout: 600_000 },
  async () => {
    onTestFinished(endAll);
    const site = await startSite();
    for (const part of [
      stopPermit,
      keys,
      rules,
      identityAndChangeRequests,
      coordination,
      jobs,
      neighbours,
      contextsAndLogin,
      snapshots,
      takeover,
      membership,
      local,
      dataDirectory,
    ])
      await part(site);
    expect([...site.unused], "commands that were not run").toEqual([]);
  },
);
