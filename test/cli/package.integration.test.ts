/**
 * This file packs both packages as npm would publish them, installs them into an empty folder, and takes a short tour there, in Node.js and in a
 * browser: nothing of the checkout may be missing, and every entry must have its types.
 */
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { freeBasePort, freePorts } from "../cluster/ports.ts";
import { projectRoot } from "../cluster/test-node.ts";
import { until } from "../cluster/until.ts";
import { hasBrowser } from "../ui/browser.ts";
import { endAll, Running } from "./command.ts";
import { toldByVitePage } from "./vite-page.ts";

const installMsMax = 300_000;
let folder = "";

beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), "keyhold-package-"));
});
afterAll(async () => {
  await endAll();
  rmSync(folder, { recursive: true, force: true });
});

type Packed = readonly { readonly filename: string; readonly files: readonly { readonly path: string }[] }[];

/** Packs a package of the checkout into the folder; the file, and what is in it. */
function pack(...which: readonly string[]) {
  const args = ["pack", "--json", "--loglevel=error", "--pack-destination", folder, ...which];
  const printed = execFileSync("npm", args, { cwd: projectRoot(), encoding: "utf8" });
  // What the build prints comes first.
  const [packed] = JSON.parse(printed.slice(printed.search(/^\[/m))) as Packed;
  if (packed === undefined) throw new Error(printed);
  return { file: join(folder, packed.filename), paths: packed.files.map(({ path }) => path) };
}

const typed = `import { createClient, type HoldToken } from "@keyhold/client";
import { cacheFile } from "@keyhold/client/node";
import { fencedRedis } from "@keyhold/client/redis";
import { createTestCluster } from "keyhold/testing";

await using cluster = await createTestCluster();
const client = createClient({ endpoints: cluster.endpoints });
await client.config.put("app/theme", "dark");
const live = client.config.live("app/", { cache: cacheFile("./made/cache.json"), defaults: { theme: "light" } });
const ready = await live.ready();
const token: HoldToken | undefined = undefined;
console.log(ready.ok ? ready.value["theme"] : ready.error.code, typeof fencedRedis, token);
client.close();
`;

test("the packages work in an empty folder: a node, the command, a program with the SDK, and a page", {
  timeout: 2 * installMsMax,
}, async () => {
  const server = pack();
  const client = pack("--workspace", "openapi");
  const lint = join(projectRoot(), "test/cli/lint-package.mjs");
  expect(execFileSync(process.execPath, [lint, server.file, client.file], { encoding: "utf8" })).toBe("");
  const strange = [...server.paths, ...client.paths].filter((path) =>
    /(^|\/)(test|node_modules)\/|\.map$|(?<!\.d)\.ts$/.test(path),
  );
  expect(strange).toEqual([]);

  writeFileSync(join(folder, "package.json"), '{"private":true,"type":"module"}');
  const install = ["install", "--no-audit", "--no-fund", "--prefer-offline", "--loglevel=error", server.file, client.file];
  execFileSync("npm", install, { cwd: folder, stdio: "pipe", timeout: installMsMax });

  writeFileSync(join(folder, "typed.ts"), typed);
  const compiler = join(projectRoot(), "node_modules/typescript-native/bin/tsc");
  const strict = [
    "--strict",
    "--exactOptionalPropertyTypes",
    "--module",
    "nodenext",
    "--target",
    "es2022",
    "--skipLibCheck",
    "false",
  ];
  const types = [
    "--lib",
    "es2023,esnext.disposable",
    "--types",
    "node",
    "--typeRoots",
    join(projectRoot(), "node_modules/@types"),
  ];
  execFileSync(process.execPath, [compiler, "typed.ts", ...strict, ...types], { cwd: folder, encoding: "utf8", stdio: "pipe" });
  expect(execFileSync(process.execPath, ["typed.js"], { cwd: folder, encoding: "utf8" })).toBe("dark function undefined\n");

  const basePort = await freeBasePort(1);
  const [pagePort = 0] = await freePorts(1);
  const npx = execFileSync("which", ["npx"], { encoding: "utf8" }).trim();
  const start = ["--no", "keyhold", "dev", "--one", "--base-port", String(basePort)];
  const hosts = { KEYHOLD_API_HOSTS: `127.0.0.1:${pagePort}` };
  const dev = new Running(start, { cwd: folder, main: npx, env: hosts, isGroup: true });
  await until("the node is ready", 60_000, () => {
    if (dev.hasEnded) throw new Error(dev.stdout + dev.stderr);
    return dev.stdout.includes("Keyhold is ready: 1 node ") ? true : undefined;
  });
  const nodeUrl = `http://127.0.0.1:${basePort + 1}`;
  const env = { ...process.env, KEYHOLD_ENDPOINTS: nodeUrl };
  const program = `import { createClient } from "@keyhold/client";
const client = createClient({ endpoints: [process.env.KEYHOLD_ENDPOINTS] });
const written = await client.config.put("app/theme", "dark");
console.log(written.ok ? "written" : written.error);
client.close();`;
  writeFileSync(join(folder, "program.js"), program);
  expect(execFileSync(process.execPath, ["program.js"], { cwd: folder, env, encoding: "utf8" })).toBe("written\n");
  const main = join(folder, "node_modules/.bin/keyhold");
  expect(execFileSync(main, ["get", "app/theme"], { env, encoding: "utf8" })).toBe("dark\n");
  if (hasBrowser) expect(await toldByVitePage(folder, { port: pagePort, nodeUrl })).toBe("true held dark light");
  const { version } = JSON.parse(readFileSync(join(projectRoot(), "package.json"), "utf8")) as { readonly version: string };
  expect(execFileSync(main, ["--version"], { encoding: "utf8" })).toBe(`${version}\n`);
});
