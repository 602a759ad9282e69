import { afterAll, beforeAll, expect, test } from "vitest";
import {
  createClient,
  type KeyholdClient,
  movedKeys,
  unwrap,
} from "../../../../openapi/client/index.ts";
import { type GuardedApi, sendAs, startGuardedApi } from "../../../kit/api/guarded-api.ts";
import { until } from "../../../kit/until.ts";

type Config = KeyholdClient["config"];

let guarded: GuardedApi;
const clients: KeyholdClient[] = [];
/** Ann proposes and reads, Cy only proposes, Bob reviews, and Dee reads one staged key. */
let [admin, ann, bob, cy, dee] = [] as unknown as [Config, Config, Config, Config, Config];

function connect(token: string): KeyholdClient {
  const client = createClient({ endpoints: [guarded.on.url], token, requestTimeoutMs: 50_000 });
  clients.push(client);
  return client;
}

beforeAll(async () => {
  guarded = await startGuardedApi();
  const grant = (prefix: string, ...verbs) => ({ kind: "config", verbs, prefix }) as const;
  const person = async (name: string, ...grants) =>
    connect(await guarded.principal(grants, name)).config;
  admin = connect(guarded.admin).config;
  ann = await person("ann", grant("_staged/", "write"), grant("p/", "read"));
  cy = await person("cy", grant("_staged/", "write"));
  bob = await person("bob", grant("", "read", "write", "delete"));
  dee = await person("dee", grant("_staged/p/seen/a", "read"));
});
afterAll(async () => {
  for (const client of clients) client.close();
  await guarded.on.stop();
});

const codeOf = (result) => (result.ok ? "ok" : result.error.code);
const recordOf = async (config: Config, { id }) => unwrap(await config.requests.get(id));

/** Ann proposes "new" for a key that has "old", and a hotfix follows. */
async function overtaken(key: string, options = {}) {
  unwrap(await admin.put(key, "old"));
  const request = unwrap(await ann.requests.propose([{ key, value: "new" }], options));
  unwrap(await admin.put(key, "hotfix"));
  unwrap(await admin.policies.set(key, { approvalRequired: true }));
  return request;
}

test("a proposer reads the diff, the steps and the reason of a rejected request", async () => {
  const base = unwrap(await admin.put("p/no/a", "old")).modRevision;
  const first = unwrap(await ann.requests.propose([{ key: "p/no/a", value: 1 }], { comment: "1" }));
  const changes = [
    { key: "p/no/a", delete: true } as const,
    { key: "p/no/b", value: Uint8Array.of(0, 255) },
  ];
  const second = unwrap(await ann.requests.amend(first, changes, { comment: "2" }));
  unwrap(await bob.requests.reject(second, { reason: "not ready" }));
  unwrap(await admin.put("p/no/a", "later"));

  const record = await recordOf(ann, first);
  expect(record).toMatchObject({
    ...{ revision: second.revision, state: "rejected", size: 2, proposer: "ann", comment: "2" },
    ...{ decidedBy: "bob", reason: "not ready" },
    steps: [
      { action: "proposed", by: "ann", comment: "1" },
      { action: "amended", by: "ann", comment: "2" },
      { action: "rejected", by: "bob", comment: "not ready" },
    ],
    changes: [
      { key: "p/no/a", deletes: true, base: { revision: base, entry: { value: "old" } } },
      { base: { revision: null }, proposed: { entry: { value: Uint8Array.of(0, 255) } } },
    ],
  });
  expect(movedKeys(record)).toEqual([]);
});

test("an approval fails on a moved key until the approver names what it replaces", async () => {
  const key = "p/fix/a";
  const request = await overtaken(key);
  const error = { code: "revision_mismatch", moved: [key], detail: expect.stringContaining(key) };
  expect(await bob.requests.approve(request)).toMatchObject({ error });

  const shown = await recordOf(bob, request);
  const diff = { base: { entry: { value: "old" } }, movedTo: { entry: { value: "hotfix" } } };
  expect(shown.changes).toMatchObject([diff]);
  unwrap(await bob.requests.approve(shown, { seen: movedKeys(shown) }));
  expect(unwrap(await bob.get(key))).toMatchObject({ value: "new", review: { proposer: "ann" } });
  expect(await recordOf(ann, request)).toMatchObject({ state: "approved", changes: [diff] });
});

