/**
 * Golden tests. `UPDATE_TRANSCRIPTS=1 npm test -- test/src/core/raft/transcripts.test.ts` rewrites the
 * transcripts. Review that diff line by line, since it explains the change in behavior.
 */
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { expect, test } from "vitest";
import { runTranscript } from "./transcript.ts";

const directory = new URL("./transcripts/", import.meta.url);

for (const name of readdirSync(directory).sort()) {
  test(`the output matches ${name}`, () => {
    const file = new URL(name, directory);
    const expected = readFileSync(file, "utf8");
    const actual = runTranscript(expected);
    if (process.env["UPDATE_TRANSCRIPTS"] === "1") writeFileSync(file, actual);
    else expect(actual).toBe(expected);
  });
}

test("no transcript shows a broken invariant", () => {
  for (const name of readdirSync(directory)) {
    expect
      .soft(readFileSync(new URL(name, directory), "utf8"), name)
      .not.toContain("INVARIANT VIOLATION");
  }
});
