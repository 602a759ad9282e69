/** The override, the changes of rules and the filters of activity, through the SDK and the routes. */
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { createClient, type KeyholdClient, unwrap } from "../../../../openapi/client/index.ts";
import type { Grant } from "../../../../src/core/service/service.ts";
import { type GuardedApi, startGuardedApi } from "../../../kit/api/guarded-api.ts";
import { send } from "../../../kit/api/harness.ts";
import { make } from "../../../src/core/machine/machine-fixture.ts";

let guarded: GuardedApi;
let admin: KeyholdClient;
let oncall: KeyholdClient;
let writer: KeyholdClient;
const clients: KeyholdClient[] = [];
const override = "INC-42: 100% der Größe";

function connect(token: string): KeyholdClient {
  clients.push(createClient({ endpoints: [guarded.on.url], token, requestTimeoutMs: 50_000 }));
  return clients.at(-1);
}
const person = async (verbs: Grant["verbs"], prefix: string, name?: string) =>
  connect(await guarded.principal([{ kind: "config", verbs, prefix }], name));

beforeAll(async () => {
  guarded = await startGuardedApi();
  admin = connect(guarded.admin);
  oncall = await person(["read", "write", "delete", "override"], "prod/", "oncall");
  writer = await person(["read", "write", "delete", "manage"], "prod/");
});
afterAll(async () => {
  for (const client of clients) client.close();
  await guarded.on.stop();
});

/** Protects a prefix whose key `n` was 1 at the returned revision, and is 2 now. */
async function protect(prefix: string): Promise<number> {
  const { modRevision } = unwrap(await admin.config.put(`${prefix}n`, 1));
  unwrap(await admin.config.put(`${prefix}n`, 2));
  unwrap(await admin.config.policies.set(prefix, { approvalRequired: true }));
  return modRevision;
}

const lastRecord = async (options = {}) =>
  unwrap(await admin.identity.audit({ limit: 1, ...options })).items[0];
const origin = { address: "127.0.0.1", requestId: expect.any(String) };

describe("an override", () => {
  test.each(
    Object.entries({
      put: (config, p, options) => config.put(`${p}n`, 3, options),
      patch: (config, p, options) => config.patch(`${p}n`, { a: 3 }, options),
      update: (config, p, options) => config.update(`${p}n`, () => 3, options),
      add: (config, p, options) => config.add(`${p}n`, 1, options),
      delete: (config, p, options) => config.delete(`${p}n`, options),
      deletePrefix: (config, p, options) => config.deletePrefix(p, options),
      transact: (config, p, options) =>
        config.transact({ writes: [{ key: `${p}n`, value: 3 }] }, options),
      rollback: (config, p, options, toRevision) =>
        config.rollback(`${p}n`, { toRevision, ...options }),
      rollbackPrefix: (config, p, options, toRevision) =>
        config.rollbackPrefix(p, { toRevision, ...options }),
      rollout: (config, p, options) =>
        config.rollouts.start(`${p}n`, 3, { steps: [{ percent: 5 }], ...options }),
    }),
  )("of %s needs its permission, and is in history and the audit log", async (name, write) => {
    const prefix = `prod/${name}/`;
    const old = await protect(prefix);
    expect((await write(oncall.config, prefix, {}, old)).error).toMatchObject({
      code: "approval_required",
      detail: expect.stringMatching(/change-requests.*Keyhold-Override/),
    });
    expect((await write(writer.config, prefix, { override }, old)).error).toMatchObject({
      code: "permission_denied",
      verb: "override",
    });
    unwrap(await write(oncall.config, prefix, { override }, old));

    const [change] = unwrap(await writer.config.changes(prefix, { counters: false })).items;
    expect(change).toMatchObject({ author: "oncall", override: { reason: override } });
    expect(await lastRecord()).toMatchObject({
      action: "approvalOverridden",
      principal: "oncall",
      target: prefix,
      about: [override, `revision ${change.revision}`, `${prefix}n`],
      ...origin,
    });
  });

  test("reaches the node from calls that would otherwise share a batch", async () => {
    await protect("prod/many/");
    const puts = Array.from({ length: 8 }, (_, i) =>
      oncall.config.put(`prod/many/${i}`, i, { override }),
    );
    expect((await Promise.all(puts)).map(({ ok }) => ok)).toEqual(Array(8).fill(true));
  });

  test("is not repeated by a program that passes on the entry's override", async () => {
    await protect("prod/again/");
    unwrap(await oncall.config.put("prod/again/n", 3, { override }));
    const entry = unwrap(await oncall.config.get("prod/again/n"));
    await expect(oncall.config.put(entry.key, 4, { override: entry.override })).rejects.toThrow(
      "options.override is an object",
    );
  });

  test("is not undone by the approval of a request from before it", async () => {
    await protect("prod/pending/");
    const request = unwrap(
      await admin.config.requests.propose([{ key: "prod/pending/n", value: 9 }]),
    );
    unwrap(await oncall.config.put("prod/pending/n", 3, { override }));
    const approver = await person(["read", "write", "delete"], "");
    expect((await approver.config.requests.approve(request)).error).toMatchObject({
      moved: ["prod/pending/n"],
    });
    expect(unwrap(await admin.config.get("prod/pending/n")).value).toBe(3);
  });

  test("does not lift a schema", async () => {
    await protect("prod/typed/");
    unwrap(await admin.config.schemas.set("prod/typed/", { type: "integer" }));
    const put = await oncall.config.put("prod/typed/n", "text", { override });
    expect(put.error?.code).toBe("schema_violation");
  });

  test("is judged in a dry run of a prefix delete, which leaves no record", async () => {
    await protect("prod/dry/");
    const dryRun = ({ config }) => config.deletePrefix("prod/dry/", { dryRun: true, override });
    expect((await dryRun(writer)).error?.code).toBe("permission_denied");
    expect(unwrap(await dryRun(oncall)).keys).toEqual(["prod/dry/n"]);
    expect((await lastRecord()).action).toBe("policyPut");
  });

  test.each(["", "%20%20", "-", "100%", "%C3%A4".repeat(128).concat("x"), "x".repeat(257)])(
    "with the reason %j is rejected",
    async (reason) => {
      const headers = { authorization: `Bearer ${guarded.admin}`, "keyhold-override": reason };
      const answer = await send(guarded.on, "PUT", "/v1/config/unreasoned", { headers, body: {} });
      expect(answer.status).toBe(400);
      expect(JSON.stringify(answer.body)).toContain("Keyhold-Override");
    },
  );
});

