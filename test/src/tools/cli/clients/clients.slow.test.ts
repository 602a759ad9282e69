/** Runs `keyhold clients`, and `doctor` on rejected values, with live configs on a real node. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { createClient, type KeyholdClient, unwrap } from "../../../../../openapi/client/index.ts";
import { createTestCluster, type TestCluster } from "../../../../../src/server/test-cluster.ts";
import { commandLine } from "../../../../../src/tools/cli/terminal/text.ts";
import { clientFindings } from "../../../../../src/tools/shared/doctor/clients.ts";
import { eventually } from "../../../../kit/until.ts";
import { runInProcess } from "../in-process.ts";
import { liveNumbers, page, rejecting, row } from "./kit.ts";

let cluster: TestCluster;
let client: KeyholdClient;
beforeAll(async () => {
  cluster = await createTestCluster();
  client = createClient({ endpoints: cluster.endpoints });
});
afterAll(async () => {
  client.close();
  await cluster.stop();
});

function keyhold(line: string) {
  const [name, ...args] = line.split(" ");
  return runInProcess(cluster.endpoints, name, args);
}
const put = (key: string, value: unknown) => unwrap(client.config.put(key, value));
const start = (name: string, prefix, options = {}) =>
  liveNumbers({ endpoints: cluster.endpoints, name }, prefix, options);
const wait = (prefix: string) => keyhold(`clients ${prefix} --wait 1m`);

async function findingOn(key: string) {
  const { status, stdout } = await keyhold("doctor -o json");
  const finding = JSON.parse(stdout).find(({ what }) => what.includes(key));
  if (finding) expect([status, finding.level]).toEqual([10, "warning"]);
  return finding;
}

/** Runs the command of doctor's advice, as an operator would. */
async function followDoctor(key: string) {
  const [, command] = /`keyhold (.*)`/.exec((await findingOn(key)).help);
  const { status, stderr } = await keyhold(command.replace(/^del/, "del --yes"));
  expect(status, stderr).toBe(0);
}

