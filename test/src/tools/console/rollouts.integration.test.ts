import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { sendAs } from "../../../kit/api/guarded-api.ts";
import { hasBrowser, retype } from "./browser.ts";
import { checkLooks, hostile, startConsole, type TestConsole } from "./console.ts";
import { press } from "./keyboard.ts";

describe.skipIf(!hasBrowser)("rollouts in the console", () => {
  let site: TestConsole;
  beforeAll(async () => {
    site = await startConsole();
  });
  afterEach(async () => expect(await site.closePages()).toEqual([]));
  afterAll(() => site?.stop());

  const button = (scope, name: string) => scope.getByRole("button", { name, exact: true });
  const cardOf = (page, key: string) => page.getByRole("region", { name: `Rollout of ${key}` });
  const focused = (page) => page.locator(":focus");
  const send = async (method: string, path: string, body?: object) => {
    const response = await sendAs(site.api.on, site.api.admin, { method, path, body });
    expect(response.status, JSON.stringify(response.body)).toBeLessThan(300);
    return response.body;
  };
  const read = (key: string) => send("GET", `/v1/config/-?key=${encodeURIComponent(key)}`);
  const start = (key: string, plan: object) =>
    send("POST", `/v1/rollouts/${key}/start`, { steps: [{ percent: 5 }], ...plan });

  /** Holds the page's requests to `path` before the node gets them, until `release` is called. */
  const hold = async (page, path: RegExp) => {
    let release = () => {};
    const released = new Promise<void>((resolve) => {
      release = resolve;
    });
    await page.route(path, (route) => released.then(() => route.continue()));
    return release;
  };
  const timed = [
    { percent: 5, forMs: 3_600_000 },
    { percent: 20, forMs: 7_200_000 },
    { percent: 50 },
  ];

  test("starts a rollout by keyboard, shows its plan, and promotes it only after a confirmation", async () => {
    const [key, healthKey] = [`shop/${hostile}`, `health/${hostile}`];
    await site.put(key, '"classic"');
    const page = await site.open("ann", "rollouts/shop/");
    await page.getByText("No rollouts are in progress").waitFor();
    await press(button(page, "Start a rollout"), "Enter");
    await focused(page)
      .and(page.getByLabel("Key", { exact: true }))
      .waitFor();
    await page.keyboard.insertText(hostile);
    await retype(page.getByRole("textbox", { name: /^Value/ }), hostile);
    await page.getByLabel("Duration of step 2").fill("2");
    await page.getByLabel("Unit of step 2").press("h");
    await press(button(page, "Add step"), "Enter");
    await page.getByLabel("Percent of clients in step 3").fill("90");
    await press(button(page, "Add label"), "Enter");
    for (const label of ["Label 1 name", "Label 1 value", "Comment"])
      await page.getByLabel(label).fill(hostile);
    await page.getByLabel("Health key").fill(healthKey);
    await press(page, "Enter");
    await page.getByRole("alert").getByText("Nothing was written").waitFor();
    await checkLooks(page, "rollout-start");

    await site.put(healthKey, "true");
    await site.put(key, '"meanwhile"');
    await press(page, "Enter");
    await page.getByText("the key changed after you loaded it").waitFor();
    await page.getByText('"meanwhile"').waitFor();
    await press(page, "Enter");
    await focused(page).getByText(`Started the rollout of ${key}`).waitFor();
    expect(await read(key)).toMatchObject({
      value: "meanwhile",
      comment: hostile,
      rollout: {
        value: hostile,
        steps: [
          { percent: 10, forMs: 1_800_000 },
          { percent: 50, forMs: 7_200_000 },
          { percent: 90 },
        ],
        labels: { [hostile]: hostile },
        healthKey,
      },
    });

    const card = cardOf(page, key);
    await card.getByRole("link", { name: healthKey }).waitFor();
    await expect
      .poll(() => card.locator(".diff-row > *").allTextContents())
      .toEqual([
        "Old value: 90% of clients",
        "New value: 10% of clients",
        '"meanwhile"',
        JSON.stringify(hostile),
      ]);
    await expect
      .poll(() => card.getByRole("listitem").allTextContents())
      .toEqual([
        "10%for 30 minutesnow",
        "50%for 2 hours",
        "90%until you decide",
        "All clientswhen promoted",
      ]);
    await card.getByText(/50% of clients in (30|2\d) min/).waitFor();
    await checkLooks(page, "rollouts");

    await press(button(card, "Promote"), "Enter");
    await page.getByRole("dialog").getByText("All clients will use the new value").waitFor();
    await page.keyboard.press("Escape");
    await focused(page).and(button(card, "Promote")).waitFor();
    expect(await site.get(key)).toBe('"meanwhile"');
    await press(page, "Enter");
    await press(button(page.getByRole("dialog"), "Promote"), "Enter");
    await card.waitFor({ state: "detached" });
    expect(await site.get(key)).toBe(JSON.stringify(hostile));
  });

  test("follows the steps and the health key, and aborts only the rollout that the user saw", async () => {
    for (const key of ["live/timed", "live/replaced", "live/healthy"]) await site.put(key, "true");
    await start("live/replaced", { value: "first" });
    const page = await site.open("ann", "rollouts/live/");
    const replaced = cardOf(page, "live/replaced");
    await replaced.waitFor();
    await start("live/timed", {
      value: false,
      steps: [{ percent: 5, forMs: 200 }, { percent: 25 }],
      healthKey: "live/healthy",
    });
    await cardOf(page, "live/timed").getByText("stays at 25% until").waitFor();
    await site.remove("live/healthy");
    await page
      .getByRole("log")
      .getByText("The rollout of live/timed was aborted by its health key")
      .waitFor();

    await button(replaced, "Abort").click();
    await start("live/replaced", { value: "second" });
    await replaced.getByText('"second"').waitFor();
    await button(page.getByRole("dialog"), "Abort").click();
    await page.getByRole("dialog").getByText("the rollout changed in the meantime").waitFor();
    expect((await read("live/replaced")).rollout).toMatchObject({ value: "second" });
    await button(page, "Review the current rollout").click();
    await page.getByRole("dialog").getByText('"second"').waitFor();
    await button(page.getByRole("dialog"), "Abort").click();
    await page.getByText("No rollouts are in progress").waitFor();
    expect(await site.get("live/replaced")).toBe("true");

    await page.getByRole("link", { name: "See past rollouts" }).click();
    await expect
      .poll(() => page.locator(".change-verb").allTextContents())
      .toEqual(["aborted", "rollout", "aborted", "advanced", "rollout", "rollout"]);
  });

  test("starts a rollout on a key's page with every digit, and warns that an edit cancels it", async () => {
    await site.put("page/id", "1");
    await site.put("_policies/page/", '{"commentRequired":true}');
    const page = await site.open("ann", "config/page/id");
    await press(button(page, "Start a rollout"), "Enter");
    await focused(page).and(page.getByLabel("Value (JSON)")).waitFor();
    await press(button(page, "Cancel"), "Enter");
    await press(focused(page).and(button(page, "Start a rollout")), "Enter");
    await page.getByRole("textbox", { name: /^Value/ }).fill("12345678901234567891");
    await page.getByLabel("Comment (required)").fill("longer ids");
    await page.getByRole("link", { name: "All keys" }).click();
    await button(page.getByRole("dialog"), "Keep editing").click();
    await button(page, "Start rollout").click();
    await cardOf(page, "page/id").getByText("12345678901234567891").waitFor();
    await checkLooks(page, "key-rollout");
    await button(page, "Edit").click();
    await page.getByText("Saving cancels the rollout").waitFor();
    await button(page, "Cancel").click();
    await button(page, "Delete").click();
    await page.getByText("Deleting cancels the rollout").waitFor();
    await send("POST", "/v1/rollouts/page/id/promote", {});
    expect(await site.get("page/id")).toBe("12345678901234567891");
  });

  test("disables what a reader may not do, and proposes a promotion once a key needs approval", async () => {
    await site.put("prod/flag", "false");
    await start("prod/flag", { value: true });
    const reader = await site.open("reader", "rollouts/prod/");
    await reader.getByText("You need write permission on prod/flag").waitFor();
    for (const name of ["Start a rollout", "Raise", "Promote", "Abort"])
      expect(await button(reader, name).isDisabled(), name).toBe(true);

    await reader.getByRole("link", { name: "prod/flag" }).click();
    await reader
      .getByRole("button", { name: "Roll back to this version", disabled: true })
      .waitFor();

    await site.put("_policies/prod/", '{"approvalRequired":true}');
    const ann = await site.open("ann", "config/prod/flag");
    await button(ann, "Promote").click();
    await button(ann.getByRole("dialog"), "Propose").waitFor();
    await button(ann.getByRole("dialog"), "Cancel").click();
    await button(ann, "Abort").click();
    await button(ann.getByRole("dialog"), "Abort").click();
    await button(ann, "Propose a rollout").waitFor();
    expect(await read("prod/flag")).not.toHaveProperty("rollout");
  });

  test("raises a rollout to its next step or to a percentage, and only the one that was shown", async () => {
    await site.put("raise/flag", '"old"');
    await site.put("raise/health", "true");
    const kept = { value: "new", labels: { ring: "canary" }, healthKey: "raise/health" };
    await start("raise/flag", { ...kept, steps: timed });
    const [ann, bob] = [
      await site.open("ann", "config/raise/flag"),
      await site.open("bob", "rollouts/raise/"),
    ];
    const dialog = ann.getByRole("dialog");
    await button(ann, "Raise").click();
    await dialog
      .getByText("New schedule: 20% for 2 hours, then 50% until it is promoted.")
      .waitFor();
    await dialog.getByLabel("Percent of clients").fill("5");
    await dialog.getByText("is at 5%, so 5% would not raise it").waitFor();
    expect(await button(dialog, "Raise").isDisabled()).toBe(true);
    await dialog.getByLabel("Percent of clients").fill("30");
    await dialog.getByLabel("Comment").fill("looks fine");
    await checkLooks(ann, "rollout-raise");
    await ann.keyboard.press("Escape");
    await button(ann, "Keep editing").click();

    await button(bob, "Raise").click();
    await button(bob.getByRole("dialog"), "Raise").click();
    await bob.getByText("Raised the rollout of raise/flag to 20%.").waitFor();
    await button(dialog, "Raise").click();
    await dialog.getByText("the rollout changed in the meantime").waitFor();
    await button(dialog, "Review the current rollout").waitFor();
    await checkLooks(ann, "rollout-raise-stale");
    await button(dialog, "Review the current rollout").click();
    await press(dialog.getByLabel("Percent of clients (now 20%)"), "Enter");
    await focused(ann).getByText("Raised the rollout of raise/flag to 30%.").waitFor();
    expect(await read("raise/flag")).toMatchObject({
      value: "old",
      comment: "looks fine",
      rollout: { ...kept, percent: 30 },
    });
    await cardOf(bob, "raise/flag").getByText("Started or last raised by ann").waitFor();
    await expect
      .poll(() => cardOf(bob, "raise/flag").getByRole("listitem").allTextContents())
      .toEqual([
        "5%done",
        "20%done",
        "30%for 2 hoursnow",
        "50%until you decide",
        "All clientswhen promoted",
      ]);
    await checkLooks(bob, "rollout-raised");
  });

  test.each(["rollouts/slow/", "config/slow/flag"])(
    "on %s, a dialog outlasts Escape and the end of its rollout, and shows its outcome",
    async (hash) => {
      await site.put("slow/flag", "1");
      await start("slow/flag", { value: 2 });
      const page = await site.open("ann", hash);
      const release = await hold(page, /\/promote/);
      const dialog = page.getByRole("dialog");
      await button(page, "Promote").click();
      await button(dialog, "Promote").click();
      await dialog.getByRole("button", { name: "Cancel", disabled: true }).waitFor();
      await page.keyboard.press("Escape");
      await send("POST", "/v1/rollouts/slow/flag/abort", {});
      await page.locator(".card.rollout").waitFor({ state: "detached" });
      release();
      await dialog.getByText("Nothing was written").waitFor();
      await dialog.getByText("The rollout has ended.").waitFor();
      expect(await site.get("slow/flag")).toBe("1");
    },
  );

  test("a proposed raise or promotion says what its approval does", async () => {
    await site.put("two/flag", "1");
    await start("two/flag", { value: 2, steps: timed, labels: { ring: "canary" } });
    await site.put("_policies/two/", '{"approvalRequired":true}');
    const ann = await site.open("ann", "rollouts/two/");
    const bob = await site.open("bob", "config/two/flag");
    const decide = async (action: string, effect: string) => {
      await button(ann, action).click();
      await button(ann.getByRole("dialog"), "Propose").click();
      await button(bob, "Approve").click();
      await bob.getByRole("dialog").getByText(effect).waitFor();
      await checkLooks(bob, `rollout-approve-${action}`);
      expect(await bob.getByText("cancels the rollout").count()).toBe(0);
      await button(bob.getByRole("dialog"), "Approve").click();
      await button(bob, "Approve").first().waitFor({ state: "detached" });
    };
    await decide("Raise", "Approving raises the rollout of two/flag from 5% to 20% of clients");
    await cardOf(ann, "two/flag").getByText("New value: 20% of clients").waitFor();
    expect((await read("two/flag")).rollout).toMatchObject({
      steps: timed.slice(1),
      labels: { ring: "canary" },
    });

    const admin = await site.open("admin", "rollouts/two/");
    await button(admin, "Raise").click();
    await admin.getByLabel("Percent of clients").fill("25");
    await admin.getByLabel("Emergency override").check();
    await admin.getByLabel("Reason").fill("INC-7");
    await checkLooks(admin, "rollout-raise-override");
    await button(admin, "Override and raise").click();
    await cardOf(ann, "two/flag").getByText("New value: 25% of clients").waitFor();

    await decide("Promote", "Approving promotes the rollout of two/flag");
    expect(await site.get("two/flag")).toBe("2");
  });

  test("starting over a rollout begins with that rollout, and loses no input without a question", async () => {
    await site.put("again/flag", '"old"');
    await site.put("again/health", "true");
    const kept = { value: "new", labels: { ring: "canary" }, healthKey: "again/health" };
    await start("again/flag", { ...kept, steps: timed });
    await send("POST", "/v1/rollouts/again/flag/raise", {});
    const page = await site.open("ann", "rollouts/again/flag");
    await button(page, "Start a rollout").click();
    const value = page.getByRole("textbox", { name: /^Value/ });
    expect(await value.inputValue()).toBe("new");

    await value.fill("old");
    await button(page, "Start rollout").click();
    await page.getByText("the one that the key already has").waitFor();
    await value.fill("new");
    await page.getByLabel("Percent of clients in step 1").fill("60");
    await button(page, "Start rollout").click();
    await page.getByText("Step 2 has a lower percentage than step 1").waitFor();
    await page.getByLabel("Percent of clients in step 1").fill("10");
    await page.getByText("some clients go back to the old value").waitFor();
    await checkLooks(page, "rollout-again");

    await page.getByLabel("Key", { exact: true }).press("x");
    await button(page, "Keep editing").click();
    expect(await page.getByLabel("Key", { exact: true }).inputValue()).toBe("again/flag");
    await button(page, "Cancel").click();
    await button(page, "Keep editing").click();
    const release = await hold(page, /\/start/);
    await button(page, "Start rollout").click();
    await page.getByRole("button", { name: "Cancel", disabled: true }).click({ force: true });
    release();
    await page.getByText("Started the rollout of again/flag").waitFor();
    expect((await read("again/flag")).rollout).toMatchObject({
      ...kept,
      steps: [{ percent: 10, forMs: 7_200_000 }, { percent: 50 }],
    });
  });

  test("a sensitive key has an empty field for the new value, and its own stays masked", async () => {
    await site.put("_policies/vault/", '{"sensitive":true}');
    await site.put("vault/password", '"hunter2"');
    const page = await site.open("ann", "config/vault/password");
    await button(page, "Start a rollout").click();
    const value = page.getByRole("textbox", { name: /^Value/ });
    expect(await value.inputValue()).toBe("");
    expect(await button(page, "Start rollout").isDisabled()).toBe(true);
    expect(await page.content()).not.toContain("hunter2");
    await value.scrollIntoViewIfNeeded();
    await checkLooks(page, "rollout-sensitive");
    await value.fill("hunter3");
    await button(page, "Start rollout").click();
    await button(page, "Raise").click();
    await page.getByRole("dialog").getByLabel("Percent of clients").waitFor();
    expect(await page.content()).not.toContain("hunter");
    expect((await read("vault/password")).rollout).toMatchObject({ value: "hunter3" });
  });

  test("does not say that keys which the user may not read have no rollout", async () => {
    const grants = [{ kind: "config", verbs: ["read", "write"], prefix: "own/" }] as const;
    const page = await site.openWith(await site.api.principal(grants, "narrow"), "rollouts/");
    await page.getByText("No rollouts are in progress on the keys that you may read.").waitFor();
  });
});
