import { mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Browser, Page, Route } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { createClient, type KeyholdClient, unwrap } from "../../../../openapi/client/index.ts";
import { TestCluster } from "../../../kit/test-cluster.ts";
import { transcript } from "../../../kit/transcript.ts";
import { hasBrowser, openPage, startBrowser } from "./browser.ts";
import { checkLooks, hostile, startConsole, type TestConsole } from "./console.ts";
import { press } from "./keyboard.ts";

const button = (scope, name: string) => scope.getByRole("button", { name, exact: true });
const dialog = (page: Page) => page.getByRole("dialog");
const field = (page: Page, label: string) => dialog(page).getByLabel(label, { exact: true });
const row = (page: Page, name: string) =>
  page.getByRole("row").filter({ has: page.getByRole("rowheader", { name }) });
const see = (scope, text: string | RegExp) => scope.getByText(text).first().waitFor();
const goTo = (page: Page, name: string) =>
  page.getByRole("navigation", { name: "Administration" }).getByRole("link", { name }).click();

/** Submits the dialog, and waits for the page to report the result. */
async function submit(page: Page, action: string, notice: string): Promise<void> {
  await button(dialog(page), action).click();
  await see(page.getByRole("status"), notice);
}

/** Closes an edited form, which asks first. */
async function discard(page: Page): Promise<void> {
  await button(dialog(page), "Cancel").click();
  await button(page, "Discard").click();
}

/** Submits the dialog, and waits for it to show the error. */
async function submitInvalid(page: Page, action: string, error: string | RegExp): Promise<void> {
  await button(dialog(page), action).click();
  await see(dialog(page).getByRole("alert"), error);
}

