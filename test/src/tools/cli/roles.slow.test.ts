/** Changes of roles, principals and protections, through the CLI and the SDK. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { createClient, type KeyholdClient, unwrap } from "../../../../openapi/client/index.ts";
import { thisNode } from "../../../../src/core/machine/caller.ts";
import { grantText } from "../../../../src/core/machine/grants.ts";
import { clusterVersionSupported } from "../../../../src/core/machine/versions.ts";
import { policySetLine } from "../../../../src/tools/cli/commands/policy.ts";
import { parseGrant } from "../../../../src/tools/shared/access/permission-syntax.ts";
import { leasedPolicyFindings, roleFindings } from "../../../../src/tools/shared/doctor/roles.ts";
import { type GuardedApi, startGuardedApi } from "../../../kit/api/guarded-api.ts";
import { until } from "../../../kit/until.ts";
import { make } from "../../core/machine/machine-fixture.ts";
import { runInProcess } from "./in-process.ts";

const directory = mkdtempSync(join(tmpdir(), "keyhold-roles-"));
let guarded: GuardedApi;
let client: KeyholdClient;

beforeAll(async () => {
  guarded = await startGuardedApi();
  const { service, url } = guarded.on;
  await until("the version", () => service.status().clusterVersion >= clusterVersionSupported);
  client = createClient({ endpoints: [url], token: guarded.admin });
});
afterEach(() => void vi.restoreAllMocks());
afterAll(async () => {
  client.close();
  await guarded.on.stop();
  rmSync(directory, { recursive: true });
});

const runAs = (token: string, name: string, ...args: string[]) =>
  runInProcess([guarded.on.url], name, [...args, "--token", token]);
const keyhold = (name: string, ...args: string[]) => runAs(guarded.admin, name, ...args);
const grants = (...texts: string[]) => texts.map((text) => parseGrant(text).value);

async function permissionsOf(name: string) {
  const { items } = unwrap(await client.identity.roles({ limit: 1000 }));
  return items.find((role) => role.name === name)?.grants.map(grantText);
}

async function rolesOf(name: string) {
  const { items } = unwrap(await client.identity.principals({ limit: 1000 }));
  return items.find((principal) => principal.name === name)?.roles;
}

/** Runs another administrator's `change` just before the node executes the next command of a kind. */
function race(kind: string, change: () => Promise<unknown>): void {
  const { service } = guarded.on;
  const execute = service.execute.bind(service);
  const spy = vi.spyOn(service, "execute").mockImplementation(async (body, options) => {
    if (body.kind === kind) {
      spy.mockRestore();
      await change();
    }
    return execute(body, options);
  });
}

test("each change of a role or a principal is shown by its command and by the audit log", async () => {
  const steps = [
    ["role set shop read,write:config:shop/*", "created role shop: added read,write:config:shop/*"],
    [
      "role grant shop read,delete:config:shop/* read:audit",
      "updated role shop: added delete:config:shop/* read:audit",
    ],
    ["role grant shop read:audit", "updated role shop: nothing changed"],
    ["role revoke shop write:config:shop/*", "updated role shop: removed write:config:shop/*"],
    [
      "role set shop read:config:shop/* read:lock",
      "updated role shop: added read:lock; removed delete:config:shop/* read:audit",
    ],
    ["principal set till admin", "created principal till: added admin"],
    ["principal set till shop", "updated principal till: added shop; removed admin"],
  ];
  for (const [line, stdout] of steps)
    expect(await keyhold(...line.split(" "))).toEqual({
      status: 0,
      stdout: `${stdout}\n`,
      stderr: "",
    });
  const { stdout } = await keyhold("audit");
  expect(stdout).toContain("added read:lock; removed read:audit delete:config:shop/*");
  expect(stdout).toContain("added shop; removed admin");
});

test("role revoke also removes narrower grants, and fails if the access would remain", async () => {
  const all = ["read,write:config:a/*", "read:config:a/b", "read:config:ab", "read:lock:a/*"];
  unwrap(await client.identity.putRole("wide", grants(...all)));
  for (const [permission, message] of [
    ["read:config:a/b", "read,write:config:a/* would still allow read:config:a/b"],
    ["read,delete:config:a/*", "does not have delete:config:a/*"],
  ])
    expect(await keyhold("role", "revoke", "wide", permission)).toMatchObject({
      status: 4,
      stderr: expect.stringContaining(message),
    });
  expect(await permissionsOf("wide")).toEqual(all);
  await keyhold("role", "revoke", "wide", "read:config:a/*");
  expect(await permissionsOf("wide")).toEqual([
    "write:config:a/*",
    "read:config:ab",
    "read:lock:a/*",
  ]);
});

