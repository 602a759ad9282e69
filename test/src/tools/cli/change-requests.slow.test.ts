/** Reviews change requests with subcommands that run inside the test process. */
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { createClient, type KeyholdClient, unwrap } from "../../../../openapi/client/index.ts";
import { clusterVersionSupported } from "../../../../src/core/machine/versions.ts";
import { errorOf } from "../../../../src/tools/cli/terminal/command-error.ts";
import { commentFor } from "../../../../src/tools/shared/changes/change-requests.ts";
import { type GuardedApi, startGuardedApi } from "../../../kit/api/guarded-api.ts";
import { until } from "../../../kit/until.ts";
import { runInProcess } from "./in-process.ts";

let api: GuardedApi;
let client: KeyholdClient;
/** Ann and Cy may read all keys but staged ones, and propose. Bob reviews. */
const tokens = { admin: "", ann: "", cy: "", bob: "" };

beforeAll(async () => {
  api = await startGuardedApi();
  await until(
    "the version",
    () => api.on.service.status().clusterVersion >= clusterVersionSupported,
  );
  const proposing = [
    { kind: "config", verbs: ["read"], prefix: "p/" },
    { kind: "config", verbs: ["write"], prefix: "_staged/" },
  ] as const;
  tokens.admin = api.admin;
  tokens.ann = await api.principal(proposing, "ann");
  tokens.cy = await api.principal(proposing, "cy");
  const reviewing = { kind: "config", verbs: ["read", "write", "delete"], prefix: "" } as const;
  tokens.bob = await api.principal([reviewing], "bob");
  client = createClient({ endpoints: [api.on.url], token: api.admin, requestTimeoutMs: 50_000 });
});
afterAll(async () => {
  client.close();
  await api.on.stop();
});

function run(who: keyof typeof tokens, line: string, ...more: string[]) {
  const [name, ...args] = line.split(" ");
  vi.stubEnv("KEYHOLD_TOKEN", tokens[who]);
  return runInProcess([api.on.url], name, [...args, ...more]);
}

async function outputOf(who: keyof typeof tokens, line: string, ...more: string[]) {
  const { status, stdout, stderr } = await run(who, line, ...more);
  expect(status, `${line}: ${stderr}`).toBe(0);
  return stdout.trim();
}

const put = async (key: string, value: unknown, options = {}) =>
  unwrap(await client.config.put(key, value, options)).modRevision;
const valuesUnder = async (prefix: string) =>
  Object.fromEntries(
    unwrap(await client.config.list({ prefix, limit: 1000 })).items.map(({ key, value }) => [
      key.slice(prefix.length),
      value,
    ]),
  );
const propose = (who: keyof typeof tokens, line: string, ...more: string[]) =>
  outputOf(who, `request propose -o raw ${line}`, ...more);
const commandIn = (text: string, verb: string) =>
  new RegExp(`keyhold (request ${verb} .*)`).exec(text)?.[1].replaceAll("'", "");

test("an approval stops at a later change, shows it, and succeeds once that has been seen", async () => {
  await put("p/hot/pool", { size: 20, timeoutMs: 500 });
  await put("p/hot/gone", 1);
  const id = await propose("ann", 'p/hot/pool {"size":40,"timeoutMs":500} p/hot/gone 2');
  const first = commandIn(await outputOf("bob", `request show ${id}`), "approve");
  const hotfix = await put("p/hot/pool", { size: 20, timeoutMs: 5000 }, { comment: "hotfix" });
  unwrap(await client.config.delete("p/hot/gone"));

  const stopped = await run("bob", first);
  expect(stopped).toMatchObject({ status: 4, stdout: "" });
  expect(stopped.stderr).toContain("State: pending, out of date");
  expect(stopped.stderr).toContain('-  "size": 20,\n-  "timeoutMs": 5000\n+  "size": 40,');
  expect(stopped.stderr).toContain(`it changed at revision ${hotfix}, by admin (hotfix):`);
  expect(stopped.stderr).toContain("After the proposal, it was deleted:\n  -1");
  const second = commandIn(stopped.stderr, "approve");
  expect(second).toContain(`--seen p/hot/pool=${hotfix}`);
  expect(second).toContain("--seen p/hot/gone=absent");

  await put("p/hot/pool", { size: 21 });
  const again = await run("bob", second);
  expect(again.status).toBe(4);
  expect(await valuesUnder("p/hot/")).toEqual({ pool: { size: 21 } });
  await outputOf("bob", commandIn(again.stderr, "approve"));
  expect(await valuesUnder("p/hot/")).toEqual({ gone: 2, pool: { size: 40, timeoutMs: 500 } });
});

