import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { sendAs } from "../../kit/api/guarded-api.ts";
import { hasBrowser } from "./browser.ts";
import { checkLooks, hostile, startConsole, type TestConsole } from "./console.ts";

describe.skipIf(!hasBrowser)("the console's jobs", () => {
  let site: TestConsole;
  beforeAll(async () => {
    site = await startConsole();
  });
  afterEach(async () => expect(await site.closePages()).toEqual([]));
  afterAll(() => site?.stop());

  const send = async (method: string, name: string, action: string, body?: object) => {
    const path = `/v1/jobs/-${action}?name=${encodeURIComponent(name)}`;
    return (await sendAs(site.api.on, site.api.admin, { method, path, body })).body;
  };
  const run = async (name: string, tick: number, error?: string, terms = {}) => {
    const start = { tick, ttlMs: 600_000, owner: "web-1", ...terms };
    const { fence } = await send("POST", name, "/start", start);
    const outcome = error === undefined ? "succeeded" : "failed";
    expect(await send("POST", name, "/finish", { fence, outcome, error })).toMatchObject({
      outcome,
    });
  };
  const button = (page, name: string) => page.getByRole("button", { name, exact: true });
  const expectRows = (page, name: string, expected: unknown[][]) =>
    expect
      .poll(
        async () => {
          const rows = await page.getByRole("table", { name }).locator("tbody tr").all();
          return Promise.all(rows.map((row) => row.locator("th, td").allTextContents()));
        },
        { timeout: 10_000 },
      )
      .toEqual(expected);
  const any = expect.any(String);

  test("lists a failing job, shows its error as text, and retries and removes it by keyboard", async () => {
    const name = `shop/${hostile}?#%`;
    await run(name, 1);
    await run(name, 2, hostile);
    const schedule = { cron: "0 3 * * *", timeZone: "Europe/Berlin", nextTick: 4_102_452_000_000 };
    await run("shop/report", 1_767_578_400_000, undefined, { schedule });
    const page = await site.open("admin", "jobs?q=shop/");
    await expectRows(page, "Jobs", [
      [name, "failing", "set by the caller", "failedtick 2", "–"],
      ["shop/report", "healthy", "0 3 * * * Europe/Berlin", any, expect.stringContaining("2100")],
    ]);
    await checkLooks(page, "jobs");

    await page.getByRole("link", { name, exact: true }).press("Enter");
    await expectRows(page, "Last runs", [
      ["2", `failed${hostile}`, any, any, "web-1", "Retry"],
      ["1", "succeeded", any, any, "web-1", ""],
    ]);
    await button(page, "Retry tick 2").press("Enter");
    await button(page, "Request retry").press("Enter");
    await page.getByText("It waits for a scheduler").waitFor();
    expect((await send("GET", name, "")).retry).toMatchObject({ tick: 2 });
    await checkLooks(page, "job");
    await run(name, 2);
    await page.getByText("healthy", { exact: true }).waitFor();

    await button(page, "Remove").press("Enter");
    await page.getByLabel("To confirm").fill(name);
    await page.keyboard.press("Enter");
    await page.getByText("There is no job with this name.").waitFor();
    expect(await send("GET", name, "")).toMatchObject({ code: "job_not_found" });
  });

  test("needs read permission on the lock to show a job, and break permission to change it", async () => {
    await run("team/sync", 1, "no route to host");
    await run("other/sync", 1);
    const token = await site.api.principal(
      [{ kind: "lock", verbs: ["read"], prefix: "team/" }],
      "t",
    );
    const page = await site.openWith(token, "jobs");
    await expectRows(page, "Jobs", [["team/sync", "failing", any, any, any]]);
    await page.getByRole("link", { name: "team/sync" }).click();
    await page.getByText("You need break permission on the lock team/sync").waitFor();
    for (const name of ["Remove", "Retry tick 1"])
      expect(await button(page, name).isDisabled()).toBe(true);

    const reader = await site.open("reader", "jobs");
    await reader.getByText("You need read permission on a lock.").waitFor();
  });

  test("names a failing job among the cluster's checks", async () => {
    await run("checked", 1, "disk full");
    const page = await site.open("admin", "cluster");
    const findings = page.getByRole("list", { name: "Findings" });
    await findings.getByText("the job checked is failing").waitFor();
  });
});
