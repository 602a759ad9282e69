// Plants violations of Biome's rules for determinism and cycles in a scratch project.
import { spawnSync } from "node:child_process";
import { copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeAll, expect, test } from "vitest";

const root = join(import.meta.dirname, "../..");
const globals = "lint/style/noRestrictedGlobals";
const properties = "lint/nursery/noJsRestrictedProperties";
const cycles = "lint/suspicious/noImportCycles";

const cases = [
  ["src/core/service", 'import type { B } from "./case-1.ts"; export type A = B[]', cycles],
  ["src/core/service", 'import type { A } from "./case-0.ts"; export type B = { a: A }', cycles],
  ["src/core/bytes", "Date.now()", globals],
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
