import { until } from "../kit/until.ts";
import { type Fixture, firstWaiter, type Reply, send } from "./fixture.ts";

export type Recorded = Pick<Fixture, "reads" | "writes" | "roles">;

const hourMs = 3_600_000;

/** Sends named writes, checks their statuses, and keeps the responses. */
function writerOf(url: string, idPrefix: string) {
  const writes: Record<string, Reply> = {};
  let count = 0;
  const write = async (
    status: number,
    request: string,
    json?: unknown,
    headers: Record<string, string> = {},
  ) => {
    const id = headers["idempotency-key"] ?? `${idPrefix}-${++count}`;
    const reply = await send(url, request, json, { "idempotency-key": id, ...headers });
    if (reply.status !== status)
      throw new Error(`${request}: expected ${status}, got ${JSON.stringify(reply)}`);
    writes[id] = reply;
    return reply.body;
  };
  return { write, writes };
}

export async function readAll(url: string, paths: readonly string[]): Promise<Recorded["reads"]> {
  const reads: Record<string, Reply> = {};
  for (const path of paths) reads[path] = await send(url, `GET ${path}`);
  return reads;
}

/**
 * Uses every command of cluster version 1, with successes and errors, and leaves leases, holders
 * and waiters behind.
 */
export async function populateLocksAndConfig(url: string): Promise<Recorded> {
  const { write, writes } = writerOf(url, "request");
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
    ttlMs: hourMs,
    waitMs: hourMs,
    owner: "third-waiter",
  });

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
    ...revisions.flatMap((revision) =>
      ["pool", "gone"].map((key) => `/v1/config/app/${key}?revision=${revision}`),
    ),
    "/v1/locks?prefix=jobs/",
    "/v1/locks/jobs/queue",
    `/v1/leases/${session}`,
  ];
  return { reads: await readAll(url, paths), writes };
}

/** Leaves something in the tables of each later feature. The write `token` has a valid token. */
export async function populateLaterFeatures(url: string): Promise<Recorded> {
  const { write, writes } = writerOf(url, "later");
  for (let version = 1; version <= 40; version++)
    await write(version === 1 ? 201 : 200, "PUT /v1/config/counted", version, {
      "keyhold-comment": `version ${version}`,
    });
  await write(201, "PUT /v1/config/leaked", "secret");
  await write(200, "PUT /v1/config/leaked", "rotated");
  await write(200, "POST /v1/purge/leaked", { all: true });

  await write(201, "PUT /v1/config/_schemas%2Ftyped%2F", { type: "string" });
  await write(201, "PUT /v1/config/typed/name", "text");
  await write(201, "PUT /v1/config/flags/colour", "red");
  const rollout = { value: "blue", steps: [{ percent: 10, forMs: hourMs }, { percent: 50 }] };
  await write(200, "POST /v1/rollouts/flags%2Fcolour/start", rollout);

  const propose = (key: string) =>
    write(200, "POST /v1/change-requests", { changes: [{ key, value: 1 }], comment: "why" });
  const requestPaths: string[] = [];
  for (const decision of ["approve", "reject", "withdraw"]) {
    const { id, revision } = await propose(`reviewed/${decision}`);
    await write(200, `POST /v1/change-requests/${id}/${decision}`, { revision });
    requestPaths.push(`/v1/change-requests/${id}`);
  }
  await write(201, "PUT /v1/config/_policies%2Fprod%2F", { approvalRequired: true });
  await propose("prod/pending");

  const schedule = { cron: "0 3 * * *", timeZone: "UTC", nextTick: 8 };
  const start = (job: string, tick: number) =>
    write(200, `POST /v1/jobs/${job}/start`, { tick, ttlMs: hourMs, owner: "runner" });
  const run = async (job: string, tick: number, ending: object) =>
    write(200, `POST /v1/jobs/${job}/finish`, { fence: (await start(job, tick)).fence, ...ending });
  const jobs = ["nightly", "retried", "paused", "triggered", "cancelled", "running"];
  for (const job of jobs) await write(200, `PUT /v1/jobs/${job}`, { schedule });
  for (const job of jobs) await run(job, 2, { outcome: "succeeded" });
  await run("retried", 4, { outcome: "failed", error: "no database" });
  await write(200, "POST /v1/jobs/retried/retry", {});
  await write(200, "POST /v1/jobs/paused/pause", { reason: "maintenance" });
  await write(200, "POST /v1/jobs/triggered/trigger", { reason: "by hand" });
  await start("cancelled", 4);
  await write(200, "POST /v1/jobs/cancelled/cancel", { reason: "wrong input" });
  await start("running", 4);

  const grants = [{ kind: "config", verbs: ["read"], prefix: "typed/" }];
  await write(200, "PUT /v1/identity/roles/reader", { grants });
  await write(200, "PUT /v1/identity/principals/service", { roles: ["reader"] });
  await write(
    201,
    "POST /v1/identity/tokens",
    { principal: "service" },
    { "idempotency-key": "token" },
  );

  const reads = await readAll(url, [
    ...["counted?limit=40", "leaked"].map((key) => `/v1/history/${key}`),
    ...["typed/", "flags/", "reviewed/", "_schemas/", "_policies/"].map(
      (prefix) => `/v1/config?prefix=${prefix}`,
    ),
    "/v1/change-requests",
    ...requestPaths,
    ...jobs.map((job) => `/v1/jobs/${job}`),
    ...["roles", "principals", "tokens"].map((list) => `/v1/identity/${list}`),
  ]);
  return { reads, writes };
}