test("a rejected value fails the wait and doctor, until doctor's command has rolled it back", async () => {
  await put("shop/maxItems", 30);
  const running = await start("web-1", "shop/");
  await put("other/key", 1);
  await put("shop/maxItems", "two");
  const restarted = await start("web-2", "shop/", { defaults: { maxItems: 20 } });
  await start("elsewhere", "other/");

  await eventually(async () => {
    const { status, stdout, stderr } = await wait("shop/");
    expect(status).toBe(10);
    expect(stderr).toContain("2 clients reject shop/maxItems: web-1, web-2");
    expect(stdout).toMatch(/web-1 .*keeps its last valid value.*\nweb-2 .*lacks the value/);
  });
  expect((await keyhold("clients shop/ -o raw")).stdout).toBe("web-1\nweb-2\n");
  expect((await wait("other/")).status).toBe(0);

  await followDoctor("shop/maxItems");
  expect((await wait("shop/")).stdout).toMatch(/^2 clients have all changes to shop\//);
  expect([running.value, restarted.value]).toEqual([{ maxItems: 30 }, { maxItems: 30 }]);
  expect(await findingOn("shop/maxItems")).toBeUndefined();
});

test.each([
  ["two invalid values", "twice/", (key) => put(key, "three")],
  ["a deletion", "gone/", (key) => unwrap(client.config.delete(key))],
])("after %s, doctor gives the command but guesses no revision", async (_, prefix, change) => {
  const key = `${prefix}size`;
  const { modRevision } = await put(key, 30);
  const validate = (value) =>
    typeof value.size === "number" ? { value } : { issues: [{ message: "no", path: ["size"] }] };
  await start("web", prefix, { schema: { "~standard": { version: 1, vendor: "test", validate } } });
  await put(key, "two");
  await change(key);
  expect((await wait(prefix)).status).toBe(10);
  expect((await findingOn(key)).help).toContain(`\`keyhold history ${key} --restore REVISION\``);
  await keyhold(`history ${key} --restore ${modRevision}`);
  expect((await wait(prefix)).status).toBe(0);
});

test("doctor's command removes a new key that is rejected", async () => {
  await start("web", "new/");
  await put("new/size", "large");
  expect((await wait("new/")).status).toBe(10);
  await followDoctor("new/size");
  expect((await wait("new/")).status).toBe(0);
});

test("doctor's command aborts a rollout that only the canary rejects", async () => {
  await put("roll/size", 1);
  await start("canary", "roll/", { subject: { id: "c", labels: { ring: "canary" } } });
  await start("stable", "roll/");
  const plan = { steps: [{ percent: 1 }], labels: { ring: "canary" } };
  await unwrap(client.config.rollouts.start("roll/size", "large", plan));
  expect((await wait("roll/")).stderr).toContain("1 client rejects roll/size: canary.");
  expect((await findingOn("roll/size")).help).toContain("keyhold rollout abort");
  await followDoctor("roll/size");
  expect((await wait("roll/")).status).toBe(0);
});

test("a bad value behind a reference fails the wait on either prefix, and doctor names both keys", async () => {
  await put("db/port", 5432);
  await put("api/port", { $ref: "keyhold:db/port" });
  await start("api", "api/", { resolve: true });
  await put("db/port", "none");
  expect([(await wait("api/")).status, (await wait("db/")).status]).toEqual([10, 10]);
  expect((await findingOn("api/port")).help).toMatch(
    /api\/port --restore REVISION.*refers to: db\/port$/,
  );
});

test("after a deletion in a layer, the wait ends with the earlier layer's value in the program", async () => {
  await put("base/size", 1);
  await put("prod/size", 2);
  const live = await start("web", ["base/", "prod/"]);
  await unwrap(client.config.delete("prod/size"));
  expect((await wait("prod/")).status).toBe(0);
  expect(live.value).toEqual({ size: 1 });
});

test("the wait for a layer fails while its clients reject their base layer", async () => {
  await put("orders/base/size", 1);
  await put("orders/prod/count", 1);
  await start("web", ["orders/base/", "orders/prod/"]);
  await put("orders/base/size", "large");
  expect(await wait("orders/prod/")).toMatchObject({
    status: 10,
    stderr: expect.stringContaining("1 client rejects orders/base/size: web"),
  });
});

test("the wait for a part of a live config fails if that part has no keys", async () => {
  await put("typo/prod/size", 1);
  await start("web", "typo/");
  expect((await wait("typo/prod/")).status).toBe(0);
  expect(await wait("typo/prd/")).toMatchObject({
    status: 3,
    stdout: "",
    stderr: expect.stringContaining("there are no keys under typo/prd/"),
  });
});

test("the wait ends while the prefix keeps changing", async () => {
  const live = await start("web", "busy/");
  await put("busy/first", 1);
  let isWriting = true;
  const writing = (async () => {
    for (let count = 0; isWriting; count++) await put("busy/count", count);
  })();
  const { status } = await wait("busy/");
  isWriting = false;
  await writing;
  expect([status, live.value.first]).toEqual([0, 1]);
});

const findingsFor = (response: object) =>
  clientFindings(
    {
      cluster: { clients: async () => response },
      config: { get: async () => ({ ok: false, error: { code: "key_not_found" } }) },
    },
    commandLine,
  );
const summariesFor = async (response: object) =>
  (await findingsFor(response)).map(({ level, what }) => `${level}: ${what}`);

test.each([
  ["permission_denied", ["ok: clients were not checked: that needs read:config"]],
  ["rate_limited", ["ok: clients were not checked: you have reached your rate limit"]],
  ["no_leader", ["ok: cannot check the clients: why"]],
])("if the list fails with %s, doctor finds %j", async (code, expected) => {
  expect(await summariesFor({ ok: false, error: { code, detail: "why" } })).toEqual(expected);
});

test("doctor counts each reporting client once, and says which members it could not check", async () => {
  const items = [row("a", "current"), row("a", "behind"), row("b", "unknown")];
  const missing = [{ node: "n2", reason: "refused" }];
  expect(await summariesFor({ ok: true, value: page(items, { missing }) })).toEqual([
    "ok: no client rejects a value (1 checked)",
    "ok: n2 responded with an error, so its clients are not listed",
  ]);
  expect(await summariesFor({ ok: true, value: page([row("b", "unknown")]) })).toEqual([]);
});

test("doctor names ten rejected keys, and quotes a key in its command", async () => {
  const keys = ["-a b", ..."bcdefghijkl"];
  const findings = await findingsFor({ ok: true, value: page([rejecting("web", ...keys)]) });
  expect(findings).toHaveLength(11);
  expect(findings[0].help).toContain("`keyhold history -- '-a b'`");
  expect(findings[10]).toMatchObject({
    level: "warning",
    what: "more keys that clients reject: 2",
  });
});

test("doctor names the references of a key only beside that key", async () => {
  const rejected = [
    { key: "a", fallback: "default", references: ["db/host"] },
    { key: "b", fallback: "default" },
  ];
  const findings = await findingsFor({
    ok: true,
    value: page([row("web", "rejected", { rejected })]),
  });
  expect(findings.map(({ help }) => help.includes("db/host"))).toEqual([true, false]);
});
