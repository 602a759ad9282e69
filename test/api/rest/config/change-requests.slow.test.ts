import { afterAll, beforeAll, expect, test } from "vitest";
import { createClient, type KeyholdClient, unwrap } from "../../../../openapi/client/index.ts";
import type { Grant } from "../../../../src/core/service/service.ts";
import { type GuardedApi, startGuardedApi } from "../../../kit/api/guarded-api.ts";
import { until } from "../../../kit/until.ts";

type Config = KeyholdClient["config"];

let guarded: GuardedApi;
const clients: KeyholdClient[] = [];
/** Ann and Cy may only write staged keys. Bob reviews, and Dee reads one staged key. */
let [admin, ann, bob, cy, dee] = [] as unknown as [Config, Config, Config, Config, Config];

function connect(token: string): KeyholdClient {
  const client = createClient({ endpoints: [guarded.on.url], token, requestTimeoutMs: 50_000 });
  clients.push(client);
  return client;
}

beforeAll(async () => {
  guarded = await startGuardedApi();
  const person = async (name: string, verbs: Grant["verbs"], prefix: string) =>
    connect(await guarded.principal([{ kind: "config", verbs, prefix }], name)).config;
  admin = connect(guarded.admin).config;
  ann = await person("ann", ["write"], "_staged/");
  cy = await person("cy", ["write"], "_staged/");
  bob = await person("bob", ["read", "write", "delete"], "");
  dee = await person("dee", ["read", "delete"], "_staged/seen/host");
});
afterAll(async () => {
  for (const client of clients) client.close();
  await guarded.on.stop();
});

/** Protects a prefix that has `host` and `port`, and returns changes to both. */
async function protect(prefix: string, policy: object = {}) {
  unwrap(await admin.put(`${prefix}host`, "old"));
  unwrap(await admin.put(`${prefix}port`, 5432));
  unwrap(await admin.policies.set(prefix, { approvalRequired: true, ...policy }));
  return [
    { key: `${prefix}host`, value: "new" },
    { key: `${prefix}port`, value: 6432 },
  ] as const;
}

const valuesUnder = async (prefix: string) =>
  unwrap(await admin.list({ prefix })).items.map(({ value }) => value);
const codeOf = (result: { ok: true } | { ok: false; error: { code: string } }) =>
  result.ok ? "ok" : result.error.code;

test("an approval makes all changes at one revision, and history names both people after a compaction", async () => {
  const [host, port] = await protect("whole/", { keptVersionsMax: 10 });
  const changes = [host, { key: port.key, delete: true, comment: "unused" } as const];
  const request = unwrap(await ann.requests.propose(changes, { comment: "move" }));
  const { revision } = unwrap(await bob.requests.approve(request, { reason: "checked" }));
  const later = unwrap(await admin.put("other", 1)).modRevision;
  unwrap(await connect(guarded.admin).cluster.compact(later));
  await until("the compaction", () => guarded.on.service.status().compactRevision >= later);

  const review = { id: request.id, state: "approved", size: 2, proposer: "ann", decidedBy: "bob" };
  const { items } = unwrap(await bob.changes("whole/", { sinceRevision: request.revision }));
  expect(items).toMatchObject([
    {
      key: host.key,
      value: "new",
      revision,
      review: { ...review, comment: "move", reason: "checked" },
    },
    { key: port.key, kind: "configDeleted", revision, review: { ...review, comment: "unused" } },
  ]);
  expect(await valuesUnder("_staged/whole/")).toEqual([]);
});

