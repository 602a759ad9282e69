/**
 * Temporary projects that install Keyhold as a user does, and the checks that every kind of
 * installation must pass.
 */
import { execFile } from "node:child_process";
import {
  cpSync,
  existsSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect } from "vitest";
import { projectRoot } from "../../kit/project-root.ts";
import { endAll, Running, startDev } from "../../src/tools/cli/command.ts";

/** For a test or hook that downloads packages. */
export const installTimeoutMs = 600_000;

const directories: string[] = [];

export function temporaryDirectory(): string {
  const directory = realpathSync(mkdtempSync(join(tmpdir(), "keyhold-install-")));
  directories.push(directory);
  return directory;
}

export function emptyProject(): string {
  const project = temporaryDirectory();
  writeFileSync(join(project, "package.json"), '{ "private": true }');
  return project;
}

export async function cleanUp(): Promise<void> {
  await endAll();
  for (const directory of directories.splice(0))
    rmSync(directory, { recursive: true, force: true });
}

/** Resolves with the standard output. Rejects with everything that the command printed. */
export function run(
  cwd: string,
  [file = "", ...args]: readonly string[],
  env: Record<string, string> = {},
): Promise<string> {
  const options = {
    cwd,
    env: { ...process.env, ...env },
    timeout: installTimeoutMs,
    maxBuffer: 2 ** 26,
  };
  return new Promise((resolve, reject) => {
    execFile(file, args, options, (error, stdout) =>
      error ? reject(new Error(`${error.message}\n${stdout}`)) : resolve(stdout),
    );
  });
}

export function npm(cwd: string, ...args: readonly string[]): Promise<string> {
  return run(cwd, ["npm", ...args, "--no-audit", "--no-fund", "--loglevel=error"]);
}

/** The files that a clone would have if the working tree were committed. */
export async function sourceFiles(): Promise<string[]> {
  const listed = await run(projectRoot(), [
    "git",
    "ls-files",
    "-z",
    "--cached",
    "--others",
    "--exclude-standard",
  ]);
  return listed.split("\0").filter((path) => path !== "" && existsSync(join(projectRoot(), path)));
}

/** A new repository that holds the working tree, so that uncommitted changes are tested too. */
export async function freshClone(): Promise<{ directory: string; url: string }> {
  const directory = temporaryDirectory();
  for (const path of await sourceFiles()) cpSync(join(projectRoot(), path), join(directory, path));
  const settings = [
    "user.name=test",
    "user.email=test@example.com",
    "commit.gpgsign=false",
  ].flatMap((one) => ["-c", one]);
  for (const args of [["init"], ["add", "."], ["commit", "--no-verify", "-m", "test"]]) {
    await run(directory, ["git", ...settings, ...args]);
  }
  return { directory, url: `git+${pathToFileURL(directory)}` };
}

/** Starts three nodes with the installed CLI. `cleanUp` stops them. Resolves with their URLs. */
export async function startCluster(
  cli: string,
  env: Record<string, string> = {},
): Promise<string[]> {
  return (await startDev(3, [], { cwd: temporaryDirectory(), main: cli, env })).urls;
}

/** Puts, gets, watches and locks with the installed CLI, and loads the console. */
export async function expectCliToWork(cli: string, endpoints: readonly string[]): Promise<void> {
  const env = { KEYHOLD_ENDPOINTS: endpoints.join(",") };
  const keyhold = (...args: string[]) => run(tmpdir(), [cli, ...args], env);
  const { version } = JSON.parse(readFileSync(join(projectRoot(), "package.json"), "utf8"));
  expect(await keyhold("--version")).toBe(`${version}\n`);

  await keyhold("put", "cli/theme", "dark");
  const watch = new Running(["watch", "cli/"], { main: cli, env });
  await expect.poll(() => watch.stdout).toContain("dark");
  await keyhold("put", "cli/theme", "light");
  await expect.poll(() => watch.stdout).toContain("light");
  await watch.end();

  expect(await keyhold("lock", "run", "cli/job", "--", cli, "get", "cli/theme")).toBe("light\n");
  for (const page of ["ui", "ui/main.js", "docs", "sdk"])
    expect((await fetch(`${endpoints[0]}/${page}`)).status, page).toBe(200);
}

/** A program that puts, locks and watches with the SDK `name`, and exits by itself. */
export function sdkProgram(name: string, endpoints: readonly string[]): string {
  return `
    import { createClient } from "${name}";
    import { cacheFile } from "${name}/node";
    import { fencedRedis } from "${name}/redis";
    async function main() {
      const client = createClient({ endpoints: ${JSON.stringify(endpoints)} });
      const seen = [typeof cacheFile, typeof fencedRedis];
      seen.push((await client.locks.using("${name}", { ttlMs: 30000 }, (hold) => hold.state)).value);
      for await (const item of client.watch({ prefix: "${name}/" })) {
        if (item.kind === "synced") await client.config.put("${name}/theme", "dark");
        if (item.kind === "events") seen.push(item.events[0].value);
        if (item.kind === "events" || item.kind === "failed") break;
      }
      client.close();
      console.log(seen.join(" "));
    }
    main();`;
}

export const sdkOutput = "function function held dark\n";

/** Runs `sdkProgram` with the SDK that `project` imports as `name`. */
export async function expectSdkToWork(
  project: string,
  name: string,
  endpoints: readonly string[],
): Promise<void> {
  const node = ["node", "--input-type=module", "--eval", sdkProgram(name, endpoints)];
  expect(await run(project, node)).toBe(sdkOutput);
}
