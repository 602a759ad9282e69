/** PyYAML implements YAML 1.1 twice: in Python, and with libyaml. */
import { execFileSync, spawnSync } from "node:child_process";
import { expect, test } from "vitest";
import { exactJson } from "../../../../../src/core/base/exact-json.ts";
import { parseYaml } from "../../../../../src/node/formats/yaml.ts";
import { exactYaml } from "../../../../../src/tools/shared/documents/exact-yaml.ts";

const python = "/usr/bin/python3";
/** In CI, `.ci/packages` installs it. */
const hasReader =
  process.env["CI"] === "true" || spawnSync(python, ["-c", "import yaml"]).status === 0;

const parts = ["", ..."01_.:-e=<~ \t\n\x7f\x85\u2028\uffff", "no", "2024-01-02", "T1:02:03"];
const texts = parts.flatMap((a) => parts.flatMap((b) => ["", "\n", "."].map((c) => a + b + c)));
texts.push(` ${"word ".repeat(30)}\n`);
const maps = JSON.stringify(texts.map((text) => ({ [text]: text })));
const json = `[1e8,1E+2,-1.5e3,1.5e-3,1e+21,1e-7,1.10,${maps}]`;

test.skipIf(!hasReader).each(["SafeLoader", "CSafeLoader"])(
  "%s reads the stored values",
  (loader) => {
    const script = `import json, sys, yaml; print(json.dumps(yaml.load(sys.stdin.buffer, yaml.${loader})))`;
    const read = execFileSync(python, ["-c", script], { input: exactYaml.fromJson(json) });
    expect(JSON.parse(read)).toEqual(JSON.parse(json));
  },
);

test("Keyhold reads the same text back, with each number's spelling and no warning", () => {
  const [read] = parseYaml(exactYaml.fromJson(json), expect.unreachable);
  expect(exactJson.stringify(read)).toBe(json);
});
