/**
 * Bundles the simulator and the product into one script. A process starts from it at once instead
 * of loading six hundred files for seconds, which matters because mutation tests start hundreds of
 * processes.
 */
import { rmSync } from "node:fs";
import { join, relative } from "node:path";
import { build, type Plugin } from "esbuild";

/** Replacement contents for source files, by path from the project root. */
export type Replaced = ReadonlyMap<string, string>;

/** The unmodified source. */
export const noneReplaced: Replaced = new Map();

const root = join(import.meta.dirname, "../..");
let built = 0;

/** Bundles `test/simulation/main.ts` with `replaced`, and removes the bundle after `use`. */
export async function withSimulatorScript<Result>(
  replaced: Replaced,
  use: (script: string) => Promise<Result>,
): Promise<Result> {
  // The bundle is next to `main.ts`, so that relative paths resolve.
  const script = join(root, `test/simulation/.simulator-${process.pid}-${built++}.mjs`);
  try {
    await makeScript(script, replaced);
    return await use(script);
  } finally {
    rmSync(script, { force: true });
  }
}

async function makeScript(script: string, replaced: Replaced): Promise<void> {
  const replace: Plugin = {
    name: "replace",
    setup: ({ onLoad }) =>
      onLoad({ filter: /\.ts$/ }, ({ path }) => {
        const contents = replaced.get(relative(root, path));
        return contents === undefined ? undefined : { contents, loader: "ts" };
      }),
  };
  await build({
    entryPoints: [join(root, "test/simulation/main.ts")],
    outfile: script,
    bundle: true,
    platform: "node",
    format: "esm",
    target: "node26",
    packages: "external",
    plugins: [replace],
    logLevel: "silent",
  });
}
