import { readFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { projectRoot } from "../../../kit/project-root.ts";
import { hasBrowser, retype } from "./browser.ts";
import { checkLooks, hostile, startConsole, type TestConsole } from "./console.ts";
import { press } from "./keyboard.ts";

test.each([
  "home",
  "keys",
  "compare",
  "change-requests",
  "rollouts",
  "activity",
  "jobs",
  "clients",
  "cluster",
  "admin",
])("opening the %s view loads at most 100 kB compressed", (view) => {
  const read = (name: string) => readFileSync(join(projectRoot(), "dist/ui", `${name}.gz`));
  const loaded = new Set(["ui.html", "style.css", "icon.svg", "main.js"]);
  for (const name of loaded) {
    const text = String(gunzipSync(read(name)));
    for (const [, isDynamic, imported] of text.matchAll(/(\()?"\.\/([\w-]+\.js)"/g)) {
      // `esm` is Socket.IO, which a view loads as soon as it watches. A link to a key also loads
      // `entry-view`.
      if (
        !isDynamic ||
        [`${view}-view-`, "entry-view-", "esm-"].some((start) => imported.startsWith(start))
      )
        loaded.add(imported);
    }
  }
  expect([...loaded].filter((name) => name.startsWith(`${view}-view-`))).toHaveLength(1);
  expect([...loaded].reduce((sum, name) => sum + read(name).length, 0)).toBeLessThanOrEqual(
    100_000,
  );
});

describe.skipIf(!hasBrowser)("the console", () => {
  let site: TestConsole;
  beforeAll(async () => {
    site = await startConsole();
  });
  afterEach(async () => expect(await site.closePages()).toEqual([]));
  afterAll(() => site?.stop());

  const button = (scope, name: string) => scope.getByRole("button", { name, exact: true });
  const value = (page) => page.getByRole("textbox", { name: /^Value/ });
  const confirm = (page, name: string) => button(page.getByRole("dialog"), name).click();
  const post = async (path: string, json: object) => {
    const headers = {
      authorization: `Bearer ${site.api.admin}`,
      "content-type": "application/json",
    };
    const response = await fetch(`${site.api.on.url}/v1/${path}`, {
      method: "POST",
      headers,
      body: JSON.stringify(json),
    });
    expect(response.ok, path).toBe(true);
    return response.json();
  };
  const entry = async (key: string) =>
    (
      await fetch(`${site.api.on.url}/v1/config/${key}`, {
        headers: { authorization: `Bearer ${site.api.admin}` },
      })
    ).json();
  /** Holds back the writes that `submit` causes until the page shows that it is waiting. */
  const expectBusy = async (page, submit: () => Promise<void>) => {
    const shown = page.getByText("Waiting for the cluster").waitFor();
    await page.route("**/v1/**", async (route) => {
      if (route.request().method() !== "GET") await shown;
      await route.continue();
    });
    await Promise.all([submit(), shown]);
    await page.unrouteAll({ behavior: "wait" });
  };

  test("fetches a view's code without waiting for the policies", async () => {
    const page = await site.open("ann", "config");
    await button(page, "New key").waitFor();
    const fresh = await page.context().newPage();
    await fresh.addInitScript(
      `Object.assign(sessionStorage, ${await page.evaluate("JSON.stringify(sessionStorage)")})`,
    );
    const code = fresh.waitForRequest(/keys-view-/);
    await fresh.route("**/v1/identity/self", async (route) => {
      await code;
      await route.continue();
    });
    const first = fresh.waitForRequest(/keys-view-|\/v1\/policies/);
    await fresh.goto(page.url());
    expect((await first).url()).toContain("/ui/keys-view-");
    await button(fresh, "New key").waitFor();
  });

  test("lists a folder with values and marks, and searches names and values", async () => {
    await site.put("shop/db/host", '"db-77"');
    await site.put("shop/db/pool", '{"size":20,"idle":5}');
    await site.put("shop/banner", JSON.stringify(hostile));
    await site.put("shop/<i>?q=#%", "12345678901234567890");
    await site.put("_schemas/shop/db/pool", '{"properties":{"size":{"type":"integer"}}}');
    await site.put("_staged/shop/db/host", '"db-78"');
    const page = await site.open("ann", "config");
    await page.getByTestId("key-shop/").waitFor();
    expect(await page.getByTestId("key-_schemas/").count()).toBe(0);
    await page.getByTestId("key-shop/").click();
    for (const text of [hostile, "12345678901234567890", "pending"])
      await page.getByText(text).waitFor();
    await checkLooks(page, "folder");
    await site.put("shop/late/key", "1");
    await page.getByTestId("key-shop/late/").waitFor();
    await site.remove("shop/late/key");
    await page.getByTestId("key-shop/late/").waitFor({ state: "detached" });
    await page.getByLabel("Search names and values").fill("DB-77");
    await page.getByTestId("key-shop/db/host").waitFor();
    await page.getByText("1 key", { exact: true }).waitFor();
    expect(page.url()).toContain("#config/shop/?q=DB-77");
    await page.goto(page.url().replace("?q=DB-77", ""));
    await page.getByTestId("key-shop/<i>?q=#%").click();
    expect(await page.getByTestId("value").innerText()).toBe("12345678901234567890");
  });

  test("shows schema errors while typing, and saves a draft atomically once its conflicts are resolved", async () => {
    await site.put("draft/name", '"old"');
    await site.put("draft/dropped", "1");
    await site.put("draft/pool", '{"size":1}');
    await site.put("_schemas/draft/pool", '{"properties":{"size":{"type":"integer"}}}');
    const page = await site.open("ann", "config/draft/pool");
    const edit = async (key: string, text: string) => {
      await page.evaluate(`location.hash = "config/${key}"`);
      await page.getByRole("heading", { name: key }).waitFor();
      await button(page, "Edit").click();
      await retype(value(page), text);
    };
    await edit("draft/pool", '{"size":"many"}');
    await page.getByText("must be integer").waitFor();
    await checkLooks(page, "editor");
    await retype(value(page), '{"size":2,"id":12345678901234567890}');
    await page.getByLabel("Comment (optional)").fill("more load");
    await button(page, "Add to draft").click();
    await button(page, "Edit").click();
    await expect
      .poll(() => value(page).innerText())
      .toBe('{ "size": 2, "id": 12345678901234567890 }');
    expect(await page.getByLabel("Comment").inputValue()).toBe("more load");
    await button(page, "Add to draft").click();
    for (const [key, text] of [
      ["draft/name", hostile],
      ["draft/dropped", "2"],
    ]) {
      await edit(key, text);
      await button(page, "Add to draft").click();
    }
    await button(page, "Discard draft").click();
    await confirm(page, "Cancel");

    // Editing a drafted key again must not hide that it changed.
    await site.put("draft/dropped", "77");
    await page.getByTestId("value").getByText("77").waitFor();
    await edit("draft/dropped", "3");
    await button(page, "Add to draft").click();
    await button(page, "Review draft").click();
    const dialog = page.getByRole("dialog");
    await dialog.locator("del").getByText("77").waitFor();
    expect(await button(dialog, "Save").isDisabled()).toBe(true);
    await checkLooks(page, "draft");
    await confirm(page, "Drop my change");
    await page.getByText("2 unsaved changes").waitFor();
    // The title takes the focus, and so would take the comment too.
    await dialog.locator("h2:focus").waitFor();
    await site.put("draft/name", '"meanwhile"');
    await page.getByLabel("Comment").fill("the rest");
    await confirm(page, "Save");
    await dialog.locator("del").getByText("meanwhile").waitFor();
    await page.locator(":focus").getByText("This key was changed").waitFor();
    expect(await site.get("draft/pool")).toBe('{"size":1}');
    await confirm(page, "Keep my change");
    await expectBusy(page, () => confirm(page, "Save"));
    await page.getByText("Saved.", { exact: true }).waitFor();
    expect(await site.get("draft/pool")).toBe('{"size":2,"id":12345678901234567890}');
    expect(await site.get("draft/name")).toBe(JSON.stringify(hostile));
    expect(
      await Promise.all(["draft/pool", "draft/name", "draft/dropped"].map(entry)),
    ).toMatchObject([{ comment: "more load" }, { comment: "the rest" }, { value: 77 }]);
    expect(await page.getByRole("region", { name: "Draft" }).count()).toBe(0);
  });

  test("edits JSON as YAML by keyboard, creates a string, and checks YAML text and keeps its line endings", async () => {
    await site.put("edit/pool", '{"id":12345678901234567890,"ratio":1.10}');
    const page = await site.open("ann", "config/edit/pool");
    await press(button(page, "Edit"), "Enter");
    await page.getByLabel("Type").selectOption("yaml");
    await page.getByText("ratio: 1.10").waitFor();
    await page.getByLabel("Type").press("Tab");
    await page.keyboard.press("Control+End");
    // Digits and the slash are also the page's shortcuts.
    await page.keyboard.type("path: /1");
    await page.keyboard.press("Escape");
    await checkLooks(page, "yaml");
    await press(page, "Control+Enter");
    await page.getByText("Saved.", { exact: true }).waitFor();
    expect(await site.get("edit/pool")).toBe(
      '{"id":12345678901234567890,"ratio":1.10,"path":"/1"}',
    );

    await page.getByRole("link", { name: "edit/", exact: true }).click();
    // Entering a folder closes the form in an effect, which has run once the keys are listed.
    await page.getByTestId("key-edit/pool").waitFor();
    await button(page, "New key").click();
    await page.getByLabel("Key", { exact: true }).fill("edit/greeting");
    await retype(value(page), hostile);
    await page.getByText("choose the type String").waitFor();
    await page.getByLabel("Type").selectOption("string");
    await button(page, "Save").click();
    await page.getByTestId("value").waitFor();
    expect(await site.get("edit/greeting")).toBe(JSON.stringify(hostile));

    await site.put("edit/notes", "a: !Ref 1\r\nb: 2\r\n", "text/yaml");
    await page.evaluate('location.hash = "config/edit/notes"');
    await page.getByRole("heading", { name: "edit/notes" }).waitFor();
    await button(page, "Edit").click();
    await value(page).press("Control+End");
    await page.keyboard.type("c: [");
    const warning = page.getByText(/edit\/notes is not valid YAML: .* line 3/);
    await warning.waitFor();
    await page.keyboard.type("]");
    await warning.waitFor({ state: "detached" });

    await page.goBack();
    await confirm(page, "Keep editing");
    await page.waitForURL(/#config\/edit\/notes$/);
    const asked = page
      .waitForEvent("dialog")
      .then(async (prompt) => prompt.dismiss().then(() => prompt.type()));
    await page.evaluate("setTimeout(() => location.reload())");
    expect(await asked).toBe("beforeunload");
    await expectBusy(page, () => button(page, "Save").click());
    await expect.poll(() => site.get("edit/notes")).toBe("a: !Ref 1\r\nb: 2\r\nc: []");
  });

  test("keeps the keyboard's focus after an edit, a draft and a new key are saved", async () => {
    await site.put("focus/size", "1");
    const page = await site.open("ann", "config/focus/size");
    for (const [index, action] of ["Save", "Cancel", "Add to draft"].entries()) {
      await press(button(page, "Edit"), "Enter");
      await value(page).fill(String(index + 2));
      await press(button(page, action), "Enter");
      if (action === "Cancel") await press(button(page, "Discard"), "Enter");
      await button(page, "Edit").and(page.locator(":focus")).waitFor();
      // An edit that starts before the view has loaded the saved value would be in conflict with it.
      await page.getByTestId("value").getByText("2", { exact: true }).waitFor();
    }

    await press(button(page, "Review draft"), "Enter");
    await confirm(page, "Save");
    await page.locator("main:focus").waitFor();

    await page.getByRole("link", { name: "focus/", exact: true }).click();
    await page.getByTestId("key-focus/size").waitFor();
    await press(button(page, "New key"), "Enter");
    await page.getByLabel("Key", { exact: true }).fill("focus/new");
    await value(page).fill("1");
    await press(button(page, "Save"), "Enter");
    await page.getByTestId("value").waitFor();
    await page.locator("main:focus-within").waitFor();
  });

  test("leaves the keys of change requests out of an import", async () => {
    const page = await site.open("ann", "config/");
    await button(page, "Import").click();
    const buffer = Buffer.from('{"_staged/revived":1,"ordinary":1}');
    await page
      .getByLabel("File", { exact: true })
      .setInputFiles({ name: "all.json", mimeType: "text/plain", buffer });
    await confirm(page, "Preview");
    await page.getByRole("heading", { name: "Save 1 change?" }).waitFor();
    await page.getByText("Skipped 1 key of change requests").waitFor();
  });

  const previewImport = async (file: object, prepare = async (_page) => {}) => {
    const page = await site.open("admin", "config/");
    await prepare(page);
    await button(page, "Import").click();
    const buffer = Buffer.from(JSON.stringify(file));
    await page
      .getByLabel("File", { exact: true })
      .setInputFiles({ name: "all.json", mimeType: "text/plain", buffer });
    await confirm(page, "Preview");
    return page;
  };
  const numbered = (prefix: string, length: number) =>
    Object.fromEntries(Array.from({ length }, (_, i) => [`${prefix}${100 + i}`, i]));

  test("imports a policy after the keys that it would reject", async () => {
    const policy = { "_policies/limited/": { keysMax: 1 } };
    const page = await previewImport({ ...policy, ...numbered("limited/", 70) });
    await confirm(page, "Save");
    await page.getByRole("dialog").waitFor({ state: "hidden" });
    const stored = await Promise.all(["limited/169", "_policies/limited/"].map(site.get));
    expect(stored).toEqual(["69", '{"keysMax":1}']);
  });

  test("rejects a file with an invalid policy before it writes the keys", async () => {
    const policy = { "_policies/typo/": { keysMax: 500, aprovalRequired: true } };
    const page = await previewImport({ ...policy, ...numbered("typo/", 70) });
    await page
      .getByRole("dialog")
      .getByText(/_policies\/typo\/.*aprovalRequired/)
      .waitFor();
    expect(await button(page, "Save").count()).toBe(0);
  });

  test("rejects a file with more policies than the store can take", async () => {
    await site.put("_policies/first/", "{}");
    const keys = numbered("crowded/", 64);
    const policies = Object.keys(keys).map((key) => [`_policies/${key}`, { keysMax: 5 }]);
    const page = await previewImport({ ...Object.fromEntries(policies), ...keys });
    await page.getByText("policies, and the limit is 64.").waitFor();
    expect(await button(page, "Save").count()).toBe(0);
  });

  test("rejects a file that would expose a secret, or replace one with its mask", async () => {
    await site.put("_policies/vault/db/", '{"sensitive":true}');
    await site.put("vault/db/password", '"hunter2"');
    for (const [file, message] of [
      [{ vault: { db: { password: "hunter3" } } }, "vault would not be masked"],
      [{ "vault/db/password": "********" }, "the file has the mask"],
      [{ "_policies/own/db/": { sensitive: true }, own: { db: { a: 1 } } }, "own would not be"],
    ]) {
      const page = await previewImport(file);
      await page.getByText(message).waitFor();
      expect(await button(page, "Save").count()).toBe(0);
    }
  });

  test("does not import a file whose policy it cannot check", async () => {
    const file = { "_policies/unchecked/": { keysMax: 500 }, ...numbered("unchecked/", 70) };
    const json = { status: 500, code: "internal", title: "Internal error", detail: "It broke." };
    const page = await previewImport(file, (opened) =>
      opened.route("**/v1/check/**", (route) =>
        route.fulfill({ status: 500, contentType: "application/problem+json", json }),
      ),
    );
    await page.getByText("Cannot check _policies/unchecked/").waitFor();
    expect(await button(page, "Save").count()).toBe(0);
  });

  test("keeps a schema with its value when an import resumes while a policy waits", async () => {
    await site.put("moved/a", "1");
    const page = await previewImport({
      "_policies/resumed/": { keysMax: 500 },
      ...numbered("resumed/", 125),
      "_schemas/moved/": { type: "string" },
      "moved/a": "a",
    });
    await page.getByText("Save 128 changes?").waitFor();
    await site.put("resumed/200", "0");
    await confirm(page, "Save");
    await button(page, "Keep my change").click();
    await confirm(page, "Save");
    await page.getByRole("dialog").waitFor({ state: "hidden" });
    const stored = await Promise.all(["moved/a", "_policies/resumed/"].map(site.get));
    expect(stored).toEqual(['"a"', '{"keysMax":500}']);
  });

  test("shows a conflict in the next transaction while policies wait for their keys", async () => {
    const keys = numbered("late/", 64);
    const policies = Object.keys(keys).map((key) => [`_policies/${key}`, { keysMax: 5 }]);
    // The policies of other tests would leave no room for these.
    const page = await previewImport({ ...Object.fromEntries(policies), ...keys }, (opened) =>
      opened.route("**/v1/policies*", (route) =>
        route.fulfill({ json: { items: [], sensitivePrefixes: [], protectedPrefixes: [] } }),
      ),
    );
    await page.getByText("Save 128 changes?").waitFor();
    // The dialog reads its keys again when it opens, and a conflict found then would disable Save.
    await page.route(
      /\/v1\/txn/,
      (route) => site.put("late/163", "0").then(() => route.continue()),
      { times: 1 },
    );
    await confirm(page, "Save");
    await page.getByRole("region", { name: "Conflict on late/163" }).waitFor();
  });

  test("imports files after a preview, and imports its own export into another folder", async () => {
    const page = await site.open("ann", "config/from/");
    const preview = async (name: string, text: string) => {
      await page
        .getByLabel("File", { exact: true })
        .setInputFiles({ name, mimeType: "text/plain", buffer: Buffer.from(text) });
      await confirm(page, "Preview");
    };
    await button(page, "Import").click();
    await preview("app.yaml", "a: 1\na: 2\n");
    await page.getByText("app.yaml repeats a in line 2").waitFor();
    await checkLooks(page, "import");
    const many = Array.from({ length: 38 }, (_, n) => `k${n}: ${n}\n`).join("");
    await preview(
      "app.yaml",
      `\uFEFFid: 12345678901234567890\r\nnote: ${JSON.stringify(hostile)}\r\n${many}`,
    );
    await page.getByRole("heading", { name: "Save 40 changes?" }).waitFor();
    await page.locator("dialog :focus").waitFor();
    expect(await page.locator(".dialog-body").evaluate(({ scrollTop }) => scrollTop)).toBe(0);
    expect(await site.get("from/id")).toBeUndefined();
    await confirm(page, "Save");
    await page.getByText("40 keys", { exact: true }).waitFor();
    for (const [name, text] of [
      ["a.env", "A=1"],
      ["a.toml", "b = 1"],
      ["a.properties", "c=1"],
      ["a.json", '{"d":1, // note\n}'],
    ]) {
      await button(page, "Import").click();
      await preview(name, text);
      await page.getByRole("heading", { name: "Save 1 change?" }).waitFor();
      await confirm(page, "Cancel");
    }

    for (const keepsNames of [false, true]) {
      await button(page, "Import").click();
      await page.getByLabel("Make a key of each nested value").check();
      await page.getByLabel("Keep a map whole").setChecked(keepsNames);
      await preview("pod.yaml", "notes: {example.org/scrape: a, team: b}");
      const name = keepsNames ? "Save 1 change?" : "Save 2 changes?";
      await page.getByRole("heading", { name }).waitFor();
      expect(await page.getByText("has the name example.org/scrape").count()).toBe(
        keepsNames ? 0 : 1,
      );
      await confirm(page, "Cancel");
    }

    await site.put("from/bytes", "\u0001é", "application/octet-stream");
    await button(page, "Export").click();
    const [download] = await Promise.all([
      page.waitForEvent("download"),
      confirm(page, "Download"),
    ]);
    expect(download.suggestedFilename()).toBe("from.yaml");
    await confirm(page, "Close");
    await page.evaluate('location.hash = "config/to/"');
    await page.getByRole("heading", { name: "to/" }).waitFor();
    await button(page, "Import").click();
    await preview("from.yaml", readFileSync(await download.path(), "utf8"));
    await confirm(page, "Save");
    await page.getByText("41 keys", { exact: true }).waitFor();
    const copied = await Promise.all(["to/id", "to/note", "to/k37", "to/bytes"].map(site.get));
    expect(copied).toEqual(["12345678901234567890", JSON.stringify(hostile), "37", "\u0001é"]);
  });

  test("copies only the chosen differences between two prefixes, and warns of a rollout that this cancels", async () => {
    const values = {
      "a/same": "1",
      "b/same": "1",
      "a/id": "12345678901234567891",
      "b/id": "12345678901234567890",
    };
    for (const [key, json] of Object.entries({
      ...values,
      "a/new": JSON.stringify(hostile),
      "b/extra": "2",
      "b/kept": "3",
    }))
      await site.put(key, json);
    await post("rollouts/b/id/start", { value: 1, steps: [{ percent: 10 }] });
    await site.put("_policies/b/", '{"commentRequired":true}');
    const page = await site.open("ann", "compare");
    await page.getByLabel("Source prefix").fill("a/");
    await page.getByLabel("Target prefix").fill("b/");
    await press(page, "Enter");
    await page.getByText("4 differences, 1 equal key").waitFor();
    for (const name of ["id", "new", "extra"])
      await press(page.getByRole("checkbox", { name }), "Space");
    await checkLooks(page, "compare");
    await button(page, "Copy 3 selected").click();
    await page.getByText("Saving cancels the rollout of b/id, which is at 10%").waitFor();
    await page.getByLabel("Comment (required)").fill("promote");
    await checkLooks(page, "copy");
    await confirm(page, "Save");
    await page.getByText("1 difference, 3 equal keys").waitFor();
    const copied = await Promise.all(["b/id", "b/new", "b/extra", "b/kept"].map(site.get));
    expect(copied).toEqual([values["a/id"], JSON.stringify(hostile), undefined, "3"]);
  });

  test("proposes changes to protected keys, which only another principal can approve", async () => {
    const { leaseId } = await post("leases", { ttlMs: 600_000 });
    await post("txn", { writes: [{ key: "prod/pool", value: { size: 2077 }, leaseId }] });
    await site.put("prod/flag", "true");
    await site.put("_policies/prod/", '{"approvalRequired":true,"commentRequired":true}');

    // This caller may not read the policy, so only the refusal can ask for the comment.
    const narrow = await site.api.principal(
      [
        { kind: "config", verbs: ["read", "write"], prefix: "prod/flag" },
        { kind: "config", verbs: ["write"], prefix: "_staged/prod/flag" },
      ],
      "narrow",
    );
    const limited = await site.openWith(narrow, "config/prod/flag");
    await button(limited, "Edit").click();
    await button(limited, "Propose").click();
    await limited
      .getByText("requires a comment on every write. Enter one in the Comment field.")
      .waitFor();

    const ann = await site.open("ann", "config/prod/pool");
    const propose = async (text: string) => {
      await button(ann, "Edit").click();
      await retype(value(ann), text);
      await ann.getByLabel("Comment (required)").fill(hostile);
      await ann.getByText("Approving detaches prod/pool").first().waitFor();
      await button(ann, "Propose").click();
    };
    await propose('{"size":3599}');
    await ann.getByText("Another principal must approve your request").waitFor();
    expect(await button(ann, "Approve").count()).toBe(0);
    await propose('{"size":1}');
    await ann.getByText("already has a pending change").waitFor();
    await ann.evaluate('location.hash = "config/prod/flag"');
    await confirm(ann, "Discard");
    await button(ann, "Delete").click();
    await ann.getByLabel("Comment (optional)").fill("unused");
    await confirm(ann, "Propose");
    await ann.getByText("Nothing changes until").waitFor();

    const reader = await site.open("reader", "review/prod/pool");
    await reader.getByText("You need delete permission on _staged/prod/pool").first().waitFor();
    expect(await button(reader, "Reject").isDisabled()).toBe(true);

    const bob = await site.open("bob", "review/prod/");
    const [pool, flag] = ["pool", "flag"].map((name) =>
      bob.getByRole("region", { name: /^Change request/ }).filter({ hasText: `prod/${name}` }),
    );
    for (const text of ["2077", "3599", "by ann", hostile]) await pool.getByText(text).waitFor();
    await checkLooks(bob, "review");
    await button(pool, "Approve").click();
    await bob
      .getByRole("dialog")
      .getByText(`Approving detaches prod/pool from the lease ${leaseId}`)
      .waitFor();
    await expectBusy(bob, () => confirm(bob, "Approve"));
    await flag.getByText("unused").waitFor();
    await button(flag, "Reject").click();
    await confirm(bob, "Reject");
    await bob.getByText("No changes are waiting").waitFor();
    expect([await site.get("prod/pool"), await site.get("prod/flag")]).toEqual([
      '{"size":3599}',
      "true",
    ]);
    expect(await entry("prod/pool")).toMatchObject({ leaseId: null });
  });
});
