import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { sendAs } from "../../../kit/api/guarded-api.ts";
import { hasBrowser } from "./browser.ts";
import { checkLooks, hostile, startConsole, type TestConsole } from "./console.ts";
import { press } from "./keyboard.ts";
import { loseResponses } from "./slow-node.ts";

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
      .poll(async () => {
        const rows = await page.getByRole("table", { name }).locator("tbody tr").all();
        return Promise.all(rows.map((row) => row.locator("th, td").allTextContents()));
      })
      .toEqual(expected);
  const any = expect.any(String);
  /** Matches `text`, also if the test is so slow that its "just now" has become minutes. */
  const recentCell = (text: string) => {
    const pattern = text.split("just now").map(RegExp.escape).join("(just now|\\d minutes? ago)");
    return expect.stringMatching(new RegExp(`^${pattern}$`));
  };

  test("triggers one run if the first response was lost", async () => {
    await run("lost/job", 1);
    const page = await site.open("admin", "jobs/lost/job");
    await button(page, "Trigger").click();
    await loseResponses(page, /\/trigger/, () => button(page, "Trigger run").click());
    await button(page, "Trigger run").click();
    await page.getByText("Requested a run.").waitFor();
    expect((await send("GET", "lost/job", "")).requests).toHaveLength(1);
  });

  test("lists a failing job, shows its error as text, and retries and removes it by keyboard", async () => {
    const name = `shop/${hostile}?#%`;
    await run(name, 1);
    await run(name, 2, hostile);
    const schedule = { cron: "0 3 * * *", timeZone: "Europe/Berlin", nextTick: 4_102_452_000_000 };
    await run("shop/report", 1_767_578_400_000, undefined, { schedule });
    const page = await site.open("admin", "jobs?q=shop/");
    await expectRows(page, "Jobs", [
      [name, "failing", "set by the caller", "failedtick 2", "just now", "–"],
      [
        "shop/report",
        "healthy",
        "0 3 * * * Europe/Berlin",
        any,
        "just now",
        expect.stringContaining("2100"),
      ],
    ]);
    await checkLooks(page, "jobs");

    await press(page.getByRole("link", { name, exact: true }), "Enter");
    await expectRows(page, "Last runs", [
      ["2", `failed${hostile}`, any, any, "web-1", "Retry"],
      ["1", "succeeded", any, any, "web-1", ""],
    ]);
    await press(button(page, "Retry tick 2"), "Enter");
    await press(button(page, "Request retry"), "Enter");
    await expectRows(page, "Waiting runs", [
      ["2attempt 2", "by admin just now", "a scheduler", "Withdraw"],
    ]);
    await page.getByText("--tick 2 --no-rerun -- PROGRAM").waitFor();
    expect((await send("GET", name, "")).requests).toMatchObject([{ kind: "retry", tick: 2 }]);
    await checkLooks(page, "job");
    await run(name, 2);
    await page.getByText("healthy", { exact: true }).waitFor();

    await press(button(page, "Remove"), "Enter");
    await page.getByLabel("To confirm").fill(name);
    await press(page, "Enter");
    await page.getByText("There is no job with this name.").waitFor();
    expect(await send("GET", name, "")).toMatchObject({ code: "job_not_found" });
  });

  const confirm = async (page, opener: string, action: string, reason = "") => {
    await press(button(page, opener), "Enter");
    await page.getByLabel("Reason").fill(reason);
    await press(button(page.getByRole("dialog"), action), "Enter");
    // The result takes the focus, and so would take the next key too.
    await page.locator("[role=status]:focus").waitFor();
  };
  const begin = (name: string, tick: number) =>
    send("POST", name, "/start", { tick, ttlMs: 600_000, owner: "web-1" });

  test("pauses a job, cancels its run, triggers it and resumes it", async () => {
    const name = "ops/purge";
    const schedule = { cron: "0 3 * * *", timeZone: "UTC", nextTick: 4_102_455_600_000 };
    await run(name, 1_767_495_600_000, undefined, { schedule });
    await begin(name, 1_767_582_000_000);
    const page = await site.open("admin", `jobs/${name}`);
    await button(page, "Cancel run").click();
    await page.getByText("Later ticks still start").waitFor();
    await checkLooks(page, "job-cancel");
    await button(page, "Keep run").click();

    const reason = `${hostile} ${"the purge deletes the wrong rows ".repeat(5)}${"x".repeat(40)}`;
    await confirm(page, "Pause", "Pause job", reason);
    await page.getByText(`Paused by admin just now: ${reason}`).waitFor();
    await confirm(page, "Cancel run", "Cancel run", "wrong rows");
    await expectRows(page, "Last runs", [
      [any, "cancelledcancelled by admin: wrong rows", any, any, "web-1", "Retry"],
      [any, "succeeded", any, any, "web-1", ""],
    ]);
    await confirm(page, "Trigger", "Trigger run", "a test");
    await expectRows(page, "Waiting runs", [
      [any, "by admin just nowa test", "a scheduler", "Withdraw"],
    ]);
    const { requests } = await send("GET", name, "");
    expect(requests).toMatchObject([{ kind: "trigger", reason: "a test" }]);
    await checkLooks(page, "job-paused");
    await confirm(
      page,
      `Withdraw tick ${new Date(requests[0].tick).toISOString()}`,
      "Withdraw request",
    );
    await page.getByText("Withdrew the request.").waitFor();
    expect((await send("GET", name, "")).requests).toEqual([]);

    const list = await site.open("admin", "jobs?q=ops/");
    await expectRows(list, "Jobs", [
      [name, recentCell(`pausedPaused by admin just now: ${reason}`), any, any, any, "–"],
    ]);
    await checkLooks(list, "jobs-paused");
    const home = await site.open("admin", "home");
    await home.getByRole("region", { name: "Paused jobs" }).getByText(hostile).waitFor();
    await checkLooks(home, "home-paused");

    await confirm(page, "Resume", "Resume job");
    await page.getByText("Resumed the job.").waitFor();
    await page.getByText("healthy", { exact: true }).waitFor();
    expect(await send("GET", name, "")).not.toHaveProperty("paused");
    const audit = await site.open("admin", "admin/audit?action=jobCancelled");
    await audit.getByText("Tick and reason: 2026-01-05T03:00:00Z, wrong rows").waitFor();
  });

  test("shows every waiting run in order with what it waits for, and changes only the chosen one", async () => {
    const name = "queue";
    await run(name, 1, "no route to host");
    await run(name, 2, "no route to host", { retry: { attempts: 3, delayMs: 3_600_000 } });
    await send("POST", name, "/retry", { tick: 1 });
    const trigger = await send("POST", name, "/trigger", { reason: hostile });
    const page = await site.open("admin", `jobs/${name}`);
    const overtaken = "A later tick that starts first withdraws it.";
    const expectWaits = (automatic: unknown, retry: string, triggered: string) =>
      expectRows(page, "Waiting runs", [
        ["2attempt 2", "automatically", automatic, "Withdraw"],
        ["1attempt 2", recentCell("by admin just now"), retry, "Withdraw"],
        [
          expect.stringMatching(/triggered$/),
          recentCell(`by admin just now${hostile}`),
          triggered,
          "Withdraw",
        ],
      ]);
    await expectWaits(expect.stringContaining(overtaken), "a scheduler", "the runs above");
    const { dueAt } = (await send("GET", name, "")).requests[0];
    await page.locator(`td time[datetime="${dueAt}"]`).waitFor();
    await page.getByText("3 runs wait").waitFor();
    await page.getByText("none recorded").waitFor();
    expect(await button(page, "Retry tick 1").count()).toBe(0);
    await checkLooks(page, "job-queue");

    await send("POST", name, "/pause", {});
    const held = "the end of the pause";
    await expectWaits(held + overtaken, held, held);
    expect(await page.getByText("To run it now").count()).toBe(0);
    await send("POST", name, "/resume", {});

    await confirm(page, "Withdraw tick 1", "Withdraw request");
    const { fence } = await begin(name, trigger.tick);
    await button(page, "Retry tick 2").click();
    await page.getByText("This replaces the automatic attempt").waitFor();
    await button(page, "Request retry").click();
    await expectRows(page, "Waiting runs", [
      ["2attempt 2", "by admin just now", "the run in progress", "Withdraw"],
    ]);

    await send("POST", name, "/finish", { fence, outcome: "succeeded" });
    const { succeededAt } = await send("GET", name, "");
    await page.locator(`dd time[datetime="${succeededAt}"]`).waitFor();
  });

  test("stops the rerun of an interrupted run by withdrawing it", async () => {
    await send("POST", "crashed", "/start", { tick: 1, ttlMs: 600_000, rerun: true });
    const request = { method: "DELETE", path: "/v1/locks/crashed/holder" };
    expect((await sendAs(site.api.on, site.api.admin, request)).status).toBe(200);
    const page = await site.open("admin", "jobs/crashed");
    await button(page, "Withdraw tick 1").click();
    await page.getByText("No further attempt follows").waitFor();
    await button(page, "Withdraw request").click();
    await page.locator("[role=status]:focus").waitFor();
    await page.getByText("failing", { exact: true }).waitFor();
    expect(await button(page, "Cancel run").count()).toBe(0);
  });

  test("does not cancel the successor of the run that its dialog shows", async () => {
    const { fence } = await begin("moving", 1);
    const page = await site.open("admin", "jobs/moving");
    await button(page, "Cancel run").click();
    await send("POST", "moving", "/finish", { fence, outcome: "succeeded" });
    await begin("moving", 2);
    await page.locator("table").getByText("succeeded").waitFor();
    await button(page.getByRole("dialog"), "Cancel run").click();
    await page.getByText("This was not sent").waitFor();
    expect((await send("GET", "moving", "")).runs[0]).toMatchObject({
      tick: 2,
      outcome: "running",
    });
  });

  /** Holds the page's next such request, as a slow node does, until `release` is called. */
  const delay = async (page, action: string) => {
    const held = [];
    await page.route(`**/${action}*`, (route) => void held.push(route), { times: 1 });
    return {
      arrival: () => expect.poll(() => held.length).toBe(1),
      release: () => held[0].continue(),
    };
  };
  const submit = (page, name: string) => button(page.getByRole("dialog"), name).click();
  const seeInDialog = (page, text: string) => page.getByRole("dialog").getByText(text).waitFor();

  test("Cancel run withdraws the waiting runs that it shows, and cannot be taken back once sent", async () => {
    await begin("harmful", 1);
    const page = await site.open("admin", "jobs/harmful");
    await button(page, "Cancel run").click();
    await send("POST", "harmful", "/trigger", {});
    await submit(page, "Cancel run");
    await seeInDialog(page, "This was not sent: another run was requested meanwhile.");
    await button(page, "Keep run").click();

    await page.getByText("1 run waits").waitFor();
    await button(page, "Cancel run").click();
    await seeInDialog(page, "This also withdraws 1 waiting run.");
    const slow = await delay(page, "cancel");
    await submit(page, "Cancel run");
    await slow.arrival();
    await button(page, "Keep run").click({ force: true });
    await page.keyboard.press("Escape");
    expect(await page.getByRole("dialog").isVisible()).toBe(true);
    await slow.release();
    await page.getByText("Cancelled the run. Withdrew 1 waiting run.").waitFor();
    const job = await send("GET", "harmful", "");
    expect(job).toMatchObject({ requests: [], runs: [{ cancelled: true }] });
  });

  test("Withdraw leaves a run that has started, and admits to one that overtakes its request", async () => {
    await run("eager", 1);
    const page = await site.open("admin", "jobs/eager");
    const openWithdraw = async () => {
      const { tick } = await send("POST", "eager", "/trigger", {});
      await button(page, `Withdraw tick ${new Date(tick).toISOString()}`).click();
      return tick;
    };
    const { fence } = await begin("eager", await openWithdraw());
    await submit(page, "Withdraw request");
    await seeInDialog(page, "This was not sent: this run has started meanwhile.");
    const finished = await send("POST", "eager", "/finish", { fence, outcome: "succeeded" });
    expect(finished).toMatchObject({ outcome: "succeeded" });
    await submit(page, "Cancel");

    const tick = await openWithdraw();
    const slow = await delay(page, "cancel");
    await submit(page, "Withdraw request");
    await slow.arrival();
    await begin("eager", tick);
    await slow.release();
    await page.getByText("had started meanwhile, so it was cancelled in progress").waitFor();
  });

  test("Trigger and Resume do not override a pause that a colleague has set meanwhile", async () => {
    await run("shared", 1);
    const carol = await site.api.principal([{ kind: "lock", verbs: ["break"], prefix: "" }], "cy");
    const pauseAgain = async () => {
      for (const action of ["resume", "pause"])
        await sendAs(site.api.on, carol, {
          method: "POST",
          path: `/v1/jobs/shared/${action}`,
          body: {},
        });
    };
    const page = await site.open("admin", "jobs/shared");
    for (const [opener, action] of [
      ["Trigger", "Trigger run"],
      ["Resume", "Resume job"],
    ]) {
      await button(page, opener).click();
      await pauseAgain();
      await submit(page, action);
      await seeInDialog(page, "This was not sent: cy has paused the job meanwhile.");
      await submit(page, "Cancel");
    }
    expect(await send("GET", "shared", "")).toMatchObject({ paused: { by: "cy" }, requests: [] });

    await page.reload();
    await button(page, "Resume").click();
    const slow = await delay(page, "resume");
    await submit(page, "Resume job");
    await slow.arrival();
    await pauseAgain();
    await slow.release();
    await page.getByText("this ended a newer pause than the one shown").waitFor();
  });

  test("shows a job's times in one named zone, and no health once its node is gone", async () => {
    await run("zoned", 1_767_578_400_000, "disk full");
    const page = await site.open("admin", "jobs/zoned");
    const browser = await page.context().newCDPSession(page);
    await browser.send("Emulation.setTimezoneOverride", { timezoneId: "Asia/Tokyo" });
    await page.reload();
    await page.getByText("5 Jan 2026, 11:00:00 GMT+9").waitFor();
    expect(await page.locator("dd").first().textContent()).toMatch(/started at .* GMT\+9 failed/);
    await checkLooks(page, "job-zone");

    await page.route("**/v1/**", (route) => route.abort());
    await page.getByText("The node that served this page is unreachable").waitFor();
    expect(await page.getByText("failing", { exact: true }).count()).toBe(0);
  });

  test.each([
    ["its button", "[...dialog.querySelectorAll('button')].at(-2).click()"],
    // It does what Escape does, but within the script's own task.
    ["Escape", "dialog.requestClose()"],
  ])("opens a dialog right after another was dismissed with %s", async (how, dismiss) => {
    await begin(`hasty/${how}`, 1);
    const page = await site.open("admin", `jobs/${encodeURI(`hasty/${how}`)}`);
    await button(page, "Cancel run").click();
    await button(page, "Keep run").waitFor();
    await page.evaluate(`(async () => {
      const dialog = document.querySelector("dialog");
      const closed = new Promise((resolve) => dialog.addEventListener("close", resolve));
      ${dismiss};
      await null;
      document.querySelector("header .actions button").click();
      await closed;
    })()`);
    await button(page, "Pause job").click();
    await page.getByText("Paused the job.").waitFor();
  });

  test("warns that a broken run can start again, and leads to its cancellation", async () => {
    await begin("stuck", 1);
    const page = await site.open("admin", "locks/stuck");
    await button(page, "Break").click();
    await page.getByText("its tick starts again").waitFor();
    await checkLooks(page, "lock-of-job");
    await page.getByRole("link", { name: "cancel the run" }).click();
    await confirm(page, "Cancel run", "Cancel run");
    await page.getByText("Cancelled the run.").waitFor();
    expect((await send("GET", "stuck", "")).runs[0]).toMatchObject({ cancelled: true });
  });

  test("says which runs and rollouts a revocation interrupts, also one that began meanwhile", async () => {
    await send("POST", "leased", "/start", { tick: 1, ttlMs: 600_000, rerun: true });
    const admin = async (method: string, path: string, body?: unknown) =>
      (await sendAs(site.api.on, site.api.admin, { method, path, body })).body;
    const [{ leaseId }] = (await admin("GET", "/v1/locks/leased")).holders;
    const page = await site.open("admin", `leases/${leaseId}`);
    await button(page, `Revoke ${leaseId}`).click();
    await seeInDialog(page, "This interrupts a run of the job leased");

    await site.put("web/size", "1");
    await fetch(`${site.api.on.url}/v1/config/web/up?lease=${leaseId}`, {
      method: "PUT",
      headers: { authorization: `Bearer ${site.api.admin}`, "content-type": "application/json" },
      body: "true",
    });
    const plan = { value: 2, steps: [{ percent: 5 }], healthKey: "web/up" };
    await admin("POST", "/v1/rollouts/web/size/start", plan);
    await submit(page, "Revoke");
    await seeInDialog(page, "This aborts the rollout of web/size, because its health key web/up");
    expect(await site.get("web/up")).toBe("true");
    await checkLooks(page, "lease-of-job");
    await submit(page, "Revoke");
    await page.getByText("This aborted the rollout of web/size").waitFor();
    await page.getByText("the job leased, and tick 1 starts again").waitFor();
    await checkLooks(page, "lease-revoked");
  });

  test("needs read permission on the lock to show a job, and break permission to change it", async () => {
    await run("team/sync", 1, "no route to host");
    await run("other/sync", 1);
    const token = await site.api.principal(
      [{ kind: "lock", verbs: ["read"], prefix: "team/" }],
      "t",
    );
    const page = await site.openWith(token, "jobs");
    await expectRows(page, "Jobs", [["team/sync", "failing", any, any, "–", any]]);
    await page.getByRole("link", { name: "team/sync" }).click();
    await page.getByText("You need break permission on the lock team/sync").waitFor();
    for (const name of ["Pause", "Trigger", "Remove", "Retry tick 1"])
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