describe("a change of a rule", () => {
  /** Changes the rules of `root`, of a prefix inside and of one beside it. */
  async function changeRules(root: string): Promise<void> {
    const { policies, schemas } = admin.config;
    unwrap(await policies.set(root, { approvalRequired: true }));
    unwrap(await policies.set(`${root}web/`, { keysMax: 9 }));
    unwrap(await policies.set(`${root}db/`, { keysMax: 8 }));
    unwrap(await schemas.set(`${root}web/ui/`, { type: "number" }));
    unwrap(await policies.set(`${root}web/`, { keysMax: 7 }));
    unwrap(await policies.delete(root));
    unwrap(await admin.config.put(`${root}web/end`, 1));
  }
  const summaryOf = (root: string) => (change) => [
    change.key.replace(root, "ROOT/"),
    change.previous?.value ?? null,
    change.value,
  ];
  const inner = [
    ["_policies/ROOT/web/", null, { keysMax: 9 }],
    ["_schemas/ROOT/web/ui/", null, { type: "number" }],
    ["_policies/ROOT/web/", { keysMax: 9 }, { keysMax: 7 }],
  ];
  const end = ["ROOT/web/end", null, 1];
  const outer = [
    ["_policies/ROOT/", null, { approvalRequired: true }],
    ...inner,
    ["_policies/ROOT/", { approvalRequired: true }, undefined],
  ];

  test.each([
    ["all of the outer prefix", "wide/", "wide/", outer],
    ["only the inner prefix", "narrow/", "narrow/web/", inner],
  ])("is listed and sent to a reader of %s", async (_, root, readable, expected) => {
    const reader = await person(["read"], readable);
    const prefix = `${root}web/`;
    const { revision } = unwrap(await admin.config.list({ prefix }));
    const watch = (from) => {
      const targets = [{ kind: "config", prefix, previous: true, rules: true }] as const;
      const opened = reader.watch({ targets, from });
      onTestFinished(() => opened.close());
      return opened;
    };
    const eventsOf = async (opened) => {
      const events = [];
      for await (const item of opened) {
        if (item.kind === "failed") throw new Error(item.error.detail);
        events.push(...(item.events ?? []));
        if (events.at(-1)?.key === `${prefix}end`) break;
      }
      return events;
    };
    const live = eventsOf(watch({ revision: revision + 1 }));
    await changeRules(root);

    const listed = [];
    for (let next = {}; next.cursor !== null;) {
      const page = unwrap(await reader.config.changes(prefix, { rules: true, limit: 2, ...next }));
      listed.push(...page.items);
      next = { cursor: page.cursor };
    }
    listed.sort((a, b) => a.revision - b.revision);
    for (const changes of [listed, await live, await eventsOf(watch({ revision: revision + 1 }))]) {
      expect(changes.map(summaryOf(root))).toEqual([...expected, end]);
      expect(new Set(changes.map(({ author }) => author))).toEqual(new Set(["admin"]));
    }
    expect(unwrap(await reader.config.changes(prefix)).items).toMatchObject([
      { key: `${prefix}end` },
    ]);
  });

  test("wakes a watch that has nothing else to send", async () => {
    const reader = await person(["read"], "quiet/");
    const watch = reader.watch({
      targets: [{ kind: "config", key: "quiet/a", rules: true }],
      from: "snapshot",
    });
    onTestFinished(() => watch.close());
    for await (const item of watch) {
      if (item.kind === "snapshot")
        unwrap(await admin.config.policies.set("quiet/", { keysMax: 1 }));
      if (item.kind !== "events") continue;
      expect(item.events).toMatchObject([{ key: "_policies/quiet/" }]);
      return;
    }
    throw new Error("the watch ended");
  });

  test("is audited with its origin on every route, and without the schema's text", async () => {
    const { config } = admin;
    const key = "_schemas/routes/";
    const { modRevision: toRevision } = unwrap(await config.put(key, { type: "number" }));
    const batch = { operations: [{ operation: "deleteConfig", key }] };
    const headers = { authorization: `Bearer ${guarded.admin}` };
    for (const [action, change] of [
      ["schemaPut", () => config.patch(key, { minimum: 1 })],
      ["schemaDeleted", () => send(guarded.on, "POST", "/v1/batch", { headers, body: batch })],
      ["schemaPut", () => config.rollback(key, { toRevision })],
      ["schemaDeleted", () => config.deletePrefix(key)],
      ["schemaPut", () => config.transact({ writes: [{ key, value: {} }] })],
      ["schemaDeleted", () => config.schemas.delete("routes/")],
    ]) {
      await change();
      const about = [`revision ${unwrap(await config.list({ prefix: key })).revision}`];
      expect(await lastRecord()).toMatchObject({ action, target: "routes/", about, ...origin });
    }
  });
});

