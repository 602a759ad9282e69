import { expect, test } from "vitest";
import { decodeRow, encodeRow } from "../../../src/storage/rows.ts";

test("a summary row does not depend on msgpackr, which may drop a key's leading U+FEFF", () => {
  const summary = { marks: [[`\ufeff${"a".repeat(80)}`, false, 1, 1]] };
  const encoded = Buffer.from(encodeRow("summary", summary, 11));
  expect(JSON.parse(encoded.toString())).toEqual([summary]);
  expect(decodeRow("summary", encoded)).toEqual(summary);
});