test("role grant does not undo a simultaneous revocation, or recreate a deleted role", async () => {
  unwrap(await client.identity.putRole("raced", grants("read,write:config:a/*")));
  race("rolePut", () => client.identity.putRole("raced", grants("read:config:a/*")));
  expect((await keyhold("role", "grant", "raced", "read:audit")).status).toBe(0);
  expect(await permissionsOf("raced")).toEqual(["read:config:a/*", "read:audit"]);

  race("rolePut", () => client.identity.deleteRole("raced"));
  expect((await keyhold("role", "grant", "raced", "read:lock")).status).toBe(3);
  expect(await permissionsOf("raced")).toBeUndefined();
});

test("role set and principal set fail beside a simultaneous change", async () => {
  race("rolePut", () => client.identity.putRole("both", []));
  expect((await keyhold("role", "set", "both", "read:audit")).status).toBe(4);
  unwrap(await client.identity.putPrincipal("gone", []));
  race("principalPut", () => client.identity.deletePrincipal("gone"));
  expect((await keyhold("principal", "set", "gone", "both")).status).toBe(4);
  expect([await permissionsOf("both"), await rolesOf("gone")]).toEqual([[], undefined]);
});

test.each([
  ["principalPut", "admin", 2],
  ["tokenCreate", "admin", 4],
  ["principalPut", "reader", 0],
])(
  "token create --role reader, raced before its %s with %s, exits with %i",
  async (kind, role, status) => {
    const name = `${kind}-${role}`;
    unwrap(await client.identity.putRole("reader", []));
    race(kind, () => client.identity.putPrincipal(name, [role]));
    const ended = await keyhold("token", "create", name, "--role", "reader");
    expect([ended.status, ended.stdout !== "", await rolesOf(name)]).toEqual([
      status,
      status === 0,
      [role],
    ]);
  },
);

test("a caller that may manage identity but not read it can set a role", async () => {
  const token = await guarded.principal([{ kind: "identity", verbs: ["manage"], prefix: "" }]);
  expect(await runAs(token, "role", "set", "blind", "read:audit")).toMatchObject({
    status: 0,
    stdout: "created role blind\n",
  });
});

test.each([
  [{ prefix: "billing/*" }, "billing/*"],
  [{ prefix: "billing/ " }, "billing/*"],
  [{ exact: "billing/*" }, "billing/*"],
  [{ exact: "billing/" }, "billing/*"],
  [{ exact: "billing/* " }, "billing/*"],
  [{ exact: " billing/pool" }, "billing/pool"],
  [{ exact: "teams/*/db" }, "teams/*"],
  [{ exact: "_policies/prod/ " }, "_policies/prod/"],
])("a grant on %j is rejected, and the error names %s", async (scope, meant) => {
  const put = await client.identity.putRole("typo", [
    { kind: "config", verbs: ["read"], ...scope },
  ]);
  expect(put.error).toMatchObject({
    code: "invalid_request",
    detail: expect.stringContaining(`"read:config:${meant}"`),
  });
});

test("a grant can name a rule's key, an inner space and a wildcard certificate", async () => {
  const names = ["_policies/prod/", "_staged/_schemas/a/", "team a/*", "certs/*.example.org"];
  const permissions = names.map((name) => `read:config:${name}`);
  expect(await keyhold("role", "set", "plain", ...permissions)).toMatchObject({
    status: 0,
    stderr: "Warning: the * inside read:config:certs/*.example.org matches only that character.",
  });
  expect(await permissionsOf("plain")).toEqual(permissions);
});

test("a stored misspelled grant does not block other changes, and doctor names it", async () => {
  const stored = [{ kind: "config", verbs: ["read"], prefix: "old/*" }];
  const options = { caller: thisNode, requestId: null, timeoutMs: 5_000 };
  await guarded.on.service.execute({ kind: "rolePut", name: "old", grants: stored }, options);
  expect((await keyhold("role", "grant", "old", "read:audit")).status).toBe(0);

  for (const verb of ["grant", "revoke"])
    expect((await keyhold("role", verb, "old", "read:lock")).status).toBe(0);
  expect((await keyhold("role", "grant", "old", "read:config:new/")).status).toBe(2);
  expect(await roleFindings(client)).toContainEqual(
    expect.objectContaining({ isNote: true, help: expect.stringContaining('"read:config:old/*"') }),
  );
});

