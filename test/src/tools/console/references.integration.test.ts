import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import type { Browser, Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { document } from "../../../../openapi/generated/document.ts";
import { readPages } from "../../../../src/server/read-pages.ts";
import { schemaAnchor } from "../../../../src/tools/console/references/viewer-spec.ts";
import { type GuardedApi, startGuardedApi } from "../../../kit/api/guarded-api.ts";
import { projectRoot } from "../../../kit/project-root.ts";
import { findings, hasBrowser, openPage, startBrowser, type Watched } from "./browser.ts";

const pages = readPages(join(projectRoot(), "dist/ui"));

test("every link in the SDK's pages has a target, also under a path prefix", () => {
  const schemas = new Set(
    Object.keys(document.components.schemas).map((name) => `#${schemaAnchor(name)}`),
  );
  const links = [...pages]
    .filter(([path]) => path.startsWith("/sdk/") && path.endsWith(".html"))
    .flatMap(([path, { gzipped }]) =>
      [...String(gunzipSync(gzipped)).matchAll(/ (?:href|src)="([^"]+)"/g)].map(
        ([, to]) => new URL(to, `http://node/prefix${path}`),
      ),
    )
    .filter(({ host }) => host === "node");
  expect(links.filter(({ hash }) => schemas.has(hash)).length).toBeGreaterThan(10);
  const broken = links.filter(({ pathname, hash }) => {
    if (!pathname.startsWith("/prefix/") || !pages.has(pathname.slice("/prefix".length)))
      return true;
    return pathname === "/prefix/docs" && hash !== "" && !schemas.has(hash);
  });
  expect(broken.map(String)).toEqual([]);
});

test.each(["modules/_keyhold_client", "types/_keyhold_client.ConfigClient"])(
  "the SDK's page %s lists the core first",
  (name) => {
    const html = String(gunzipSync(pages.get(`/sdk/${name}.html`).gzipped));
    const tiers = html.match(/(Core|Optional)(?=<\/summary>)/g);
    expect(tiers).toEqual(["Core", "Optional"]);
  },
);

describe.skipIf(!hasBrowser)("in a browser", () => {
  let api: GuardedApi;
  let browser: Browser;
  let watched: Watched;

  const open = async (path: string): Promise<Page> => {
    watched = await openPage(browser, api.on.url + path);
    return watched.page;
  };
  const tryIt = async (page: Page) => {
    const [response] = await Promise.all([
      page.waitForResponse(/\/v1\/config\//),
      page.getByRole("button", { name: "TRY" }).click(),
    ]);
    return response.status();
  };

  beforeAll(async () => {
    [api, browser] = await Promise.all([startGuardedApi({ pages }), startBrowser()]);
  });
  afterEach(async () => {
    await watched.page.context().close();
    expect(watched.problems).toEqual([]);
  });
  afterAll(async () => {
    await browser?.close();
    await api?.on.stop();
  });

  test("the viewer finds an operation, and tries it with the token that the user enters", async () => {
    const hostile = "<img src=x onerror=alert(1)>";
    const headers = { authorization: `Bearer ${api.admin}`, "content-type": "text/html" };
    await fetch(`${api.on.url}/v1/config/app/banner`, { method: "PUT", headers, body: hostile });
    const page = await open("/docs");
    const read = async () => {
      await page.locator("#link-get-config").press("Enter");
      await page.getByLabel("key (path)").fill("app/banner");
      return tryIt(page);
    };
    await page.getByLabel("Search").fill("getConfig");
    await page.keyboard.press("Enter");
    await expect.poll(() => page.locator("#link-acquire-lock").count()).toBe(0);
    expect(await read()).toBe(401);
    await page.locator("#link-auth").click();
    await page.getByLabel("Token", { exact: true }).fill(api.admin);
    await page.getByRole("button", { name: "SET", exact: true }).click();
    expect(await read()).toBe(200);
    await page.getByText(hostile).first().waitFor();
    expect(await page.locator("img[src=x]").count()).toBe(0);
    expect(watched.problems).toEqual([]);
    // axe copies the shadow tree's style sheet into a style element, which the policy reports.
    watched = { page, problems: [] };
    expect(await findings(page)).toEqual([]);
  });

  test("the viewer uses the console's token, and writes with it", async () => {
    const page = await open("/docs#put-config");
    await page.evaluate(`sessionStorage.setItem("keyhold-token", ${JSON.stringify(api.admin)})`);
    await page.reload();
    await page.getByText("write:config").waitFor();
    await page.getByLabel("key (path)").fill("app/size");
    await page.getByRole("textbox", { name: "Request body" }).fill("20");
    expect(await tryIt(page)).toBe(201);
  });

  test("the viewer links each Socket.IO message to its schema", async () => {
    const page = await open("/docs");
    await page.locator("#nav-bar").getByText("Socket.IO", { exact: true }).click();
    await page.getByRole("main").getByRole("link", { name: "WatchOpen", exact: true }).click();
    await page.locator("#cmp--schemas-watchopen").getByText("targets").first().waitFor();
  });

  test("the viewer renders only the schema that a link or the contents name", async () => {
    const page = await open(`/docs#${schemaAnchor("WatchOpen")}`);
    const shown = () =>
      page.locator("[id^=cmp--]:visible").evaluateAll((all) => all.map(({ id }) => id));
    const field = (schema: string, name: string) =>
      page.locator(`#${schemaAnchor(schema)}`).getByText(name);
    await field("WatchOpen", "targets").first().waitFor();
    await expect.poll(shown).toEqual([schemaAnchor("WatchOpen")]);
    expect(await field("WatchBatch", "events").count()).toBe(0);

    await page.locator(`#link-${schemaAnchor("WatchBatch")}`).click();
    await field("WatchBatch", "events").first().waitFor();
    await expect.poll(shown).toEqual([schemaAnchor("WatchBatch")]);
    expect(await field("WatchOpen", "targets").count()).toBe(0);

    await page.evaluate(`location.hash = "${schemaAnchor("Gone")}"`);
    await expect.poll(shown).toEqual(["cmp--security schemes"]);
  });

  test("the SDK's search leads to a method with its example", async () => {
    const page = await open("/sdk");
    await page.getByRole("button", { name: "Search" }).click();
    // The index is unpacked after it has loaded, and a search before that finds nothing.
    await page.getByText("Preparing search index").waitFor({ state: "detached" });
    await page.locator("#tsd-search-input:focus").waitFor();
    await page.keyboard.type("tryAcquire");
    await page
      .getByRole("option", { name: /LockClient\.tryAcquire/ })
      .first()
      .click();
    await page.locator("pre", { hasText: "client.locks.tryAcquire" }).waitFor();
    expect(await findings(page)).toEqual([]);
  });
});
