/** Kept leases, rules that a copy leaves behind, and deeply nested values in the console. */
import { readFileSync } from "node:fs";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { createClient, type KeyholdClient, unwrap } from "../../../../openapi/client/index.ts";
import { hasBrowser } from "./browser.ts";
import { startConsole, type TestConsole } from "./console.ts";

const button = (scope, name: string) => scope.getByRole("button", { name, exact: true });
const confirm = (page, name: string) => button(page.getByRole("dialog"), name).click();
const see = (scope, text: string | RegExp) => scope.getByText(text).first().waitFor();
const visit = (page, hash: string) => page.evaluate(`location.hash = "${hash}"`);

describe.skipIf(!hasBrowser)("the console", () => {
  let site: TestConsole;
  let client: KeyholdClient;
  let leaseId: string;
  beforeAll(async () => {
    site = await startConsole();
    client = createClient({
      endpoints: [site.api.on.url],
      token: site.api.admin,
      requestTimeoutMs: 60_000,
    });
    ({ leaseId } = await unwrap(client.leases.grant({ ttlMs: 5.5 * 3_600_000 })));
  });
  afterEach(async () => expect(await site.closePages()).toEqual([]));
  afterAll(async () => {
    client?.close();
    await site?.stop();
  });

  const expiry = (key: string) => `${key} stays on the lease ${leaseId} and expires in 5 h`;

  test("says when a key expires in each form that keeps its lease", async () => {
    await unwrap(client.config.put("brief/k", 1, { leaseId }));
    await unwrap(client.config.put("_policies/brief/", { keysMax: 9 }, { leaseId }));
    const page = await site.open("admin", "config/brief/k");
    await button(page, "Edit").click();
    await see(page, expiry("brief/k"));
    await see(page, "To make a key permanent");

    await visit(page, "rollouts/brief/");
    await button(page, "Start a rollout").click();
    await page.getByLabel("Key", { exact: true }).fill("brief/k");
    await see(page, expiry("brief/k"));
    await page.getByRole("textbox", { name: /^Value/ }).fill("2");
    await button(page, "Start rollout").click();
    await button(page, "Promote").click();
    await see(page.getByRole("dialog"), expiry("brief/k"));
    await confirm(page, "Cancel");

    const rollout = { steps: [{ percent: 5 }] };
    await unwrap(client.config.requests.propose([{ key: "brief/k", value: 3 }], { rollout }));
    await visit(page, "review/brief/");
    await see(page.getByLabel("Warnings"), expiry("brief/k"));

    await visit(page, "admin/policies");
    await button(page, "Edit brief/").click();
    await see(page, expiry("_policies/brief/"));
  });

  test("names a key that a rollback skips, also to a user who may not read its lease", async () => {
    await unwrap(client.config.put("back/k", 1));
    await unwrap(client.config.put("back/other", 1));
    await unwrap(client.config.put("back/k", 1, { leaseId }));
    const page = await site.open("ann", "activity/back/");
    await page.getByRole("button", { name: /back\/other/, expanded: false }).click();
    await button(page, "Roll back all of back/").click();
    await see(page, /skips keys that are on a lease.*: back\/k\. .* expires with it/);
    await confirm(page, "Cancel");

    await visit(page, "config/back/k");
    await page
      .getByRole("button", { name: /^Roll back to this/ })
      .first()
      .click();
    await confirm(page, "Roll back");
    await expect.poll(async () => (await unwrap(client.config.get("back/k"))).leaseId).toBe(null);
  });

  test("names the rules that a copy or an imported export leaves behind", async () => {
    await site.put("team/qa/k", "1");
    await site.put("_policies/team/qa/", '{"keysMax":9}');
    await site.put("_schemas/team/qa/", '{"type":"number"}');
    const token = await site.api.principal([
      { kind: "config", verbs: ["read", "write"], prefix: "team/" },
    ]);
    const page = await site.openWith(token, "compare/?source=team/qa/&target=team/b/");
    await button(page, "Select all but deletions").click();
    await button(page, "Copy 1 selected").click();
    await see(page, "The policy for team/qa/ (keysMax) does not apply to team/b/k");
    await see(page, "The schema for team/qa/ does not apply to team/b/k");
    await confirm(page, "Save");
    await page.getByRole("dialog").waitFor({ state: "detached" });
    expect(await site.get("team/b/k")).toBe("1");

    await visit(page, "config/team/c/");
    await button(page, "Import").click();
    const buffer = Buffer.from("store: s\nrevision: 1\nprefix: team/qa/\nconfig: {team/qa/k: 1}");
    await page
      .getByLabel("File", { exact: true })
      .setInputFiles({ name: "qa.yaml", mimeType: "text/plain", buffer });
    await confirm(page, "Preview");
    await see(page, "The schema for team/qa/ does not apply to team/c/k");
  });

  test("neither copies nor exports a sensitive value by default", async () => {
    await site.put("_policies/safe/qa/k", '{"sensitive":true}');
    await site.put("safe/qa/k", '"hush"');
    await site.put("safe/qa/open", '"visible"');
    const page = await site.open("ann", "compare/?source=safe/qa/&target=safe/b/");
    await button(page, "Select all but deletions").click();
    await button(page, "Copy 2 selected").click();
    await see(page, "safe/b/k would not be masked");
    const dialog = page.getByRole("dialog");
    expect(await dialog.getByRole("button", { name: "Save" }).isDisabled()).toBe(true);
    await confirm(page, "Cancel");

    await visit(page, "config/safe/qa/");
    await button(page, "Export").click();
    await confirm(page, "Download");
    await see(page, "The export would have the sensitive value of safe/qa/k");
    for (const choice of ["Omit", "Include"]) {
      await page.getByLabel("Sensitive values").selectOption(choice);
      const [download] = await Promise.all([
        page.waitForEvent("download"),
        confirm(page, "Download"),
      ]);
      const text = readFileSync(await download.path(), "utf8");
      expect([text.includes("visible"), text.includes("hush")]).toEqual([
        true,
        choice === "Include",
      ]);
    }
  });

  test("lists, exports, shows, edits and copies deeply nested values", async () => {
    const nested = (depth: number) => `${"[".repeat(depth)}1.10${"]".repeat(depth)}`;
    await site.put("odd/deep", nested(100_000));
    await site.put("odd/highlighted", nested(20_000));
    await site.put("odd/plain", '"sibling"');
    const page = await site.open("ann", "config/odd/");
    await see(page, "sibling");
    await button(page, "Export").click();
    const [download] = await Promise.all([
      page.waitForEvent("download"),
      confirm(page, "Download"),
    ]);
    expect(readFileSync(await download.path(), "utf8").includes(btoa(nested(100_000)))).toBe(true);
    await confirm(page, "Close");

    await visit(page, "config/odd/highlighted");
    await see(page.getByTestId("value"), "[[1.10]]");
    await button(page, "Edit").click();
    await page.getByRole("textbox", { name: /^Value/ }).waitFor();
    await visit(page, "activity/odd/");
    await see(page, "odd/deep");

    await visit(page, "compare/?source=odd/&target=even/");
    await button(page, "Select all but deletions").click();
    await button(page, "Copy 3 selected").click();
    await confirm(page, "Save");
    await expect.poll(async () => (await site.get("even/deep")) === nested(100_000)).toBe(true);
  });
});
