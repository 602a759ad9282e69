/** Opens the data directories, snapshots and backups that earlier releases wrote. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { describe, expect, onTestFinished, test } from "vitest";
import { clusterVersionSupported } from "../../src/core/machine/versions.ts";
import { mismatchesAfterPass } from "../cluster/state-checks.ts";
import { temporaryDirectory } from "../kit/temporary-directory.ts";
import { keyholdMain, type TestNode } from "../kit/test-node.ts";
import { until } from "../kit/until.ts";
import { keyhold } from "../src/tools/cli/command.ts";
import {
  type Fixture,
  firstWaiter,
  masterKey,
  nodesOf,
  type Reply,
  send,
  unpackFixture,
} from "./fixture.ts";

function open(name: string) {
  const root = temporaryDirectory();
  const fixture = unpackFixture(name, root);
  const nodes = nodesOf(fixture, root);
  onTestFinished(async () => void (await Promise.all(nodes.map((node) => node.kill()))));
  const node = (id: string | undefined) =>
    nodes.find((one) => one.id === id) ?? expect.unreachable();
  writeFileSync(join(root, "key"), masterKey, { mode: 0o600 });
  return {
    root,
    fixture,
    nodes,
    node,
    encrypted: { KEYHOLD_ENCRYPTION_KEY_FILE: join(root, "key") },
  };
}

const comparing = { KEYHOLD_STATE_CHECK_INTERVAL_MS: "100" };

/** A long election timeout keeps one leader on a busy machine. */
async function start(
  nodes: readonly TestNode[],
  environment: Record<string, string> = {},
): Promise<void> {
  for (const node of nodes)
    node.start(keyholdMain, { KEYHOLD_ELECTION_TICKS: "75", ...environment });
  for (const node of nodes) await node.untilReady();
}

/** Without the fields that depend on the time of the read. */
function timeless(reply: Reply): Reply {
  return JSON.parse(
    JSON.stringify(reply, function (key, value) {
      const isLockDelay = key === "delayMs" && "holders" in this;
      return isLockDelay || /remainingMs$|^health(Detail)?$/i.test(key) ? undefined : value;
    }),
  );
}

/** The node responds to every recorded read as the release did. It may add fields. */
async function expectSameReads(url: string, { reads }: Pick<Fixture, "reads">): Promise<void> {
  for (const [path, reply] of Object.entries(reads)) {
    const found = await send(url, `GET ${path}`);
    if (reply.status !== 200) expect(found.status, path).toBe(reply.status);
    else {
      // A list reports the current revision, which has moved on if there were writes after the
      // recording.
      const { revision, ...body } = timeless(reply).body;
      expect(found, path).toMatchObject({ status: 200, body });
    }
  }
}

/** Retries get their first response, and the queue advances in order with rising fences. */
async function expectToContinue(url: string, { writes, reads }: Fixture): Promise<void> {
  const retry = await send(
    url,
    "PUT /v1/config/app/pool",
    { size: 1 },
    { "idempotency-key": "first-put" },
  );
  expect(retry).toMatchObject({
    status: 201,
    body: { version: 1, modRevision: writes["first-put"]?.body.modRevision },
  });
  const misuse = await send(
    url,
    "POST /v1/leases",
    { ttlMs: 1000 },
    { "idempotency-key": "first-put" },
  );
  expect(misuse.status).toBe(422);
  const wait = () =>
    send(url, "POST /v1/locks/jobs/queue/acquire?holdMs=0", firstWaiter, {
      "idempotency-key": "first-waiter",
    });
  expect(await wait()).toMatchObject({
    status: 202,
    body: { ticket: writes["first-waiter"]?.body.ticket },
  });

  let hold = writes["holder"]?.body;
  let highest = reads["/v1/config?prefix=app/"]?.body.revision;
  for (const owner of ["first-waiter", "second-waiter"]) {
    const released = await send(url, "POST /v1/locks/jobs/queue/release", {
      leaseId: hold.leaseId,
      fence: hold.fence,
    });
    expect(released.status).toBe(200);
    [hold] = (await send(url, "GET /v1/locks/jobs/queue")).body.holders;
    expect(hold.owner).toBe(owner);
    expect(hold.fence).toBeGreaterThan(highest);
    highest = hold.fence;
    if (owner === "first-waiter")
      expect(await wait()).toMatchObject({ status: 200, body: { fence: hold.fence } });
  }
  expect((await send(url, "PUT /v1/config/app/pool", { size: 5 })).body).toMatchObject({
    version: 5,
  });
}

