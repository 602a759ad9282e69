/** Runs the files in docs/examples against a cluster that is not on the default ports. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { freePorts } from "../kit/ports.ts";
import { until } from "../kit/until.ts";
import { startExampleNode } from "./example-node.ts";
import { toJavaScript } from "./example-runner.ts";
import { readPage } from "./pages.ts";
import { Shell } from "./shell.ts";

test.each([
  ["theme.mts", "holding the lock"],
  ["changes.mjs", "watching"],
  ["report.mts", "report for"],
])("%s takes KEYHOLD_ENDPOINTS", async (file, expected) => {
  const { url } = await startExampleNode();
  const shell = new Shell(url);
  // A developer's own cluster may be on the default ports.
  const [unused] = await freePorts(1);
  const code = readPage(`docs/examples/${file}`).replaceAll(/\b700[1-3]\b/g, `${unused}`);
  writeFileSync(join(shell.directory, "example.mjs"), toJavaScript(code));

  const env = { KEYHOLD_ENDPOINTS: `${url},${url}` };
  const program = shell.start(process.execPath, ["example.mjs"], env);
  await until("it prints", 60_000, () => program.output + program.errors !== "");
  expect(program.output, program.errors).toContain(expected);
});
