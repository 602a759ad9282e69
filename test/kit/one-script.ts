/**
 * Bundles a test program into one script, for tests that spawn it. It then starts without stripping
 * the types of each module.
 */
import { rmSync } from "node:fs";
import { basename } from "node:path";
import { buildSync } from "esbuild";
import { projectRoot } from "./project-root.ts";

const scripts = new Map<string, string>();

/** Returns the bundle's path. It is built on the first call and deleted when this process exits. */
export function oneScript(path: string): string {
  const known = scripts.get(path);
  if (known !== undefined) return known;
  // Inside the project, so that packages resolve.
  const script = `${projectRoot()}/dist/scripts/${basename(path, ".ts")}-${process.pid}.mjs`;
  buildSync({
    entryPoints: [path],
    outfile: script,
    bundle: true,
    platform: "node",
    format: "esm",
    target: "node26",
    packages: "external",
    logLevel: "warning",
  });
  process.on("exit", () => rmSync(script, { force: true }));
  scripts.set(path, script);
  return script;
}