/** What each node holds itself, once it has caught up, is the same. */
async function expectSameReplicas(nodes: readonly TestNode[]): Promise<void> {
  const urls = nodes.map(({ apiUrl }) => apiUrl);
  const { modRevision } = (await send(urls[0] ?? "", "PUT /v1/config/marker", 1)).body;
  for (const list of ["config", "locks", "leases"]) {
    const read = (url: string) =>
      send(url, `GET /v1/${list}?consistency=stale&minRevision=${modRevision}`).then(timeless);
    const [first, ...others] = await Promise.all(urls.map(read));
    expect(first?.status).toBe(200);
    for (const other of others) expect(other).toEqual(first);
  }
}

test("a killed node of af68e87 starts with encryption on, and values under reserved prefixes stay plain values", async () => {
  const { fixture, node, encrypted } = open("af68e87-single");
  const url = node("n1").apiUrl;
  await start([node("n1")], encrypted);
  await expectSameReads(url, fixture);
  await node("n1").kill();
  await start([node("n1")], encrypted);
  await expectSameReads(url, fixture);

  // The third waiter asked for a TTL of 500 ms and renews nothing. It keeps its position, but not
  // the lock.
  await delay(1000);
  await expectToContinue(url, fixture);
  const [{ leaseId, fence }] = (await send(url, "GET /v1/locks/jobs/queue")).body.holders;
  const { revision } = (await send(url, "POST /v1/locks/jobs/queue/release", { leaseId, fence }))
    .body;
  const next = await send(url, "POST /v1/locks/jobs/queue/acquire", {
    ttlMs: 1000,
    waitMs: 20_000,
  });
  expect(next.status).toBe(200);
  expect(next.body.fence).toBeGreaterThan(revision + 2);

  expect((await send(url, "PUT /v1/config/_schemas%2Fother%2F", { type: "string" })).status).toBe(
    201,
  );
  expect((await send(url, "PUT /v1/config/other/a", 1)).status).toBe(422);
  for (const key of ["app/new", "junk"])
    expect((await send(url, `PUT /v1/config/${key}`, 1)).status).toBe(201);
  expect((await send(url, "PUT /v1/config/app/deep", 1)).status).toBe(200);
  expect((await send(url, "DELETE /v1/config/_schemas/junk")).status).toBe(200);
});

test("values of af68e87 under reserved prefixes stay plain values in a restored snapshot, and later rules stay rules", async () => {
  const { root, fixture, node } = open("af68e87-single");
  const url = node("n1").apiUrl;
  const snapshot = async (...args: readonly string[]) =>
    expect(
      await keyhold(["snapshot", ...args], { cwd: root, env: { KEYHOLD_ENDPOINTS: url } }),
    ).toMatchObject({ status: 0 });
  let running = node("n1");
  await start([running]);
  expect((await send(url, "PUT /v1/config/_schemas%2Ftyped%2F", { type: "string" })).status).toBe(
    201,
  );
  expect((await send(url, "PUT /v1/config/_policies%2Ffull%2F", { keysMax: 0 })).status).toBe(201);
  // The later snapshots are of a store that was itself restored.
  for (const name of ["first", "second", "full"]) {
    await snapshot("save", `${name}.jsonl`, ...(name === "full" ? [] : ["--keys-only"]));
    await running.kill();
    const members = `n1=http://127.0.0.1:${fixture.basePort + 101}|${url}`;
    await snapshot("restore", `${name}.jsonl`, "--to", name, "--members", members);
    const restored = nodesOf(fixture, join(root, name))[0] ?? expect.unreachable();
    onTestFinished(() => restored.kill());
    running = restored;
    await start([restored]);
    const put = async (prefix: string) =>
      (await send(url, `PUT /v1/config/${prefix}${name}`, 1)).body.code ?? "written";
    expect(await Promise.all(["app/", "junk", "typed/", "full/"].map(put))).toEqual([
      "written",
      "written",
      "schema_violation",
      "prefix_full",
    ]);
    expect((await send(url, "GET /v1/config/_schemas/junk")).body.value).toBe("not a schema");
  }
});

