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
  ["src/service", 'import type { B } from "./case-1.ts"; export type A = B[]', cycles],
  ["src/service", 'import type { A } from "./case-0.ts"; export type B = { a: A }', cycles],
  ["src/base", 'import "../raft/types.ts"', imports],
  ["src/raft", 'import "node:fs"', imports],
  ["src/raft", 'export type { Command } from "../machine/command.ts"', imports],
  ["src/machine", 'import "../settings/options.ts"', imports],
  ["src/machine", 'import "../codec/command-codec.ts"', imports],
  ["src/machine/state", 'export type { Format9Tables } from "../../codec/format-9.ts"', imports],
  ["src/bytes", 'export type { Revision } from "../machine/types.ts"', imports],
  ["src/bytes", "Date.now()", globals],
  ["src/machine/locks", 'import "../../service/service.ts"', imports],
  ["src/machine/locks", 'import "node:crypto"', imports],
  ["src/service/writes", 'import "../../storage/errors.ts"', imports],
  ["src/replica", 'export type { Store } from "../service/store.ts"', imports],
  ["src/replica", 'export type { LeaseId } from "../machine/types.ts"', imports],
  ["src/replica/snapshots", 'import "../../codec/command-codec.ts"', imports],
  ["src/replica/snapshots", 'import "../../machine/reads/lookups.ts"', imports],
  ["src/replica", 'import "../storage/errors.ts"', imports],
  ["src/service", 'await import("node:timers/promises")', imports],
  ["src/storage/log", 'import "../../service/service.ts"', imports],
  ["src/server", 'import "../cli/main.ts"', imports],
  ["src/cli", 'import "../../test/kit/stopwatch.ts"', imports],
  ["api/rest", 'import "../../src/machine/limits.ts"', imports],
  ["openapi/client", 'import "../../src/base/result.ts"', imports],
  ["src/raft", "Date.now()", globals],
  ["src/raft", "Math.random()", properties],
  ["src/raft", "const { random } = Math", properties],
  ["src/base", "globalThis.performance.now()", globals],
  ["src/machine/leases", "new Date()", globals],
  ["src/machine/leases", "crypto.randomUUID()", globals],
  ["src/machine", "Promise.resolve()", globals],
  ["src/machine", '"a".localeCompare("b")', properties],
  ["src/service/reads", "setTimeout(() => {}, 1)", globals],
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
