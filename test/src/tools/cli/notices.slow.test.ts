/** What the CLI says about the leases that a write keeps, and the rules that a copy leaves behind. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { createClient, type KeyholdClient, unwrap } from "../../../../openapi/client/index.ts";
import { clusterVersionSupported } from "../../../../src/core/machine/versions.ts";
import { leaseNotices } from "../../../../src/tools/shared/notices/leases.ts";
import { rulesLeftBehind } from "../../../../src/tools/shared/notices/rules-left-behind.ts";
import { skippedLeases } from "../../../../src/tools/shared/notices/skipped-leases.ts";
import { type GuardedApi, startGuardedApi } from "../../../kit/api/guarded-api.ts";
import { temporaryDirectory } from "../../../kit/temporary-directory.ts";
import { until } from "../../../kit/until.ts";
import { runInProcess } from "./in-process.ts";

let api: GuardedApi;
let client: KeyholdClient;
let leaseId: string;
let folders = 0;

beforeAll(async () => {
  api = await startGuardedApi();
  await until(
    "the version",
    () => api.on.service.status().clusterVersion >= clusterVersionSupported,
  );
  client = createClient({ endpoints: [api.on.url], token: api.admin, requestTimeoutMs: 60_000 });
  ({ leaseId } = await unwrap(client.leases.grant({ ttlMs: 5 * 3_600_000 })));
});
afterAll(async () => {
  client.close();
  await api.on.stop();
});

function run(line: string, token = api.admin) {
  const [name, ...args] = line.split(" ");
  return runInProcess([api.on.url], name, [...args, "--token", token]);
}
function fileWith(text: string): string {
  const file = join(temporaryDirectory(), "values.json");
  writeFileSync(file, text);
  return file;
}
const put = async (key: string, value: unknown, options = {}) =>
  (await unwrap(client.config.put(key, value, options))).modRevision;
const leaseOf = async (key: string) => (await unwrap(client.config.get(key))).leaseId;
const userOf = (prefix: string, verbs = ["read", "write", "delete"]) =>
  api.principal([{ kind: "config", verbs, prefix }]);

test.each([
  ["history P/k --restore REV", true],
  ["edit P/k", true],
  ['patch P/k {"a":3}', true],
  ["add P/k", true],
  ["apply FILE --prefix P/", true],
  ["apply FILE --prefix P/ --dry-run", true],
  ["mv P/j P/k --force", true],
  ["mv P/j P/k --force --dry-run", true],
  ["rollout start P/k 3 --steps 5", true],
  ["rollout raise P/k --to 50", true],
  ["rollout promote P/k", true],
  ["rollout abort P/k", true],
  ["rollback P/ --to REV --exclude P/j", true],
  ["put P/k 3", false],
  ["txn --put P/k=3", false],
  ["cp P/j P/k --force", false],
])("%s names the expiry only if the key keeps a lease (%s)", async (command, keeps) => {
  const file = fileWith('{"k":3}');
  for (const options of [{ leaseId }, {}]) {
    const folder = `f${++folders}/`;
    const key = `${folder}k`;
    const revision = await put(key, 1);
    const source = command.startsWith("cp") ? {} : options;
    await Promise.all([put(key, 2, options), put(`${folder}j`, 2, source)]);
    if (/raise|promote|abort/.test(command)) await run(`rollout start ${key} 3 --steps 5`);
    vi.stubEnv("VISUAL", "echo 3 >");
    const { status, stderr } = await run(
      command.replaceAll("P/", folder).replace("REV", String(revision)).replace("FILE", file),
    );

    const stays = keeps && "leaseId" in options;
    expect([status, await leaseOf(key)], stderr).toEqual([0, stays ? leaseId : null]);
    expect(stderr.includes(`${key} stays on the lease ${leaseId} and expires in 5 h`)).toBe(stays);
    expect(stderr.includes("permanent")).toBe(stays);
  }
});

test("the update of a policy and the approval of a rollout name the lease", async () => {
  await put("_policies/brief/", { keysMax: 5 }, { leaseId });
  expect((await run("policy update brief/ --keys 6")).stderr).toContain(
    "_policies/brief/ stays on",
  );

  await put("brief/k", 1, { leaseId });
  const proposed = await run(
    "rollout start brief/k 2 --steps 5 --propose -o raw",
    await userOf(""),
  );
  const id = proposed.stdout.trim();
  expect((await run(`request approve ${id} ${id}`)).stderr).toContain("brief/k stays on");
});

test("a user who may not read the lease, or the key, still writes", async () => {
  await put("limited/k", 1, { leaseId });
  expect(await run("add limited/k", await userOf("limited/"))).toMatchObject({
    status: 0,
    stdout: "2\n",
    stderr: expect.stringContaining("expires with it"),
  });
  expect(
    await run("rollout start limited/k 3 --steps 5", await userOf("limited/", ["write"])),
  ).toMatchObject({ status: 0, stderr: "" });
});

test("a rollback names the changed keys that have or had a lease", async () => {
  for (const name of ["gone", "then", "same"]) await put(`back/${name}`, 1, { leaseId });
  const toRevision = await put("back/now", 1);
  expect((await run(`rollback back/ --to ${toRevision}`)).stdout).toContain("unchanged");
  await unwrap(client.config.delete("back/gone"));
  await put("back/then", 2);
  const fromRevision = await put("back/now", 2, { leaseId });

  const { status, stdout, stderr } = await run(`rollback back/ --to ${toRevision}`);
  expect([status, stdout.includes("unchanged")]).toEqual([0, false]);
  expect(stderr).toContain(": back/now, back/then, back/gone.");

  const list = (options) =>
    options.revision === toRevision
      ? { ok: false, error: { code: "compacted" } }
      : client.config.list(options);
  const plan = { fromRevision, toRevision, restored: [], deleted: [], leftOut: [] };
  expect((await skippedLeases({ config: { list } }, "back/", plan)).notices).toEqual([
    expect.stringContaining(": back/now."),
    expect.stringContaining(": back/then."),
  ]);
});

test("the keys of a hundred leases take twelve lines", () => {
  const keys = Array.from({ length: 100 }, (_, n) => ({ key: `k${n}`, leaseId: `l${n}` }));
  const lines = leaseNotices(keys, undefined);
  expect([lines.length, lines[10]]).toEqual([12, expect.stringContaining("k14 and 85 more")]);
});

async function setRules(prefix: string): Promise<void> {
  await unwrap(client.config.policies.set(prefix, { keysMax: 9, keptVersionsMax: 3 }));
  await unwrap(client.config.schemas.set(prefix, { type: "number" }));
}

test.each([
  "mv P/a/ P/b/",
  "mv P/a/ P/b/ --dry-run",
  "mv P/a/ P/b/ --propose",
  "mv P/a/db/k P/b/",
  "cp P/a/ P/b/",
  "cp P/a/ P/b/ --propose --dry-run",
  "apply FILE --prefix P/b/ --dry-run",
  "import FILE --prefix P/b/",
])("%s names the rules that the destination lacks", async (command) => {
  const folder = `f${++folders}/`;
  await put(`${folder}a/db/k`, 1);
  await setRules(`${folder}a/db/`);
  const file = fileWith((await run(`export ${folder} --format json`)).stdout);
  const { status, stderr } = await run(command.replaceAll("P/", folder).replace("FILE", file));
  expect(status, stderr).toBe(0);
  expect(stderr).toContain(
    `policy for ${folder}a/db/ (keysMax, keptVersionsMax) does not apply to ${folder}b/`,
  );
  expect(stderr).toContain(`schema for ${folder}a/db/ does not apply to ${folder}b/`);
});

test.each(["", "P/"])("a reader of %j is warned only while the rules differ", async (scope) => {
  const folder = `f${++folders}/`;
  const token = await userOf(scope && folder);
  const move = (to: string) => run(`mv ${folder}a/k ${folder}${to} --dry-run`, token);
  await put(`${folder}a/k`, 1);
  await setRules(`${folder}a/`);
  await unwrap(client.config.schemas.set(`${folder}b/`, {}));
  expect(await move("a/j")).toMatchObject({ status: 0, stderr: "" });
  expect((await move("b/")).stderr).toMatch(/policy for.*schema for/);
  await setRules(`${folder}b/`);
  expect(await move("b/")).toMatchObject({ status: 0, stderr: "" });
});

test("a user who may see no rule moves a key, unless it would lose its masking", async () => {
  await put("hidden/k", 1);
  await setRules("hidden/");
  const verbs = ["read", "write", "delete"];
  const token = await api.principal(
    ["hidden/k", "open/k"].map((exact) => ({ kind: "config", verbs, exact })),
  );
  expect(await run("mv hidden/k open/ --dry-run", token)).toMatchObject({ status: 0, stderr: "" });
  await unwrap(client.config.policies.update("hidden/", { sensitive: true }));
  expect(await run("mv hidden/k open/", token)).toMatchObject({
    status: 2,
    stderr: expect.stringContaining("open/k would not be masked"),
  });
});

test("a limit is left behind only if the destination's is higher", async () => {
  await put("limit20/k", 1);
  for (const keys of [10, 20, 30]) await run(`policy set limit${keys}/ --keys ${keys}`);
  expect(await run("mv limit20/k limit10/ --dry-run")).toMatchObject({ status: 0, stderr: "" });
  expect((await run("mv limit20/k limit30/ --dry-run")).stderr).toContain("policy for limit20/");
});

test("a failure to read the rules is reported", async () => {
  const failing = async () => ({ ok: false, error: { code: "no_leader" } });
  const config = { policies: { usage: failing }, schemas: { list: failing } };
  expect(await rulesLeftBehind({ config }, [{ from: "a", to: "b" }])).toEqual([
    expect.stringMatching(/^Policies.*no_leader/),
    expect.stringMatching(/^Schemas.*no_leader/),
  ]);
});
