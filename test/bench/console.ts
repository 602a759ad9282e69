// Measures the web console in Chromium: the bytes of a first view, and its speed with a large folder.
import type { Browser, Page } from "playwright-core";
import { createClient, unwrap } from "../../openapi/client/index.ts";
import { TestCluster } from "../cluster/test-cluster.ts";
import { startBrowser } from "../ui/browser.ts";
import { percentile } from "./closed-loop.ts";

const views = ["config", "compare", "review", "rollouts", "activity", "locks", "elections", "leases", "cluster", "admin"];
const writers = 256;
const busyMs = 3_000;

const keyAt = (index: number) => `large/key-${String(index).padStart(7, "0")}`;
const print = (line: string) => process.stdout.write(`${line}\n`);

export async function runConsole({ keys, times }: { readonly keys: number; readonly times: number }): Promise<void> {
  await using cluster = await TestCluster.start({ nodes: 1 });
  const { apiUrl } = await cluster.leader();
  await using browser = await startBrowser();
  await using client = createClient(apiUrl);
  for (const view of views)
    print(`first view, ${view}: ${((await bytesOf(browser, `${apiUrl}/ui#${view}`)) / 1000).toFixed(1)} kB`);

  let written = 0;
  const writeWhile = (goesOn: () => boolean, indexOf: (count: number) => number) =>
    Promise.all(
      Array.from({ length: writers }, async () => {
        while (goesOn()) {
          const index = indexOf(written++);
          unwrap(await client.config.put(keyAt(index), { host: `db-${index}.internal`, pool: 20, written }));
        }
      }),
    );
  await writeWhile(
    () => written < keys,
    (count) => count,
  );

  const results = new Map<string, { readonly ms: number; readonly taskMs: number }[]>();
  for (let run = 0; run < times; run++) {
    await using page = await browser.newPage();
    await page.addInitScript(observeTasks);
    const measure = async (name: string, script: string) => {
      const ms = Number(await page.evaluate(script));
      results.set(name, [...(results.get(name) ?? []), { ms, taskMs: await longestTask(page) }]);
    };
    await page.goto(`${apiUrl}/ui#config/large/`, { waitUntil: "commit" });
    await measure("table, from navigation", untilRow(keyAt(0), "start = 0"));
    await measure("next page", untilRow(keyAt(100), clickNext));
    // Both include the 200 ms for which the search field waits for more input.
    await measure("search, many matches", untilRow(keyAt(1), type("internal")));
    await measure("search, only the last key", untilRow(keyAt(keys - 1), type(`db-${keys - 1}.`)));
  }
  for (const [name, runs] of results) {
    const medianMs = percentile(Float64Array.from(runs, ({ ms }) => ms).sort(), 0.5);
    print(
      `${keys} keys, ${name}: ${medianMs.toFixed(0)} ms, longest task ${taskText(Math.max(...runs.map(({ taskMs }) => taskMs)))}`,
    );
  }

  await using page = await browser.newPage();
  await page.addInitScript(observeTasks);
  await page.goto(`${apiUrl}/ui#config/large/`);
  await page.evaluate(untilRow(keyAt(0), ""));
  await longestTask(page);
  const endMs = performance.now() + busyMs;
  written = 0;
  await writeWhile(
    () => performance.now() < endMs,
    (count) => count % 1_000,
  );
  print(
    `${keys} keys, ${Math.round((1000 * written) / busyMs)} puts/s to the open folder: longest task ${taskText(await longestTask(page))}`,
  );
}

/** The bytes on the wire, with headers, of every file that a view loads into an empty cache. API responses are not counted. */
async function bytesOf(browser: Browser, url: string): Promise<number> {
  await using page = await browser.newPage();
  const sizes: Promise<number>[] = [];
  page.on("requestfinished", (request) => {
    if (!new URL(request.url()).pathname.startsWith("/ui")) return;
    sizes.push(request.sizes().then(({ responseBodySize, responseHeadersSize }) => responseBodySize + responseHeadersSize));
  });
  await page.goto(url);
  await page.locator("main h1").waitFor();
  // Socket.IO is loaded only once a view starts to watch.
  await page.waitForTimeout(1_000);
  return (await Promise.all(sizes)).reduce((sum, size) => sum + size, 0);
}

/** Browsers report only tasks of 50 ms and more. */
const observeTasks = `globalThis.tasks = [];
  new PerformanceObserver((list) => tasks.push(...list.getEntries().map(({ duration }) => duration))).observe({ type: "longtask" })`;

/** The longest main-thread task since the last call. */
async function longestTask(page: Page): Promise<number> {
  return Number(await page.evaluate("new Promise((resolve) => setTimeout(() => resolve(Math.max(0, ...tasks.splice(0))), 300))"));
}

function taskText(ms: number): string {
  return ms === 0 ? "under 50 ms" : `${ms.toFixed(0)} ms`;
}

/** A script that runs `action`, and resolves with the time until the key's row has been painted. */
function untilRow(key: string, action: string): string {
  return `new Promise((resolve) => {
    let start = performance.now();
    ${action};
    const check = () => document.querySelector('[data-testid="key-${key}"]') === null
      ? requestAnimationFrame(check)
      : setTimeout(() => resolve(performance.now() - start));
    requestAnimationFrame(check);
  })`;
}

const clickNext = `document.querySelector(".pager button:last-child").click()`;

function type(text: string): string {
  return `const field = document.getElementById("search"); field.value = ${JSON.stringify(text)}; field.dispatchEvent(new Event("input"))`;
}
