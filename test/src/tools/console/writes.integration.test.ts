/** A write is the one that was shown, its outcome is shown, and it loses no one's work. */
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { createClient, type KeyholdClient, unwrap } from "../../../../openapi/client/index.ts";
import { hasBrowser, retype } from "./browser.ts";
import { checkLooks, startConsole, type TestConsole } from "./console.ts";
import { holdWrites, loseResponses } from "./slow-node.ts";

const button = (scope, name: string) => scope.getByRole("button", { name, exact: true });
const see = (scope, text: string | RegExp) => scope.getByText(text).first().waitFor();
const value = (page) => page.getByRole("textbox", { name: /^Value/ });
const confirm = (page, name: string) => button(page.getByRole("dialog").last(), name).click();
const visit = (page, hash: string) => page.evaluate(`location.hash = "${hash}"`);
const lines = (count: number) => Array.from({ length: count }, (_, i) => `K${i}=${i}\n`).join("");

describe.skipIf(!hasBrowser)("the console", () => {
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

  const keysUnder = async (prefix: string) =>
    unwrap(await admin.config.list({ prefix, keysOnly: true, limit: 1000 })).items.length;
  const choose = async (page, name: string, text: string) => {
    await button(page, "Import").click();
    const file = { name, mimeType: "text/plain", buffer: Buffer.from(text) };
    await page.getByLabel("File", { exact: true }).setInputFiles(file);
  };
  const edit = async (page, text: string, action: string) => {
    await button(page, "Edit").click();
    await retype(value(page), text);
    await button(page, action).click();
  };

  test("stops an import after the transaction under way, and says how far it got", async () => {
    const page = await site.open("ann", "config/stopped/");
    await choose(page, ".env", lines(200));
    await confirm(page, "Preview");
    const writes = await holdWrites(page, /\/v1\/txn/);
    await confirm(page, "Save");
    await (await writes.next())();
    const release = await writes.next();
    await page.keyboard.press("Escape");
    await release();
    await see(page, "Stopped after 128 keys.");
    await checkLooks(page, "import-stopped");
    await confirm(page, "Close");
    await see(page, "Saved 128 of 200 changes. The others were not saved.");
    expect(await keysUnder("stopped/")).toBe(128);
  });

  test("writes nothing of an import that a quota would cut short", async () => {
    await site.put("_policies/quota/", '{"keysMax":100}');
    const page = await site.open("ann", "config/quota/");
    await choose(page, ".env", lines(130));
    await confirm(page, "Preview");
    await confirm(page, "Save");
    await see(page, /Nothing was written: quota\/: The policy for this prefix allows 100 keys/);
    expect(await keysUnder("quota/")).toBe(0);
  });

  test("keeps a dialog and its view while a slow node deletes, and then shows the outcome", async () => {
    await site.put("slow/k", "1");
    const page = await site.open("ann", "config/slow/k");
    await button(page, "Delete").click();
    const writes = await holdWrites(page, /\/v1\/txn/);
    await confirm(page, "Delete");
    const release = await writes.next();
    await button(page, "Cancel").click({ force: true });
    for (let i = 0; i < 3; i++) await page.keyboard.press("Escape");
    await visit(page, "#locks");
    await page.waitForURL(/#config\/slow\/k$/);
    await page.locator("dialog[open]").getByText("Waiting for the cluster").waitFor();
    await release();
    await see(page, "Deleted slow/k.");
  });

  test("imports into the folder that is entered, and keeps the stored types", async () => {
    for (const [name, text] of Object.entries({ ON: "true", POOL: "50", SAME: "7", ZIP: '"1"' }))
      await site.put(`typed/${name}`, text);
    const page = await site.open("ann", "config");
    await choose(page, ".env", "ON=False\nPOOL=60\nSAME=7\nZIP=2\nNEW=3\n");
    await page.getByLabel("Folder").fill("typed");
    await confirm(page, "Preview");
    await see(page, "would give keys such as typedON");
    await checkLooks(page, "import-folder");
    await page.getByLabel("Folder").fill("typed/");
    await confirm(page, "Preview");
    await see(page, "Save 4 changes?");
    await confirm(page, "Save");
    await see(page, /^Saved\.$/);
    const stored = ["ON", "POOL", "ZIP", "NEW"].map((name) => site.get(`typed/${name}`));
    expect(await Promise.all(stored)).toEqual(["false", "60", '"2"', '"3"']);
  });

  test("refuses a text that does not fit its key, and says which type a YAML file changes", async () => {
    await site.put("kinds/HOSTS", '["x"]');
    unwrap(await admin.config.put("kinds/rules", "a: 1", { contentType: "application/yaml" }));
    const page = await site.open("ann", "config/kinds/");
    await choose(page, ".env", "HOSTS=a,b\n");
    await confirm(page, "Preview");
    await see(page, "Cannot import .env: kinds/HOSTS is a list");
    await confirm(page, "Cancel");

    await choose(page, "a.yaml", 'HOSTS: a,b\nrules: "a: 2"\n');
    await confirm(page, "Preview");
    await see(page, "kinds/HOSTS changes its type from a list to text.");
    await confirm(page, "Save");
    await see(page, /^Saved\.$/);
    expect(unwrap(await admin.config.get("kinds/rules"))).toMatchObject({
      value: new TextEncoder().encode("a: 2"),
      contentType: "application/yaml",
    });
  });

  test("neither copies a key on a lease, nor deletes its namesake", async () => {
    const { leaseId } = unwrap(await admin.leases.grant({ ttlMs: 600_000 }));
    for (const name of ["new", "both"])
      unwrap(await admin.config.put(`qa/${name}`, 1, { leaseId }));
    await site.put("qa/lasting", "1");
    await site.put("live/both", "2");
    const page = await site.open("ann", "compare?source=qa/&target=live/");
    await see(page, "1 difference, 0 equal keys, apart from 2 source keys on a lease");
    expect(await page.getByRole("rowheader").allTextContents()).toEqual(["lasting"]);
  });

  test("names its own fields in advice, and asks before a file weakens a policy", async () => {
    await site.put("_policies/weak/", '{"sensitive":true}');
    const page = await site.open("admin", "config");
    await choose(page, "two.yaml", "a: 1\n---\n_policies/weak/: {keysMax: 5}\n");
    await confirm(page, "Preview");
    await see(page, 'Choose one with "Document number"');
    await page.getByLabel("Document number").fill("2");
    await confirm(page, "Preview");
    const agreement = page.getByLabel("Remove masking from _policies/weak/");
    await agreement.waitFor();
    await confirm(page, "Save");
    await agreement.and(page.locator(":focus")).check();
    await confirm(page, "Save");
    await see(page, /^Saved\.$/);
    expect(await site.get("_policies/weak/")).toBe('{"keysMax":5}');
  });

  test("refuses to compare prefixes that would write other keys than it shows", async () => {
    await site.put("from/gateway/log-level", '"a rather long value that differs: debug"');
    await site.put("to/gateway/log-level", '"a rather long value that differs: warning"');
    const page = await site.open("ann", "compare?source=from/gateway/&target=to/gateway");
    await see(page, "the destination must end with / too");
    await visit(page, "#compare?source=from/gatewya/&target=to/gateway/");
    await see(page, "There are no keys under from/gatewya/.");
    await visit(page, "#compare?source=from/gateway/&target=to/gateway/");
    await see(page, "1 difference");
    await checkLooks(page, "compare-values");
    await page.setViewportSize({ width: 390, height: 900 });
    const isCut =
      "[...document.querySelectorAll('td')].some((td) => td.scrollWidth > td.clientWidth)";
    expect(await page.evaluate(isCut)).toBe(false);
  });

  test("refuses a new key with a mistyped name, and says that a name is taken", async () => {
    await site.put("named/taken", "1");
    const page = await site.open("ann", "config/named/");
    await page.getByTestId("key-named/taken").waitFor();
    await button(page, "New key").click();
    await value(page).fill("2");
    const name = page.getByLabel("Key", { exact: true });
    await see(page, "Add a name after the slash.");
    expect(await button(page, "Save").isDisabled()).toBe(true);
    await name.fill("named/a ");
    await see(page, "Remove the white space");
    expect(await button(page, "Save").isDisabled()).toBe(true);

    await name.fill("named/taken");
    await button(page, "Save").click();
    await see(page, "The key already exists");
    await checkLooks(page, "new-key-taken");
    await button(page, "Keep my value").click();
    await name.fill("named/free");
    await button(page, "Save").click();
    await see(page, /^Saved\.$/);
    expect([await site.get("named/taken"), await site.get("named/free")]).toEqual(["1", "2"]);
  });

  test("says what a merge or a kept value overwrites, and ignores a stray second click", async () => {
    await site.put("both/k", '{"hosts":["a"],"size":1}');
    const [ann, bob] = await Promise.all(
      (["ann", "bob"] as const).map((name) => site.open(name, "config/both/k")),
    );
    await button(ann, "Edit").click();
    await retype(value(ann), '{"hosts":["a","ann"],"size":1}');
    await edit(bob, '{"hosts":["a","bob"],"size":2}', "Save");
    await see(bob, /^Saved\.$/);
    await button(ann, "Save").click();
    await see(ann, "You both changed .hosts.");
    await checkLooks(ann, "conflict-list");

    await button(ann, "Keep my value").hover();
    await ann.mouse.down({ clickCount: 2 });
    await ann.mouse.up({ clickCount: 2 });
    await button(ann, "Merge my changes").click();
    await see(ann, /This overwrites the change to \.hosts in revision \d+\./);
    await button(ann, "Overwrite").click();
    await see(ann, /^Saved\.$/);
    expect(JSON.parse(await site.get("both/k"))).toEqual({ hosts: ["a", "ann"], size: 2 });
  });

  test("shows a conflict in a text as diffs", async () => {
    await site.put("both/text", "one\ntwo\n", "text/plain");
    const page = await site.open("ann", "config/both/text");
    await button(page, "Edit").click();
    await retype(value(page), "one\nmine\n");
    await site.put("both/text", "theirs\ntwo\n", "text/plain");
    await button(page, "Save").click();
    const added = page.getByTestId("conflict").locator("ins");
    await added.first().waitFor();
    expect(await added.allTextContents()).toEqual(["theirs", "mine"]);
    await checkLooks(page, "conflict-text");
  });

  test("keeps what is typed while a slow node saves, and asks before Cancel discards it", async () => {
    await site.put("slow/typed", "1");
    const page = await site.open("ann", "config/slow/typed");
    const writes = await holdWrites(page, /\/v1\/config\//);
    await edit(page, "2", "Save");
    const release = await writes.next();
    await value(page).fill("3");
    await release();
    await see(page, "The value was saved without what you typed while you waited.");
    await button(page, "Cancel").click();
    await confirm(page, "Keep editing");
    await button(page, "Save").click();
    await (await writes.next())();
    await see(page, /^Saved\.$/);
    expect(await site.get("slow/typed")).toBe("3");
  });

  test("finds out that a save whose response was lost has been applied", async () => {
    await site.put("lost/k", "1");
    const page = await site.open("ann", "config/lost/k");
    await loseResponses(page, /\/v1\/config\//, () => edit(page, "2", "Save"));
    await button(page, "Save").click();
    await see(page, /^Saved\.$/);
    expect(unwrap(await admin.config.get("lost/k"))).toMatchObject({ value: 2, version: 2 });
  });

  test("repeats a raise whose response was lost without raising twice, or denying the first", async () => {
    await site.put("lost/flag", "1");
    const steps = [5, 20].map((percent) => ({ percent, forMs: 3_600_000 }));
    unwrap(await admin.config.rollouts.start("lost/flag", 2, { steps }));
    const page = await site.open("ann", "rollouts/lost/");
    await button(page, "Raise").click();
    await loseResponses(page, /\/raise/, () => confirm(page, "Raise"));
    await checkLooks(page, "unanswered");
    await confirm(page, "Raise");
    await see(page, "Raised the rollout of lost/flag to 20%.");
    expect(unwrap(await admin.config.get("lost/flag")).version).toBe(3);
  });

  test("keeps a draft together, through a network cut, and lets one change be removed", async () => {
    for (const name of ["a", "b", "c"]) await site.put(`draft/${name}`, "1");
    const page = await site.open("ann", "config/draft/a");
    await edit(page, "2", "Add to draft");
    await button(page, "Edit").click();
    await value(page).waitFor();
    expect(await button(page, "Save").count()).toBe(0);
    await button(page, "Cancel").click();
    await visit(page, "#config/draft/b");
    await page.getByRole("heading", { name: "draft/b" }).waitFor();
    await edit(page, "2", "Add to draft");
    await visit(page, "#config/draft/c");
    await page.getByRole("heading", { name: "draft/c" }).waitFor();
    await button(page, "Edit").click();
    await value(page).fill("2");

    await page.context().setOffline(true);
    await button(page, "Review draft").click();
    await see(page, "Cannot load this part of the console.");
    await page.context().setOffline(false);
    await button(page, "Try again").click();
    await button(page, "Remove draft/b from the draft").click();
    await confirm(page, "Save");
    await see(page, "Saved. The edit that is still open is not included.");
    const stored = ["a", "b", "c"].map((name) => site.get(`draft/${name}`));
    expect(await Promise.all(stored)).toEqual(["2", "1", "1"]);
  });

  test("proposes an amendment anew if its request was rejected meanwhile", async () => {
    await site.put("guarded/k", "1");
    await site.put("_policies/guarded/", '{"approvalRequired":true}');
    const page = await site.open("ann", "config/guarded/k");
    await edit(page, "2", "Propose");
    await button(page, "Amend").click();
    await edit(page, "3", "Add to draft");
    const [request] = unwrap(await admin.config.requests.list({ prefix: "guarded/" })).items;
    unwrap(await admin.config.requests.reject(request));

    await button(page, "Review draft").click();
    await see(page, `Change request ${request.id} was rejected meanwhile.`);
    await checkLooks(page, "amend-rejected");
    await confirm(page, "Propose");
    await see(page, "Proposed. Nothing changes");
    expect(await site.get("_staged/guarded/k")).toBe("3");
  });
});
