import type { Page, Route } from "playwright-core";

/**
 * Holds back the page's writes to `path`, as a slow node would. Each call of `next` waits for one,
 * and returns a function that lets it through.
 */
export async function holdWrites(page: Page, path: RegExp) {
  const held: Route[] = [];
  let wake = () => {};
  await page.route(path, (route) => {
    if (route.request().method() === "GET") return route.continue();
    held.push(route);
    wake();
  });
  return {
    async next() {
      if (held.length === 0)
        await new Promise<void>((resolve) => {
          wake = resolve;
        });
      const route = held.shift() as Route;
      return () => route.continue();
    },
  };
}

/** The node applies the writes to `path` that `act` causes, but the page gives up without an answer. */
export async function loseResponses(page: Page, path: RegExp, act: () => Promise<unknown>) {
  let isLosing = true;
  await page.route(path, async (route) => {
    if (!isLosing || route.request().method() === "GET") return route.continue();
    await route.fetch();
    await route.abort();
  });
  await act();
  await page.getByText("may or may not have been applied").waitFor();
  isLosing = false;
}