test("no call approves a part of a request, and a request that lost a change cannot be approved", async () => {
  const changes = await protect("part/");
  const request = unwrap(await ann.requests.propose(changes));
  const alone = [changes[0], { key: "_staged/part/host", delete: true } as const];
  expect(codeOf(await bob.transact({ writes: alone }))).toBe("approval_required");

  unwrap(await bob.delete("_staged/part/port"));
  const [left] = unwrap(await bob.requests.list({ prefix: "part/" })).items;
  expect(left).toMatchObject({ size: 2, complete: false });
  for (const size of [1, 2])
    expect(codeOf(await bob.requests.approve({ ...request, size }))).toBe("revision_mismatch");
  expect(await valuesUnder("part/")).toEqual(["old", 5432]);
  unwrap(await bob.requests.approve(unwrap(await ann.requests.amend(request, changes))));
  expect(await valuesUnder("part/")).toEqual(["new", 6432]);
});

test("an approval of what the reviewer saw fails after an amendment", async () => {
  const [host, port] = await protect("amend/");
  const seen = unwrap(await ann.requests.propose([host, port]));
  const amended = unwrap(await ann.requests.amend(seen, [{ ...host, value: "evil" }]));
  expect(amended.id).toBe(seen.id);
  expect(codeOf(await bob.requests.approve(seen))).toBe("revision_mismatch");
  expect(codeOf(await bob.requests.reject(seen))).toBe("revision_mismatch");
  expect(await valuesUnder("amend/")).toEqual(["old", 5432]);
  expect(await valuesUnder("_staged/amend/")).toEqual(["evil"]);
});

test("only the proposer amends or withdraws, and only another principal approves", async () => {
  const changes = await protect("own/");
  const request = unwrap(await bob.requests.propose(changes));
  expect([
    codeOf(await bob.requests.approve(request)),
    codeOf(await cy.requests.approve(request)),
    codeOf(await cy.requests.reject(request)),
    codeOf(await cy.requests.withdraw(request)),
    codeOf(await admin.requests.amend(request, changes)),
    codeOf(await cy.requests.propose(changes)),
    codeOf(await bob.requests.withdraw(request)),
  ]).toEqual([
    "approval_required",
    ...Array(4).fill("permission_denied"),
    "revision_mismatch",
    "ok",
  ]);
});

test("a caller lists its own requests and what it may read, and no error names another key", async () => {
  const request = unwrap(await ann.requests.propose(await protect("seen/")));
  const keysFor = async ({ requests }: Config) =>
    unwrap(await requests.list({ prefix: "seen/" })).items.map(({ size, changes }) => [
      size,
      ...changes.map(({ key }) => key),
    ]);
  expect(await keysFor(ann)).toEqual([[2, "seen/host", "seen/port"]]);
  expect(await keysFor(dee)).toEqual([[2, "seen/host"]]);
  expect(await keysFor(cy)).toEqual([]);
  expect(await dee.requests.reject(request)).toMatchObject({
    error: { code: "permission_denied", name: "_staged/" },
  });
});

test("requests are paginated by id, and counted on every page", async () => {
  const ids: number[] = [];
  for (const key of ["page/c", "page/a", "page/b"])
    ids.push(unwrap(await ann.requests.propose([{ key, value: 1 }])).id);
  const first = unwrap(await bob.requests.list({ prefix: "page/", limit: 2 }));
  const second = unwrap(await bob.requests.list({ prefix: "page/", cursor: first.cursor ?? "" }));
  expect([...first.items, ...second.items].map(({ id }) => id)).toEqual(ids);
  expect([first.total, second.total, second.cursor]).toEqual([3, 3, null]);
});

