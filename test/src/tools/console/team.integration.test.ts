/** Three people use the console of a real cluster, behind nginx under a path prefix. */

import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { Browser, Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { createClient, type KeyholdClient, unwrap } from "../../../../openapi/client/index.ts";
import { hasNginx, startNginx } from "../../../kit/nginx.ts";
import { freePorts } from "../../../kit/ports.ts";
import { TestCluster } from "../../../kit/test-cluster.ts";
import { until } from "../../../kit/until.ts";
import { keyhold } from "../cli/command.ts";
import { hasBrowser, openPage, retype, startBrowser, type Watched } from "./browser.ts";
import { checkLooks } from "./console.ts";

const button = (scope, name: string) => scope.getByRole("button", { name, exact: true });
const see = (scope, text: string | RegExp) => scope.getByText(text).first().waitFor();
const value = (page: Page) => page.getByRole("textbox", { name: /^Value/ });
const visit = (page: Page, hash: string) => page.evaluate(`location.hash = "${hash}"`);

describe.skipIf(!hasBrowser || !hasNginx)("a team behind a proxy", () => {
  let cluster: TestCluster;
  let browser: Browser;
  let proxy: Awaited<ReturnType<typeof startNginx>>;
  let admin: KeyholdClient;
  const opened: Watched[] = [];

  beforeAll(async () => {
    const [port] = await freePorts(1);
    [cluster, browser] = await Promise.all([
      TestCluster.start({
        environment: { KEYHOLD_AUTH: "required", KEYHOLD_ALLOWED_HOSTS: `127.0.0.1:${port}` },
      }),
      startBrowser(),
    ]);
    const token = await until("the first admin exists", 30_000, () => {
      const file = cluster.nodes
        .map(({ dataDir }) => join(dataDir, "admin-token"))
        .find(existsSync);
      return file && readFileSync(file, "utf8").trim();
    });
    admin = createClient({ endpoints: cluster.urls, token, requestTimeoutMs: 60_000 });
    await until("the token is valid", 30_000, async () => (await admin.identity.whoami()).ok);
    const verbs = ["read", "write", "delete"] as const;
    for (const [name, prefix] of [
      ["ann", "prod/web/"],
      ["bob", ""],
    ]) {
      unwrap(await admin.identity.putRole(name, [{ kind: "config", verbs, prefix }]));
      unwrap(await admin.identity.putPrincipal(name, [name]));
    }
    // The first node serves everything, and the second takes over when it is down.
    const pass = `rewrite ^/tools/keyhold(/.*) $1 break; proxy_http_version 1.1;
      proxy_set_header Host $host; proxy_set_header Upgrade $http_upgrade;
      proxy_set_header Connection $http_connection;`;
    proxy = await startNginx(
      `error_log /dev/null;
      location /tools/keyhold/ { ${pass} proxy_pass ${cluster.urls[0]}; error_page 502 = @next; }
      location @next { ${pass} proxy_pass ${cluster.urls[1]}; }`,
      port,
    );
  });
  afterEach(async () => {
    const closed = opened.splice(0);
    for (const { page } of closed) await page.context().close();
    expect(closed.flatMap(({ problems }) => problems)).toEqual([]);
  });
  afterAll(async () => {
    await Promise.all([admin?.close(), browser?.close(), proxy?.[Symbol.asyncDispose]()]);
    await cluster?.[Symbol.asyncDispose]();
  });

  const tokenOf = async (principal: string) =>
    unwrap(await admin.identity.createToken({ principal }));
  const put = async (key: string, content: unknown, contentType = "application/json") =>
    unwrap(await admin.config.put(key, content, { contentType }));
  const stored = async (key: string) => unwrap(await admin.config.getText(key)).text;
  const open = async (principal: string, hash = "") => {
    const { id, token } = await tokenOf(principal);
    const watched = await openPage(browser, `${proxy.url}/tools/keyhold/ui${hash}`);
    const { page } = watched;
    opened.push(watched);
    const denied: string[] = [];
    page.on("response", (response) => response.status() === 403 && denied.push(response.url()));
    await page.getByLabel("Token").fill(token);
    await Promise.all([page.waitForEvent("load"), page.keyboard.press("Enter")]);
    return { page, denied, tokenId: id };
  };

  test("a narrow token opens on its keys, is denied nothing, and can use every link", async () => {
    await put("prod/web/logo", new Uint8Array([0, 255, 1]), "image/png");
    const { page, denied } = await open("ann");
    await page.getByTestId("key-prod/web/logo").click();
    await see(page, "Signed in as ann");
    const [download] = await Promise.all([
      page.waitForEvent("download"),
      button(page, "Download").click(),
    ]);
    expect([download.suggestedFilename(), ...readFileSync(await download.path())]).toEqual([
      "logo",
      0,
      255,
      1,
    ]);
    const navigation = page.getByRole("navigation", { name: "Views" });
    expect(
      await navigation.getByRole("link", { name: /Cluster|Locks|Leases|Review|Admin/ }).count(),
    ).toBe(0);
    await visit(page, "activity/prod/web/");
    await see(page, "3 B of image/png");
    await visit(page, "cluster");
    await see(page, "You need read permission on the cluster.");
    await visit(page, "config/other/");
    await see(page, "You need read permission under other/.");
    expect(denied).toEqual([]);
    for (const [name, title] of [
      ["API", /API/],
      ["SDK", /SDK|client/i],
    ] as const) {
      await navigation.getByRole("link", { name }).click();
      await expect.poll(() => page.title()).toMatch(title);
      expect(page.url()).toContain("/tools/keyhold/");
      await page.goBack();
    }
  });

  test("a reviewer sees the changed words of YAML, and every invisible character", async () => {
    const routes = (changes: Record<number, string>) =>
      Array.from({ length: 160 }, (_, n) => `route${n}: ${changes[n] ?? "port 1000"}\n`).join("");
    const changes = { 2: "port 2000", 70: "port \u202e0001\u202c", 158: "port 1000\r" };
    await put("prod/routes", routes({}), "application/yaml");
    await put("_staged/prod/routes", routes(changes), "application/yaml");
    const { page } = await open("bob", "#review/prod/");
    await see(page.getByRole("link", { name: "Review" }), "1 waiting");
    await page.locator("ins").first().waitFor();
    expect(await page.locator("ins mark").allTextContents()).toEqual([
      "2000",
      "\u202e0001\u202c",
      "\r",
    ]);
    const labels = page.locator("ins .invisible");
    expect(await labels.evaluateAll((all) => all.map(({ dataset }) => dataset.name))).toEqual([
      "U+202E",
      "U+202C",
      "CR",
    ]);
    // The digits are drawn in the order in which they are stored.
    const lefts = await page
      .locator("ins mark")
      .nth(1)
      .evaluate((mark) => {
        const digits = [...mark.childNodes].find(({ textContent }) => textContent === "0001");
        const range = mark.ownerDocument.createRange();
        return [0, 3].map((at) => {
          range.setStart(digits, at);
          range.setEnd(digits, at + 1);
          return range.getBoundingClientRect().left;
        });
      });
    expect(lefts[0]).toBeLessThan(lefts[1]);
    expect(await page.getByText("route30:").count()).toBe(0);
    await checkLooks(page, "diff");
    await button(page, "Show 61 unchanged lines").click();
    await see(page, "route30:");
  });

  test("typing at the end of a line keeps every line ending", async () => {
    const { page } = await open("ann");
    for (const [name, type, before, after] of [
      ["crlf", "application/yaml", "a: 1\r\nb: 2\r\n", "a: 10\r\nb: 2\r\nc: 3\r\n"],
      ["mixed", "text/plain", "a: 1\r\nb: 2\n", "a: 10\r\nb: 2\nc: 3\n"],
    ]) {
      await put(`prod/web/${name}`, before, type);
      await visit(page, `config/prod/web/${name}`);
      await page.getByRole("heading", { name }).waitFor();
      await button(page, "Edit").click();
      await value(page).press("Control+Home");
      for (const key of ["End", "0", "Control+End"]) await page.keyboard.press(key);
      await page.keyboard.type("c: 3\n");
      await button(page, "Save").click();
      await expect.poll(() => stored(`prod/web/${name}`)).toBe(after);
      await button(page, "Edit").waitFor();
    }
  });

  test("Compare selects every difference, also those that are not shown yet", async () => {
    await Promise.all(Array.from({ length: 130 }, (_, n) => put(`a/k${n}`, { size: n, idle: 5 })));
    await put("b/k0", { size: 7, idle: 5 });
    const { page } = await open("admin", "#compare?source=a/&target=b/");
    await button(page, "Select all but deletions").click();
    await button(page, "Copy 130 selected").waitFor();
    const first = page.getByRole("row").nth(1);
    await expect.poll(() => first.locator("td mark").allTextContents()).toEqual(["7", "0"]);
  });

  test("sensitive values are masked in the console until revealed, and in the CLI's tables", async () => {
    const key = "prod/web/password";
    await put("_policies/prod/", { sensitive: true });
    const { modRevision } = await put(key, "hunter1");
    await put(key, "hunter2");
    await put(`_staged/${key}`, "hunter3");
    await put("test/web/password", "hunter4");
    await put("test/ref", { $ref: `keyhold:${key}` });
    // Ann may not see the policy itself.
    const [ann, bob] = [(await open("ann")).page, (await open("bob")).page];
    for (const [page, hash, name = key] of [
      [ann, "config/prod/web/"],
      [ann, "activity/prod/web/"],
      [ann, "config/prod/web/?q=password"],
      [ann, `config/${key}`],
      [bob, `review/${key}`],
      [bob, "compare?source=prod/web/&target=test/web/", "test/web/password"],
    ] as const) {
      await visit(page, hash);
      await button(page, `Hide ${name}`).first().waitFor({ state: "detached" });
      await button(page, `Reveal ${name}`).first().waitFor();
      expect(await page.content(), hash).not.toContain("hunter");
      if (hash === `config/${key}`) await checkLooks(page, "masked");
      await button(page, `Reveal ${name}`).first().click();
      await see(page, "hunter2");
    }

    const env = {
      KEYHOLD_ENDPOINTS: cluster.urls.join(),
      KEYHOLD_TOKEN: (await tokenOf("bob")).token,
    };
    const output = async (line: string) =>
      (await keyhold(line.split(" "), { env, input: '{"password":"hunter5"}' })).stdout;
    for (const line of [
      "ls prod/web/",
      `history ${key} --diff ${modRevision}`,
      "history prod/web/",
      "ls _staged/",
      "diff - --prefix prod/web/",
      "get test/ref --resolve -o table",
    ]) {
      const shown = await output(line);
      expect([shown.includes("********"), shown.includes("hunter")], line).toEqual([true, false]);
    }
    for (const line of ["ls prod/web/ --reveal", `get ${key}`, "export prod/web/ --reveal"])
      expect(await output(line), line).toContain("hunter2");
    for (const left of ["_policies/prod/", `_staged/${key}`])
      unwrap(await admin.config.delete(left));
  });

  test("an edit survives a revoked token and the death of the page's node", async () => {
    await put("prod/web/pool", { size: 1 });
    const { page, tokenId } = await open("ann", "#config/prod/web/pool");
    await button(page, "Edit").click();
    await retype(value(page), '{"size":2}');
    unwrap(await admin.identity.revokeToken(tokenId));
    const dialog = page.getByRole("dialog", { name: "Sign in again" });
    const signIn = async (token: string) => {
      await dialog.getByLabel("Token").fill(token);
      await button(dialog, "Sign in").click();
    };
    await signIn(`khk_none_${"a".repeat(43)}`);
    await see(dialog, "This token is invalid");
    await checkLooks(page, "sign-in-again");
    await signIn((await tokenOf("ann")).token);
    await dialog.waitFor({ state: "detached" });

    await cluster.nodes[0].kill();
    await put("prod/web/elected", true);
    await button(page, "Save").click();
    await see(page, /^Saved\.$/);
    expect(await stored("prod/web/pool")).toBe('{"size":2}');
  });
});
