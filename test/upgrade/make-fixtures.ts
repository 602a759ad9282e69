// Regenerates the fixtures of one release by running that release:
//
//     npx tsx test/upgrade/make-fixtures.ts af68e87 [single | killed | dev]
//
// It builds the release from the Git history, unless RELEASES_DIR holds a built checkout of that
// name.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { at } from "../../src/base/assert.ts";
import type { TestNode } from "../kit/test-node.ts";
import { until } from "../kit/until.ts";
import {
  type Fixture,
  firstWaiter,
  itemsIn,
  masterKey,
  nodesOf,
  type Reply,
  saveFixture,
  send,
} from "./fixture.ts";
import { builtRelease } from "./releases.ts";

const [name = "", only] = process.argv.slice(2);
const { main } = builtRelease(name);
const hourMs = 3_600_000;

type Recorded = Pick<Fixture, "reads" | "writes" | "roles">;

/**
 * Uses every command of the first release, with successes and errors, and leaves leases, holders
 * and waiters behind.
 */
async function populate(url: string): Promise<Recorded> {
  const writes: Record<string, Reply> = {};
  let count = 0;
  const write = async (
    status: number,
    request: string,
    json?: unknown,
    headers: Record<string, string> = {},
  ) => {
    const id = headers["idempotency-key"] ?? `request-${++count}`;
    const reply = await send(url, request, json, { "idempotency-key": id, ...headers });
    if (reply.status !== status)
      throw new Error(`${request}: expected ${status}, got ${JSON.stringify(reply)}`);
    writes[id] = reply;
    return reply.body;
  };
  const acquire = (status: number, lock: string, json: object, headers = {}) =>
    write(status, `POST /v1/locks/${lock}/acquire?holdMs=0`, json, headers);
  const release = (lock: string, { leaseId, fence }: Reply["body"], status = 200) =>
    write(status, `POST /v1/locks/${lock}/release`, { leaseId, fence });
  const lease = async (ttlMs: number, owner: string) =>
    (await write(201, "POST /v1/leases", { ttlMs, owner })).leaseId;

  const revisions: number[] = [];
  revisions.push(
    (await write(201, "PUT /v1/config/app/pool", { size: 1 }, { "idempotency-key": "first-put" }))
      .modRevision,
  );
  for (let size = 2; size <= 4; size++) {
    revisions.push(
      (await write(200, "PUT /v1/config/app/pool", { size }, { "keyhold-comment": `size ${size}` }))
        .modRevision,
    );
  }
  await write(412, "PUT /v1/config/app/pool", 0, { "if-match": '"1"' });
  await write(412, "PUT /v1/config/app/pool", 0, { "if-none-match": "*" });
  revisions.push((await write(201, "PUT /v1/config/app/gone", "soon")).modRevision);
  revisions.push((await write(200, "DELETE /v1/config/app/gone")).revision);
  await write(404, "DELETE /v1/config/app/gone");
  await write(201, "PUT /v1/config/app/gone", "back");
  await write(201, `PUT /v1/config/app/${encodeURIComponent("größe/🔑")}`, "ünïcödé");
  await write(201, "PUT /v1/config/app/large", "x".repeat(20_000));
  const reserved =
    name === "af68e87"
      ? ["_schemas/app/", "_schemas/junk", "_policies/app/", "_staged/app/pool"]
      : [];
  if (name === "af68e87") {
    await write(201, "PUT /v1/config/_schemas%2Fapp%2F", { type: "null" });
    await write(201, "PUT /v1/config/_schemas/junk", "not a schema");
    await write(201, "PUT /v1/config/_policies%2Fapp%2F", { commentRequired: true, keysMax: 0 });
    await write(201, "PUT /v1/config/_staged/app/pool", 7);
    await write(201, "PUT /v1/config/app/deep", JSON.parse(`${"[".repeat(150)}${"]".repeat(150)}`));
  }

  const session = await lease(hourMs, "session");
  await write(201, `PUT /v1/config/app/presence?lease=${session}`, "here");
  await write(201, `PUT /v1/config/app/untied?lease=${session}`, 1);
  await write(200, "PUT /v1/config/app/untied", 2);
  await write(200, `POST /v1/leases/${session}/keepalive`);

  // A lease expires with a key, a held lock and a wait on it. The lock passes to the next waiter.
  await acquire(200, "jobs/blocked", { leaseId: session });
  const short = await lease(1500, "short");
  await write(201, `PUT /v1/config/app/ephemeral?lease=${short}`, true);
  await acquire(200, "jobs/expiring", { leaseId: short });
  await acquire(202, "jobs/blocked", { leaseId: short, waitMs: hourMs });
  await acquire(202, "jobs/expiring", { ttlMs: hourMs, waitMs: hourMs, owner: "heir" });
  await acquire(202, "jobs/blocked", { ttlMs: hourMs, waitMs: 500, owner: "impatient" });
  await until(
    "the lease expires",
    20_000,
    async () => (await send(url, `GET /v1/leases/${short}`)).status === 404 || undefined,
  );

  const turn = await acquire(200, "jobs/passed", { ttlMs: hourMs, owner: "one" });
  await acquire(409, "jobs/passed", { ttlMs: hourMs });
  await acquire(202, "jobs/passed", { leaseId: session, waitMs: hourMs });
  await acquire(409, "jobs/passed", { leaseId: session, waitMs: hourMs });
  const cancelled = await acquire(202, "jobs/passed", { ttlMs: hourMs, waitMs: hourMs });
  await write(200, `DELETE /v1/locks/jobs/passed/queue/${cancelled.ticket}`);
  await release("jobs/passed", turn);
  await release("jobs/passed", turn, 409);
  await write(200, "DELETE /v1/locks/jobs/passed/holder");
  const revoked = await lease(hourMs, "revoked");
  await acquire(200, "jobs/passed", { leaseId: revoked });
  await write(200, `DELETE /v1/leases/${revoked}`);

  await acquire(
    200,
    "jobs/queue",
    { ttlMs: hourMs, owner: "holder" },
    { "idempotency-key": "holder" },
  );
  await acquire(202, "jobs/queue", firstWaiter, { "idempotency-key": "first-waiter" });
  await acquire(202, "jobs/queue", { leaseId: session, waitMs: hourMs, owner: "second-waiter" });
  await acquire(202, "jobs/queue", {
    ttlMs: 500 + (name === "af68e87" ? 0 : hourMs),
    waitMs: hourMs,
    owner: "third-waiter",
  });

  // From storage format 10 on, replaced versions are packed into chunks.
  const hasChunks = name !== "af68e87" && name !== "fa7984d";
  if (hasChunks) {
    for (let version = 1; version <= 40; version++)
      await write(version === 1 ? 201 : 200, "PUT /v1/config/busy", version, {
        "keyhold-comment": `version ${version}`,
      });
  }

  // From storage format 11 on, a version may have tagged fields, as the stub of a purged one has.
  const hasMetadata = hasChunks && name !== "fbefeb12";
  if (hasMetadata) {
    await write(201, "PUT /v1/config/leaked", "secret");
    await write(200, "PUT /v1/config/leaked", "rotated");
    await write(200, "POST /v1/purge/leaked", { all: true });
  }

  const learner = {
    id: "guest",
    peerUrl: "http://127.0.0.1:9098",
    apiUrl: "http://127.0.0.1:9099",
  };
  for (const reply of [
    await send(url, "POST /v1/cluster/members", learner),
    await send(url, "DELETE /v1/cluster/members/guest"),
  ]) {
    if (reply.status >= 300) throw new Error(`membership change failed: ${JSON.stringify(reply)}`);
  }

  const paths = [
    "/v1/config?prefix=app/",
    ...reserved.map((key) => `/v1/config/${encodeURIComponent(key)}`),
    ...revisions.flatMap((revision) =>
      ["pool", "gone"].map((key) => `/v1/config/app/${key}?revision=${revision}`),
    ),
    ...(hasChunks ? ["/v1/history/busy?limit=40"] : []),
    ...(hasMetadata ? ["/v1/history/leaked"] : []),
    "/v1/locks?prefix=jobs/",
    "/v1/locks/jobs/queue",
    `/v1/leases/${session}`,
  ];
  const reads: Record<string, Reply> = {};
  for (const path of paths) reads[path] = await send(url, `GET ${path}`);
  return { reads, writes };
}