test("a watch tells each step of a request, with who took it and why", async () => {
  const [host, port] = await protect("told/");
  const first = unwrap(await ann.requests.propose([host, port], { comment: "move" }));
  const second = unwrap(await ann.requests.amend(first, [host], { comment: "host only" }));
  unwrap(await bob.requests.reject(second, { reason: "not today" }));
  const third = unwrap(await ann.requests.propose([port]));
  unwrap(await ann.requests.withdraw(third, { reason: "oops" }));
  unwrap(await ann.put(`_staged/${port.key}`, 1, { comment: "plain" }));
  const last = unwrap(await bob.delete(`_staged/${port.key}`)).revision;

  const steps: unknown[] = [];
  const targets = [{ kind: "config", prefix: "_staged/told/" }] as const;
  for await (const batch of connect(guarded.admin).watch({
    targets,
    from: { revision: first.revision },
  })) {
    if (batch.kind !== "events") continue;
    for (const event of batch.events) {
      const review = "review" in event ? event.review : undefined;
      const by = review?.decidedBy ?? review?.proposer;
      steps.push(
        [event.kind, review?.state, by, review?.reason ?? review?.comment].join(" ").trim(),
      );
    }
    if (batch.revision === last) break;
  }
  expect(steps).toEqual([
    "configPut proposed ann move",
    "configPut proposed ann move",
    "configPut amended ann host only",
    "configDeleted amended ann host only",
    "configDeleted rejected bob not today",
    "configPut proposed ann",
    "configDeleted withdrawn ann oops",
    "configPut",
    "configDeleted rejected bob plain",
  ]);
});

test("a set that could not be approved is refused when it is proposed", async () => {
  await protect("big/", { commentRequired: true });
  unwrap(await admin.schemas.set("big/port", { type: "integer" }));
  const many = (length: number, value: unknown = 1) =>
    Array.from({ length }, (_, i) => ({ key: `big/${i}`, value }));
  const tried = async (changes: Parameters<Config["requests"]["propose"]>[0], comment = "why") =>
    codeOf(await ann.requests.propose(changes, { comment }));
  expect([
    await tried(many(65)),
    await tried(many(2, "x".repeat(600_000))),
    await tried([{ key: "big/port", value: "high" }]),
    await tried(many(1), ""),
    await tried([...many(1), ...many(1)]),
    await tried([{ key: "_staged/big/0", value: 1 }]),
    await tried([{ key: "big/0", value: 1, expect: "absent" }]),
    codeOf(await bob.requests.propose([{ key: "big/port", value: 1, expect: "absent" }])),
    codeOf(await ann.check("big/port", "high")),
    codeOf(await dee.check("big/port", "high")),
  ]).toEqual([
    ...["too_large", "too_large", "schema_violation"],
    ...["invalid_request", "invalid_request", "invalid_request", "permission_denied"],
    ...["revision_mismatch", "schema_violation", "permission_denied"],
  ]);
  const largest = await ann.requests.propose(many(64, "x".repeat(16_000)), { comment: "why" });
  unwrap(await bob.requests.approve(unwrap(largest)));
  expect(unwrap(await admin.list({ prefix: "big/", keysOnly: true })).items).toHaveLength(66);
});

test("an approval validates against a schema that was set after the proposal", async () => {
  const request = unwrap(await ann.requests.propose(await protect("late/")));
  unwrap(await admin.schemas.set("late/port", { maximum: 6000 }));
  expect(codeOf(await bob.requests.approve(request))).toBe("schema_violation");
  expect(await valuesUnder("late/")).toEqual(["old", 5432]);
});

test("changes that plain writes staged are approved together or alone, and name their proposer", async () => {
  const changes = await protect("plain/");
  const writes = changes.map(({ key, value }) => ({ key: `_staged/${key}`, value }));
  const { revision } = unwrap(await ann.transact({ writes }));
  const listed = async () =>
    unwrap(await bob.requests.list({ prefix: "plain/" })).items[0] ?? expect.unreachable();
  const both = await listed();
  expect(both).toMatchObject({ id: revision, size: 2, proposer: "ann" });
  unwrap(await bob.transact({ writes: [changes[0], { key: writes[0].key, delete: true }] }));
  expect(codeOf(await bob.requests.approve(both))).toBe("revision_mismatch");
  unwrap(await bob.requests.approve(await listed()));
  const approved = { author: "bob", review: { proposer: "ann", decidedBy: "bob" } };
  expect(unwrap(await bob.list({ prefix: "plain/" })).items).toMatchObject([approved, approved]);
});

