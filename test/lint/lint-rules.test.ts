// Plants violations of the import and determinism rules of `make lint` in scratch projects.
import { spawnSync } from "node:child_process";
import { copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { beforeAll, expect, test } from "vitest";

const root = join(import.meta.dirname, "../..");
const imports = "lint/style/noRestrictedImports";
const globals = "lint/style/noRestrictedGlobals";
const properties = "lint/nursery/noJsRestrictedProperties";
const cycles = "lint/suspicious/noImportCycles";

const cases = [
  ["src/core/service", 'import type { B } from "./case-1.ts"; export type A = B[]', cycles],
  ["src/core/service", 'import type { A } from "./case-0.ts"; export type B = { a: A }', cycles],
  ["src/core/base", 'import "../raft/types.ts"', imports],
  ["src/core/raft", 'import "node:fs"', imports],
  ["src/core/raft", 'export type { Command } from "../machine/command.ts"', imports],
  ["src/core/machine", 'import "../settings/options.ts"', imports],
  ["src/core/machine", 'import "../codec/command-codec.ts"', imports],
  [
    "src/core/machine/state",
    'export type { Format9Tables } from "../../codec/format-9.ts"',
    imports,
  ],
  ["src/core/bytes", 'export type { Revision } from "../machine/types.ts"', imports],
  ["src/core/bytes", "Date.now()", globals],
  ["src/core/machine/locks", 'import "../../service/service.ts"', imports],
  ["src/core/machine/locks", 'import "node:crypto"', imports],
  ["src/core/service/writes", 'import "../../storage/errors.ts"', imports],
  ["src/core/replica", 'export type { Store } from "../service/store.ts"', imports],
  ["src/core/replica", 'export type { LeaseId } from "../machine/types.ts"', imports],
  ["src/core/replica/snapshots", 'import "../../codec/command-codec.ts"', imports],
  ["src/core/replica/snapshots", 'import "../../machine/reads/lookups.ts"', imports],
  ["src/core/replica", 'import "../storage/errors.ts"', imports],
  ["src/core/service", 'await import("node:timers/promises")', imports],
  ["src/node/storage/log", 'import "../../service/service.ts"', imports],
  ["src/server", 'import "../tools/cli/main.ts"', imports],
  ["src/tools/cli", 'import "../../../test/kit/stopwatch.ts"', imports],
  ["api/rest", 'import "../../src/core/machine/limits.ts"', imports],
  ["openapi/client", 'import "../../src/core/base/result.ts"', imports],
  ["src/core/raft", "Date.now()", globals],
  ["src/core/raft", "Math.random()", properties],
  ["src/core/raft", "const { random } = Math", properties],
  ["src/core/base", "globalThis.performance.now()", globals],
  ["src/core/machine/leases", "new Date()", globals],
  ["src/core/machine/leases", "crypto.randomUUID()", globals],
  ["src/core/machine", "Promise.resolve()", globals],
  ["src/core/machine", '"a".localeCompare("b")', properties],
  ["src/core/service/reads", "setTimeout(() => {}, 1)", globals],
  ["api/watch", "Date.now()", properties],
  ["openapi/client", "Math.random()", properties],
];
const fileOf = (index) => `${cases[index][0]}/case-${index}.ts`;
let diagnostics = [];

beforeAll(() => {
  const project = mkdtempSync(join(tmpdir(), "keyhold-lint-"));
  copyFileSync(join(root, ".biome.json"), join(project, ".biome.json"));
  for (const [index, [directory, code]] of cases.entries()) {
    mkdirSync(join(project, directory), { recursive: true });
    writeFileSync(join(project, fileOf(index)), `${code};\n`);
  }
  const flags = ["--vcs-enabled=false", "--reporter=json", "--max-diagnostics=none"];
  const { stdout } = spawnSync(join(root, "node_modules/.bin/biome"), ["lint", ...flags], {
    cwd: project,
    encoding: "utf8",
  });
  rmSync(project, { recursive: true });
  diagnostics = JSON.parse(stdout).diagnostics;
});

test.each(cases.map((row, index) => [...row, fileOf(index)]))(
  "%s may not contain %s",
  (_directory, _code, rule, file) => {
    const errors = diagnostics.filter(
      ({ location, severity }) => location.path === file && severity === "error",
    );
    expect(errors.map(({ category }) => category)).toContain(rule);
  },
);

function checkModules(files: Record<string, string>) {
  const project = mkdtempSync(join(tmpdir(), "keyhold-modules-"));
  for (const [file, code] of Object.entries(files)) {
    mkdirSync(dirname(join(project, file)), { recursive: true });
    writeFileSync(join(project, file), code);
  }
  const script = ["test/lint/module-cycles.ts", project];
  const { status, stderr } = spawnSync(process.execPath, script, { cwd: root, encoding: "utf8" });
  rmSync(project, { recursive: true });
  return { status, stderr };
}

const chainOfModules = {
  "api/app.ts": 'import "./ui/main.tsx";',
  "api/ui/main.tsx": 'await import("../../src/one/a.ts");',
  "src/one/a.ts": 'import "./deep/b.ts";',
  "src/one/deep/b.ts": 'export { c } from "../../two/c.ts";',
  "src/two/c.ts": "export const c = 1;",
};

test("modules may import each other in one direction", () => {
  expect(checkModules(chainOfModules).status).toBe(0);
});

test("modules may not form a cycle, even if their files form none", () => {
  const { status, stderr } = checkModules({
    ...chainOfModules,
    "src/two/d.ts": 'import type {\n  App,\n} from "../../api/app.ts";',
  });
  expect(status).toBe(1);
  expect(stderr).toContain("api/app.ts -> api/ui -> src/one -> src/two -> api/app.ts");
  expect(stderr).toContain("src/two/d.ts imports api/app.ts");
});
