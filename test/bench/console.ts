// Measures the web console in Chromium: the bytes of a first view, and its speed with a large
// folder.
import type { Browser, Page, Request } from "playwright-core";
import { createClient, unwrap } from "../../openapi/client/index.ts";
import { startBrowser } from "../api/ui/browser.ts";
import { TestCluster } from "../kit/test-cluster.ts";
import { percentile } from "./closed-loop.ts";

const views = [
  "home",
  "config",
  "config/a-key",
  "compare",
  "review",
  "rollouts",
  "activity",
  "locks",
  "leases",
  "cluster",
  "admin",
];
const writers = 256;
const busyMs = 3_000;

const keyAt = (index: number) => `large/key-${String(index).padStart(7, "0")}`;
const print = (line: string) => process.stdout.write(`${line}\n`);

type Sample = { readonly ms: number; readonly cpuMs: number; readonly taskMs: number };

export async function runConsole({
  keys,
  times,
}: {
  readonly keys: number;
  readonly times: number;
}): Promise<void> {
  await using cluster = await TestCluster.start({ nodes: 1 });
  const { apiUrl } = await cluster.leader();
  await using browser = await startBrowser();
  const client = createClient({ endpoints: [apiUrl], requestTimeoutMs: 60_000 });
  for (const view of views) {
    const { bodies, headers } = await bytesOf(browser, `${apiUrl}/ui#${view}`);
    print(
      `first view, ${view}: ${(bodies / 1000).toFixed(1)} kB, and ${(headers / 1000).toFixed(1)} kB of HTTP headers`,
    );
  }

  /** Cycles through the first `keyCount` keys, and returns the number of puts. */
  const write = async (keyCount: number, isDone: (written: number) => boolean) => {
    let written = 0;
    const writer = async () => {
      while (!isDone(written)) {
        const index = written++ % keyCount;
        unwrap(
          await client.config.put(keyAt(index), {
            host: `db-${index}.internal`,
            pool: 20,
            written,
          }),
        );
      }
    };
    await Promise.all(Array.from({ length: writers }, writer));
    return written;
  };
  await write(keys, (written) => written >= keys);

  const results = new Map<string, Sample[]>();
  const rates: number[] = [];
  for (let run = 0; run < times; run++) {
    await using page = await browser.newPage();
    await page.addInitScript(observeTasks);
    const cpuSinceLast = await cpuMeter(page);
    const measure = async (name: string, work: () => Promise<unknown>) => {
      const ms = Number(await work());
      const sample = { ms, cpuMs: await cpuSinceLast(), taskMs: await longestTask(page) };
      results.set(name, [...(results.get(name) ?? []), sample]);
      await cpuSinceLast();
    };
    const show = (index: number, action: string) => page.evaluate(untilRow(keyAt(index), action));
    await page.goto(`${apiUrl}/ui#config/large/`, { waitUntil: "commit" });
    await measure("table, from navigation", () => show(0, "start = 0"));
    await measure("continuous puts to the first 1,000 keys", async () => {
      const startMs = performance.now();
      const written = await write(1_000, () => performance.now() > startMs + busyMs);
      rates.push((1000 * written) / (performance.now() - startMs));
      return performance.now() - startMs;
    });
    await measure("next page", () => show(100, clickNext));
    // Both include the 200 ms for which the search field waits for more input.
    await measure("search, many matches", () => show(1, type("internal")));
    await measure("search, only the last key", () => show(keys - 1, type(`db-${keys - 1}.`)));
  }
  for (const [name, samples] of results) {
    const [ms, cpuMs, taskMs] = (["ms", "cpuMs", "taskMs"] as const).map((field) =>
      median(samples.map((each) => each[field])),
    );
    print(
      `${keys} keys, ${name}: ${ms} ms, ${cpuMs} ms of main-thread CPU, longest task ${taskMs || "under 50"} ms`,
    );
  }
  print(`The continuous puts ran at ${median(rates)} a second.`);
  client.close();
}

function median(values: readonly number[]): number {
  return Math.round(percentile(Float64Array.from(values).sort(), 0.5));
}

/**
 * Returns a function that reads the CPU time of the page's main thread since its last call, which
 * other load does not inflate.
 */
async function cpuMeter(page: Page): Promise<() => Promise<number>> {
  const session = await page.context().newCDPSession(page);
  await session.send("Performance.enable", { timeDomain: "threadTicks" });
  let totalMs = 0;
  return async () => {
    const { metrics } = await session.send("Performance.getMetrics");
    const beforeMs = totalMs;
    totalMs = 1000 * (metrics.find(({ name }) => name === "TaskDuration")?.value ?? Number.NaN);
    return totalMs - beforeMs;
  };
}

/**
 * The bytes on the wire of every file that a view loads into an empty cache. API responses are not
 * counted.
 */
async function bytesOf(
  browser: Browser,
  url: string,
): Promise<{ readonly bodies: number; readonly headers: number }> {
  await using page = await browser.newPage();
  const pending: ReturnType<Request["sizes"]>[] = [];
  page.on("requestfinished", (request) => {
    if (new URL(request.url()).pathname.startsWith("/ui")) pending.push(request.sizes());
  });
  await page.goto(url);
  await page.locator("main h1").waitFor();
  // Socket.IO is loaded only once a view starts to watch.
  await page.waitForTimeout(1_000);
  const sizes = await Promise.all(pending);
  return {
    bodies: sizes.reduce((sum, { responseBodySize }) => sum + responseBodySize, 0),
    headers: sizes.reduce((sum, { responseHeadersSize }) => sum + responseHeadersSize, 0),
  };
}

/** Browsers report only tasks of 50 ms and more. */
const observeTasks = `globalThis.tasks = [];
  new PerformanceObserver((list) => tasks.push(...list.getEntries().map(({ duration }) => duration))).observe({ type: "longtask" })`;

/** The longest main-thread task since the last call. */
async function longestTask(page: Page): Promise<number> {
  return Number(
    await page.evaluate(
      "new Promise((resolve) => setTimeout(() => resolve(Math.max(0, ...tasks.splice(0))), 300))",
    ),
  );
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