async function record(
  suffix: string,
  plan: Pick<Fixture, "ids" | "basePort">,
  run: (nodes: readonly TestNode[], root: string) => Promise<Recorded>,
): Promise<void> {
  if (only !== undefined && only !== suffix) return;
  const root = mkdtempSync(join(tmpdir(), "keyhold-fixture-"));
  const nodes = nodesOf(plan, root);
  try {
    const recorded = await run(nodes, root);
    saveFixture(`${name}-${suffix}`, {
      ...plan,
      ...recorded,
      items: plan.ids.flatMap((id) => itemsIn(root, id)),
    });
  } catch (error) {
    for (const node of nodes) process.stderr.write(node.output);
    throw error;
  } finally {
    for (const node of nodes) await node.kill();
    rmSync(root, { recursive: true });
  }
}

async function start(
  nodes: readonly TestNode[],
  environment: Record<string, string> = {},
): Promise<string> {
  for (const node of nodes) node.start(main, environment);
  for (const node of nodes) await node.untilReady();
  return at(nodes, 0).apiUrl;
}

/** One node. That of af68e87 is killed. Later ones are encrypted, and stopped in order. */
async function single(nodes: readonly TestNode[], root: string): Promise<Recorded> {
  writeFileSync(join(root, "key"), masterKey, { mode: 0o600 });
  const recorded = await populate(
    await start(
      nodes,
      name === "af68e87" ? {} : { KEYHOLD_ENCRYPTION_KEY_FILE: join(root, "key") },
    ),
  );
  await (name === "af68e87" ? at(nodes, 0).kill() : at(nodes, 0).stop());
  return recorded;
}

