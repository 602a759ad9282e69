import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { createClient, type KeyholdClient, unwrap } from "../../../../openapi/client/index.ts";
import { hasBrowser } from "./browser.ts";
import { checkLooks, hostile, startConsole, type TestConsole } from "./console.ts";

describe.skipIf(!hasBrowser)("the first screen and the shell", () => {
  let site: TestConsole;
  let admin: KeyholdClient;
  // The first screen shows the whole store, so each test has its own.
  beforeEach(async () => {
    site = await startConsole();
    admin = createClient({ endpoints: [site.api.on.url], token: site.api.admin });
  });
  afterEach(async () => {
    const problems = await site.closePages();
    await admin.close();
    await site.stop();
    expect(problems).toEqual([]);
  });

  const see = (scope, text: string | RegExp) => scope.getByText(text).first().waitFor();
  const region = (page, name: string) => page.getByRole("region", { name });
  const keys = (verbs: string, prefix: string) => ({
    kind: "config",
    verbs: verbs.split(","),
    prefix,
  });
  const lines = async (page) =>
    (await page.locator(".change-text").allTextContents()).map((text) => text.trim());
  /** A browser without a window reports every tab as visible. */
  const setHidden = (page, isHidden: boolean) =>
    page.evaluate(`Object.defineProperty(document, "hidden", { value: ${isHidden}, configurable: true });
      document.dispatchEvent(new Event("visibilitychange"))`);

  test("starts empty, and follows requests, decisions, rollouts, jobs and changes", async () => {
    const page = await site.open("admin", "");
    await see(page, "No request waits for your review. No rollout is running. No job is failing.");
    await see(page, "There are no keys yet.");
    await see(page, "No changes in the last 7 days.");
    await checkLooks(page, "overview-empty");

    const token = await site.api.principal(
      [keys("read", "shop/"), keys("write", "_staged/shop/")],
      "carol",
    );
    const carol = createClient({ endpoints: [site.api.on.url], token });
    await site.put("shop/flag", "false");
    const changes = [{ key: "shop/pool", value: 1 }];
    const request = unwrap(await carol.config.requests.propose(changes, { comment: hostile }));
    await carol.close();
    unwrap(await admin.config.rollouts.start("shop/flag", true, { steps: [{ percent: 5 }] }));
    await admin.jobs.run("nightly", { tick: 1, rerun: true }, () =>
      Promise.reject(new Error("disk full")),
    );
    await see(region(page, "To review"), hostile);
    await see(region(page, "Running rollouts"), "5% of clients");
    await see(region(page, "Failing jobs"), "disk full");
    await see(region(page, "Recent changes"), "shop/flag");
    await page.getByTestId("key-shop/").waitFor();
    await checkLooks(page, "overview");

    const own = await site.openWith(token, "");
    const denied: string[] = [];
    own.on("response", (response) => response.status() === 403 && denied.push(response.url()));
    await see(region(own, "Your requests"), "pending");
    unwrap(await admin.config.requests.reject(request, { reason: "Too small" }));
    await see(region(own, "Your requests"), "Too small");
    await region(page, "To review").waitFor({ state: "detached" });
    await expect
      .poll(() => own.locator("main h2").allTextContents())
      .toEqual(["Your requests", "Running rollouts", "Keys", "Recent changes"]);
    expect(denied).toEqual([]);
    await region(own, "Your requests").getByRole("link", { name: "shop/pool" }).click();
    await expect.poll(() => own.url()).toContain(`#review?id=${request.id}`);
  });

  test("lists a person's change beside a busy counter and a busy key", async () => {
    await site.put("shop/pool", "40");
    const write = async (count: number, one: (index: number) => Promise<unknown>) => {
      for (const result of await Promise.all(
        Array.from({ length: count }, (_, index) => one(index)),
      ))
        unwrap(result);
    };
    for (let round = 0; round < 60; round++) await write(100, () => admin.config.add("shop/id", 1));
    await write(20, (index) => admin.config.put("shop/status", index));
    const page = await site.open("admin", "");
    await see(region(page, "Recent changes"), "shop/pool");

    await write(20, (index) => admin.config.put("shop/status", index));
    await site.put("shop/last", "1");
    await see(region(page, "Recent changes"), "shop/last");
    const shown = async () => (await lines(page)).map((line) => line.split(" ")[0]);
    await expect.poll(shown).toEqual(["shop/last", ...Array(3).fill("shop/status"), "shop/pool"]);
  });

  test("Activity shows a prefix's policy and an override, each in one line, and counters on request", async () => {
    await site.put("prod/hits", "0");
    await site.put("prod/gone", "1");
    unwrap(await admin.config.add("prod/gone", 1));
    await site.remove("prod/gone");
    unwrap(await admin.config.add("prod/hits", 1));
    await site.put("_policies/prod/", '{"approvalRequired":true}');
    const page = await site.openWith(
      await site.api.principal([keys("read", "prod/")]),
      "activity/prod/",
    );
    const past = [
      "Policy of prod/ approvalRequired: unset → true",
      "prod/gone was 2",
      "prod/gone 1",
      "prod/hits 0",
    ];
    await expect.poll(() => lines(page)).toEqual(past);

    unwrap(await admin.config.put("prod/pool", 5, { override: "Outage" }));
    await site.remove("_policies/prod/");
    unwrap(await admin.config.add("prod/hits", 1));
    await site.put("prod/last", "1");
    await expect
      .poll(() => lines(page))
      .toEqual([
        "prod/last 1",
        "Policy of prod/ approvalRequired: true → unset",
        "prod/pool 5",
        ...past,
      ]);
    await see(page, "emergency override Outage");
    const heights = await page
      .getByRole("article")
      .evaluateAll((all) => all.map((one) => one.clientHeight));
    expect(Math.max(...heights)).toBeLessThan(45);
    await checkLooks(page, "activity-rules");
    // The checkbox shows the URL's filter, which changes only after the click has been handled.
    await page.getByLabel("Show counters").click();
    await see(page, "prod/hits 1 → 2");
    await expect.poll(() => page.getByLabel("Show counters").isChecked()).toBe(true);
  });

  test("a hidden tab closes its watch, and says that it is behind until it has caught up", async () => {
    await site.put("shop/first", "1");
    const page = await site.open("ann", "leases");
    const sockets = [];
    page.on("websocket", (socket) => sockets.push(socket));
    await page.evaluate('location.hash = "config/shop/"');
    await page.getByTestId("key-shop/first").waitFor();
    await site.put("shop/live", "1");
    await page.getByTestId("key-shop/live").waitFor();
    const notice = page.getByText("Catching up");

    for (const key of ["shop/resumed", "shop/compacted"]) {
      await setHidden(page, true);
      await expect.poll(() => sockets.map((socket) => socket.isClosed())).not.toContain(false);
      await site.put(key, "1");
      if (key === "shop/compacted") {
        const { modRevision } = unwrap(await admin.config.put("other", 1));
        unwrap(await admin.cluster.compact(modRevision));
      }
      await notice.waitFor();
      expect(await page.getByTestId(`key-${key}`).count()).toBe(0);
      await setHidden(page, false);
      await notice.waitFor({ state: "detached" });
      expect(await page.getByTestId(`key-${key}`).count(), key).toBe(1);
      expect(await page.getByRole("alert").count()).toBe(0);
    }
  });
});