test.each(["af68e87-single", "040dd8ab-upgraded", "2.0.0-upgraded"])(
  "a node that joins the cluster of %s reaches the same state",
  async (name) => {
    const { root, fixture, node, encrypted } = open(name);
    const url = (offset: number) => `http://127.0.0.1:${fixture.basePort + offset}`;
    const newcomer = nodesOf({ ...fixture, ids: ["n1", "n2"] }, root)[1] ?? expect.unreachable();
    onTestFinished(() => newcomer.kill());
    await start([node("n1")], { ...encrypted, ...comparing });
    await expectSameReads(url(1), fixture);

    const member = { id: "n2", apiUrl: url(2), peerUrl: url(102) };
    expect((await send(url(1), "POST /v1/cluster/members", member)).status).toBe(201);
    await start([newcomer], { ...encrypted, KEYHOLD_INITIAL_CLUSTER: "", KEYHOLD_JOIN: url(101) });
    await expectSameReads(url(2), fixture);
    await expectSameReplicas([node("n1"), newcomer]);
    expect(await mismatchesAfterPass([node("n1"), newcomer])).toEqual([0, 0]);
  },
);

test.for([
  { first: "follower", late: "leader", uncommitted: 404 },
  { first: "leader", late: "follower", uncommitted: 200 },
] as const)(
  "three killed nodes of af68e87 lose nothing when the $late is upgraded late",
  async ({ first, late, uncommitted }) => {
    const { fixture, node, nodes } = open("af68e87-killed");
    const { roles = expect.unreachable() } = fixture;
    const url = node(roles.lagging).apiUrl;
    await start([node(roles[first]), node(roles.lagging)]);
    await expectSameReads(url, fixture);
    expect((await send(url, "GET /v1/config/counter")).body).toMatchObject({
      value: 150,
      version: 151,
    });
    expect((await send(url, "GET /v1/locks/last")).body.holders).toMatchObject([
      { fence: fixture.writes["last"]?.body.fence },
    ]);
    await expectToContinue(url, fixture);
    await start([node(roles[late])]);
    await expectSameReplicas(nodes);
    expect(
      (await send(node(roles[late]).apiUrl, "GET /v1/config/uncommitted?consistency=stale")).status,
    ).toBe(uncommitted);
  },
);

test("keyhold dev continues on the data of af68e87's make run", async () => {
  const { root, fixture, nodes, node } = open("af68e87-dev");
  const dev = async (check: () => Promise<void>) => {
    const child = spawn(process.execPath, [
      keyholdMain,
      "dev",
      "--data-dir",
      root,
      "--base-port",
      String(fixture.basePort),
    ]);
    const closed = once(child, "close");
    let output = "";
    for (const stream of [child.stdout, child.stderr])
      stream.on("data", (chunk) => (output += chunk));
    try {
      await until(
        "keyhold dev is ready",
        90_000,
        () => output.includes("Keyhold is ready") || child.exitCode !== null || undefined,
      );
      expect(output).toContain("Keyhold is ready");
      await check();
    } finally {
      child.kill("SIGINT");
      await closed;
    }
  };
  await dev(() => expectSameReads(node("n2").apiUrl, fixture));
  await dev(async () => {
    await expectToContinue(node("n3").apiUrl, fixture);
    await expectSameReplicas(nodes);
  });
});

describe.each(["fa7984d", "fbefeb12", "3398e793", "040dd8ab", "2.0.0"])("release %s", (release) => {
  test("an encrypted node starts with its data, and again once it has written to it", async () => {
    const { fixture, node, encrypted } = open(`${release}-single`);
    const url = node("n1").apiUrl;
    await start([node("n1")], encrypted);
    await expectSameReads(url, fixture);
    expect((await send(url, "PUT /v1/config/other", 1)).status).toBe(201);
    await node("n1").stop();
    await start([node("n1")], encrypted);
    expect((await send(url, "GET /v1/cluster")).body.clusterVersion).toBe(clusterVersionSupported);
    await expectSameReads(url, fixture);
    await expectToContinue(url, fixture);
  });

  test("three killed nodes start with their data", async () => {
    const { fixture, node, nodes } = open(`${release}-killed`);
    await start(nodes, comparing);
    await expectSameReads(node("n1").apiUrl, fixture);
    await expectToContinue(node("n1").apiUrl, fixture);
    await expectSameReplicas(nodes);
    expect(await mismatchesAfterPass(nodes)).toEqual([0, 0, 0]);
  });
});