/** What `make run` leaves after Ctrl-C. */
async function dev(nodes: readonly TestNode[], root: string, basePort: number): Promise<Recorded> {
  const child = spawn(process.execPath, [
    main,
    "dev",
    "--data-dir",
    root,
    "--base-port",
    String(basePort),
  ]);
  const closed = once(child, "close");
  child.stderr.pipe(process.stderr);
  child.stdout.pipe(process.stdout);
  try {
    let output = "";
    child.stdout.on("data", (chunk) => (output += chunk));
    await until(
      "the cluster is ready",
      60_000,
      () => output.includes("Keyhold is ready") || undefined,
    );
    return await populate(at(nodes, 0).apiUrl);
  } finally {
    child.kill("SIGINT");
    await closed;
  }
}

/**
 * Three nodes that are killed one by one. The first lags behind what the others have compacted. The
 * second holds the last acknowledged writes but has not applied them all. The leader also holds
 * entries that were never committed.
 */
async function killed(nodes: readonly TestNode[]): Promise<Recorded> {
  const url = await start(nodes, { KEYHOLD_LOG_ENTRIES_MAX: "100", KEYHOLD_ELECTION_TICKS: "100" });
  const { leaderId } = (await send(url, "GET /v1/cluster")).body;
  const leader = at(
    nodes.filter(({ id }) => id === leaderId),
    0,
  );
  const [follower, lagging] = nodes.filter((node) => node !== leader) as [TestNode, TestNode];
  await send(leader.apiUrl, "PUT /v1/config/counter", 0);
  await lagging.kill();
  for (let count = 1; count <= 150; count++)
    await send(leader.apiUrl, "PUT /v1/config/counter", count);
  const { reads, writes } = await populate(leader.apiUrl);
  const last = await send(leader.apiUrl, "POST /v1/locks/last/acquire", { ttlMs: hourMs });
  await follower.kill();
  const unanswered = [
    send(leader.apiUrl, "PUT /v1/config/uncommitted", true),
    send(leader.apiUrl, "POST /v1/locks/uncommitted/acquire", { ttlMs: hourMs }),
  ].map((request) => request.catch(() => undefined));
  // Nothing reports that an uncommitted entry has reached the disk. The tests check that the
  // fixture has them.
  await delay(700);
  await leader.kill();
  await Promise.all(unanswered);
  return {
    reads,
    writes: { ...writes, last },
    roles: { leader: leader.id, follower: follower.id, lagging: lagging.id },
  };
}

// Below the ports that other tests pick.
const firstPort = { af68e87: 9100, fa7984d: 9400 }[name] ?? 9700;
const three = ["n1", "n2", "n3"];
await record("single", { ids: ["n1"], basePort: firstPort }, single);
await record("killed", { ids: three, basePort: firstPort + 10 }, killed);
if (name === "af68e87")
  await record("dev", { ids: three, basePort: firstPort + 20 }, (...args) =>
    dev(...args, firstPort + 20),
  );