test("an approval stops unless the newest change of every key has been seen", async () => {
  const keys = ["p/each/a", "p/each/b", "p/each/c"];
  const id = await propose("ann", keys.map((key) => `${key} 1`).join(" "));
  for (const key of keys) await put(key, 2);
  let shown = await outputOf("bob", `request show ${id}`);
  for (const key of keys) {
    await put(key, 3);
    const { status, stderr } = await run("bob", commandIn(shown, "approve"));
    expect(status, key).toBe(4);
    shown = stderr;
  }
  await outputOf("bob", commandIn(shown, "approve"));
  expect(await valuesUnder("p/each/")).toEqual({ a: 1, b: 1, c: 1 });
});

test("the proposer brings a request up to date with the command that show prints", async () => {
  const key = "p/fresh/a\u200b";
  await put(key, 1);
  const id = await propose("ann", `${key} 2`);
  await put(key, 1);
  const refresh = commandIn(await outputOf("ann", `request show ${id}`), "refresh");
  expect(refresh).toContain("p/fresh/a\\u200b=");
  await outputOf("ann", refresh);
  const shown = await outputOf("bob", `request show ${id}`);
  expect(shown).toMatch(/State: pending\n.* proposed by ann .*\n.* refreshed by ann /);
  await outputOf("bob", commandIn(shown, "approve"));
  expect(await valuesUnder("p/fresh/")).toEqual({ "a\u200b": 2 });
});

test("an approval stops at an amendment, and shows how it differs from what was reviewed", async () => {
  const id = await propose("ann", "p/am/a 1 p/am/b 1 p/am/same 1");
  await propose("ann", `--amend ${id} p/am/a 2 p/am/c 3 p/am/same 1`);
  const { status, stderr } = await run("bob", `request approve ${id} ${id}`);
  expect(status).toBe(4);
  expect(stderr).toContain(
    "which you reviewed:\np/am/a\n-1\n+2\np/am/b (no longer in the request)\np/am/c (new in the request)\n+3\n\n",
  );
  expect(await valuesUnder("p/am/")).toEqual({});
});

test("without a terminal, an approval needs the revision", async () => {
  const id = await propose("ann", "p/blind/a 1");
  expect((await run("bob", `request approve ${id}`)).status).toBe(2);
  expect(await valuesUnder("p/blind/")).toEqual({});
});

test("a stopped approval masks sensitive values in every output format", async () => {
  unwrap(await client.config.policies.set("p/secret/", { sensitive: true }));
  await put("p/secret/a", "hush-1");
  const id = await propose("ann", "p/secret/a hush-2");
  await propose("ann", `--amend ${id} p/secret/a hush-3`);
  await put("p/secret/a", "hush-4");
  const { status, stderr } = await run("bob", `request approve ${id} ${id} -o json`);
  expect(status).toBe(4);
  expect(stderr).toContain("--reveal shows it");
  expect(stderr).not.toContain("hush");
});

test("a proposer sees the diff, the decision and the reason of a rejected request", async () => {
  await put("p/no/host", "db-1");
  const id = await propose("ann", "p/no/host db-2 -m move");
  const other = await propose("cy", "p/no/port 1");
  await outputOf("bob", `request reject ${id} -m`, "db-2 is not ready");
  await put("p/no/host", "db-9");

  const shown = await outputOf("ann", `request show ${id}`);
  expect(shown).toContain("State: rejected by bob\nReason: db-2 is not ready\n");
  expect(shown).toMatch(/proposed by ann .*\n.* rejected by bob /);
  expect(shown).toMatch(/p\/no\/host\n-"db-1"\n\+"db-2"$/);
  expect(await outputOf("ann", "request ls p/no/ --mine")).toMatch(
    /rejected +ann .* move +p\/no\/host +bob +db-2 is not ready$/,
  );
  const listed = (flags: string) => outputOf("bob", `request list p/no/ -o raw${flags}`);
  expect(await listed("")).toBe(other);
  expect(await listed(" --state decided")).toBe(id);
  expect(await listed(" --state all")).toBe(`${other}\n${id}`);
  expect(await listed(" --mine")).toBe("");
  expect(await run("bob", `request approve ${id} ${id}`)).toMatchObject({
    status: 3,
    stderr: expect.stringContaining("it was rejected by bob (db-2 is not ready)"),
  });
});

