import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { sendAs } from "../../../kit/api/guarded-api.ts";
import { hasBrowser } from "./browser.ts";
import { checkLooks, hostile, startConsole, type TestConsole } from "./console.ts";
import { press } from "./keyboard.ts";

describe.skipIf(!hasBrowser)("the console", () => {
  let site: TestConsole;
  const tokens: Record<string, string> = {};
  beforeAll(async () => {
    site = await startConsole();
    const worker = [
      { kind: "lock", verbs: ["read", "acquire"], prefix: "" },
      { kind: "lease", verbs: ["write"], prefix: "" },
      { kind: "config", verbs: ["read", "write"], prefix: "" },
    ];
    for (const name of ["orders", "billing"]) tokens[name] = await site.api.principal(worker, name);
    tokens.admin = site.api.admin;
  });
  afterEach(async () => expect(await site.closePages()).toEqual([]));
  afterAll(() => site?.stop());

  const send = async (principal: string, method: string, path: string, body?: object) => {
    const response = await sendAs(site.api.on, tokens[principal], { method, path, body });
    expect(response.status, JSON.stringify(response.body)).toBeLessThan(300);
    return response.body;
  };
  const ttlMs = 600_000;
  const acquire = (principal: string, name: string, terms: object) =>
    send(principal, "POST", `/v1/locks/-/acquire?holdMs=0&name=${encodeURIComponent(name)}`, {
      ttlMs,
      ...terms,
    });
  const open = (principal: string, hash: string) => site.openWith(tokens[principal], hash);
  const button = (scope, name: string) => scope.getByRole("button", { name, exact: true });
  const link = (scope, name: string) => scope.getByRole("link", { name, exact: true });
  const rowsOf = async (page, name: string) => {
    const rows = await page.getByRole("table", { name, exact: true }).locator("tbody tr").all();
    return Promise.all(rows.map((row) => row.locator("th, td").allTextContents()));
  };
  const expectRows = (page, name: string, rows: unknown[][]) =>
    expect.poll(() => rowsOf(page, name)).toEqual(rows);
  const [time, any] = [expect.stringMatching(/^\d.* s$/), expect.any(String)];

  test("shows a lock's holder, waiters and history, and breaks it by keyboard", async () => {
    const name = `stock/${hostile}?#%`;
    const first = await acquire("orders", name, { owner: hostile });
    const second = await acquire("billing", name, { owner: "second", waitMs: ttlMs });
    const page = await open("admin", "locks?q=stock/");
    await expectRows(page, "Locks", [[name, hostile, "orders", time, time, "1 waiting"]]);
    await checkLooks(page, "locks");
    await press(link(page, name), "Enter");
    await expectRows(page, "Holders", [
      [hostile, "orders", first.leaseId, `${first.fence}`, time, time],
    ]);
    await expectRows(page, "Waiters", [["second", "billing", second.leaseId, "1", time, time]]);

    await press(button(page, "Break"), "Enter");
    await page.getByLabel("Reason, for the audit log").waitFor();
    await page.keyboard.insertText(hostile);
    expect(await button(page, "Break lock").isDisabled()).toBe(true);
    await page.keyboard.press("Tab");
    await page.keyboard.insertText(name);
    await press(page, "Enter");
    await expectRows(page, "Holders", [["second", "billing", second.leaseId, any, time, time]]);
    await expectRows(page, "Recently ended", [
      [hostile, `${first.fence}`, "–", time, any, `Broken: ${hostile}`],
    ]);
    await page.getByRole("region", { name: "Timeline" }).getByText("1 of 2").waitFor();
    // The next grant is a watch item of its own, which is drawn a frame after the break.
    const bars = () =>
      Promise.all(["rect.hold", "rect.wait"].map((bar) => page.locator(bar).count()));
    await expect.poll(bars).toEqual([2, 1]);
    await checkLooks(page, "lock");
  });

  test("does not break the successor of the hold that its dialog shows", async () => {
    const stuck = await acquire("orders", "handed", { owner: "stuck" });
    const page = await open("admin", "locks/handed");
    await button(page, "Break").click();
    await page.getByLabel("To confirm").fill("handed");
    await send("orders", "DELETE", `/v1/leases/${stuck.leaseId}`);
    const next = await acquire("billing", "handed", { owner: "healthy" });
    await page.locator("table").getByText(next.leaseId, { exact: true }).waitFor();

    await button(page, "Break lock").click();
    await page.getByText("Nothing was broken").waitFor();
    await send("billing", "DELETE", `/v1/leases/${next.leaseId}`);
  });

  test("shows every holder of a shared lock, and lets only a caller with the permission request their release", async () => {
    for (const owner of ["orders", "billing"])
      await acquire(owner, "report", { owner: `${owner}-1`, limit: 2 });
    const worker = await open("orders", "locks/report");
    await expectRows(worker, "Holders", [
      ["orders-1", "orders", any, any, time, time, "Break"],
      ["billing-1", "–", any, any, time, time, "Break"],
    ]);
    await worker.getByText("You need break permission on the lock report").waitFor();
    expect([
      await worker.getByRole("button", { name: "Break" }).first().isDisabled(),
      await button(worker, "Request release").isDisabled(),
    ]).toEqual([true, true]);

    const page = await open("admin", "locks/report");
    await button(page, "Request release").click();
    await page.getByLabel("Reason, for the holders").fill(hostile);
    await press(page, "Enter");
    await page.getByText("Requested the release").waitFor();
    const { holders } = await send("admin", "GET", "/v1/locks/report");
    expect(holders.map(({ releaseAsked }) => releaseAsked.reason)).toEqual([hostile, hostile]);
    await worker.getByText("release requested").nth(1).waitFor();

    await checkLooks(page, "lock-shared");
    await button(page, `Break the hold with fence ${holders[1].fence}`).click();
    await page.getByLabel("To confirm").fill("report");
    await button(page, "Break lock").click();
    await page.getByText(`still held with fence ${holders[0].fence}.`).waitFor();
    await expectRows(page, "Holders", [
      [expect.stringContaining("orders-1"), any, any, any, time, time],
    ]);
  });

  test("counts the waiters that the timeline does not draw", async () => {
    await acquire("orders", "crowd", {});
    for (let n = 0; n < 12; n++)
      await acquire("orders", "crowd", { owner: `w${n}`, waitMs: ttlMs });
    const page = await open("admin", "locks/crowd");
    await page.getByText("12 of 13").waitFor();
    await page.getByText("The chart has only the first 10 waiters.").waitFor();
  });

  test("does not call a list empty that the caller may not read, or that it has not read yet", async () => {
    await acquire("orders", "hidden", {});
    const token = await site.api.principal([{ kind: "lock", verbs: ["read"], prefix: "none/" }]);
    const page = await site.openWith(token, "locks");
    await page.getByText("No lock that you may read is held.").waitFor();
    await link(page, "Jobs").click();
    await page.getByText("No jobs that you may read").waitFor();

    const admin = await open("admin", "locks?q=none/");
    await admin.getByText("No held lock has this prefix.").waitFor();
    const reading = admin.waitForRequest(/v1\/locks\?.*prefix=hid/);
    await admin.route(/v1\/locks\?.*prefix=hid/, () => {});
    await admin.getByLabel("Filter by prefix").fill("hid");
    await reading;
    expect(await admin.getByText("No held lock has this prefix.").count()).toBe(0);
  });

  test("finds an owner's lease beyond the rows that a node scans for one page", async () => {
    const grant = (owner: string) => send("billing", "POST", "/v1/leases", { ttlMs, owner });
    for (let round = 0; round < 11; round++)
      await Promise.all(Array.from({ length: 100 }, () => grant("many")));
    const { leaseId } = await grant("last");
    expect((await send("admin", "GET", "/v1/leases?owner=last")).items).toEqual([]);
    const page = await open("admin", "leases?q=last");
    await link(page, leaseId).waitFor();
  });

  test("shows the locks of elections and groups", async () => {
    const leader = await send("billing", "POST", "/v1/elections/team-leader/campaign", {
      ttlMs,
      value: hostile,
    });
    await send("billing", "POST", "/v1/elections/team-leader/campaign?holdMs=0", {
      ttlMs,
      value: "host-b",
    });
    for (const member of [hostile.replace("/", ""), "w2"])
      await send("orders", "POST", "/v1/groups/team/join", { ttlMs, member, value: hostile });
    const page = await open("admin", "locks?q=team-");
    await expectRows(page, "Locks", [["team-leader", hostile, "billing", time, time, "1 waiting"]]);
    await page.evaluate('location.hash = "locks/team-leader"');
    await expectRows(page, "Waiters", [["host-b", "billing", any, "1", time, any]]);
    await send("billing", "POST", "/v1/elections/team-leader/resign", {
      leaseId: leader.leaseId,
      fence: leader.fence,
    });
    await expectRows(page, "Holders", [["host-b", "billing", any, any, time, time]]);
    await expectRows(page, "Recently ended", [[hostile, any, "–", time, any, "Released"]]);

    await page.evaluate('location.hash = "locks?q=team/"');
    await expectRows(page, "Locks", [
      [`team/${hostile.replace("/", "")}`, hostile, "orders", time, time, "none"],
      ["team/w2", hostile, "orders", time, time, "none"],
    ]);
    await page.locator("rect.hold").nth(1).waitFor();
    await checkLooks(page, "group");
  });

  test("revokes a lease only after asking, and only for a caller that may", async () => {
    const { leaseId } = await send("orders", "POST", "/v1/leases", { ttlMs, owner: hostile });
    await send("orders", "PUT", `/v1/config/alive?lease=${leaseId}`, { up: true });
    tokens.auditor = await site.api.principal(
      [{ kind: "lease", verbs: ["read"], prefix: "" }],
      "auditor",
    );
    const auditor = await open("auditor", `leases/${leaseId}`);
    await auditor.getByText("You need manage permission on leases").waitFor();
    expect(await button(auditor, `Revoke ${leaseId}`).isDisabled()).toBe(true);

    const page = await open("orders", "leases");
    await page.getByLabel("Filter by exact owner").fill(hostile);
    const row = page.getByRole("row", { name: "alive" });
    await expect
      .poll(() => row.locator("th, td").allTextContents())
      .toEqual([leaseId, hostile, "orders", "Key alive", time, "Revoke"]);
    await checkLooks(page, "leases");
    await press(button(page, `Revoke ${leaseId}`), "Enter");
    await link(page.getByRole("dialog"), "alive").waitFor();
    await page.keyboard.press("Escape");
    expect(await site.get("alive")).toBe('{"up":true}');

    const preview = Promise.withResolvers<void>();
    await page.route(`**/v1/leases/${leaseId}`, async (route) => {
      await preview.promise;
      await route.continue();
    });
    await press(button(page, `Revoke ${leaseId}`), "Enter");
    const revoke = button(page.getByRole("dialog"), "Revoke");
    expect(await revoke.isDisabled()).toBe(true);
    preview.resolve();
    await press(revoke, "Enter");
    await page.getByText(`Revoked ${leaseId}.`).waitFor();
    expect(await site.get("alive")).toBeUndefined();
    await auditor.getByText("This lease has ended").waitFor();
  });

  test("says that a wait's length is unknown if its start was compacted", async () => {
    await acquire("orders", "old", { owner: "holder" });
    const { ticket } = await acquire("orders", "old", { owner: "waiter", waitMs: ttlMs });
    await send("admin", "POST", "/v1/compact", { revision: ticket });
    await acquire("orders", "old", { owner: "newcomer", waitMs: ttlMs });
    const page = await open("admin", "locks/old");
    await expectRows(page, "Waiters", [
      ["waiter", "orders", any, "1", "unknown", time],
      ["newcomer", "orders", any, "2", time, time],
    ]);
    await page.getByText("Earlier revisions were compacted").waitFor();
    await expect.poll(() => page.locator("rect.hold").count()).toBe(1);
  });

  test("pages through a folder without losing or repeating a row, also while it changes", async () => {
    // The page ends between two keys that UTF-16 and UTF-8 order differently.
    const names = [
      "dir/a",
      "dir/b",
      ...Array.from({ length: 98 }, (_, n) => `k${n + 100}`),
      "\uFF5E",
      "\u{1F600}",
    ];
    await Promise.all(names.map((name) => site.put(`paged/${name}`, "1")));
    const page = await open("admin", "config/paged/");
    const shown = () => page.getByRole("rowheader").allTextContents();
    await expect.poll(shown).toEqual(["dir/", ...names.slice(2, -1)]);
    await site.put("paged/a", "1");
    await expect.poll(shown).toEqual(["dir/", "a", ...names.slice(2, -2)]);
    await press(button(page, "Next page"), "Enter");
    await expect.poll(shown).toEqual(names.slice(-2));
    expect(page.url()).toContain("#config/paged/?after=paged%2Fk197");
    await page.getByLabel("Search names and values").fill("k100");
    await expect.poll(shown).toEqual(["k100"]);
  });

  test("offers new keys and imports only where the caller may write or propose", async () => {
    const grants = [
      { kind: "config", verbs: ["read"], prefix: "" },
      { kind: "config", verbs: ["write"], prefix: "_staged/proposed/" },
    ];
    const page = await site.openWith(await site.api.principal(grants), "config/other/");
    const disabled = () =>
      Promise.all(["New key", "Import", "Export"].map((name) => button(page, name).isDisabled()));
    await page.getByText("You need write permission under other/.").waitFor();
    expect(await disabled()).toEqual([true, true, false]);
    await page.evaluate('location.hash = "config/proposed/"');
    await expect.poll(disabled).toEqual([false, false, false]);
  });

  test("navigates by shortcut, by URL, and by a menu on a narrow screen", async () => {
    const page = await open("admin", "activity");
    const expectView = (title: string) =>
      expect.poll(() => page.locator("nav [aria-current=page]").first().textContent()).toBe(title);
    await expectView("Activity");
    await page.evaluate('location.hash = "admin/roles"');
    await expectView("Administration");
    await page.keyboard.press("1");
    await expectView("Keys");
    // A change of view closes the menu in an effect, which has run once the keys are listed.
    await page
      .getByText(/^[\d,]+ (key|folder)|There are no keys here yet/)
      .first()
      .waitFor();
    await page.setViewportSize({ width: 390, height: 800 });
    expect(await link(page, "Locks").isVisible()).toBe(false);
    await press(button(page, "Menu"), "Enter");
    for (let tabs = 0; tabs < 3; tabs++) await page.keyboard.press("Tab");
    await press(page, "Enter");
    await expectView("Compare");
    await expect.poll(() => page.title()).toBe("Compare · Keyhold");
    expect([
      await link(page, "Locks").isVisible(),
      await page.evaluate("document.activeElement.id"),
    ]).toEqual([false, "main"]);
  });
});
