/** Browser tests of the console on a real cluster: live updates, editing and accessibility. */
import { join } from "node:path";
import type { Browser, Locator, Page } from "playwright-core";
import { afterAll, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { readPages } from "../../../../src/server/read-pages.ts";
import { call } from "../../../cluster/rest.ts";
import { startGuardedApi } from "../../../kit/api/guarded-api.ts";
import { projectRoot } from "../../../kit/project-root.ts";
import { TestCluster } from "../../../kit/test-cluster.ts";
import type { TestNode } from "../../../kit/test-node.ts";
import { findings, hasBrowser, openPage, startBrowser } from "./browser.ts";
import { checkLooks } from "./console.ts";

const views = ["cluster", "config/app/pool", "locks", "leases", "activity", "admin/roles"] as const;

describe.skipIf(!hasBrowser)("the page", () => {
  let cluster: TestCluster;
  let browser: Browser;
  /** The page is served by a node that starts as a follower. */
  let node: TestNode;

  const put = async (key: string, json: unknown) => {
    // The first schema starts a process, which takes seconds on a busy machine.
    const written = await call(node.apiUrl, {
      method: "PUT",
      path: `/v1/config/${key}`,
      json,
      timeoutMs: 10_000,
    });
    expect(written?.status, key).toBeLessThan(300);
  };
  const see = (page: Page | Locator, text: string | RegExp) =>
    page.getByText(text).first().waitFor();

  beforeAll(async () => {
    [cluster, browser] = await Promise.all([TestCluster.start(), startBrowser()]);
    node = await cluster.follower();
    await put("app/pool", { size: 20, idle: 5 });
  });
  // Some tests pause or kill nodes.
  beforeEach(async () => {
    await cluster.startAll();
    await cluster.untilSettled();
  });

  afterAll(async () => {
    await browser?.close();
    await cluster?.[Symbol.asyncDispose]();
  });

  test("shows another client's writes", async () => {
    const { page, problems } = await openPage(browser, `${node.apiUrl}/ui#config/app/pool`);
    await page.getByTestId("value").getByText("20").waitFor();
    await put("app/pool", { size: 21, idle: 5 });
    await page.getByTestId("value").getByText("21").waitFor();
    await put("app/new", true);
    await page.getByRole("link", { name: "app/", exact: true }).click();
    await page.getByTestId("key-app/new").waitFor();
    await put("app/newer", true);
    await page.getByTestId("key-app/newer").waitFor();
    expect(problems).toEqual([]);
    await page.context().close();
  });

  test("opens on the overview, where every request is to review without authentication", async () => {
    await put("_staged/overview/key", 1);
    const { page, problems } = await openPage(browser, `${node.apiUrl}/ui`);
    await page.getByRole("region", { name: "To review" }).getByText("overview/key").waitFor();
    await page.getByTestId("key-app/").waitFor();
    expect(problems).toEqual([]);
    await page.context().close();
  });

  test("saves only over the version that the user saw, and shows both changes on a conflict", async () => {
    await put("app/edited", { size: 20, idle: 5 });
    const { page, problems } = await openPage(browser, `${node.apiUrl}/ui#config/app/edited`);
    await page.getByRole("button", { name: "Edit", exact: true }).click();
    await page.getByLabel("Value (JSON)").fill('{ "size": 50, "idle": 5 }');
    await put("app/edited", { size: 20, idle: 7 });
    await page.getByRole("button", { name: "Save" }).click();
    const conflict = page.getByTestId("conflict");
    await conflict.waitFor();
    expect(await conflict.locator("tbody tr").allInnerTexts()).toEqual([
      ".size\t20\t20\t50",
      ".idle\t5\t7\t5",
    ]);
    expect((await call(node.apiUrl, { path: "/v1/config/app/edited" }))?.body["value"]).toEqual({
      size: 20,
      idle: 7,
    });
    await page.getByRole("button", { name: "Merge my changes" }).click();
    await page.getByRole("button", { name: "Save" }).click();
    await page.getByTestId("value").waitFor();
    expect((await call(node.apiUrl, { path: "/v1/config/app/edited" }))?.body["value"]).toEqual({
      size: 50,
      idle: 7,
    });
    expect(problems).toEqual([]);
    await page.context().close();
  });

  test("explains why a value was rejected, and keeps the user's input", async () => {
    await put("app/strict/pool", { size: 20 });
    await put("_schemas/app/strict/", { properties: { size: { type: "integer" } } });
    const { page, problems } = await openPage(browser, `${node.apiUrl}/ui#config/app/strict/pool`);
    await page.getByRole("button", { name: "Edit", exact: true }).click();
    const value = page.getByLabel("Value (JSON)");
    await value.fill('{ "size": "many" }');
    await page.getByRole("button", { name: "Save" }).click();
    await see(page, 'Nothing was written: "app/strict/pool" at /size must be integer');
    expect(await value.innerText()).toBe('{ "size": "many" }');
    // The browser logs every error response.
    expect(problems.filter((text) => !text.includes("422"))).toEqual([]);
    await page.context().close();
  });

  test("approves a staged change, and promotes a rollout", async () => {
    await put("_staged/app/decided", "proposed");
    const { page, problems } = await openPage(browser, `${node.apiUrl}/ui#config/app/decided`);
    const stored = async () =>
      (await call(node.apiUrl, { path: "/v1/config/app/decided" }))?.body["value"];
    await page.getByRole("button", { name: "Approve" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Approve" }).click();
    await expect.poll(stored).toBe("proposed");
    const json = { value: "rolled out", steps: [{ percent: 5 }] };
    await call(node.apiUrl, { method: "POST", path: "/v1/rollouts/app/decided/start", json });
    await see(page, "New value: 5% of clients");
    expect(await findings(page)).toEqual([]);
    await page.getByRole("button", { name: "Promote" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Promote" }).click();
    await expect.poll(stored).toBe("rolled out");
    expect(problems).toEqual([]);
    await page.context().close();
  });

  test("paginates a key's versions, and rolls back only over the compared version", async () => {
    const path = "/v1/config/app/past";
    const first = await call(node.apiUrl, {
      method: "PUT",
      path,
      json: { size: 0 },
      headers: { "keyhold-comment": "to begin" },
    });
    for (let size = 1; size <= 10; size++) await put("app/past", { size });
    const look = { colorScheme: "dark", width: 390 } as const;
    const { page, problems } = await openPage(browser, `${node.apiUrl}/ui#config/app/past`, look);
    const rows = () => page.getByRole("dialog").locator("del, ins").allTextContents();
    const stored = async () => (await call(node.apiUrl, { path }))?.body;
    await page.getByRole("button", { name: "Older versions" }).click();
    await see(page, "to begin");
    await page
      .getByRole("button", {
        name: `Roll back to this version (revision ${first?.body["modRevision"]})`,
      })
      .click();
    await expect.poll(rows).toEqual(['{ "size": 10 }', '{ "size": 0 }']);
    await put("app/past", { size: 11, idle: 5 });
    await see(page, '"idle"');
    await rollBack(page);
    await see(page, "the key changed after the preview");
    await expect.poll(rows).toEqual(['{ "size": 11, "idle": 5 }', '{ "size": 0 }']);
    expect(await stored()).toMatchObject({ version: 12 });
    expect(await findings(page)).toEqual([]);
    expect(await page.evaluate("document.documentElement.scrollWidth")).toBeLessThanOrEqual(390);
    await rollBack(page);
    await see(page, "Version 13");
    expect(await stored()).toMatchObject({ value: { size: 0 }, comment: "it was better" });
    expect(problems).toEqual([]);
    await page.context().close();
  });

  test("restores a deleted key, and explains why when it cannot", async () => {
    await put("app/gone/pool", "many");
    await call(node.apiUrl, { method: "DELETE", path: "/v1/config/app/gone/pool" });
    await put("_schemas/app/gone/", { type: "integer" });
    const { page, problems } = await openPage(browser, `${node.apiUrl}/ui#config/app/gone/pool`);
    await page.getByRole("button", { name: "Restore this version" }).click();
    await rollBack(page);
    await see(page, /Nothing was written: .* must be integer/);
    expect(await findings(page)).toEqual([]);
    await put("_schemas/app/gone/", { type: "string" });
    await rollBack(page);
    expect(await page.getByTestId("value").innerText()).toBe('"many"');
    expect(problems).toEqual([]);
    await page.context().close();
  });

  test("counts down with the cluster, and shows no principals without authentication", async () => {
    await call(node.apiUrl, {
      method: "POST",
      path: "/v1/locks/job/acquire",
      json: { ttlMs: 50_000, owner: "me" },
    });
    const { page, problems } = await openPage(browser, `${node.apiUrl}/ui#locks`);
    const remaining = page.getByRole("row", { name: "job" }).getByTestId("remaining");
    await remaining.waitFor();
    const leftMs = async () => {
      const held = await call(node.apiUrl, { path: "/v1/locks/job" });
      return (
        ((held?.body["holders"] ?? []) as readonly { readonly remainingMs: number }[])[0]
          ?.remainingMs ?? Number.NaN
      );
    };
    // Query the cluster before and after, so that the test's own delay does not matter.
    const errorMs = async () => {
      const beforeMs = await leftMs();
      const shownMs = 1_000 * Number.parseFloat(await remaining.innerText());
      return Math.max(shownMs - beforeMs, (await leftMs()) - shownMs);
    };
    // A late frame or a slow response puts the countdown off until the next one.
    await expect.poll(errorMs).toBeLessThan(1_500);
    expect(await page.getByRole("columnheader").allInnerTexts()).toEqual([
      "Lock",
      "Holder",
      "Held for",
      "Expires in",
      "Waiters",
    ]);
    expect(problems).toEqual([]);
    await page.context().close();
  });

  test("shows a change of a kind that a newer node added", async () => {
    const { page, problems } = await openPage(browser, `${node.apiUrl}/ui#activity/app/renamed`);
    await page.routeWebSocket(/socket\.io/, (socket) => {
      socket
        .connectToServer()
        .onMessage((message) =>
          socket.send(String(message).replace('"configPut"', '"configRenamed"')),
        );
    });
    await page.reload();
    await see(page, "New ones appear here");
    await put("app/renamed", 1);
    await see(page, /configRenamed.*"key":"app\/renamed"/);
    expect(problems).toEqual([]);
    await page.context().close();
  });

  test("has no axe violations in light or dark, wide or narrow, and neither have the reference pages", async () => {
    await call(node.apiUrl, {
      method: "POST",
      path: "/v1/locks/axe/acquire",
      json: { ttlMs: 600_000, owner: "me" },
    });
    for (const { seen, ...look } of [
      { colorScheme: "light", seen: views },
      { colorScheme: "dark", width: 390, seen: ["cluster", "config/app/pool", "locks"] },
    ] as const) {
      const { page, problems } = await openPage(browser, `${node.apiUrl}/ui`, look);
      for (const view of seen) {
        await page.evaluate(`location.hash = ${JSON.stringify(view)}`);
        // The previous view has commands too.
        await page
          .locator(`#views [aria-current][href="#${view.split("/")[0]}"]`)
          .waitFor({ state: "attached" });
        await page.locator("main .ways").waitFor();
        expect(await findings(page), `${view} ${look.colorScheme}`).toEqual([]);
        // None of the three widths scrolls horizontally.
        for (const width of [390, 820, 1440]) {
          await page.setViewportSize({ width, height: 900 });
          expect(
            await page.evaluate("document.documentElement.scrollWidth"),
            `${view} at ${width}`,
          ).toBeLessThanOrEqual(width);
        }
        await page.setViewportSize({
          width: look.colorScheme === "dark" ? 390 : 1280,
          height: 900,
        });
      }
      await page.route("**/v1/**", (request) => request.abort());
      await see(page, "The node that served this page is unreachable");
      expect(await findings(page), `without its node, ${look.colorScheme}`).toEqual([]);
      expect(problems).toEqual([]);
      await page.context().close();
    }
  });

  test("says that its data may be stale while its node is not current", async () => {
    const { page } = await openPage(browser, `${node.apiUrl}/ui#config/app/`);
    await page.getByTestId("key-app/pool").waitFor();
    await put("app/followed", true);
    await page.getByTestId("key-app/followed").waitFor();
    const warning = page.getByText("The node that served this page is not current");
    const others = cluster.nodes.filter((other) => other !== node);
    for (const other of others) other.pause();
    await warning.waitFor({ timeout: 30_000 }).finally(() => others.map((other) => other.resume()));
    await warning.waitFor({ state: "detached", timeout: 30_000 });
    await page.context().close();
  });

  test("claims no health for the cluster once its own node is dead", async () => {
    const served = await cluster.follower();
    const { page } = await openPage(browser, `${served.apiUrl}/ui#cluster`);
    const headline = page.getByTestId("headline");
    await see(headline, "All 3 voters are available");
    await served.kill();
    await see(headline, "The cluster's state is unknown");
    await see(page, "The members are shown as of");
    expect(await page.getByText("No problems were found").count()).toBe(0);
    await checkLooks(page, "cluster-unknown");
    await cluster.startAll();
    await headline.getByText("All 3 voters are available").waitFor();
    await page.context().close();
  });

  test("shows that the leader was killed, and names the new leader", async () => {
    // The page's node must survive, and `node` may have been elected since the first test.
    const leader = await cluster.leader();
    const survivor = cluster.nodes.find((other) => other !== leader);
    const { page, problems } = await openPage(browser, `${survivor?.apiUrl}/ui#cluster`);
    await see(page, "All 3 voters are available");
    await leader.kill();
    await see(page, "One more failure loses the quorum");
    const row = (id: string) =>
      page.getByRole("row").filter({ has: page.getByRole("rowheader", { name: id }) });
    await row(leader.id).getByText("unreachable").waitFor();
    const next = await cluster.leader(leader);
    await see(page, new RegExp(`${next.id} is the leader\\. ${leader.id} is unreachable`));
    await row(next.id).getByText("leader", { exact: true }).waitFor();
    expect(problems).toEqual([]);
    await page.context().close();
  });
});

test.skipIf(!hasBrowser)(
  "with authentication on, the page prompts for a token and shows only what it permits",
  { timeout: 120_000 },
  async () => {
    const [api, browser] = await Promise.all([
      startGuardedApi({ pages: readPages(join(projectRoot(), "dist/ui")) }),
      startBrowser(),
    ]);
    try {
      const { page, problems } = await openPage(browser, `${api.on.url}/ui#cluster`);
      const signIn = async (token: string) => {
        await page.getByLabel("Token").fill(token);
        await page.getByRole("button", { name: "Sign in" }).click();
      };
      await page.getByText("Authentication required").waitFor();
      expect(await findings(page)).toEqual([]);
      await signIn(`khk_none_${"a".repeat(43)}`);
      await page.getByText("This token is invalid").waitFor();
      await signIn(
        await api.principal([{ kind: "config", verbs: ["read", "write"], prefix: "mine/" }]),
      );
      await page.getByText("You need read permission on the cluster").waitFor();
      await page.getByRole("button", { name: "Sign out" }).click();
      await signIn(`${api.admin}\n`);
      await page.getByText("leader").first().waitFor();
      expect(await page.evaluate("[localStorage.length, document.cookie]")).toEqual([0, ""]);
      expect(problems).toEqual([]);
    } finally {
      await browser.close();
      await api.on.stop();
    }
  },
);

/** Confirms the rollback that is previewed. */
async function rollBack(page: Page): Promise<void> {
  await page.getByRole("dialog").getByLabel("Comment").fill("it was better");
  await page
    .getByRole("dialog")
    .getByRole("button", { name: /Roll back|Restore/ })
    .click();
}
