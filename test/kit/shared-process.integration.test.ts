import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { projectRoot } from "./project-root.ts";
import { temporaryDirectory } from "./temporary-directory.ts";

/** The body of a test, and why its file must fail. Each would pass without the check. */
const cases = [
  ['await fetch("http://127.0.0.1:9099").catch(() => {})', "opens a socket"],
  ['try { require("node:net").createServer().listen(0).close() } catch {}', "opens a socket"],
  ['require("node:child_process").spawn("true")', "starts a process"],
  ['vi.mock("node:os", () => ({}))', "mocks a module"],
  ['vi.doMock("node:os", () => ({}))', "mocks a module"],
  ["vi.useFakeTimers(); vi.useRealTimers()", "uses fake timers"],
  ['process.env.LEFT = "1"', "changes process.env.LEFT"],
  ['globalThis[Symbol.for("provider")] = {}', "changes the global Symbol(provider)"],
  ['process.on("warning", () => {})', "changes the listeners of warning"],
  ['vi.stubEnv("STUB", "1"); vi.stubGlobal("fetch", null)', undefined],
];

test("a file that shares its process fails if a later file could notice it", () => {
  const root = temporaryDirectory();
  const setupFiles = [join(projectRoot(), "test/kit/shared-process.ts")];
  const config = { test: { globals: true, isolate: false, maxWorkers: 1, setupFiles } };
  writeFileSync(join(root, "vitest.config.mjs"), `export default ${JSON.stringify(config)}`);
  for (const [index, [body]] of cases.entries()) {
    // Vitest allows `vi.mock` only at the top level.
    const [top, inner] = body.startsWith("vi.mock") ? [body, ""] : ["", body];
    const text = `${top}\ntest("case", async () => {\n${inner}\n});`;
    writeFileSync(join(root, `${index}.test.js`), text);
  }

  const vitest = join(projectRoot(), "node_modules/vitest/vitest.mjs");
  const report = join(root, "report.json");
  const args = [vitest, "run", "--reporter=json", `--outputFile=${report}`];
  spawnSync(process.execPath, args, { cwd: root });

  const { testResults } = JSON.parse(readFileSync(report, "utf8"));
  const reasons = cases.map((_, index) => {
    const { message } = testResults.find(({ name }) => name.endsWith(`/${index}.test.js`));
    return /^This file (.*), so it needs its own process/.exec(message)?.[1];
  });
  expect(reasons).toEqual(cases.map(([, reason]) => reason));
});
