import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { projectRoot } from "../kit/project-root.ts";

/** The one release whose programs must keep working, and whose nodes can run beside this one's. */
export const lastRelease = { version: "2.0.0", commit: "dac53eb9", clusterVersion: 15 };

/**
 * A built checkout of a commit, with its CLI and its SDK. It is built from the Git history on first
 * use and then cached. RELEASES_DIR names another cache, which may already hold built checkouts
 * under the names of their commits.
 */
export function builtRelease(commit = lastRelease.commit): { root: string; main: string } {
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
  return { root, main: join(root, "dist/bin/keyhold.js") };
}

export function releasedSdk() {
  return import(pathToFileURL(join(builtRelease().root, "openapi/dist/client/index.js")).href);
}
