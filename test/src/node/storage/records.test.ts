import { deepStrictEqual } from "node:assert";
import { expect, test } from "vitest";
import { decodeChecked, RecordEncoder } from "../../../../src/node/storage/records.ts";
import { decodeRow, encodeRow } from "../../../../src/node/storage/rows.ts";

test.each(["summary", "shares"])(
  "a %s row does not depend on msgpackr, which may drop a key's leading U+FEFF",
  (table) => {
    const summary = { marks: [[`\ufeff${"a".repeat(80)}`, false, 1, 1]] };
    const encoded = Buffer.from(encodeRow(table, summary));
    expect(JSON.parse(encoded.toString())).toEqual([summary]);
    expect(decodeRow(table, encoded)).toEqual(summary);
  },
);

test.each([
  { body: [], why: "only 4 bytes" },
  { body: [0x5b], why: "not a record" },
])("the record $body is corrupt although its checksum is right", ({ body, why }) => {
  const bytes = new RecordEncoder().wrap(Uint8Array.from(body), "locks", "k");
  expect(() => decodeChecked(bytes, "locks", "k")).toThrow(
    `corrupt record in locks at "k": ${why}`,
  );
});

test("packed rows of any length come back, and keep nothing of the memory that they were read from", () => {
  for (let length = 0; length < 2000; length++) {
    const record = new Uint8Array(length).fill(7);
    const body = encodeRow("versions", record);
    const decoded = decodeRow("versions", body);
    body.fill(0);
    deepStrictEqual(decoded, record);
  }
});
