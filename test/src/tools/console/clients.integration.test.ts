import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { sendAs } from "../../../kit/api/guarded-api.ts";
import { page as listOf, liveNumbers, rejecting, row } from "../cli/clients/kit.ts";
import { hasBrowser, retype } from "./browser.ts";
import { checkLooks, hostile, startConsole, type TestConsole } from "./console.ts";
import { press } from "./keyboard.ts";

describe.skipIf(!hasBrowser)("clients in the console", () => {
  let site: TestConsole;
  beforeAll(async () => {
    site = await startConsole();
  });
  afterEach(async () => expect(await site.closePages()).toEqual([]));
  afterAll(() => site?.stop());

  const start = (name: string, prefix: string, options = {}) =>
    liveNumbers({ endpoints: [site.api.on.url], token: site.api.admin, name }, prefix, options);
  const button = (scope, name: string) => scope.getByRole("button", { name, exact: true });
  const clientsIn = (scope) => scope.getByTestId("key-clients");
  const see = (scope, text: string) => scope.getByText(text).waitFor();
  const rowsOf = (page) => page.getByRole("table", { name: "Clients" }).locator("tbody tr");
  const save = async (page, value: string) => {
    await button(page, "Edit").click();
    await retype(page.getByRole("textbox", { name: /^Value/ }), value);
    await button(page, "Save").click();
  };

  test("after a save, a key's page names the clients that reject it, and never the previous result", async () => {
    await site.put("shop/size", "30");
    await site.put("shop/other", "1");
    await start(hostile, "shop/");
    await start("lenient", "shop/", { schema: undefined });
    const page = await site.open("ann", "config/shop/size");
    await see(clientsIn(page), "2 clients have received this value.");

    const held = [];
    await page.route("**/v1/clients*", (route) => void held.push(route));
    await save(page, '"two"');
    await see(page.getByTestId("value"), "two");
    expect(await clientsIn(page).textContent()).toBe("Checking the clients ...");
    await page.unroute("**/v1/clients*");
    await Promise.allSettled(held.map((route) => route.continue()));
    await see(clientsIn(page), "1 client has rejected this value.");
    await see(clientsIn(page), `${hostile} keeps its last valid value`);
    await see(clientsIn(page), "1 client has received this value.");
    await checkLooks(page, "key-clients");

    await press(page.getByRole("link", { name: "See the clients" }), "Enter");
    await expect.poll(() => rowsOf(page).count()).toBe(2);
    await see(rowsOf(page).first(), "shop/size: keeps its last valid value");
    expect(await page.getByRole("columnheader", { name: "Principal" }).count()).toBe(0);

    const other = await site.open("reader", "config/shop/other");
    await see(clientsIn(other), "2 clients have received this value.");
  });

  test("a deleted key's page names the clients that reject the deletion", async () => {
    await site.put("pair/need", "1");
    const validate = (value) =>
      "need" in value ? { value } : { issues: [{ message: "required", path: ["need"] }] };
    await start("needy", "pair/", {
      schema: { "~standard": { version: 1, vendor: "test", validate } },
    });
    await site.remove("pair/need");
    const page = await site.open("ann", "config/pair/need");
    await see(clientsIn(page), "1 client has rejected this key's deletion.");
  });

  test("a rollout names the client that rejects it, also in the confirmation of its promotion", async () => {
    await site.put("roll/size", "1");
    await start("canary-1", "roll/", { subject: { id: "c", labels: { ring: "canary" } } });
    await start("stable-1", "roll/");
    const body = { value: "large", steps: [{ percent: 1 }], labels: { ring: "canary" } };
    const path = "/v1/rollouts/roll/size/start";
    await sendAs(site.api.on, site.api.admin, { method: "POST", path, body });
    const page = await site.open("ann", "rollouts/roll/");
    await see(clientsIn(page), "1 client has rejected this step of the rollout.");
    await see(clientsIn(page), "1 client has received this step of the rollout.");
    const all = await site.open("ann", "clients/roll/size");
    await see(all, "2 clients: 1 rejected, 1 current");
    await expect.poll(() => rowsOf(all).count()).toBe(2);
    await checkLooks(page, "rollout-clients");
    await button(page, "Promote").click();
    await see(clientsIn(page.getByRole("dialog")), "canary-1 keeps its last valid value");
    await see(
      clientsIn(page.getByRole("dialog")),
      "1 client has received this step of the rollout. Only",
    );
    await checkLooks(page, "promote-clients");
  });

  test("the list filters by prefix, and the cluster's checks name the rejected key", async () => {
    await site.put("team/size", "1");
    await start(hostile, "team/");
    await start("billing-1", "billing/");
    await site.put("team/size", '"large"');
    const page = await site.open("admin", "clients");
    await see(rowsOf(page).first(), hostile);
    await see(rowsOf(page).first(), "token first");
    await checkLooks(page, "clients");
    await page.getByLabel("Search by name").fill("IMG src");
    await see(page, "1 client: 1 rejected");
    await page.getByLabel("Search by name").fill("");
    await see(rowsOf(page), "billing-1");
    await page.getByLabel("Filter by watched prefix").fill("billing/");
    await see(page, "1 client: 1 current");

    await page.getByRole("link", { name: "Cluster", exact: true }).click();
    const findings = page.getByRole("list", { name: "Findings" });
    await see(findings, `1 client rejects team/size: ${hostile}`);
    await see(findings, "keyhold history team/size --restore");

    await page.getByRole("link", { name: "Overview" }).click();
    const rejected = page.getByRole("region", { name: "Rejected values" });
    await see(rejected, "team/size");
    await see(rejected, `Rejected by 1 client: ${hostile}`);
    await checkLooks(page, "overview-rejected");
  });

  test("a valid key's page does not blame it for a client that could not start", async () => {
    await site.put("pair/good", "1");
    const validate = (value) =>
      typeof value.bad === "number" ? { value } : { issues: [{ message: "no", path: ["bad"] }] };
    await site.put("pair/bad", '"two"');
    await start("late", "pair/", {
      schema: { "~standard": { version: 1, vendor: "test", validate } },
    });
    const page = await site.open("ann", "config/pair/good");
    await see(clientsIn(page), "1 client may lack this value. The cause may be in another key.");
    expect(await clientsIn(page).textContent()).not.toContain("rejected");
    await checkLooks(page, "key-clients-affected");
    await page.getByRole("link", { name: "late" }).click();
    await see(rowsOf(page), "pair/bad: lacks the value, and may have failed to start");
  });

  test("a fleet's list starts with the rejection on the API's last page, and names a silent member", async () => {
    const fleet = Array.from({ length: 60 }, (_, n) => row(`web-${n + 1}`, "current"));
    const missing = [{ node: "n2", reason: "unreachable" }];
    const last = listOf([rejecting("z", "fleet/k"), row("y", "behind"), row("x", "unknown")]);
    await site.put("fleet/k", "1");
    const page = await site.open("reader", "config/fleet/k");
    await see(clientsIn(page), "No client watches this key.");
    await page.route("**/v1/clients*", (route) => {
      const isFirst = !route.request().url().includes("cursor=");
      return route.fulfill({ json: isFirst ? listOf(fleet, { cursor: "c", missing }) : last });
    });
    await see(
      clientsIn(page),
      "60 clients have received this value. 1 client is behind. 1 client does not report. n2 did not respond",
    );

    await page.getByRole("link", { name: "See the clients" }).click();
    await see(page, "63 clients: 1 rejected, 1 behind, 60 current, 1 unknown");
    await see(page, "n2 did not respond");
    const names = async () =>
      (await rowsOf(page).locator("th").allInnerTexts()).map((text) => text.split("\n")[0]);
    expect((await names()).slice(0, 4)).toEqual(["z", "y", "web-1", "web-2"]);
    await checkLooks(page, "fleet-clients");
    await button(page, "Next page").click();
    await expect.poll(async () => (await names())[0]).toBe("web-49");
    expect(await button(page, "Next page").isDisabled()).toBe(true);
  });
});
