import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { sendAs } from "../../../kit/api/guarded-api.ts";
import { until } from "../../../kit/until.ts";
import { hasBrowser } from "./browser.ts";
import { checkLooks, hostile, startConsole, type TestConsole } from "./console.ts";
import { press } from "./keyboard.ts";

describe.skipIf(!hasBrowser)("activity in the console", () => {
  let site: TestConsole;
  let carol: string;
  beforeAll(async () => {
    site = await startConsole();
    carol = await site.api.principal(
      [{ kind: "config", verbs: ["read", "write", "delete"], prefix: "shop/" }],
      "carol",
    );
  });
  afterEach(async () => expect(await site.closePages()).toEqual([]));
  afterAll(() => site?.stop());

  const button = (scope, name: string | RegExp) => scope.getByRole("button", { name, exact: true });
  const confirm = (page, name: string) => press(button(page.getByRole("dialog"), name), "Enter");
  const expectLines = (page, lines: readonly string[]) =>
    expect
      .poll(async () =>
        (await page.locator(".change-text").allTextContents()).map((text) => text.trim()),
      )
      .toEqual(lines);
  /** The list is drawn in parts, and is complete only when its watch has caught up. */
  const untilLive = (page) => page.getByText("Loading ...").waitFor({ state: "detached" });
  const send = async (token: string, method: string, path: string, body?: object) => {
    const response = await sendAs(site.api.on, token, { method, path, body });
    expect(response.status, JSON.stringify(response.body)).toBeLessThan(300);
    return response.body;
  };
  const transact = (token: string, writes: readonly object[]) =>
    send(token, "POST", "/v1/txn", { writes });
  const read = (key: string) =>
    send(site.api.admin, "GET", `/v1/config/-?key=${encodeURIComponent(key)}`);

  test("lists past and new changes with authors and diffs, filters them, and restores a deleted key", async () => {
    const odd = `shop/${hostile}`;
    await site.put("shop/pool", '{"size":20,"id":12345678901234567890}');
    await site.put("shop/pool", '{"size":20,"id":12345678901234567891}');
    await site.put("other/key", "1");
    await transact(carol, [{ key: odd, value: hostile, comment: hostile }]);
    const page = await site.open("ann", "activity/shop/");
    const [created, updated, first] = [
      `${odd} ${JSON.stringify(hostile)}`,
      "shop/pool id: 12345678901234567890 → 12345678901234567891",
      'shop/pool {"size":20,"id":12345678901234567890}',
    ];
    const deleted = `${odd} was ${JSON.stringify(hostile)}`;
    await expectLines(page, [created, updated, first]);
    await transact(carol, [{ key: odd, delete: true }]);
    await expectLines(page, [deleted, created, updated, first]);
    await expect
      .poll(() => page.locator(".byline > a").allTextContents())
      .toEqual(["carol", "carol", "admin", "admin"]);
    await page.getByText(hostile, { exact: true }).waitFor();
    await press(button(page, /^Diff of shop\/pool/).first(), "Enter");
    await page.locator("ins").getByText("12345678901234567891").waitFor();
    await checkLooks(page, "activity");

    await page.getByLabel("Author").fill(hostile);
    await press(page, "Enter");
    await page.getByText("No change matches").waitFor();
    await page.getByLabel("Author").fill("carol");
    await press(page, "Enter");
    await expectLines(page, [deleted, created]);
    await page.getByLabel("Kind").selectOption("deleted");
    await expectLines(page, [deleted]);
    expect(page.url()).toContain("#activity/shop/?author=carol&kind=deleted");
    await page.getByLabel("Time").selectOption("range");
    await page.getByLabel("From").fill("2001-01-01T00:00");
    await page.getByLabel("Until").fill("2001-01-02T00:00");
    await press(page, "Enter");
    await page.getByText("No change matches").waitFor();
    await page.goBack();

    await press(button(page, `Restore ${odd}`), "Enter");
    await page.getByRole("dialog").getByLabel("Comment").fill(hostile);
    expect(await site.get(odd)).toBeUndefined();
    await press(page, "Enter");
    await page.locator(":focus").getByText(`Restored ${odd}`).waitFor();
    expect(await read(odd)).toMatchObject({ value: hostile, author: "ann", comment: hostile });
  });

  test("rolls back a prefix and a key to a time, and writes nothing that the preview did not show", async () => {
    await transact(site.api.admin, [
      { key: "time/changed", value: "good" },
      { key: "time/deleted", value: hostile },
      { key: "time-key", value: "good" },
    ]);
    // The time that the page shows beside the change.
    const goodMs = Math.floor(Date.parse((await read("time-key")).updatedAt) / 1_000) * 1_000;
    const page = await site.open("ann", "activity/time/");
    await expect.poll(Date.now).toBeGreaterThan(goodMs + 1_050);
    await transact(site.api.admin, [
      { key: "time/changed", value: "bad" },
      { key: "time/deleted", delete: true },
      { key: "time/new", value: 1 },
      { key: "time-key", value: "bad" },
    ]);
    const dialog = page.getByRole("dialog");
    const preview = async (path: string, timeMs: number) => {
      const local = new Date(timeMs - new Date(timeMs).getTimezoneOffset() * 60_000)
        .toISOString()
        .slice(0, 19);
      await dialog.getByLabel("Key, or prefix").fill(path);
      await dialog.getByLabel("Point in time").fill(local.replace(/:00$/, ""));
      await confirm(page, "Preview");
    };
    await press(button(page, "Roll back to a time"), "Enter");
    await preview(hostile, goodMs);
    await dialog.getByText(`${hostile} was not set then`).waitFor();
    await preview("time/", goodMs + 86_400_000);
    await dialog.getByText("That time is in the future").waitFor();
    await preview("time/", goodMs);
    await dialog.getByText("This changes 3 keys").waitFor();
    expect(await dialog.locator(".change").allTextContents()).toEqual([
      'time/changedCurrent: "bad" → New: "good"',
      `time/deletedCurrent: not set → New: ${JSON.stringify(hostile)}`,
      "time/newCurrent: 1 → New: not setdeletion",
    ]);
    await checkLooks(page, "rollback");
    await site.put("time/changed", '"worse"');
    await confirm(page, "Roll back");
    await dialog.getByText("a key changed after the preview").waitFor();
    await dialog.getByText('"worse"').waitFor();
    expect(await site.get("time/new")).toBe("1");
    await confirm(page, "Roll back");
    // The result takes the focus, and so would take the next key too.
    await page.locator(":focus").getByText("Rolled back time/.").waitFor();
    const values = await Promise.all(
      ["time/changed", "time/deleted", "time/new", "time-key"].map(site.get),
    );
    expect(values).toEqual(['"good"', JSON.stringify(hostile), undefined, '"bad"']);

    await press(button(page, "Roll back to a time"), "Enter");
    await preview("time-key", goodMs);
    await dialog.getByText('"good"').waitFor();
    await confirm(page, "Roll back");
    await page.getByText("Rolled back time-key.").waitFor();
    expect(await site.get("time-key")).toBe('"good"');
  });

  test("proposes the rollback of protected keys, and names the permission that a caller lacks", async () => {
    await site.put("prod/pool", "1");
    await transact(site.api.admin, [
      { key: "prod/pool", value: 2 },
      { key: "prod/new", value: 3 },
    ]);
    const open = async (token: string) => {
      const page = await site.openWith(token, "activity/prod/");
      await button(page, /^Diff of prod\/new/).click();
      return page;
    };
    const grant = (verbs, prefix: string) => ({ kind: "config", verbs, prefix });
    const [reader, writer] = await Promise.all(
      [["read"], ["read", "write"]].map(async (verbs) =>
        open(await site.api.principal([grant(verbs, "prod/")])),
      ),
    );
    await reader.getByText("You need write permission under prod/").waitFor();
    for (const name of ["Roll back all of prod/", "Roll back to a time"])
      expect(await button(reader, name).isDisabled(), name).toBe(true);
    await button(writer, "Roll back all of prod/").click();
    await writer.getByRole("dialog").getByText("You need delete permission on prod/new").waitFor();
    expect(await button(writer, "Roll back").isDisabled()).toBe(true);

    await site.put("_policies/prod/", '{"approvalRequired":true}');
    const ann = await open(await site.api.principal([grant(["read", "write", "delete"], "")]));
    await button(ann, "Roll back all of prod/").click();
    await ann.getByText("Changes under prod/ need approval").waitFor();
    await confirm(ann, "Propose");
    await ann.getByRole("link", { name: "See pending changes" }).click();
    for (const key of ["prod/pool", "prod/new"])
      await ann
        .getByRole("region", { name: /^Change request/ })
        .getByRole("link", { name: key })
        .waitFor();
    const values = await Promise.all(
      ["prod/pool", "prod/new", "_staged/prod/pool", "_staged/prod/new"].map(site.get),
    );
    expect(values).toEqual(["2", "3", "1", "null"]);

    const proposals = await site.open("admin", "activity/prod/?kind=proposals");
    const verbs = () => proposals.locator(".change-verb").allTextContents();
    await expect.poll(verbs).toEqual(["proposed", "proposed"]);
    const bob = await site.open("bob", "review/prod/");
    await button(bob, "Approve all 2").click();
    await confirm(bob, "Approve");
    await expect.poll(verbs).toEqual(["approved", "approved", "proposed", "proposed"]);
  });

  test("pauses, expands a long transaction, loads older changes, and shows lock events", async () => {
    const writeMany = (value: number) =>
      transact(
        site.api.admin,
        Array.from({ length: 50 }, (_, n) => ({ key: `many/${n}`, value })),
      );
    for (let value = 0; value < 5; value++) await writeMany(value);
    const page = await site.open("admin", "activity/many/");
    const revisions = page.getByRole("article");
    await press(button(page, "Show older changes"), "Enter");
    await revisions.nth(4).waitFor();
    await untilLive(page);
    await press(button(revisions.first(), "Show 44 more"), "Enter");
    await revisions.first().getByText("many/9 3 → 4").waitFor();

    await press(button(page, "Pause updates"), "Enter");
    const running = await site.open("admin", "activity/many/");
    await running.getByText("3 → 4").first().waitFor();
    await writeMany(5);
    await running.getByText("4 → 5").first().waitFor();
    expect(await revisions.count()).toBe(5);
    await press(button(page, "Resume updates"), "Enter");
    await revisions.nth(5).waitFor();

    await page.getByLabel("Kind").selectOption("locks");
    await page.getByText("These events have no history").waitFor();
    await send(site.api.admin, "POST", "/v1/locks/many/job/acquire", {
      ttlMs: 60_000,
      owner: hostile,
    });
    await page.getByText(`many/job by ${hostile}, fence`).waitFor();
  });

  test("summarizes every changed line and a raised rollout, and ends a range after the second that it names", async () => {
    await site.put("sum/text", "a\nb\nc", "text/plain");
    await site.put("sum/text", "A\nb\nnew\nc", "text/plain");
    await site.put("sum/pool", "1");
    const steps = [{ percent: 10, forMs: 1_000 }, { percent: 50 }];
    await send(site.api.admin, "POST", "/v1/rollouts/sum/pool/start", { value: 2, steps });
    const page = await site.open("ann", "activity/sum/");
    const lines = [
      "sum/pool 1 → 2, from 10% to 50% of clients (step 2 of 2)",
      "sum/pool 1 → 2 for 10% of clients (step 1 of 2)",
      "sum/pool 1",
      "sum/text line 1: a → A, line 3: (none) → new",
      "sum/text a\nb\nc",
    ];
    await expectLines(page, lines);
    expect(await page.locator(".change-verb").first().textContent()).toBe("advanced");

    const last = new Date((await read("sum/pool")).updatedAt);
    const local = new Date(last.getTime() - last.getTimezoneOffset() * 60_000).toISOString();
    await page.getByLabel("Time").selectOption("range");
    await page.getByLabel("Until").fill(local.slice(0, 19).replace(/:00$/, ""));
    await press(page, "Enter");
    await page.waitForURL(/until=.*\.999Z/);
    await expectLines(page, lines);
  });

  test("shows no sensitive value in a summary, a diff or a rollback's preview, and keeps a typed comment", async () => {
    await site.put("_policies/hush/", '{"sensitive":true}');
    for (const value of ['"hidden-1"', '"hidden-2"']) await site.put("hush/a", value);
    await site.put("hush/b", '"hidden-3"');
    await site.remove("hush/b");
    const changes = [{ key: "hush/c", value: "hidden-4" }];
    await send(site.api.admin, "POST", "/v1/change-requests", { changes });
    const token = await site.api.principal(
      ["hush/", "_staged/hush/"].map((prefix) => ({
        kind: "config",
        verbs: ["read", "write", "delete"],
        prefix,
      })),
    );
    const page = await site.openWith(token, "activity/hush/");
    await page.getByText("sensitive: ").waitFor();
    await untilLive(page);
    for (const diff of await button(page, /^Diff of (_staged\/)?hush/).all()) await diff.click();
    await button(page, "Roll back this key").click();
    const dialog = page.getByRole("dialog").first();
    await button(dialog, "Reveal hush/a").waitFor();
    expect(await page.content()).not.toContain("hidden-");

    await dialog.getByLabel("Comment").fill("typed");
    await page.keyboard.press("Escape");
    await button(page, "Keep editing").click();
    expect(await dialog.getByLabel("Comment").inputValue()).toBe("typed");
  });

  test("shows a principal with one prefix its own changes", async () => {
    await site.put("desk/own", "1");
    await site.put("secret/own", "1");
    const token = await site.api.principal([
      { kind: "config", verbs: ["read", "write", "delete"], prefix: "desk/" },
    ]);
    const page = await site.openWith(token, "activity");
    await page.getByRole("link", { name: "desk/own" }).waitFor();
    await site.put("secret/late", "1");
    await site.put("desk/late", "1");
    await page.getByRole("link", { name: "desk/late" }).waitFor();
    expect(await page.getByText("secret/").count()).toBe(0);
  });

  test("purges a version, and deletes and restores a large folder in parts", async () => {
    const { admin } = site.api;
    for (const value of ['"hunter2"', '"rotated"']) await site.put("vault/password", value);
    const page = await site.open("admin", "config/vault/password");
    const dialog = page.getByRole("dialog");
    const open = (hash: string) => page.goto(page.url().replace(/#.*/, `#${hash}`));
    const finish = async (action: string) => {
      await confirm(page, action);
      await dialog.waitFor({ state: "detached", timeout: 120_000 });
    };
    await button(page, /^Purge revision/).click();
    await dialog.getByText("Rotate a leaked secret anyway.").waitFor();
    await dialog.getByLabel("To confirm").fill("vault/password");
    await checkLooks(page, "purge");
    await finish("Purge");
    await page.getByText(/^erased by admin/).waitFor();
    await expect.poll(() => page.locator("main").textContent()).not.toContain("hunter2");

    const writes = Array.from({ length: 1_000 }, (_, i) => ({ key: `vault/${i}`, value: i }));
    while (writes.length > 0) await transact(admin, writes.splice(0, 64));
    // The form means the end of a second.
    const fullMs = Math.ceil(Date.now() / 1_000 + 1) * 1_000 - 1;
    await open("config/vault/");
    await button(page, "Delete folder").click();
    await dialog.getByText("This deletes 1,001 keys").waitFor();
    await dialog.getByText("not atomic").waitFor();
    await dialog.getByLabel("To confirm").fill("vault/");
    await checkLooks(page, "delete-folder");
    await until(() => Date.now() > fullMs);
    await finish("Delete");
    expect(await site.get("vault/password")).toBeUndefined();

    await open("activity/vault/password");
    await button(page, "Roll back to a time").click();
    const local = new Date(fullMs - new Date(fullMs).getTimezoneOffset() * 60_000).toISOString();
    await dialog.getByLabel("Key, or prefix").fill("vault/");
    await dialog.getByLabel("Point in time").fill(local.slice(0, 19).replace(/:00$/, ""));
    await confirm(page, "Preview");
    await dialog.getByText("This changes 1,001 keys").waitFor();
    await dialog.getByText("not atomic").waitFor();
    await checkLooks(page, "rollback-in-parts");

    let parts = 0;
    await page.route("**/v1/rollback", async (route) => {
      const isPart = !route.request().postDataJSON().dryRun;
      if (isPart && ++parts === 2) await button(dialog, "Stop").click();
      await route.continue();
    });
    await confirm(page, "Roll back");
    await dialog.getByText("Stopped after 128 keys.").waitFor();
    await dialog.getByText("This changes 873 keys").waitFor();
    await site.put("_policies/vault/", '{"keysMax":200}');
    await confirm(page, "Roll back");
    await dialog.getByText(/^64 keys went through. The next part failed/).waitFor();
    await dialog.getByText("This changes 809 keys").waitFor();
    expect(await dialog.getByText("keys done").count()).toBe(0);
    await site.remove("_policies/vault/");
    await finish("Roll back");
    expect(await site.get("vault/password")).toBe('"rotated"');
  }, 240_000);
});
