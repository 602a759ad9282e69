/**
 * `npm test` is `make test`. With arguments it runs Vitest: on the named files of any suite, or on
 * the quick tests if the arguments name no file and no project.
 */
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";

function make(target) {
  const { error, status } = spawnSync("make", [target], { stdio: "inherit" });
  if (error !== undefined) process.stderr.write(`The tests need make: ${error.message}\n`);
  if (status !== 0) process.exit(status ?? 1);
}

const args = process.argv.slice(2);
if (args.length === 0) make("test");
else {
  if (!["node_modules/vitest", "dist/bin"].every(existsSync)) make("build-programs");
  const { parseCLI } = await import("vitest/node");
  const { filter, options } = parseCLI(["vitest", "run", ...args]);
  const isNamed = filter.length > 0 || options.project !== undefined;
  const projects = isNamed ? [] : ["--project=unit", "--project=isolated"];
  process.argv.splice(2, 0, "run", "--config=test/vitest.config.ts", ...projects);
  await import("../../node_modules/vitest/vitest.mjs");
}