test("the JSON of a request has each proposed entry's fields on its change", async () => {
  const id = await propose("ann", "p/json/a 7 -m why");
  expect(JSON.parse(await outputOf("bob", `request show ${id} -o json`))).toMatchObject({
    id: Number(id),
    revision: Number(id),
    size: 1,
    proposer: "ann",
    complete: true,
    warnings: [],
    changes: [{ key: "p/json/a", value: 7, comment: "why", author: "ann", deletes: false }],
  });
});

test("invisible characters are marked in keys, values, comments and reasons", async () => {
  await put("p/zero/k\u2060", "admin");
  const id = await propose("ann", "p/zero/k\u2060 ad\u200bmin\u{e0041} -m", "a\u00a0b");
  await outputOf("bob", `request reject ${id} -m`, "no\u202e\u200d");
  const shown = await outputOf("bob", `request show ${id}`);
  expect(shown).toContain('p/zero/k\\u2060\n-"admin"\n+"ad\\u200bmin\\udb40\\udc41"');
  expect(shown).toContain("Comment: a\\u00a0b");
  expect(shown).toContain("Reason: no\\u202e\\u200d");

  const from = await put("p/zero/d", "x");
  await put("p/zero/d", "x\u200b");
  expect(await outputOf("bob", `history p/zero/d --diff ${from}`)).toContain('"x\\u200b"');
});

test("an amendment keeps a proposed rollout, unless it is told to drop it", async () => {
  await put("p/roll/a", 1);
  const id = await outputOf("ann", "rollout start p/roll/a 2 --steps 5 --propose -o raw");
  await propose("ann", `--amend ${id} p/roll/a 3`);
  expect(await outputOf("bob", `request show ${id}`)).toMatch(
    /Rollout: 5%.*\n\np\/roll\/a\n-1\n\+3/,
  );
  expect(await run("ann", `request propose --amend ${id} p/roll/a 3 p/roll/b 3`)).toMatchObject({
    status: 2,
    stderr: expect.stringContaining("--drop-rollout"),
  });
  await propose("ann", `--amend ${id} p/roll/a 3 p/roll/b 3 --drop-rollout`);
  expect(await outputOf("bob", `request show ${id}`)).not.toContain("Rollout");
});

/** Five keys change after the returned revision, and the earlier value of `purged` is purged. */
async function release(prefix: string): Promise<number> {
  let good = 0;
  for (const name of ["a", "b", "kept/c", "purged"]) good = await put(prefix + name, 1);
  for (const name of ["a", "b", "kept/c", "purged", "new"]) await put(prefix + name, 2);
  unwrap(await client.config.purge(`${prefix}purged`, "all"));
  return good;
}

test("a proposed rollback leaves out excluded, purged and pending keys, and is not a full success", async () => {
  const good = await release("p/back/");
  unwrap(await client.config.policies.set("p/back/", { approvalRequired: true }));
  const other = await propose("cy", "p/back/b 3");
  const line = `rollback p/back/ --to ${good} --exclude p/back/kept/`;
  expect((await run("bob", `${line} --skip-unavailable --yes`)).stderr).toContain("add --propose");
  expect(await run("bob", `${line} --propose --dry-run -o raw`)).toMatchObject({
    status: 12,
    stdout: "p/back/a\np/back/new\n",
    stderr: expect.stringContaining(
      `Left out p/back/b: change request ${other} is pending for it.`,
    ),
  });

  const { status, stdout, stderr } = await run("ann", `${line} --propose -o json`);
  expect(status).toBe(12);
  expect(stderr).toContain("Left out p/back/purged: its earlier value was purged.");
  const { id, keys, skipped } = JSON.parse(stdout);
  expect(keys).toEqual(["p/back/a", "p/back/new"]);
  expect(skipped).toEqual([
    { key: "p/back/kept/", reason: "excluded" },
    { key: "p/back/purged", reason: "purged" },
    { key: "p/back/b", reason: "pending" },
  ]);
  expect(await outputOf("bob", `request show ${id}`)).toContain(
    `Comment: rollback to revision ${good} (left out: 1 excluded, 1 with a purged value, 1 in another request)`,
  );
  expect((await run("ann", `${line} --propose`)).status).toBe(4);
  await outputOf("bob", `request approve ${id} ${id}`);
  expect(await valuesUnder("p/back/")).toEqual({ a: 1, b: 2, "kept/c": 2, purged: 2 });
});

