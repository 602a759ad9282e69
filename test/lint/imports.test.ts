// Plants violations of the import rules in scratch projects.
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, relative } from "node:path";
import { beforeAll, expect, test } from "vitest";

function check(files: Record<string, string>) {
  const project = mkdtempSync(join(tmpdir(), "keyhold-imports-"));
  for (const [file, code] of Object.entries(files)) {
    mkdirSync(dirname(join(project, file)), { recursive: true });
    writeFileSync(join(project, file), code);
  }
  const script = [join(import.meta.dirname, "imports.ts"), project];
  const { status, stderr } = spawnSync(process.execPath, script, { encoding: "utf8" });
  rmSync(project, { recursive: true });
  return { status, stderr };
}

const forbidden = [
  ["src/core/base", "src/core/raft/types.ts"],
  ["src/core/bytes", "src/core/machine/types.ts"],
  ["src/core/raft", "node:fs"],
  ["src/core/raft/inner", "node:crypto"],
  ["src/tools/shared/doctor", "lmdb"],
  ["src/core/raft", "src/core/machine/command.ts"],
  ["src/core/machine", "src/node/settings/options.ts"],
  ["src/core/machine", "src/core/codec/command-codec.ts"],
  ["src/core/machine/state", "src/core/codec/format-9.ts"],
  ["src/core/machine/locks", "src/core/service/service.ts"],
  ["src/core/machine/locks", "node:crypto"],
  ["src/core/replica", "src/core/service/store.ts"],
  ["src/core/replica", "src/core/machine/types.ts"],
  ["src/core/replica", "src/node/storage/errors.ts"],
  ["src/core/replica/snapshots", "src/core/codec/command-codec.ts"],
  ["src/core/replica/snapshots", "src/core/machine/reads/lookups.ts"],
  ["src/core/flow", "node:net"],
  ["src/core/service", "node:timers/promises"],
  ["src/core/service", "@scope/package"],
  ["src/core/service", "openapi/generated/types.ts"],
  ["src/core/service/writes", "src/node/storage/errors.ts"],
  ["src/core/wire", "api/ports.ts"],
  ["src/node/storage/log", "src/core/service/service.ts"],
  ["src/node/settings", "src/tools/shared/documents/document.ts"],
  ["src/node/formats", "node:fs/promises"],
  ["api/rest", "src/core/machine/limits.ts"],
  ["api/rest", "lmdb"],
  ["src/server", "src/tools/cli/main.ts"],
  ["src/tools/cli", "api/app.ts"],
  ["src/tools/cli", "test/kit/stopwatch.ts"],
  ["src/tools/console", "src/tools/cli/main.ts"],
  ["src/tools/console", "node:fs"],
  ["src/tools/shared/changes", "src/node/storage/errors.ts"],
  ["openapi/client", "src/core/base/result.ts"],
];
const forms = [
  (path) => `import "${path}";`,
  (path) => `export type { A } from "${path}";`,
  (path) => `const view = <p>It's {/\`/.source}</p>;\nawait import("${path}");`,
];
const fileOf = (index, form) => `${forbidden[index][0]}/case-${index}-${form}.tsx`;
let errors = "";

beforeAll(() => {
  const files = forbidden.flatMap(([directory, target], index) => {
    const path = target.endsWith(".ts") ? relative(directory, target) : target;
    return forms.map((write, form) => [fileOf(index, form), write(path)]);
  });
  errors = check(Object.fromEntries(files)).stderr;
});

test.each(forbidden.map((row, index) => [...row, index]))(
  "%s may not import %s",
  (_directory, target, index) => {
    for (const form of forms.keys())
      expect(errors).toContain(`${fileOf(index, form)} imports ${target}. `);
  },
);

test("a tool takes only the declared names from inside the SDK", () => {
  const checkTool = (code) =>
    check({ "src/tools/cli/a.ts": code.replaceAll("SDK", "../../../openapi/client") });
  expect(
    checkTool('import { unwrap } from "SDK/index.ts";\nimport { defined } from "SDK/options.ts";'),
  ).toEqual({ status: 0, stderr: "" });
  const { status, stderr } = checkTool(
    'import {\n  defined,\n  type Other,\n} from "SDK/options.ts";\nawait import("SDK/errors.ts");',
  );
  expect(status).toBe(1);
  expect(stderr.match(/imports \S+ from \S+/g)).toEqual([
    "imports Other from openapi/client/options.ts.",
    "imports * from openapi/client/errors.ts.",
  ]);
});

const chainOfModules = {
  "src/node/one/a.ts": 'import "./deep/b.ts";',
  "src/node/one/deep/b.ts": 'export { c } from "../../two/c.ts";',
  "src/node/two/c.ts": 'await import("../three/d.ts");',
  "src/node/three/d.ts": "export const d = 1;",
};

test("modules may import each other in one direction", () => {
  expect(check(chainOfModules).status).toBe(0);
});

test("modules may not form a cycle, even if their files form none", () => {
  const { status, stderr } = check({
    ...chainOfModules,
    "src/node/three/e.ts": 'import type {\n  A,\n} from "../one/a.ts";',
  });
  expect(status).toBe(1);
  expect(stderr).toContain("src/node/one -> src/node/two -> src/node/three -> src/node/one");
  expect(stderr).toContain("src/node/three/e.ts imports src/node/one/a.ts");
});
