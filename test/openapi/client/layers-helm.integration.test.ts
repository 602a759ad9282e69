/** Compares the deep merge with that of the real Helm. */
import { execFileSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { parse } from "yaml";
import { Layers } from "../../../openapi/client/live/layers.ts";
import { temporaryDirectory } from "../../kit/temporary-directory.ts";
import { lacks, program } from "../../programs.ts";

function mergedByHelm(base: unknown, override: unknown): unknown {
  const chart = temporaryDirectory();
  mkdirSync(join(chart, "templates"));
  const files = {
    "Chart.yaml": "{apiVersion: v2, name: merge, version: 1.0.0}",
    "templates/values.yaml": "merged: {{ toJson .Values.all }}",
    "values.yaml": JSON.stringify({ all: base }),
    "override.yaml": JSON.stringify({ all: override }),
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(chart, name), text);
  const options = { cwd: chart, encoding: "utf8", stdio: "pipe" } as const;
  return parse(execFileSync(program("helm"), ["template", ".", "-f", "override.yaml"], options))
    .merged;
}

const merged = (base: unknown, override: unknown) =>
  new Layers(["a/", "b/"], "deep")
    .merge(Object.entries({ "a/all": base, "b/all": override }))
    .names.get("all").value;

describe.skipIf(lacks("helm"))("a deep merge", () => {
  test("treats maps, arrays and changes of type as Helm does", async () => {
    const { value } = fc.letrec((tie) => ({
      value: fc.oneof(
        { maxDepth: 3 },
        fc.constantFrom(0, 1, "", "a", false, [], [1], [2, { x: 1 }]),
        { weight: 2, arbitrary: fc.dictionary(fc.constantFrom("x", "y", "a.org/b"), tie("value")) },
      ),
    }));
    const all = await fc.sample(value, { seed: Number(process.env["SEED"] ?? 1), numRuns: 600 });
    const [base, override] = [{ ...all.slice(0, 300) }, { ...all.slice(300) }];
    expect(merged(base, override)).toEqual(mergedByHelm(base, override));
  });

  test("keeps a null, where Helm removes the chart's default", () => {
    const [base, override] = [{ a: 1, b: 1 }, { a: null }];
    expect([merged(base, override), mergedByHelm(base, override)]).toEqual([
      { a: null, b: 1 },
      { b: 1 },
    ]);
  });
});
