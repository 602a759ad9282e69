/**
 * This file makes one script of the simulator and all that it plays. A process that starts from it begins to play at once,
 * instead of after seconds of loading six hundred files; hunts start hundreds of processes.
 */
import { rmSync } from "node:fs";
import { join, relative } from "node:path";
import { build, type Plugin } from "esbuild";

/** The texts that stand for some source files, by their paths from the top of the project. */
export type Replaced = ReadonlyMap<string, string>;

/** The sources as they are. */
export const noneReplaced: Replaced = new Map();

const root = join(import.meta.dirname, "../..");
/** The scripts that this process made. */
const scripts = new Map<Replaced, Promise<string>>();
// One listener for all of them: a hunt makes dozens.
process.on("exit", () => {
  for (let number = 0; number < scripts.size; number++) rmSync(pathOf(number), { force: true });
});

/** The path of a script that is `test/simulation/main.ts` with `replaced`, as the sources were when this was first called with that map. */
export function simulatorScript(replaced: Replaced): Promise<string> {
  const made = scripts.get(replaced) ?? makeScript(pathOf(scripts.size), replaced);
  scripts.set(replaced, made);
  return made;
}

/** In the folder of the file that it stands for, so that paths relative to that are right. */
const pathOf = (number: number) => join(root, `test/simulation/.simulator-${process.pid}-${number}.mjs`);

async function makeScript(script: string, replaced: Replaced): Promise<string> {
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
    target: "node20",
    packages: "external",
    plugins: [replace],
    logLevel: "silent",
  });
  return script;
}