test("founders of 1.3.0 that stayed at cluster version 1 serve without the third, which then catches up", async () => {
  const { fixture, node, nodes } = open("040dd8ab-early");
  const url = node("n1").apiUrl;
  await start([node("n1"), node("n2")], comparing);
  await expectSameReads(url, fixture);
  expect((await send(url, "GET /v1/locks/last")).body.holders).toMatchObject([
    { fence: fixture.writes["last"]?.body.fence },
  ]);
  await expectToContinue(url, fixture);

  await start([node("n3")], comparing);
  await expectSameReplicas(nodes);
  expect(await mismatchesAfterPass(nodes)).toEqual([0, 0, 0]);
});

/** The jobs, change requests, rules and tokens of the release still work. */
async function expectLaterFeaturesToWork(node: TestNode, { reads, writes }: Fixture, settings) {
  const post = (path: string, json: object) => send(node.apiUrl, `POST /v1/${path}`, json);
  const startJob = (job: string, tick: number) =>
    post(`jobs/${job}/start`, { tick, ttlMs: 60_000 });
  expect((await startJob("nightly", 2)).body.code).toBe("tick_taken");
  expect((await startJob("paused", 4)).body.code).toBe("tick_taken");
  expect((await startJob("retried", 4)).body).toMatchObject({ attempt: 2 });

  const [{ id }] = reads["/v1/change-requests"].body.items;
  const { revision } = (await send(node.apiUrl, `GET /v1/change-requests/${id}`)).body;
  expect((await send(node.apiUrl, "PUT /v1/config/prod/pending", 2)).body.code).toBe(
    "approval_required",
  );
  expect((await post(`change-requests/${id}/reject`, { revision })).status).toBe(200);
  expect((await send(node.apiUrl, "PUT /v1/config/typed/name", 1)).status).toBe(422);

  await node.stop();
  await start([node], { ...settings, KEYHOLD_AUTH: "required" });
  const headers = { authorization: `Bearer ${writes["token"].body.token}` };
  const read = (key: string) => send(node.apiUrl, `GET /v1/config/${key}`, undefined, headers);
  expect([(await read("typed/name")).status, (await read("counted")).status]).toEqual([200, 403]);
}

describe.each(["040dd8ab", "2.0.0"])("the data of release %s", (release) => {
  test("keeps working in its data directory", async () => {
    const { fixture, node, encrypted } = open(`${release}-single`);
    await start([node("n1")], encrypted);
    await expectLaterFeaturesToWork(node("n1"), fixture, encrypted);
  });

  async function restore(source: string) {
    const { root, fixture, node, encrypted } = open(`${release}-single`);
    rmSync(node("n1").dataDir, { recursive: true });
    await start([node("n1")], { ...encrypted, KEYHOLD_RESTORE_FROM: join(root, source) });
    return { fixture, node: node("n1"), encrypted };
  }

  /** A restore ends leases and locks, and with them a job's run. Of history, it keeps 20 versions. */
  const isRestored = (path: string) =>
    !/locks|leases|jobs\/running|prefix=app|revision=|counted/.test(path);

  test.each(["saved/full", "saved/encrypted", "backups"])("is restored from %s", async (source) => {
    const { fixture, node, encrypted } = await restore(source);
    const reads = Object.entries(fixture.reads).filter(([path]) => isRestored(path));
    await expectSameReads(node.apiUrl, { reads: Object.fromEntries(reads) });
    await expectSameValues(node.apiUrl, fixture);
    const { items } = fixture.reads["/v1/history/counted?limit=40"].body;
    const kept = await send(node.apiUrl, "GET /v1/history/counted?limit=20");
    expect(kept.body.items).toMatchObject(items.slice(0, 20));
    await expectLaterFeaturesToWork(node, fixture, encrypted);
  });

  test("is restored from a snapshot of keys", async () => {
    const { fixture, node } = await restore("saved/keys-only");
    await expectSameValues(node.apiUrl, fixture);
    expect((await send(node.apiUrl, "PUT /v1/config/typed/name", 1)).status).toBe(422);
    expect((await send(node.apiUrl, "PUT /v1/config/prod/a", 1)).body.code).toBe(
      "approval_required",
    );
  });

  async function expectSameValues(url: string, { reads }: Fixture): Promise<void> {
    const valuesIn = ({ body }: Reply) =>
      body.items.filter(({ leaseId }) => leaseId === null).map(({ key, value }) => [key, value]);
    for (const [path, reply] of Object.entries(reads))
      if (path.startsWith("/v1/config?"))
        expect(valuesIn(await send(url, `GET ${path}`)), path).toEqual(valuesIn(reply));
  }
});