test("updates of different rules create the policy, keep each other, and remove only what they name", async () => {
  const { policies } = admin.config;
  const rules = { approvalRequired: true, sensitive: true, keysMax: 5, keptVersionsMax: 0 };
  const updates = Object.entries(rules).map(([rule, to]) =>
    policies.update("one/", { [rule]: to }),
  );
  (await Promise.all(updates)).forEach((updated) => void unwrap(updated));
  unwrap(await policies.update("one/", { keysMax: null, sensitive: undefined }));
  expect((await policies.update("one/", { keyMax: 1 })).error?.code).toBe("schema_violation");
  const { keysMax: _, ...kept } = rules;
  expect(unwrap(await policies.get("one/")).value).toEqual(kept);
});

describe("a filter", () => {
  test("leaves out counters and bookkeeping only when asked to", async () => {
    unwrap(await admin.config.put("noise/limit", 5));
    for (let i = 0; i < 3; i++) unwrap(await admin.config.add("noise/count"));
    unwrap(await admin.config.put("noise/job/last-run", {}));
    const keys = async (options) =>
      unwrap(await admin.config.changes("noise/", options)).items.map(({ key }) => key.slice(6));
    expect(await keys({})).toEqual(["count", "count", "count", "job/last-run", "limit"]);
    expect(await keys({ counters: false })).toEqual(["job/last-run", "limit"]);
    expect(await keys({ counters: false, bookkeeping: false })).toEqual(["limit"]);
  });

  /** Writes a policy as a person with single sign-on. */
  async function writeAs(name: string, displayName: string, key: string) {
    unwrap(await admin.identity.putPrincipal(name, ["admin"]));
    const credential = { kind: "signOn", groups: [], displayName } as const;
    const options = {
      caller: { kind: "principal", name, credential },
      requestId: null,
      timeoutMs: 50_000,
    };
    const put = { ...make.put(key, "{}"), contentType: "application/json" };
    expect((await guarded.on.service.execute(put, options)).ok).toBe(true);
  }

  test("finds a person by each of their names in changes, history and the audit log", async () => {
    const [key, shown] = ["_policies/names/", "o'neil@example.org (jwt:1207)"];
    await writeAs("jwt:1207", "o'neil@example.org", key);
    unwrap(await admin.config.put(key, { keysMax: 1 }));
    for (const author of [shown, "jwt:1207", "1207", "O'Neil@example.org"]) {
      const pages = [
        await admin.config.changes("names/", { rules: true, author }),
        await admin.config.history(key, { author }),
        await admin.identity.audit({ principal: author }),
      ];
      const authors = pages.map((page) =>
        unwrap(page).items.map((one) => one.author ?? one.principal),
      );
      expect(authors, author).toEqual([[shown], [shown], [shown]]);
    }
  });

  test("of the audit log does not take a display name for the stored principal of that name", async () => {
    await person(["read"], "", "idle");
    await writeAs("jwt:666", "idle", "_policies/posing/");
    expect(await lastRecord({ principal: "idle" })).toBeUndefined();
  });
});
