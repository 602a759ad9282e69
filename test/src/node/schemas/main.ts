// Runs the JSON Schema Test Suite (github.com/json-schema-org/JSON-Schema-Test-Suite) through a
// node's checker process. Usage: node test/src/node/schemas/main.ts DIRECTORY, where
// DIRECTORY contains draft2020-12/ and draft7/. Exits with 1 if a value gets the wrong verdict, or
// if fewer than 97% of a draft's cases are right.
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { exactJson } from "../../../../src/core/base/exact-json.ts";
import { SchemaProcess } from "../../../../src/node/schemas/schema-process.ts";

type Group = {
  description: string;
  schema: unknown;
  tests: { description: string; data: unknown; valid: boolean }[];
};

const drafts = {
  "draft2020-12": "https://json-schema.org/draft/2020-12/schema",
  draft7: "http://json-schema.org/draft-07/schema#",
};

const warn = (line: string) => void process.stderr.write(`${line}\n`);

const directory = process.argv[2];
if (directory === undefined) {
  warn("Usage: node test/src/node/schemas/main.ts DIRECTORY");
  process.exit(2);
}

const checker = new SchemaProcess(warn);
for (const [draft, $schema] of Object.entries(drafts)) {
  const counts = {
    right: 0,
    "format enforced": 0,
    "schema rejected": 0,
    "valid rejected": 0,
    "invalid accepted": 0,
  };
  for (const file of readdirSync(join(directory, draft)).filter((name) => name.endsWith(".json"))) {
    for (const group of exactJson.parse(
      readFileSync(join(directory, draft, file), "utf8"),
    ) as Group[]) {
      // The suite's older drafts leave out $schema, which Keyhold would read as 2020-12.
      const schema = exactJson.stringify(
        typeof group.schema === "object" ? { $schema, ...group.schema } : group.schema,
      );
      for (const { description, data, valid } of group.tests) {
        const result = await checker.check(schema, [Buffer.from(exactJson.stringify(data))]);
        const violation = result.ok ? result.value[0] : undefined;
        let outcome: keyof typeof counts = "right";
        if (!result.ok) outcome = "schema rejected";
        else if (!violation && !valid) outcome = "invalid accepted";
        else if (violation && valid)
          outcome = file === "format.json" ? "format enforced" : "valid rejected";
        counts[outcome] += 1;
        if (outcome === "right") continue;
        const reason = JSON.stringify(result.ok ? violation : result.error);
        warn(`${outcome}: ${draft}/${file}: ${group.description}: ${description}: ${reason}`);
      }
    }
  }
  const total = Object.values(counts).reduce((sum, count) => sum + count);
  const listed = Object.entries(counts).map(([outcome, count]) => `${count} ${outcome}`);
  process.stdout.write(`${draft}: ${total} cases, ${listed.join(", ")}\n`);
  const isEnough = counts.right >= 0.97 * (total - counts["format enforced"]);
  if (!isEnough || counts["invalid accepted"] + counts["valid rejected"] > 0) process.exitCode = 1;
}
await checker.close();