test("a rollback stops at a purged key, and prints the command that rolls back the others", async () => {
  const good = await release("p/rest/");
  const stopped = await run("bob", `rollback p/rest/ --to ${good} --exclude p/rest/b --yes`);
  expect(stopped.status).toBe(3);
  expect(stopped.stderr).toContain('"p/rest/purged": its earlier value was purged');
  expect(await valuesUnder("p/rest/")).toMatchObject({ a: 2 });
  expect((await run("bob", /run: keyhold (.*)/.exec(stopped.stderr)[1])).status).toBe(12);
  expect(await valuesUnder("p/rest/")).toEqual({ a: 1, b: 2, "kept/c": 1, purged: 2 });
  await outputOf("bob", `rollback p/rest/ --to ${good} --exclude p/rest/purged --exclude p/rest/a`);
  expect(await valuesUnder("p/rest/")).toEqual({ a: 1, b: 1, "kept/c": 1, purged: 2 });
});

test.for(["a", "p/typo/kept", "p/typo/nothing/"])(
  "a rollback with the exclusion %s, which names no key under the prefix, writes nothing",
  async (exclusion) => {
    const good = await put("p/typo/kept/a", 1);
    await put("p/typo/kept/a", 2);
    const line = `rollback p/typo/ --to ${good} --exclude ${exclusion}`;
    expect((await run("bob", line)).status).toBe(2);
    expect(await valuesUnder("p/typo/")).toEqual({ "kept/a": 2 });
  },
);

test("excluded and purged keys do not count toward a transaction, and all parts report them", async () => {
  const write = async (value: number) => {
    const writes = ["a", "m", "z"].flatMap((folder) =>
      Array.from({ length: 64 }, (_, i) => ({ key: `p/big/${folder}/${i}`, value })),
    );
    let revision = 0;
    while (writes.length > 0)
      ({ revision } = unwrap(await client.config.transact({ writes: writes.splice(0, 64) })));
    return revision;
  };
  const toRevision = await write(1);
  await write(2);
  unwrap(await client.config.purge("p/big/z/9", "all"));
  const plan = (options: object) =>
    client.config.rollbackPrefix("p/big/", { toRevision, skipUnavailable: true, ...options });
  const one = unwrap(await plan({ exclude: ["p/big/m/", "p/big/z/"], dryRun: true }));
  expect(one.restored).toHaveLength(64);
  expect((await run("bob", `rollback p/big/ --to ${toRevision} --propose`)).status).toBe(2);

  const all = unwrap(await plan({ exclude: ["p/big/m/"], inParts: true }));
  expect(all.restored).toHaveLength(127);
  expect(all.skipped).toEqual([
    { key: "p/big/m/", reason: "excluded" },
    { key: "p/big/z/9", reason: "purged" },
  ]);
  expect(await valuesUnder("p/big/")).toMatchObject({ "a/0": 1, "m/0": 2, "z/8": 1, "z/9": 2 });
});

test("a proposed promotion has the keys that differ, without excluded and pending ones", async () => {
  for (const name of ["a", "busy", "db/host", "same"]) await put(`p/stage/${name}`, 2);
  await put("p/stage/text", "1.10", { contentType: "text/plain" });
  await put("p/live/a", 1);
  await put("p/live/same", 2);
  await propose("cy", "p/live/busy 3");
  const line = "cp p/stage/ p/live/ --propose -o json --exclude";
  expect((await run("ann", `${line} p/stage/db`)).status).toBe(2);
  const { status, stdout } = await run("ann", `${line} p/stage/db/`);
  const { id, keys } = JSON.parse(stdout);
  expect([status, keys]).toEqual([12, ["p/live/a", "p/live/text"]]);
  await outputOf("bob", `request approve ${id} ${id}`);
  expect(await valuesUnder("p/live/")).toEqual({ a: 2, same: 2, text: "1.10" });

  await outputOf("bob", "cp p/stage/ p/copy/ --exclude p/copy/db/ --exclude p/stage/text");
  expect(await valuesUnder("p/copy/")).toEqual({ a: 2, busy: 2, same: 2 });
});

test("the promotion of a rollout can be proposed before its last step", async () => {
  await put("p/early/a", 1);
  unwrap(await client.config.policies.set("p/early/", { approvalRequired: true }));
  const start = await outputOf("ann", "rollout start p/early/a 2 --steps 5:1h,50 --propose -o raw");
  await outputOf("bob", `request approve ${start} ${start}`);
  expect((await run("bob", "rollout promote p/early/a")).stderr).toContain("add --propose");
  const id = await outputOf("ann", "rollout promote p/early/a --propose -o raw");
  expect(await outputOf("bob", `request show ${id}`)).toContain(
    "Approving promotes the rollout of p/early/a, which is at 5% of clients",
  );
  await outputOf("bob", `request approve ${id} ${id}`);
  const promoted = unwrap(await client.config.get("p/early/a"));
  expect([promoted.value, promoted.rollout]).toEqual([2, undefined]);
});