describe.skipIf(!hasBrowser)("administration with authentication", () => {
  let site: TestConsole;
  let admin: KeyholdClient;
  beforeAll(async () => {
    site = await startConsole();
    admin = createClient({ endpoints: [site.api.on.url], token: site.api.admin });
  });
  afterEach(async () => expect(await site.closePages()).toEqual([]));
  afterAll(async () => {
    await admin?.close();
    await site?.stop();
  });

  test("a schema is checked against existing values, forced only on request, and never saved over a newer one", async () => {
    const [prefix, key] = [`${hostile}/`, `_schemas/${hostile}/`];
    await site.put(`${prefix}pool`, '"many"');
    await site.put("_schemas/other/", "{}");
    const page = await site.open("admin", "admin");
    await button(page, "New schema").click();
    await field(page, "Prefix").fill(prefix);
    await field(page, "JSON Schema").fill("{");
    await submitInvalid(page, "Save", "not valid JSON");
    const schema = `{"title":${JSON.stringify(hostile)},"type":"integer","maximum":12345678901234567890}`;
    await field(page, "JSON Schema").fill(schema);
    await see(dialog(page).getByRole("status"), "must be integer");
    await page.keyboard.press("Escape");
    await button(page, "Keep editing").click();
    await field(page, "Comment (optional)").fill(hostile);
    await submitInvalid(page, "Save", /Nothing was written.*must be integer/);
    await checkLooks(page, "admin-schema-form");
    await field(page, "Save even if existing values violate it").check();
    await submit(page, "Save", `Saved the schema for ${prefix}.`);
    expect(await site.get(key)).toBe(schema);
    const { items } = unwrap(await admin.config.list({ prefix: key, keysOnly: true }));
    expect(items).toMatchObject([{ comment: hostile }]);
    await see(row(page, prefix), "12345678901234567890");
    await checkLooks(page, "admin-schemas");

    await button(page, `Edit ${prefix}`).click();
    await site.put(key, '{"type":"string"}');
    await field(page, "JSON Schema").fill("{}");
    await submitInvalid(page, "Save", "changed after you loaded it");
    await discard(page);
    await see(row(page, prefix), '{"type":"string"}');
    await button(page, `Delete ${prefix}`).click();
    await submit(page, "Delete", "Deleted the schema");
    expect(await site.get(key)).toBeUndefined();
  });

  test("a policy shows its quota use, and editing it keeps a rule that another person has set meanwhile", async () => {
    const [prefix, key] = [`quota ${hostile}/`, `_policies/quota ${hostile}/`];
    const page = await site.open("admin", "admin/policies");
    await button(page, "New policy").click();
    await field(page, "Prefix").fill(prefix);
    await field(page, "Needs comment").check();
    await field(page, "Maximum keys").fill("4");
    await field(page, "Maximum size").fill("1048577");
    await field(page, "Maximum size: unit").selectOption("bytes");
    await field(page, "Keep for").fill("90");
    await field(page, "Comment (optional)").fill(hostile);
    await checkLooks(page, "admin-policy-form");
    await page.evaluate('location.hash = "locks"');
    await button(page, "Keep editing").click();
    await submit(page, "Save", "Saved the policy");
    unwrap(await admin.config.put(`${prefix}a`, 1, { comment: "first" }));
    await button(page, `Edit ${prefix}`).click();
    await field(page, "Needs comment").uncheck();
    await field(page, "Versions of each key").fill("0");
    unwrap(await admin.config.policies.update(prefix, { sensitive: true }));
    await submit(page, "Save", "Saved the policy");
    expect(JSON.parse(await site.get(key))).toEqual({
      sensitive: true,
      keysMax: 4,
      bytesMax: 1048577,
      keptVersionsMax: 0,
      keptMsMax: 7776000000,
    });
    for (const text of ["1 of 4 keys", "1 B of 1.0 MB", "Keeps 0 versions for 90 days"])
      await see(row(page, prefix), text);
    await checkLooks(page, "admin-policies");
    await button(page, "New policy").click();
    await field(page, "Prefix").fill(prefix);
    await submitInvalid(page, "Save", "already exists");
    await discard(page);
    await button(page, `Delete ${prefix}`).click();
    await submit(page, "Delete", "Deleted the policy");
    expect(await site.get(key)).toBeUndefined();
  });

  test("the keyboard alone creates a role, a principal and a token, and revokes the token", async () => {
    const page = await site.open("admin", "admin/roles");
    const { keyboard } = page;
    const tabTo = async (target) => {
      await target.waitFor();
      for (
        let presses = 0;
        !(await target.evaluate((element) => element === element.ownerDocument.activeElement));
        presses++
      ) {
        expect(presses).toBeLessThan(80);
        await keyboard.press("Tab");
      }
    };
    const activate = async (target, key: "Enter" | "Space" = "Enter") => {
      await tabTo(target);
      await press(page, key);
    };
    const type = async (label: string, text: string) => {
      await tabTo(field(page, label));
      await keyboard.type(text);
    };
    const visit = async (name: string) => {
      await page.getByRole("main").focus();
      await activate(
        page.getByRole("navigation", { name: "Administration" }).getByRole("link", { name }),
      );
    };

    await activate(button(page, "New role"));
    await type("Name", "billing");
    await type("Prefix", hostile);
    await activate(field(page, "write"), "Space");
    await activate(button(page, "Save"));
    await see(row(page, "billing"), `Keys under ${hostile}`);
    await checkLooks(page, "admin-roles");

    await visit("Principals");
    await activate(button(page, "New principal"));
    await type("Name", "invoices");
    await activate(field(page, "billing"), "Space");
    await type("Lease quota", "5");
    await press(page, "Enter");
    await see(row(page, "invoices"), "0 of 5");
    await checkLooks(page, "admin-principals");

    await visit("Tokens");
    await activate(button(page, "New token"));
    await type("Principal", "invoices");
    await type("Label (optional)", hostile);
    await press(page, "Enter");
    const secret = page.getByLabel("It is shown only once");
    await tabTo(secret);
    const token = await secret.inputValue();
    const invoices = createClient({ endpoints: [site.api.on.url], token });
    const self = unwrap(await invoices.identity.whoami());
    expect(self).toMatchObject({
      grants: [{ kind: "config", verbs: ["read", "write"], prefix: hostile }],
      token: { label: hostile },
    });
    expect(Math.round((Date.parse(self.token.expiresAt) - Date.now()) / 86_400_000)).toBe(30);
    await see(row(page, "invoices"), hostile);
    await checkLooks(page, "admin-tokens");
    await activate(button(page, "Done"));
    await secret.waitFor({ state: "detached" });
    expect(
      JSON.stringify([
        page.url(),
        await page.content(),
        await page.evaluate("({ ...sessionStorage })"),
      ]),
    ).not.toContain(token);

    const revoke = button(page, `Revoke ${self.token.id}`);
    await activate(revoke);
    await activate(button(dialog(page), "Cancel"));
    expect((await invoices.identity.whoami()).ok).toBe(true);
    await activate(revoke);
    await activate(button(dialog(page), "Revoke"));
    await revoke.waitFor({ state: "detached" });
    expect((await invoices.identity.whoami()).error.code).toBe("unauthenticated");
    await invoices.close();
  });

  test("identity forms keep what was not edited, and explain what they reject", async () => {
    const grants = [
      { kind: "config", verbs: ["read", "break"], exact: "stars/*.org" },
      { kind: "cluster", verbs: ["read"], prefix: "" },
    ];
    await site.api.principal(grants, "odd");
    const page = await site.open("admin", "admin/roles");
    await button(page, "New role").click();
    await field(page, "Prefix").fill("a/");
    await field(page, "Name").fill(hostile);
    await submitInvalid(page, "Save", `"${hostile}" is not a valid name`);
    await field(page, "Name").fill("odd");
    await submitInvalid(page, "Save", "odd already exists");
    await discard(page);
    await see(row(page, "odd"), "Keys named stars/*.org");
    await button(page, "Edit odd").click();
    unwrap(await admin.identity.putRole("odd", []));
    await submitInvalid(page, "Save", "odd changed after you loaded it");
    unwrap(await admin.identity.putRole("odd", grants));
    await button(page, "Add permission").click();
    const third = page.getByRole("group", { name: "Permission 3" });
    await third.getByLabel("Resource").selectOption("Leases");
    await third.getByLabel("read").uncheck();
    await submitInvalid(page, "Save", "Permission 3 has no action");
    await third.getByLabel("manage").check();
    await dialog(page).getByRole("alert").waitFor({ state: "detached" });
    await checkLooks(page, "admin-role-form");
    await button(page, "Remove permission 2").click();
    await submit(page, "Save", "Saved the role odd.");
    const { items } = unwrap(await admin.identity.roles());
    expect(items.find(({ name }) => name === "odd").grants).toEqual([
      grants[0],
      { kind: "lease", verbs: ["manage"], prefix: "" },
    ]);
    await button(page, "Delete odd").click();
    await submitInvalid(page, "Delete", /Nothing was written.*odd/);
    await button(page, "Cancel").click();

    await goTo(page, "Principals");
    await button(page, "New principal").click();
    await field(page, "Name").fill(hostile);
    await submitInvalid(page, "Save", `"${hostile}" is not a valid name`);
    await field(page, "Name").fill("odd");
    await submitInvalid(page, "Save", "odd already exists");
    await discard(page);
    await button(page, "Edit admin").click();
    await field(page, "admin").uncheck();
    await submitInvalid(page, "Save", "Nothing was written");
    await discard(page);
    await page.getByRole("searchbox").fill(hostile);
    await see(page, "Nothing matches the search.");
    await page.getByRole("searchbox").fill("ODD");
    await button(page, "Delete odd").click();
    await field(page, "To confirm, type odd").fill("odd");
    await submit(page, "Delete", "Deleted the principal odd.");
    await goTo(page, "Roles");
    await button(page, "Delete odd").click();
    await submit(page, "Delete", "Deleted the role odd.");
    expect(unwrap(await admin.identity.roles()).items.map(({ name }) => name)).not.toContain("odd");
  });

  test("a pattern is rejected as a prefix, and an edited form is not closed without a question", async () => {
    const page = await site.open("admin", "admin/roles");
    await button(page, "New role").click();
    await field(page, "Name").fill("patterned");
    await field(page, "Prefix").fill("billing/*");
    await submitInvalid(page, "Save", /Nothing was written.*"billing\/"/);
    await page.keyboard.press("Escape");
    await button(page, "Keep editing").click();
    await field(page, "Prefix").fill("billing/");
    await submit(page, "Save", "Saved the role patterned.");
    await button(page, "Edit patterned").click();
    await button(page, "Remove permission 1").click();
    await discard(page);

    await goTo(page, "Policies");
    await button(page, "New policy").click();
    await field(page, "Prefix").fill("billing/*");
    await field(page, "Sensitive").check();
    await submitInvalid(page, "Save", /Nothing was written.*"billing\/"/);
    expect(await site.get("_policies/billing/*")).toBeUndefined();
  });

  test("a role that changes while a slow save is under way is not overwritten, and the dialog stays to say so", async () => {
    const theirs = [{ kind: "audit", verbs: ["read"], prefix: "" }] as const;
    unwrap(await admin.identity.putRole("raced", []));
    const page = await site.open("admin", "admin/roles");
    await button(page, "Edit raced").click();
    const held = new Promise<Route>((hold) => page.route("**/v1/identity/roles/raced", hold));
    await button(dialog(page), "Save").click();
    const save = await held;
    await page.keyboard.press("Escape");
    unwrap(await admin.identity.putRole("raced", theirs));
    await save.continue();
    await see(dialog(page).getByRole("alert"), "raced changed after you loaded it");

    await button(dialog(page), "Cancel").click();
    await goTo(page, "Audit log");
    await see(page.getByRole("row").filter({ hasText: "raced" }), "added read:audit");
  });

  test("links lead to exactly one name, and no secret is lost without a question", async () => {
    for (const name of ["web", "web-2"]) await site.api.principal([], name);
    const page = await site.open("admin", "admin/roles?q=web");
    const names = () => page.getByRole("rowheader").allInnerTexts();
    await row(page, "web").first().getByRole("link", { name: "1 principal" }).click();
    await page.getByRole("link", { name: "Tokens of web", exact: true }).waitFor();
    expect(await names()).toEqual(["web"]);
    await page.getByRole("link", { name: "Tokens of web", exact: true }).click();
    await button(page, "Revoke web").waitFor();
    expect(await names()).toEqual([expect.stringMatching(/^web\s+ID web$/)]);

    const secrets = page.getByLabel("It is shown only once");
    for (const count of [1, 2]) {
      await button(page, "New token").click();
      await field(page, "Principal").selectOption("web");
      await field(page, "Expires").selectOption("In 7 days");
      await button(dialog(page), "Create").click();
      await expect.poll(() => secrets.count()).toBe(count);
    }
    await see(row(page, "web"), "soon");
    await checkLooks(page, "admin-tokens-of-one");
    await goTo(page, "Roles");
    await button(page, "Stay").click();
    expect(await secrets.count()).toBe(2);

    await button(page, "New token").click();
    await field(page, "Principal").selectOption("web");
    await see(dialog(page), "Its roles: web");
    unwrap(await admin.identity.putPrincipal("web", ["admin"]));
    await submitInvalid(page, "Create", "web changed after you loaded it");
    await discard(page);
    await button(page, "Done").first().click();
    await secrets.press("ControlOrMeta+c");
    await goTo(page, "Roles");
    await button(page, "New role").waitFor();
    unwrap(await admin.identity.deletePrincipal("web"));
  });

  test("requiring approval names the editors that it locks out, and their role's form lets them propose", async () => {
    const token = await site.api.principal(
      [{ kind: "config", verbs: ["read", "write"], prefix: "live/web/" }],
      "webteam",
    );
    const page = await site.open("admin", "admin/policies");
    await button(page, "New policy").click();
    await field(page, "Prefix").fill("live/");
    await field(page, "Needs approval").check();
    const warning = dialog(page).locator(".violation");
    await warning.waitFor();
    await expect
      .poll(() => warning.allInnerTexts())
      .toEqual([
        "The role webteam (webteam) may change these keys, but cannot propose a change. Grant it read,write:config:_staged/live/web/*.",
      ]);
    await checkLooks(page, "admin-policy-approval");
    await submit(page, "Save", "Saved the policy");

    await goTo(page, "Roles");
    await button(page, "Edit webteam").click();
    await see(dialog(page), "Some of these keys need approval");
    await checkLooks(page, "admin-role-approval");
    await button(page, "Allow proposals").click();
    await submit(page, "Save", "Saved the role webteam.");
    const editor = createClient({ endpoints: [site.api.on.url], token });
    unwrap(await editor.config.requests.propose([{ key: "live/web/port", value: 1 }]));
    await editor.close();
  });

  test("a policy is not saved over another person's change of the same rule, and keeps its masking without manage", async () => {
    const key = "_policies/shared/";
    await site.put(key, '{"sensitive":true,"keysMax":1}');
    const page = await site.open("ann", "admin/policies");
    await button(page, "Delete shared/").click();
    await see(dialog(page), `You need manage permission on ${key}.`);
    expect(await button(dialog(page), "Delete").isDisabled()).toBe(true);
    await button(dialog(page), "Cancel").click();
    await button(page, "Edit shared/").click();
    await field(page, "Sensitive").uncheck();
    await see(dialog(page), `You need manage permission on ${key}.`);
    await checkLooks(page, "admin-policy-manage");
    await field(page, "Sensitive").check();
    await field(page, "Maximum keys").fill("2");
    unwrap(await admin.config.policies.update("shared/", { keysMax: 3 }));
    await submitInvalid(page, "Save", "changed after you loaded it");
    await site.remove(key);
    await field(page, "Maximum keys").fill("3");
    await submitInvalid(page, "Save", "changed after you loaded it");
    expect(await site.get(key)).toBeUndefined();
  });

  test("the audit log is paginated, and filtered by action and principal in the URL", async () => {
    const token = await site.api.principal(
      [{ kind: "lock", verbs: ["break"], prefix: "" }],
      "breaker",
    );
    const breaker = createClient({ endpoints: [site.api.on.url], token });
    const hold = unwrap(await admin.locks.acquire(hostile, { ttlMs: 60_000 }));
    unwrap(await breaker.locks.break(hostile, { reason: hostile }));
    await Promise.all([hold.release(), breaker.close()]);
    await Promise.all(
      Array.from({ length: 50 }, async () => unwrap(await admin.identity.putRole("filler", []))),
    );
    const page = await site.open("admin", "admin/audit");
    await button(page, "Older").click();
    await see(row(page, "Lock broken"), `Reason: ${hostile}`);
    await page.getByLabel("By principal").fill(hostile);
    await button(page, "Filter").click();
    await see(page, "No records match.");
    await page.getByLabel("By principal").fill("breaker");
    await button(page, "Filter").click();
    await see(page, `Reason: ${hostile}`);
    expect(await page.getByRole("rowheader").count()).toBe(1);
    await checkLooks(page, "admin-audit");
    await page.getByLabel("Action").selectOption("Role saved");
    await see(page, "No records match.");
    expect(page.url()).toContain("#admin/audit?principal=breaker&action=rolePut");
  });

  test("pages that the caller may not read are hidden, and their URLs name the permission", async () => {
    const token = await site.api.principal(
      [{ kind: "audit", verbs: ["read"], prefix: "" }],
      "guest",
    );
    const page = await site.openWith(token, "admin");
    await page.getByRole("table", { name: "Audit log" }).waitFor();
    const tabs = page.getByRole("navigation", { name: "Administration" }).getByRole("link");
    expect(await tabs.allTextContents()).toEqual(["Audit log"]);
    const reasons = {
      Schemas: "under _schemas/",
      Policies: "under _policies/",
      Roles: "on identity",
      Principals: "on identity",
      Tokens: "on identity",
      Backups: "on the cluster",
    };
    for (const [name, reason] of Object.entries(reasons)) {
      await page.evaluate(`location.hash = "admin/${name.toLowerCase()}"`);
      const region = page.getByRole("region", { name });
      await see(region, `You need read permission ${reason}.`);
      expect(await region.getByRole("button").count(), name).toBe(0);
    }
  });

  test("controls that the caller may not use are disabled, with the reason", async () => {
    for (const key of ["_policies/mine/", "_policies/theirs/", "_schemas/theirs/"])
      await site.put(key, "{}");
    const reads = ["config", "identity", "cluster"].map((kind) => ({
      kind,
      verbs: ["read"],
      prefix: "",
    }));
    const token = await site.api.principal(
      [...reads, { kind: "config", verbs: ["write"], prefix: "_policies/mine/" }],
      "team",
    );
    const page = await site.openWith(token, "admin/policies");
    const enabled = () =>
      page
        .locator(".admin-page button:enabled")
        .evaluateAll((all) => all.map((one) => one.ariaLabel ?? one.textContent));
    await see(page, "you need write permission on its key under _policies/");
    await row(page, "theirs/").waitFor();
    await expect.poll(enabled).toEqual(["New policy", "Edit mine/"]);
    await checkLooks(page, "admin-denied");
    const reasons = {
      Schemas: "you need write permission on its key under _schemas/",
      Roles: "You need manage permission on identity.",
      Principals: "You need manage permission on identity.",
      Tokens: "You need manage permission on identity.",
    };
    for (const [name, reason] of Object.entries(reasons)) {
      await goTo(page, name);
      const region = page.getByRole("region", { name });
      await region.getByRole("table").waitFor();
      expect(await enabled(), name).toEqual([]);
      const reasonId = await region.getByRole("button").last().getAttribute("aria-describedby");
      expect(await page.locator(`#${reasonId}`).innerText()).toContain(reason);
    }
    await goTo(page, "Backups");
    await see(page, "No backups are scheduled");
    await page.getByRole("link", { name: "Cluster", exact: true }).click();
    await see(page, "You need manage permission on the cluster.");
    expect(await enabled()).toEqual([]);
  });
});