test("doctor names the roles that can change a policy but not manage it, and misspelled policies", async () => {
  const roles = {
    everything: ["write:config"],
    deleter: ["delete:config:_policies/a/"],
    partly: ["write:config:_policies/*", "manage:config:_policies/a/*"],
    manager: ["write:config", "manage:config:_policies/*"],
    service: ["write:config:a/*", "read:config", "write:config:_schemas/*"],
  };
  const items = Object.entries(roles).map(([name, texts]) => ({ name, grants: grants(...texts) }));
  const listing = (listed: object[]) => async () => ({
    ok: true,
    value: { items: listed, cursor: null },
  });
  const usage = listing([{ prefix: "a/" }, { prefix: "b/*" }]);
  const found = await roleFindings({
    identity: { roles: listing(items) },
    config: { policies: { usage } },
  });
  expect(found.map(({ what }) => what)).toEqual([
    expect.stringMatching(/: everything deleter partly$/),
    expect.stringContaining('the policy for "b/*"'),
  ]);
});

test.each(["billing/*", "billing/ ", "billing/*/db/"])("no rule is set for %j", async (prefix) => {
  const { policies, schemas } = client.config;
  for (const set of [policies.set, policies.update, schemas.set, schemas.check])
    expect((await set(prefix, {})).error).toMatchObject({
      code: "schema_violation",
      detail: expect.stringContaining('Write "billing/" instead'),
    });
});

test.each(["", "mail/sender", "team a/", "certs/*.example.org/"])(
  "a policy for %j is valid",
  async (prefix) => {
    expect((await client.config.policies.set(prefix, {})).ok).toBe(true);
  },
);

test("an editor cannot lift a protection by a patch, a rollback or a file, but can set a schema", async () => {
  const key = "_policies/kept/";
  const { modRevision } = unwrap(await client.config.policies.set("kept/", { keysMax: 9 }));
  const rules = { keysMax: 9, sensitive: true };
  unwrap(await client.config.policies.set("kept/", rules));
  const token = await guarded.principal([
    { kind: "config", verbs: ["read", "write", "delete"], prefix: "" },
  ]);
  const file = join(directory, "policy.json");
  writeFileSync(
    file,
    (await keyhold("export", key, "--format", "json")).stdout.replace("true", "false"),
  );
  for (const line of [
    "policy set kept/ --keys 1",
    "policy update kept/ --remove sensitive",
    "policy rm kept/",
    `patch ${key} {"sensitive":null}`,
    `history ${key} --restore ${modRevision}`,
    `rollback ${key} --to ${modRevision} --yes`,
    `apply ${file} --force --dry-run`,
    `apply ${file} --force`,
  ]) {
    const { status, stderr } = await runAs(token, ...line.split(" "));
    expect([line, status, stderr]).toEqual([
      line,
      8,
      expect.stringContaining("approval or masking"),
    ]);
  }
  expect(unwrap(await client.config.policies.get("kept/")).value).toEqual(rules);
  writeFileSync(file, "{}");
  expect((await runAs(token, "schema", "set", "kept/", file)).status).toBe(0);
});

test("the release of a lock from before authentication says that its TTL will free it", async () => {
  const options = { caller: thisNode, requestId: null, timeoutMs: 5_000 };
  const ttlMs = 2_000;
  const acquired = await guarded.on.service.execute(make.acquire("early", { ttlMs }), options);
  const { fence, leaseId } = acquired.value;
  const token = await guarded.principal(grants("read,acquire:lock:early"));
  const holder = createClient({ endpoints: [guarded.on.url], token });
  onTestFinished(() => holder.close());
  const storeId = unwrap(await client.cluster.storeId());
  const hold = unwrap(await holder.locks.resume({ name: "early", fence, storeId, leaseId, ttlMs }));
  expect((await hold.release()).error).toMatchObject({
    code: "not_holder",
    detail: expect.stringContaining("free after its TTL"),
  });
  expect((await client.locks.acquire("early", { ttlMs, waitMs: 4 * ttlMs })).ok).toBe(true);
});

