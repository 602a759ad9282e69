/**
 * Measures first impressions: installation size, the startup of a simple subcommand, and the web
 * UI.
 */
import { execFileSync, spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { hasBrowser, startBrowser } from "../api/ui/browser.ts";
import { call } from "../cluster/rest.ts";
import { secondsOfChildren } from "../kit/cpu-time.ts";
import { TestCluster } from "../kit/test-cluster.ts";
import { keyholdMain, projectRoot } from "../kit/test-node.ts";

/** Prints one line per measurement. */
export async function runFootprint({
  times,
  json,
}: {
  readonly times: number;
  readonly json?: boolean;
}): Promise<void> {
  const installed = [installation("keyhold"), installation("@keyhold/client")];
  const cluster = await TestCluster.start();
  try {
    const started = await startOfGet(cluster, times);
    const page = await pageOf(cluster, times);
    if (json === true)
      return void process.stdout.write(
        `${JSON.stringify({ command: "footprint", installed, started, page })}\n`,
      );
    const lines = [
      ...installed.map(
        ({ name, packages, mib }) => `npm install ${name}: ${packages} packages, ${mib} MiB`,
      ),
      `keyhold get: ${started.processorMs} ms more CPU time than node -e 0, ${started.wallMs} ms more by the clock`,
      ...(page.usableMs === null ? [] : [`/ui can be used after ${page.usableMs} ms`]),
    ];
    process.stdout.write(`${lines.join("\n")}\n`);
  } finally {
    await cluster[Symbol.asyncDispose]();
  }
}

/** Packs a package from this checkout and installs it into an empty directory, as a user would. */
function installation(name: "keyhold" | "@keyhold/client") {
  const folder = mkdtempSync(join(tmpdir(), "keyhold-install-"));
  try {
    const which = name === "keyhold" ? [] : ["--workspace", name];
    execFileSync("npm", ["pack", "--loglevel=error", "--pack-destination", folder, ...which], {
      cwd: projectRoot(),
      stdio: "pipe",
    });
    const [file = ""] = readdirSync(folder);
    writeFileSync(join(folder, "package.json"), '{"private":true}');
    execFileSync("npm", ["install", "--no-audit", "--no-fund", "--loglevel=error", `./${file}`], {
      cwd: folder,
      stdio: "pipe",
    });
    const { packages } = JSON.parse(
      readFileSync(join(folder, "node_modules/.package-lock.json"), "utf8"),
    ) as {
      packages: object;
    };
    const [kib = ""] = execFileSync("du", ["-sk", join(folder, "node_modules")], {
      encoding: "utf8",
    }).split("\t");
    return {
      name,
      packages: Object.keys(packages).length,
      mib: Math.round(Number(kib) / 102.4) / 10,
    };
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/**
 * A subcommand's time beyond an empty Node.js process. The runs alternate, to share machine noise.
 */
async function startOfGet(cluster: TestCluster, times: number) {
  const { apiUrl } = await cluster.leader();
  await call(apiUrl, { method: "PUT", path: "/v1/config/k", json: 1 });
  const runs = Array.from({ length: times }, () => {
    const [get, nothing] = [
      [keyholdMain, "get", "k", "--endpoints", apiUrl],
      ["-e", "0"],
    ].map(timesOf);
    return {
      processor: (get?.processor ?? 0) - (nothing?.processor ?? 0),
      wall: (get?.wall ?? 0) - (nothing?.wall ?? 0),
    };
  });
  const processorMs = runs.reduce((sum, { processor }) => sum + processor, 0) / times;
  return {
    processorMs: Math.round(processorMs),
    wallMs: Math.round(median(runs.map(({ wall }) => wall))),
  };
}

function timesOf(args: readonly string[]): { readonly processor: number; readonly wall: number } {
  const [processor, wall] = [secondsOfChildren(), performance.now()];
  const { status, stderr } = spawnSync(process.execPath, args, { encoding: "utf8" });
  if (status !== 0) throw new Error(`node ${args.join(" ")}: ${stderr}`);
  return { processor: 1000 * (secondsOfChildren() - processor), wall: performance.now() - wall };
}

/** The time until the cluster is shown and the page is idle. Null without a browser. */
async function pageOf(cluster: TestCluster, times: number) {
  if (!hasBrowser) return { usableMs: null };
  const browser = await startBrowser();
  try {
    const usable: number[] = [];
    for (let run = 0; run < times; run++) {
      const page = await browser.newPage();
      await page.goto(`${(await cluster.leader()).apiUrl}/ui`, { waitUntil: "commit" });
      usable.push(Number(await page.evaluate(untilUsable)));
      await page.close();
    }
    return { usableMs: Math.round(median(usable)) };
  } finally {
    await browser.close();
  }
}

const untilUsable = `new Promise((resolve) => {
  const look = () => document.querySelector("[data-testid^=node-]") === null
    ? requestAnimationFrame(look)
    : requestIdleCallback(() => resolve(performance.now()));
  look();
})`;

function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)] ?? Number.NaN;
}
