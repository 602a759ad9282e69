/** Times what a person or a starting program waits for, on a small and a large folder of keys. */
import { execFile } from "node:child_process";
import { mkdtempDisposableSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { createClient, unwrap } from "../../openapi/client/index.ts";
import { TestCluster } from "../kit/test-cluster.ts";
import { startBrowser } from "../src/tools/console/browser.ts";
import { buildOf } from "./clients/sides.ts";

type Options = {
  readonly small: number;
  readonly large: number;
  readonly runs: number;
  readonly build: string;
};

export async function runTools({ small, large, runs, build }: Options): Promise<void> {
  const main = join(buildOf(build).root, "dist/bin/keyhold.js");
  using temporary = mkdtempDisposableSync(join(tmpdir(), "keyhold-bench-"));
  const directory = temporary.path;
  await using cluster = await TestCluster.start({ main });
  await using browser = await startBrowser();
  const endpoints = cluster.urls;
  const env = { KEYHOLD_ENDPOINTS: endpoints.join(), XDG_CONFIG_HOME: directory };
  const node = (...args: readonly string[]) =>
    promisify(execFile)(process.execPath, args, { env, maxBuffer: 2 ** 30 });

  await time("node, without a program", runs, () => node("--eval", ""));
  for (const count of [small, large]) {
    const file = join(directory, `${count}.yaml`);
    const entry = (i: number) => `service${i}: {host: db${i}.example.org, port: ${i}, tls: true}\n`;
    writeFileSync(file, Array.from({ length: count }, (_, i) => entry(i)).join(""));
    const prefix = `${count}-0/`;
    const apply = (to: string) => node(main, "apply", file, "--prefix", to);
    const works: Record<string, (run: number) => Promise<unknown>> = {
      "apply, all new": (run) => apply(`${count}-${run}/`),
      "apply, none changed": () => apply(prefix),
      export: () => node(main, "export", prefix),
      get: () => node(main, "get", `${prefix}service0`),
      async "live config"() {
        const client = createClient({ endpoints });
        await unwrap(client.config.live(prefix).ready({ timeoutMs: 60_000 }));
        await client.close();
      },
      async console() {
        await using page = await browser.newPage();
        await page.goto(`${endpoints[0]}/ui#config/${prefix}`);
        await page.getByRole("link", { name: "service0", exact: true }).waitFor();
      },
    };
    for (const [name, work] of Object.entries(works))
      await time(`${name}, ${count} keys`, runs, work);
  }
}

async function time(
  name: string,
  runs: number,
  work: (run: number) => Promise<unknown>,
): Promise<void> {
  const times: number[] = [];
  for (let run = 0; run < runs; run++) {
    const startedMs = performance.now();
    await work(run);
    times.push(Math.round(performance.now() - startedMs));
  }
  times.sort((a, b) => a - b);
  const range = `${times[0]} to ${times.at(-1)}`;
  process.stdout.write(`${name.padEnd(36)} ${times[runs >> 1]} ms (${range})\n`);
}
