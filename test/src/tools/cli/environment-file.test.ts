import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import {
  isEnvironmentFile,
  parseEnvironmentFile,
} from "../../../../src/tools/cli/server/environment-file.ts";

test.each([
  ["A=1\r\n\r\n  B = two words \t\r\nC=", { A: "1", B: "two words", C: "" }],
  ["# A=1\n; B=it's\nC=x#y ;z", { C: "x#y ;z" }],
  ["A=1\nA=2", { A: "2" }],
  ["A=a,\\\nb\nB=\\\\\\x\\ ", { A: "a,b", B: "\\x " }],
  ["A='x\\n\nB=2' \"y\"z'", { A: "x\\n\nB=2yz'" }],
  ['A="\\"\\$\\n\\\n$B"', { A: '"$\\n$B' }],
  ["no assignment\nno name=1\nB=2", { B: "2" }],
])("%j has the variables that systemd reads from it", (text, variables) => {
  expect(parseEnvironmentFile(text)).toEqual(variables);
});

test.each(["\uFEFFKEYHOLD_A=1\r\n", "export KEYHOLD_A='1'\n", '\n  KEYHOLD_A = "1" '])(
  "%j is an environment file with the same variables as a clean one",
  (text) => {
    expect(isEnvironmentFile(text)).toBe(true);
    expect(parseEnvironmentFile(text)).toEqual({ KEYHOLD_A: "1" });
  },
);

test("the unit's example is an environment file, and settings files are not", () => {
  const example = readFileSync(
    new URL("../../../../deploy/systemd/keyhold.env.example", import.meta.url),
    "utf8",
  );
  expect(isEnvironmentFile(example)).toBe(true);
  expect(parseEnvironmentFile(example)).toMatchObject({ KEYHOLD_AUTH: "required" });
  const others = ["# KEYHOLD_NODE_ID=a\nnodeId: a", 'nodeId = "a"', '{ "nodeId": "a" }'];
  expect(others.filter(isEnvironmentFile)).toEqual([]);
});
