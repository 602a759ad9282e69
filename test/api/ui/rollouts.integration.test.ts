import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { sendAs } from "../../kit/api/guarded-api.ts";
import { hasBrowser } from "./browser.ts";
import { checkLooks, hostile, startConsole, type TestConsole } from "./console.ts";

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

  test("starts a rollout by keyboard, shows its plan, and promotes it only after a confirmation", async () => {
    const [key, healthKey] = [`shop/${hostile}`, `health/${hostile}`];
    await site.put(key, '"classic"');
    const page = await site.open("ann", "rollouts/shop/");
    await page.getByText("No rollouts are in progress").waitFor();
    await button(page, "Start a rollout").press("Enter");
    await focused(page)
      .and(page.getByLabel("Key", { exact: true }))
      .waitFor();
    await page.keyboard.insertText(hostile);
    await page.getByRole("textbox", { name: /^Value/ }).fill(hostile);
    await page.getByLabel("Duration of step 2").fill("2");
    await page.getByLabel("Unit of step 2").press("h");
    await button(page, "Add step").press("Enter");
    await page.getByLabel("Percent of clients in step 3").fill("90");
    await button(page, "Add label").press("Enter");
    for (const label of ["Label 1 name", "Label 1 value", "Comment"])
      await page.getByLabel(label).fill(hostile);
    await page.getByLabel("Health key").fill(healthKey);
    await page.keyboard.press("Enter");
    await page.getByRole("alert").getByText("Nothing was written").waitFor();
    await checkLooks(page, "rollout-start");

    await site.put(healthKey, "true");
    await site.put(key, '"meanwhile"');
    await page.keyboard.press("Enter");
    await page.getByText("the key changed after you loaded it").waitFor();
    await page.getByText('"meanwhile"').waitFor();
    await page.keyboard.press("Enter");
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
    expect(await card.locator(".diff-row > *").allTextContents()).toEqual([
      "Old value: 90% of clients",
      "New value: 10% of clients",
      '"meanwhile"',
      JSON.stringify(hostile),
    ]);
    expect(await card.getByRole("listitem").allTextContents()).toEqual([
      "10%for 30 minutesnow",
      "50%for 2 hours",
      "90%until you decide",
      "All clientswhen promoted",
    ]);
    await card.getByText(/50% of clients in (30|2\d) min/).waitFor();
    await checkLooks(page, "rollouts");

    await button(card, "Promote").press("Enter");
    await page.getByRole("dialog").getByText("All clients will use the new value").waitFor();
    await page.keyboard.press("Escape");
    await focused(page).and(button(card, "Promote")).waitFor();
    expect(await site.get(key)).toBe('"meanwhile"');
    await page.keyboard.press("Enter");
    await button(page.getByRole("dialog"), "Promote").press("Enter");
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
    await replaced.getByText("the rollout changed in the meantime").waitFor();
    expect((await read("live/replaced")).rollout).toMatchObject({ value: "second" });
    await button(replaced, "Abort").click();
    await button(page.getByRole("dialog"), "Abort").click();
    await page.getByText("No rollouts are in progress").waitFor();
    expect(await site.get("live/replaced")).toBe("true");

    await page.getByRole("link", { name: "See past rollouts" }).click();
    await expect
      .poll(() => page.locator(".change-verb").allTextContents())
      .toEqual(["aborted", "rollout", "aborted", "rollout", "rollout", "rollout"]);
  });

  test("starts a rollout on a key's page with every digit, and warns that an edit cancels it", async () => {
    await site.put("page/id", "1");
    await site.put("_policies/page/", '{"commentRequired":true}');
    const page = await site.open("ann", "config/page/id");
    await button(page, "Start a rollout").press("Enter");
    await focused(page).and(page.getByLabel("Value (JSON)")).waitFor();
    await button(page, "Cancel").press("Enter");
    await focused(page).and(button(page, "Start a rollout")).press("Enter");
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
    for (const name of ["Start a rollout", "Promote", "Abort"])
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
});