test("a rollout is raised directly, or by a request that keeps its labels and its health key", async () => {
  await put("p/wide/a", 1);
  await put("p/wide-health", true);
  const plan = "--steps 5:1h,20:2h,50 --label ring=0 --health p/wide-health";
  await outputOf("bob", `rollout start p/wide/a 2 ${plan}`);
  expect(await outputOf("bob", "rollout raise p/wide/a")).toBe(
    "raised the rollout of p/wide/a to 20%",
  );
  for (const line of ["rollout raise p/wide/a --to 20", "rollout raise p/wide/a --to 20 --propose"])
    expect(await run("bob", line)).toMatchObject({
      status: 4,
      stderr: expect.stringContaining("is at 20%, so 20% would not raise it"),
    });

  unwrap(await client.config.policies.set("p/wide/", { approvalRequired: true }));
  const id = await outputOf("ann", "rollout raise p/wide/a --to 30 --propose -o raw");
  expect(await outputOf("bob", `request show ${id}`)).toMatch(
    /Rollout: 30%.*Approving raises the rollout of p\/wide\/a from 20% to 30%/s,
  );
  await outputOf("bob", `request approve ${id} ${id}`);
  expect(unwrap(await client.config.get("p/wide/a"))).toMatchObject({
    value: 1,
    rollout: {
      value: 2,
      steps: [{ percent: 30, forMs: 7_200_000 }, { percent: 50 }],
      labels: { ring: "0" },
      healthKey: "p/wide-health",
    },
  });
});

test("an amendment that moves a rollout to another key names both", async () => {
  await put("p/move/a", 1);
  await put("p/move/b", 1);
  const id = await outputOf("ann", "rollout start p/move/a 2 --steps 5 --propose -o raw");
  const amend = async (key: string) =>
    (await run("ann", `request propose --amend ${id} ${key} 3`)).stderr;
  expect(await amend("p/move/a")).not.toContain("Warning");
  expect(await amend("p/move/b")).toContain("now applies to p/move/b, and no longer to p/move/a");
});

test("a key that moved in an emergency override shows the reason", async () => {
  unwrap(await client.config.policies.set("p/urgent/", { approvalRequired: true }));
  const id = await propose("ann", "p/urgent/a 1");
  await put("p/urgent/a", 2, { override: "INC-42" });
  expect(await outputOf("bob", `request show ${id}`)).toContain(
    "by admin:\n  Emergency override: INC-42\n",
  );
});

test("the comment counts the left-out keys, and names none", () => {
  const leftOut = ["a", "b", "c"].map((name) => ({ key: name, reason: "excluded" }) as const);
  expect(commentFor("undo", leftOut)).toBe("undo (left out: 3 excluded)");
  expect(commentFor("x".repeat(1_020), leftOut)).toBe("x".repeat(1_020));
  expect(commentFor(undefined, leftOut)).toBeUndefined();
});

test("a denied put points to a proposal, unless the key is reserved", async () => {
  expect((await run("ann", "put p/denied 1")).stderr).toContain(
    "if you may write _staged/p/denied, add --propose",
  );
  expect((await run("ann", "put _policies/p/ {}")).stderr).toMatch(/lists your permissions\s*$/);
});

test("a valid JWT without a principal gets no hint about passing a token", () => {
  const printed = vi.spyOn(console, "error").mockImplementation(() => {});
  onTestFinished(() => printed.mockRestore());
  const detail = "The token is valid, but its principal jwt:7 does not exist.";
  errorOf("identity lookup", { code: "unauthenticated", detail, principal: "jwt:7" }).print();
  expect(printed).toHaveBeenLastCalledWith(expect.stringMatching(/\(unauthenticated\)$/));
  errorOf("identity lookup", { code: "unauthenticated", detail: "Send a valid token." }).print();
  expect(printed).toHaveBeenLastCalledWith(expect.stringContaining("admin-token"));
});

/** Ann proposes `proposed`, and an override then changes the host. */
async function overtaken(prefix: string, proposed: string): Promise<string> {
  await put(`${prefix}pool`, { size: 20, host: "db-1" });
  await put(`${prefix}old`, 1);
  unwrap(await client.config.policies.set(prefix, { approvalRequired: true }));
  const id = await propose("ann", `${prefix}pool ${proposed} --delete ${prefix}old -m why`);
  await put(`${prefix}pool`, { size: 20, host: "db-2" }, { override: "INC-42" });
  return id;
}

