/** What a page has loaded belongs to its caller, and goes with that caller's permissions. */
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { createClient, type KeyholdClient, unwrap } from "../../../../openapi/client/index.ts";
import { hasBrowser } from "./browser.ts";
import { checkLooks, startConsole, type TestConsole } from "./console.ts";
import { press } from "./keyboard.ts";

const button = (scope, name: string) => scope.getByRole("button", { name, exact: true });
const see = (scope, text: string | RegExp) => scope.getByText(text).first().waitFor();
const value = (page) => page.getByRole("textbox", { name: /^Value/ });
const editing = (prefix: string) =>
  ({ kind: "config", verbs: ["read", "write", "delete"], prefix }) as const;

/** Returns a function that tells whether the page has had `text` at any moment since this call. */
async function watchFor(page, text: string) {
  await page.evaluate(`{
    const look = () => { window.wasShown ||= document.body.textContent.includes(${JSON.stringify(text)}); };
    new MutationObserver(look).observe(document.body, { subtree: true, childList: true, characterData: true });
    look();
  }`);
  return () => page.evaluate("window.wasShown");
}

describe.skipIf(!hasBrowser)("the console", () => {
  let site: TestConsole;
  let admin: KeyholdClient;
  beforeAll(async () => {
    site = await startConsole();
    admin = createClient({ endpoints: [site.api.on.url], token: site.api.admin });
    await site.put("_policies/vault/", '{"sensitive":true}');
    await site.put("vault/password", '"old-hunter2"');
    await site.put("vault/password", '"hunter2"');
    await site.put("open/k", "1");
  });
  afterEach(async () => expect(await site.closePages()).toEqual([]));
  afterAll(async () => {
    await admin?.close();
    await site?.stop();
  });

  const openAs = async (name: string, hash: string) =>
    site.openWith(await site.api.principal([editing("vault/"), editing("open/")], name), hash);
  const takeVaultFrom = async (name: string) =>
    unwrap(await admin.identity.putRole(name, [editing("open/")]));

  test("drops a secret and its history when the permission to read it is taken away", async () => {
    const page = await openAs("loser", "config/vault/password");
    await page.getByRole("region", { name: "History" }).waitFor();
    const wasShown = await watchFor(page, "hunter2");
    await takeVaultFrom("loser");
    await see(page, "Cannot read the key:");
    await button(page, "Download").waitFor({ state: "detached" });
    await button(page, "Reveal vault/password").first().waitFor({ state: "detached" });
    expect(await page.getByRole("article", { name: /^Revision/ }).count()).toBe(0);
    expect(await wasShown()).toBe(false);
  });

  test("shows nothing while signed out, or to the next principal", async () => {
    const page = await openAs("revoked", "config/vault/password");
    await button(page, "Reveal vault/password").first().click();
    await see(page, "hunter2");
    unwrap(await admin.identity.revokeToken("revoked"));
    await button(page, "Not now").click();
    await see(page, "Sign in to see this view.");
    await checkLooks(page, "signed-out");
    const wasShown = await watchFor(page, "hunter2");

    await button(page, "Sign in again").click();
    await page.getByLabel("Token").fill(await site.api.principal([editing("open/")], "next"));
    await button(page, "Sign in").click();
    await see(page, "Cannot read the key:");
    expect(await button(page, "Download").count()).toBe(0);
    expect(await wasShown()).toBe(false);
  });

  test("says whose draft the next principal finds", async () => {
    const page = await openAs("drafter", "config/open/k");
    await button(page, "Edit").click();
    await value(page).fill("7");
    await button(page, "Add to draft").click();
    unwrap(await admin.identity.revokeToken("drafter"));
    await page.getByLabel("Token").fill(await site.api.principal([editing("open/")], "heir"));
    await button(page, "Sign in").click();
    await see(page, "The unsaved edits in this tab are those of drafter.");
  });

  test("masks the editor and its conflict, and hides both when access ends", async () => {
    const page = await openAs("editor", "config/vault/password");
    await button(page, "Edit").click();
    await button(page.locator("form.editor"), "Reveal vault/password").waitFor();
    expect(await value(page).count()).toBe(0);
    await checkLooks(page, "masked-editor");
    await press(page, "Enter");
    await value(page).fill("mine");
    await button(page, "Hide vault/password").click();

    const wasShown = await watchFor(page, "hunter2");
    await site.put("vault/password", '"their-hunter2"');
    await button(page, "Save").click();
    await see(page, "Edit conflict");
    await takeVaultFrom("editor");
    await see(page, "You may no longer read this value.");
    expect(await button(page, "Reveal vault/password").count()).toBe(0);
    expect(await wasShown()).toBe(false);
  });

  test("keeps an edit when another permission is taken away", async () => {
    const page = await openAs("narrowed", "config/open/k");
    await button(page, "Edit").click();
    await value(page).fill("2");
    const isNarrowed = async (response) =>
      response.url().endsWith("/identity/self") && (await response.json()).grants.length === 1;
    await takeVaultFrom("narrowed");
    await page.waitForResponse(isNarrowed);
    await button(page, "Save").click();
    await page.getByTestId("value").getByText("2").waitFor();
    expect(await site.get("open/k")).toBe("2");
  });

  test("never shows a secret that arrives together with its policy", async () => {
    const page = await site.open("bob", "config/fresh/");
    await see(page, "There are no keys here yet.");
    const wasShown = await watchFor(page, "hunter2");
    const writes = [
      { key: "_policies/fresh/", value: { sensitive: true } },
      { key: "fresh/password", value: "hunter2" },
    ];
    unwrap(await admin.config.transact({ writes }));
    await button(page, "Reveal fresh/password").waitFor();
    expect(await wasShown()).toBe(false);
  });

  test("asks before a sign-out discards a draft, and stays signed in if told to", async () => {
    const page = await site.open("ann", "config/open/k");
    await button(page, "Edit").click();
    await value(page).fill("3");
    await button(page, "Add to draft").click();
    await button(page, "Sign out").click();
    await button(page, "Keep editing").click();
    expect(await page.evaluate("sessionStorage.getItem('keyhold-token')")).not.toBeNull();

    await button(page, "Sign out").click();
    await button(page, "Discard").click();
    await see(page, "Authentication required");
  });
});
