import { expect, test } from "vitest";
import { ok } from "../../../../src/core/base/result.ts";
import { executePrefixDelete } from "../../../../src/core/service/config/prefix-delete.ts";
import { make } from "../machine/machine-fixture.ts";

test("a node forgets the unfinished delete that has been idle longest, and keeps an active one", async () => {
  let revision = 0;
  const service = {
    read: async () => ok(null),
    execute: async () => ok({ revision: ++revision, deleted: 1, more: true }),
  };
  const call = { service, writes: () => ({}), remainingMs: () => 1_000 };
  const lastParts = new Map();
  const deletePart = (prefix: string) =>
    executePrefixDelete(call, make.removeRange(prefix, { inParts: true }), lastParts);

  await deletePart("active/");
  for (let i = 0; i < 1_500; i++) await deletePart(i === 750 ? "active/" : `${i}/`);
  expect(["0/", "active/", "1499/"].filter((prefix) => lastParts.has(prefix))).toEqual([
    "active/",
    "1499/",
  ]);
});