describe.skipIf(!hasBrowser)("three nodes without authentication", transcript, () => {
  let directory: string;
  let cluster: TestCluster;
  let browser: Browser;
  let client: KeyholdClient;
  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), "keyhold-test-"));
    mkdirSync(join(directory, "<b>backups"));
    const environment = {
      KEYHOLD_BACKUP_TO: join(directory, "<b>backups"),
      KEYHOLD_BACKUP_INTERVAL_MS: "1000",
      KEYHOLD_BACKUP_KEEP: "3",
    };
    [cluster, browser] = await Promise.all([
      TestCluster.start({ steady: true, environment }),
      startBrowser(),
    ]);
    client = createClient({ endpoints: cluster.urls });
  });
  afterAll(async () => {
    await Promise.all([client?.close(), browser?.close(), cluster?.[Symbol.asyncDispose]()]);
    rmSync(directory, { recursive: true, force: true });
  });

  test("the leader's pages list the backups and report a failure", async () => {
    const leader = await cluster.leader();
    await expect
      .poll(async () => unwrap(await client.cluster.backups()).backups.length)
      .toBeGreaterThan(0);
    const { page, problems } = await openPage(browser, `${leader.apiUrl}/ui#admin/backups`);
    for (const text of ["<b>backups", "Every second, keeping 3 backups", /^keyhold-.*\.snapshot$/])
      await see(page, text);
    await checkLooks(page, "admin-backups");
    renameSync(join(directory, "<b>backups"), join(directory, "moved"));
    writeFileSync(join(directory, "<b>backups"), "not a directory");
    const failure = async () =>
      unwrap(await client.cluster.backups({ endpoint: leader.apiUrl })).lastFailure;
    await expect.poll(failure).toBeDefined();
    await page.evaluate('location.hash = "cluster"');
    await see(page, "All 3 voters are available");
    await see(page, "check the leader's log");
    await checkLooks(page, "cluster");
    await page.evaluate('location.hash = "admin/tokens"');
    await see(page, "These settings take effect when it runs with KEYHOLD_AUTH=required");
    await goTo(page, "Policies");
    await button(page, "New policy").click();
    await field(page, "Needs approval").check();
    await see(page, "there is no second principal");
    expect(problems).toEqual([]);
    await page.context().close();
  });

  test("members are added, edited, replaced, promoted and removed, each after a confirmation", async () => {
    const [n4, n5] = [await cluster.newcomer("n4"), await cluster.newcomer("n5")];
    const { page, problems } = await openPage(browser, `${cluster.nodes[0].apiUrl}/ui#cluster`);
    const members = async () => {
      const status = await client.cluster.status({ endpoint: (await cluster.leader()).apiUrl });
      return unwrap(status).members.map(({ id, kind }) => `${id} ${kind}`);
    };
    const add = async ({ id, peerUrl, apiUrl }) => {
      for (const [label, text] of Object.entries({
        "Node ID": id,
        "Peer URL": peerUrl,
        "API URL": apiUrl,
      }))
        await field(page, label).fill(text);
    };
    await button(page, "Add learner").click();
    await add({ id: hostile, peerUrl: hostile, apiUrl: hostile });
    await submitInvalid(page, "Add", "Nothing was written");
    await add(n4.member);
    await submit(page, "Add", "Added n4 as a learner.");
    n4.node.start();
    await button(page, "Add learner").click();
    await add(n5.member);
    await submit(page, "Add", "Added n5 as a learner.");
    await see(row(page, "n5"), "not joined");
    await checkLooks(page, "admin-members");
    await button(page, "Promote n5").click();
    await submitInvalid(page, "Promote", "Nothing was written");
    await button(page, "Cancel").click();
    n5.node.start();

    const apiUrl = cluster.nodes[2].apiUrl.replace("127.0.0.1", "localhost");
    await button(page, "Edit n3").click();
    await field(page, "API URL").fill(apiUrl);
    await submit(page, "Save", "Saved the URLs of n3.");
    await see(row(page, "n3"), apiUrl);
    await cluster.nodes[2].kill();
    for (const text of [
      `n3 is unreachable at ${apiUrl}`,
      "learners that do not vote yet: n4",
      "Open this page on n2",
    ])
      await see(page, text);

    for (const id of ["n4", "n5"]) {
      await see(row(page, id), "Caught up");
      await row(page, id)
        .getByText(/not joined|unreachable/)
        .waitFor({ state: "detached" });
    }
    await button(page, "Replace n3").click();
    await see(dialog(page), "The cluster then has 3 voters and tolerates 1 failure.");
    await field(page, "To confirm, type n3").fill("n3");
    await submit(page, "Replace", "Replaced n3 with n4.");
    await button(page, "Promote n5").click();
    await submit(page, "Promote", "n5 is a voter.");
    await expect.poll(members).toEqual(["n1 voter", "n2 voter", "n4 voter", "n5 voter"]);
    await button(page, "Remove n4").click();
    expect(await button(dialog(page), "Remove").isDisabled()).toBe(true);
    await field(page, "To confirm, type n4").fill("n4");
    await submit(page, "Remove", "Removed n4.");
    await expect.poll(members).toEqual(["n1 voter", "n2 voter", "n5 voter"]);
    await button(page, "Make leader n1").click();
    await submit(page, "Transfer leadership", "Transferred the leadership to n1.");
    await expect.poll(async () => (await cluster.leader()).id).toBe("n1");
    expect(problems).toEqual([]);
    await page.context().close();
  });
});