test("a merge keeps the hotfix and the rest of the request, which lists then no longer mark", async () => {
  const id = await overtaken("p/merge/", '{"size":40,"host":"db-1"}');
  const lists = ["request ls p/merge/", "request ls p/merge/ --mine"];
  for (const list of lists) expect(await outputOf("ann", list)).toContain("out of date");
  await outputOf("ann", commandIn(await outputOf("ann", `request show ${id}`), "refresh"));
  for (const list of lists) expect(await outputOf("ann", list)).not.toContain("out of date");
  const shown = await outputOf("bob", `request show ${id}`);
  expect(shown).toContain("Comment: why");
  await outputOf("bob", commandIn(shown, "approve"));
  expect(await valuesUnder("p/merge/")).toEqual({ pool: { size: 40, host: "db-2" } });
});

test("a refresh stops at a conflict, and an amendment does not hide the override", async () => {
  const id = await overtaken("p/clash/", '{"size":40,"host":"db-3"}');
  const shown = await outputOf("ann", `request show ${id}`);
  expect(shown).not.toContain("request refresh");
  const refresh = commandIn(shown, "approve").replace("approve", "refresh");
  for (const line of [refresh, `${refresh} --merge`])
    expect(await run("ann", line)).toMatchObject({
      status: 4,
      stderr: expect.stringMatching(/\.host +"db-1" +"db-2" +"db-3" +conflict/),
    });
  await propose("ann", `--amend ${id} p/clash/pool {"size":40,"host":"db-3"}`);
  expect(await outputOf("bob", `request show ${id}`)).toContain(
    'emergency override: admin wrote p/clash/pool with the reason "INC-42"',
  );
});

test("a request that would undo an overridden deletion says so, until the key changes again", async () => {
  await put("p/undo/a", 1);
  unwrap(await client.config.policies.set("p/undo/", { approvalRequired: true }));
  unwrap(await client.config.delete("p/undo/a", { override: "INC-7" }));
  const { stdout, stderr } = await run("ann", "put p/undo/a 2 --propose -o raw");
  const shown = await outputOf("bob", `request show ${stdout.trim()}`);
  for (const text of [stderr, shown])
    expect(text).toContain('admin deleted p/undo/a with the reason "INC-7"');
  expect((await run("ann", "put p/undo/ 2 --propose")).stderr).toBe("");
  await outputOf("bob", commandIn(shown, "approve"));
  expect((await run("ann", "put p/undo/a 3 --propose")).stderr).toBe("");
});

test.for([
  { name: "pipeline", reads: [] },
  { name: "developer", reads: ["p/"] },
])(
  "a $name who may not read a sensitive key sees neither the proposed value nor what happened to the key",
  async ({ name, reads }) => {
    unwrap(
      await client.config.policies.set(`${name}/`, { sensitive: true, approvalRequired: true }),
    );
    const token = await api.principal([
      { kind: "config", verbs: ["write"], prefix: `_staged/${name}/` },
      ...reads.map((prefix) => ({ kind: "config", verbs: ["read"], prefix })),
    ]);
    const id = await propose("ann", `${name}/password hush --token ${token}`);
    await put(`${name}/password`, "other", { override: "INC-9" });
    const show = `request show ${id} --token ${token}`;
    expect(await outputOf("ann", show)).not.toMatch(/hush|INC-9/);
    expect(await outputOf("ann", `${show} --reveal`)).toContain("hush");
    expect(await outputOf("ann", `request ls --token ${token}`)).not.toContain("out of date");
  },
);

test("a request that spans two teams says who can decide it, and names no hidden key", async () => {
  const id = await propose("ann", "p/two/shop/a 1 p/two/billing/a 1");
  const token = await api.principal(
    ["p/two/shop/", "_staged/p/two/shop/"].map((prefix) => ({
      kind: "config",
      verbs: ["read", "write", "delete"],
      prefix,
    })),
  );
  expect(await outputOf("ann", `request show ${id}`)).toContain(
    "in p/two/billing/ and in p/two/shop/. Only a principal",
  );
  const shown = await outputOf("bob", `request show ${id} --token ${token}`);
  expect(shown).toContain("1 that you may not see. Only a principal");
  expect(shown).not.toMatch(/billing|To approve/);
});