test("an administrator's apply or cp removes no protection by accident, and a rollback still can", async () => {
  const { policies } = client.config;
  const key = "_policies/safe/";
  const { modRevision } = unwrap(await policies.set("safe/", { keysMax: 1 }));
  unwrap(await policies.set("template/", { keysMax: 1 }));
  const file = join(directory, "plain.json");
  const rules = { keysMax: 2, approvalRequired: true, sensitive: true };
  writeFileSync(file, JSON.stringify({ [key]: rules }));
  expect((await keyhold("apply", file)).status).toBe(0);
  writeFileSync(file, JSON.stringify({ [key]: { keysMax: 1 } }));
  for (const line of [
    `apply ${file}`,
    `apply ${file} --dry-run`,
    `cp _policies/template/ ${key} --force`,
  ]) {
    const { status, stderr } = await keyhold(...line.split(" "));
    expect([line, status, stderr]).toEqual([
      line,
      2,
      expect.stringMatching(/remove approval and masking from _policies.safe.*policy update/),
    ]);
  }
  expect((await keyhold("import", file)).stderr).toContain("skipped keys");
  expect(unwrap(await policies.get("safe/")).value).toEqual(rules);

  expect((await keyhold("apply", file, "--force")).stderr).toContain(
    "removes approval and masking",
  );
  for (const line of [
    "policy update safe/ --keys 1 --remove sensitive --remove needs-approval",
    `history ${key} --restore ${modRevision}`,
    `rollback ${key} --to ${modRevision} --yes`,
  ]) {
    expect(unwrap(await policies.get("safe/")).value).toEqual({ keysMax: 1 });
    unwrap(await policies.set("safe/", rules));
    expect([line, (await keyhold(...line.split(" "))).status]).toEqual([line, 0]);
  }
  expect(unwrap(await policies.get("safe/")).value).toEqual({ keysMax: 1 });
});

test("doctor names a protection on a lease, with the command that keeps its rules", async () => {
  const value = { approvalRequired: true, sensitive: false, keysMax: 0, keptMsMax: 86_400_000 };
  const items = [
    { key: "_policies/leased/", value, leaseId: "7" },
    { key: "_policies/lasting/", value, leaseId: null },
    { key: "_policies/quota/", value: { keysMax: 1 }, leaseId: "7" },
  ];
  const config = { list: async () => ({ ok: true, value: { items, cursor: null } }) };
  const found = await leasedPolicyFindings({ config }, policySetLine);
  expect(found).toMatchObject([{ level: "warning", what: expect.stringContaining('"leased/"') }]);
  const [, line] = /`keyhold (.*)`/.exec(found[0].help);
  expect((await keyhold(...line.split(" "))).status).toBe(0);
  const { sensitive: _, ...rules } = value;
  expect(unwrap(await client.config.policies.get("leased/")).value).toEqual(rules);
});

test("policy update removes only a rule that exists, and says if a protection covers no key", async () => {
  const update = (...args: string[]) => keyhold("policy", "update", ...args);
  expect((await update("site/keys/", "--sensitive")).stderr).toContain("covers no key yet");
  unwrap(await client.config.put("site/keys/db", 1));
  expect(await update("site/keys/", "--sensitive")).toMatchObject({ status: 0, stderr: "" });
  const stderr = expect.stringContaining("that rule is set for site/keys/");
  expect(await update("site/", "--remove", "sensitive")).toMatchObject({ status: 3, stderr });
  expect(await update("site/", "--keys", "9")).toMatchObject({ status: 0, stderr: "" });
  expect(await update("site/", "--remove", "sensitive")).toMatchObject({ status: 4, stderr });
  expect((await update("site/keys/", "--remove", "sensitive")).status).toBe(0);
});

test("requiring approval names the command that lets a prefix's editors propose", async () => {
  await guarded.principal(grants("read,write:config:gated/web/*"), "gated-web");
  const grant = "read,write:config:_staged/gated/web/*";
  const requireApproval = () => keyhold("policy", "update", "gated/", "--needs-approval");
  expect((await requireApproval()).stderr).toContain(`keyhold role grant gated-web '${grant}'`);

  expect((await keyhold("role", "grant", "gated-web", grant)).status).toBe(0);
  expect((await requireApproval()).stderr).not.toContain("gated-web");
});