test("only the proposer refreshes, which keeps the content and voids earlier reviews", async () => {
  const rollout = { steps: [{ percent: 10 }] };
  const request = await overtaken("p/fresh/a", { comment: "why", rollout });
  const seen = movedKeys(await recordOf(ann, request));
  expect(await ann.requests.refresh(request)).toMatchObject({ error: { moved: ["p/fresh/a"] } });
  expect(codeOf(await bob.requests.refresh(request, { seen }))).toBe("permission_denied");
  unwrap(await ann.requests.refresh(request, { seen }));
  expect(codeOf(await bob.requests.approve(request, { seen }))).toBe("revision_mismatch");

  const refreshed = await recordOf(bob, request);
  expect(refreshed).toMatchObject({
    ...{ comment: "why", rollout, steps: [{ action: "proposed" }, { action: "refreshed" }] },
    changes: [{ base: { entry: { value: "hotfix" } }, proposed: { entry: { value: "new" } } }],
  });
  unwrap(await bob.requests.approve(refreshed));
});

test("a refresh does not bring back a change that a reviewer has deleted", async () => {
  const changes = ["a", "b"].map((name) => ({ key: `p/lost/${name}`, value: 1 }));
  const request = unwrap(await ann.requests.propose(changes));
  unwrap(await bob.delete("_staged/p/lost/b"));
  expect(codeOf(await ann.requests.refresh(request))).toBe("revision_mismatch");
  expect(await recordOf(ann, request)).toMatchObject({
    ...{ state: "pending", complete: false },
    changes: [{ state: "pending" }, { state: "rejected" }],
  });
});

test("an amendment keeps a rollout unless it is told to drop it", async () => {
  const [rollout, change] = [{ steps: [{ percent: 10 }] }, { key: "p/keep/a", value: 1 }];
  const outcomes: unknown[] = [];
  for (const options of [{ keepRollout: true }, { keepRollout: false }, {}]) {
    const request = unwrap(await ann.requests.propose([change], { rollout }));
    const two = [change, { key: "p/keep/b", value: 1 }];
    expect(codeOf(await ann.requests.amend(request, two, { keepRollout: true }))).toBe(
      "invalid_request",
    );
    const amended = unwrap(await ann.requests.amend(request, [change], options));
    outcomes.push([(await recordOf(ann, request)).rollout?.steps, amended.warnings.length]);
    unwrap(await ann.requests.withdraw(amended));
  }
  expect(outcomes).toEqual([
    [rollout.steps, 0],
    [undefined, 0],
    [rollout.steps, 0],
  ]);
});

test("a request that a colleague stages over says who replaced it", async () => {
  const request = unwrap(await ann.requests.propose([{ key: "p/over/a", value: 1 }]));
  const { modRevision } = unwrap(await cy.put("_staged/p/over/a", 2));
  expect(await recordOf(ann, request)).toMatchObject({
    ...{ state: "replaced", decidedBy: "cy", changes: [{ proposed: { entry: { value: 1 } } }] },
    steps: [{ action: "proposed" }, { action: "replaced", revision: modRevision }],
  });
});

test("a record shows a caller only the keys and versions that it may read", async () => {
  unwrap(await admin.put("p/seen/a", "secret"));
  const changes = ["a", "b"].map((name) => ({ key: `p/seen/${name}`, value: 1 }));
  const request = unwrap(await cy.requests.propose(changes));
  unwrap(await admin.put("p/seen/a", "secret too"));
  expect(codeOf(await cy.requests.refresh(request))).toBe("permission_denied");
  for (const decide of [() => undefined, () => bob.requests.reject(request)]) {
    await decide();
    const [own, part] = [await recordOf(cy, request), await recordOf(dee, request)];
    expect([own.keys, part.keys, part.size]).toEqual([["p/seen/a", "p/seen/b"], ["p/seen/a"], 2]);
    expect(JSON.stringify([own, part])).not.toMatch(/secret|base|movedTo/);
    expect(JSON.stringify(part)).not.toContain("p/seen/b");
    expect(codeOf(await ann.requests.get(request.id))).toBe("change_request_not_found");
    expect(unwrap(await ann.requests.records({ prefix: "p/seen/" })).items).toEqual([]);
  }
});

