import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { nodeVersionError, nodeVersionMin } from "../../../../src/node/system/node-version.ts";
import { projectRoot } from "../../../kit/project-root.ts";

test.each(["20.19.0", "24.22.0", "25.11.0", "26.9.9"])("Node.js %s is too old", (version) => {
  expect(nodeVersionError(version)).toMatch(`Node.js ${version} at ${process.execPath} is too old`);
});

test.each(["26.10.0", "26.100.1", "27.0.0-nightly1"])("Node.js %s is accepted", (version) => {
  expect(nodeVersionError(version)).toBeUndefined();
});

test.each(["package.json", "openapi/package.json"])("%s requires the same version", (file) => {
  const { engines } = JSON.parse(readFileSync(`${projectRoot()}/${file}`, "utf8"));
  expect(engines.node).toBe(`>=${nodeVersionMin}`);
});
