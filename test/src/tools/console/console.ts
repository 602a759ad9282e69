import { join } from "node:path";
import type { Page } from "playwright-core";
import { expect } from "vitest";
import { readPages } from "../../../../src/server/read-pages.ts";
import { startGuardedApi } from "../../../kit/api/guarded-api.ts";
import { projectRoot } from "../../../kit/project-root.ts";
import { findings, openPage, startBrowser, type Watched } from "./browser.ts";

/** Text that is found on a page only if it was rendered as text. */
export const hostile = "<img src=x onerror=alert(1)></pre>&amp;'é";

export type TestConsole = Awaited<ReturnType<typeof startConsole>>;

/**
 * Starts Chromium and an API with authentication. `ann` and `bob` may change every key, and
 * `reader` may only read.
 */
export async function startConsole() {
  const [api, browser] = await Promise.all([
    startGuardedApi({ pages: readPages(join(projectRoot(), "dist/ui")) }),
    startBrowser(),
  ]);
  const editor = [{ kind: "config", verbs: ["read", "write", "delete"], prefix: "" }] as const;
  const tokens = {
    admin: api.admin,
    ann: await api.principal(editor, "ann"),
    bob: await api.principal(editor, "bob"),
    reader: await api.principal([{ kind: "config", verbs: ["read"], prefix: "" }], "reader"),
  };
  const headers = { authorization: `Bearer ${api.admin}` };
  const url = (key: string) => `${api.on.url}/v1/config/-?key=${encodeURIComponent(key)}`;
  const opened: Watched[] = [];
  const openWith = async (token: string, hash: string) => {
    const watched = await openPage(browser, `${api.on.url}/ui#${hash}`);
    opened.push(watched);
    await watched.page.getByLabel("Token").fill(token);
    await Promise.all([watched.page.waitForEvent("load"), watched.page.keyboard.press("Enter")]);
    return watched.page;
  };
  return {
    api,
    async put(key: string, body: string, contentType = "application/json") {
      const send = () =>
        fetch(url(key), {
          method: "PUT",
          headers: { ...headers, "content-type": contentType },
          body,
        });
      let response = await send();
      // The first schema or policy starts a process. On a busy machine the node asks for a retry
      // meanwhile.
      while (response.status === 503 && /^_(schemas|policies)\//.test(key)) response = await send();
      expect(response.ok, await response.text()).toBe(true);
    },
    async remove(key: string) {
      expect((await fetch(url(key), { method: "DELETE", headers })).status).toBe(200);
    },
    /** Returns the stored text, or undefined if the key is not set. */
    async get(key: string) {
      const response = await fetch(`${url(key)}&raw=true`, { headers });
      return response.status === 404 ? undefined : response.text();
    },
    open: (principal: keyof typeof tokens, hash: string) => openWith(tokens[principal], hash),
    openWith,
    /** Returns the pages' errors, CSP violations and requests to other hosts. */
    async closePages() {
      const closed = opened.splice(0);
      for (const { page } of closed) await page.context().close();
      return closed.flatMap(({ problems }) => problems);
    },
    async stop() {
      await browser.close();
      await api.on.stop();
    },
  };
}

/** The dark scheme changes only colors, and these are the rules of axe that depend on them. */
const colorRules = ["color-contrast", "link-in-text-block"];

/**
 * Checks axe and horizontal overflow in light and dark, narrow and wide. Saves screenshots if
 * `SCREENSHOTS_DIR` is set.
 */
export async function checkLooks(page: Page, name: string): Promise<void> {
  const directory = process.env["SCREENSHOTS_DIR"];
  for (const width of [390, 1280]) {
    await page.setViewportSize({ width, height: 900 });
    for (const colorScheme of ["dark", "light"] as const) {
      const look = `${name}-${colorScheme}-${width}`;
      await page.emulateMedia({ colorScheme });
      if (directory !== undefined) await page.screenshot({ path: join(directory, `${look}.png`) });
      const rules = colorScheme === "dark" ? colorRules : undefined;
      expect(await findings(page, rules), look).toEqual([]);
      expect(await page.evaluate("document.documentElement.scrollWidth"), look).toBeLessThanOrEqual(
        width,
      );
    }
  }
}