test("a record does not show the comment of a key that the caller may not read", async () => {
  const changes = [
    { key: "p/hidden", value: 1, comment: "confidential" },
    { key: "p/seen/a2", value: 1, comment: "public" },
  ];
  const request = unwrap(await ann.requests.propose(changes));
  unwrap(await bob.requests.reject(request, { reason: "no" }));
  const shown = [await recordOf(dee, request), unwrap(await dee.requests.records())];
  expect(JSON.stringify(shown)).not.toContain("confidential");
  expect(shown[0]).toMatchObject({
    changes: [{ proposed: { entry: { comment: "public" } } }],
    steps: [{ action: "proposed" }, { comment: "no" }],
  });
  expect((await recordOf(bob, request)).comment).toBe("confidential");
});

test("a purge and a compaction remove values from a record, and leave its decision", async () => {
  const decided = async (key: string) => {
    unwrap(await admin.put(key, "leak 1"));
    const request = unwrap(await ann.requests.propose([{ key, value: "leak 2" }]));
    unwrap(await bob.requests.reject(request, { reason: "a secret" }));
    return { ...request, last: unwrap(await admin.put(key, "rotated")).modRevision };
  };
  const check = async (request, missing: string) => {
    const record = await recordOf(ann, request);
    const changes = [{ base: { missing }, proposed: { missing } }];
    expect(record).toMatchObject({ reason: "a secret", changes });
    expect(JSON.stringify(record)).not.toContain("leak");
  };
  const [purged, compacted] = [await decided("p/gone/a"), await decided("p/gone/b")];
  unwrap(await admin.purge("p/gone/a", "all"));
  await check(purged, "purged");
  const { last } = compacted;
  unwrap(await connect(guarded.admin).cluster.compact(last));
  await until("the compaction", () => guarded.on.service.status().compactRevision >= last);
  await check(compacted, "expired");
});

test("a record carries a limited amount of replaced values", async () => {
  const keys = [..."abcde"].map((name) => `p/large/${name}`);
  for (const key of keys) unwrap(await admin.put(key, "x".repeat(1_000_000)));
  const request = unwrap(await ann.requests.propose(keys.map((key) => ({ key, value: 1 }))));
  const { changes } = await recordOf(ann, request);
  expect(changes.map(({ base }) => base?.missing)).toEqual([...Array(4), "tooLarge"]);
});

test("records are listed newest first, by state and by proposer, in pages", async () => {
  const ids: number[] = [];
  for (const [index, who] of [ann, cy, ann, ann].entries()) {
    const request = unwrap(await who.requests.propose([{ key: `p/list/${index}`, value: 1 }]));
    ids.push(request.id);
    await [bob.requests.approve, bob.requests.reject, ann.requests.withdraw][index]?.(request);
  }
  // More than one read of the state holds.
  for (let i = 0; i < 110; i++) unwrap(await cy.put("_staged/p/noise", i));
  const list = async (options) =>
    unwrap(await bob.requests.records({ prefix: "p/list/", ...options }));
  const found = async (options) => (await list(options)).items.map(({ id }) => ids.indexOf(id));
  expect(await found({})).toEqual([3, 2, 1, 0]);
  expect(await found({ state: "pending" })).toEqual([3]);
  expect(await found({ state: "rejected" })).toEqual([1]);
  expect(await found({ state: "decided", proposer: "ann" })).toEqual([2, 0]);
  const { cursor } = await list({ limit: 3 });
  expect(await list({ limit: 3, cursor })).toMatchObject({ items: [{ id: ids[0] }], cursor: null });
});

test("an amendment over REST must say what becomes of a rollout", async () => {
  const changes = [{ key: "p/undecided/a", value: 1 }];
  const amend = ({ id, revision }) =>
    sendAs(guarded.on, guarded.admin, {
      method: "POST",
      path: "/v1/change-requests",
      body: { changes, amends: { id, revision } },
    });
  const rollout = { steps: [{ percent: 10 }] };
  const gradual = unwrap(await admin.requests.propose(changes, { rollout }));
  expect(await amend(gradual)).toMatchObject({
    status: 400,
    body: { detail: expect.stringContaining("keepRollout") },
  });
  unwrap(await admin.requests.withdraw(gradual));
  expect((await amend(unwrap(await admin.requests.propose(changes)))).status).toBe(200);
});