test("an approval starts a rollout, whose steps run and cannot be skipped by one principal", async () => {
  const [host, port] = await protect("roll/");
  const start = async (steps: { percent: number; forMs?: number }[], change = host as object) => {
    const request = unwrap(await ann.requests.propose([change as never], { rollout: { steps } }));
    const writes = [change, { key: `_staged/${change.key}`, delete: true }];
    expect(codeOf(await bob.transact({ writes }))).toBe("approval_required");
    unwrap(await bob.requests.approve(request));
  };
  await start([{ percent: 10, forMs: 3_600_000 }, { percent: 50 }]);
  expect(unwrap(await bob.get(host.key))).toMatchObject({
    value: "old",
    rollout: { value: "new" },
  });
  expect([
    codeOf(await bob.rollouts.promote(host.key)),
    codeOf(await bob.rollouts.start(host.key, "evil", { steps: [{ percent: 100 }] })),
    codeOf(await ann.requests.propose([host, port], { rollout: { steps: [{ percent: 1 }] } })),
  ]).toEqual(["approval_required", "approval_required", "invalid_request"]);

  await start([{ percent: 10, forMs: 1 }, { percent: 50 }]);
  await until("the last step", async () => unwrap(await bob.get(host.key)).rollout?.step === 1);
  unwrap(await admin.rollouts.promote(host.key));
  await start([{ percent: 10, forMs: 1 }], port);
  await until("the promotion", async () => unwrap(await bob.get(port.key)).rollout === undefined);
  const review = { proposer: "ann", decidedBy: "bob" };
  expect(unwrap(await bob.list({ prefix: "roll/" })).items).toMatchObject([
    { value: "new", review },
    { value: 6432, review },
  ]);
});

test("references that leave the protected prefix or pass a schema are reported", async () => {
  await protect("ref/");
  await protect("ref2/");
  unwrap(await admin.schemas.set("ref/typed", { type: "object" }));
  const to = (key: string) => ({ $ref: `keyhold:${key}` });
  const escaped = new TextEncoder().encode('[{"$ref":"\\u006beyhold:staging/a"}]');
  const { id, warnings } = unwrap(
    await ann.requests.propose([
      { key: "ref/inside", value: { host: to("ref/host") } },
      { key: "ref/open", value: escaped, contentType: "application/json" },
      { key: "ref/other", value: to("ref2/host") },
      { key: "ref/typed", value: to("ref/port") },
    ]),
  );
  const unchecked =
    "ref/typed refers to ref/port. The schema for ref/typed does not check the value behind a reference.";
  expect(warnings).toEqual([
    "ref/open refers to staging/a, outside the protected prefix. A write there changes ref/open without approval.",
    "ref/other refers to ref2/host, outside the protected prefix. An approval there changes ref/other too.",
    unchecked,
  ]);
  expect(unwrap(await bob.requests.list({ id })).items[0]?.warnings).toEqual(warnings);
  expect(unwrap(await ann.check("ref/typed", to("ref/port"))).warnings).toEqual([unchecked]);
});

test.each(["toJSON", "constructor"])(
  "a proposed rollout cannot have the label %s",
  async (name) => {
    const rollout = { steps: [{ percent: 10 }], labels: { [name]: "x" } };
    const proposed = await admin.requests.propose([{ key: "labels/a", value: 1 }], { rollout });
    expect(proposed).toMatchObject({ error: { detail: expect.stringContaining(name) } });
  },
);

test("one revision's deletions carry a limited amount of reviews", async () => {
  const changes = Array.from({ length: 64 }, (_, index) => ({ key: `wordy/${index}`, value: 1 }));
  const request = unwrap(await ann.requests.propose(changes, { comment: "c".repeat(1000) }));
  const { revision } = unwrap(await bob.requests.reject(request, { reason: "r".repeat(1000) }));

  const watch = clients[0].watch({ prefix: "_staged/wordy/", from: { revision } });
  for await (const item of watch) {
    if (item.kind !== "events") continue;
    expect(item.events).toHaveLength(64);
    expect(item.events.filter((event) => "review" in event)).toHaveLength(15);
    break;
  }
});
