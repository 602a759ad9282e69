import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { clusterVersionSupported } from "../../src/machine/versions.ts";
import { sized } from "../kit/size.ts";
import { projectRoot } from "../kit/test-node.ts";

/** The `keyhold` command of each release, within its checkout. */
const commands: Readonly<Record<string, string>> = {
  af68e87: "dist/src/cli/main.js",
  fa7984d: "dist/bin/keyhold.js",
  fbefeb12: "dist/bin/keyhold.js",
  "3398e793": "dist/bin/keyhold.js",
  c00a11f8: "dist/bin/keyhold.js",
  "944fc84b": "dist/bin/keyhold.js",
  a1f7e72d: "dist/bin/keyhold.js",
  "9a94b97e": "dist/bin/keyhold.js",
  c979a487: "dist/bin/keyhold.js",
  "74f939e3": "dist/bin/keyhold.js",
  c6d08827: "dist/bin/keyhold.js",
};

export const releases = Object.keys(commands);

/**
 * The releases whose programs `make test-deploy` runs. The small size has the first and the last,
 * so that CI does not grow with each release.
 */
export const testedReleases = sized(releases.toSpliced(1, releases.length - 2), releases);

/**
 * A built checkout of a release, with its CLI and its SDK. It is built from the Git history on
 * first use and then cached. RELEASES_DIR names another cache, which may already hold built
 * checkouts under the names of their commits.
 */
export function builtRelease(commit: string): { readonly root: string; readonly main: string } {
  const command = commands[commit];
  if (command === undefined)
    throw new Error(
      `"${commit}" is not a release. Use one of: ${Object.keys(commands).join(", ")}`,
    );
  // Not under node_modules: the compiler emits nothing for imported files there.
  const cache = process.env["RELEASES_DIR"] ?? join(projectRoot(), "dist/releases");
  const root = join(cache, commit);
  if (!existsSync(root)) {
    // Several test files may build the same release at once.
    const cwd = `${root}.${process.pid}`;
    rmSync(cwd, { recursive: true, force: true });
    mkdirSync(cwd, { recursive: true });
    execFileSync("git", ["archive", "--output", join(cwd, "source.tar"), commit], {
      cwd: projectRoot(),
    });
    execFileSync("tar", ["-xf", "source.tar"], { cwd });
    execFileSync("make", ["build"], { cwd });
    execFileSync("npm", ["run", "build", "-w", "openapi"], { cwd });
    if (existsSync(root)) rmSync(cwd, { recursive: true });
    else renameSync(cwd, root);
  }
  return { root, main: join(root, command) };
}

/** Whether a release supports this checkout's cluster version, and so must open its data. */
export function hasNewestClusterVersion(commit: string): boolean {
  const file = join(builtRelease(commit).root, "src/machine/versions.ts");
  const declaration = `clusterVersionSupported = ${clusterVersionSupported};`;
  return existsSync(file) && readFileSync(file, "utf8").includes(declaration);
}
