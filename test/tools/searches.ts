/** Prints the test files that use `sized`, for `make test-searches`. */
import { readFileSync } from "node:fs";
import { sourcesAt } from "./core.ts";

const files = sourcesAt("test").filter((file) =>
  /^import .*\bsized\b.*\/size\.ts";$/m.test(readFileSync(file, "utf8")),
);

// The full size of a helper, or of another suite's test, would never run.
const stray = files.find((file) => !/(?<!\.integration|\.long)\.test\.ts$/.test(file));
if (stray !== undefined)
  throw new Error(`${stray} imports \`sized\`, but only a test file of \`make test\` may.`);

process.stdout.write(`${files.join("\n")}\n`);
