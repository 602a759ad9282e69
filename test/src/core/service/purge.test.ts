import { expect, test } from "vitest";
import { ok } from "../../../../src/core/base/result.ts";
import { purgeVersions } from "../../../../src/core/service/config/purge.ts";

test("a purge continues after a page that has no version of the key", async () => {
  const version = { isStaged: false, endRevision: 2 };
  const pages = [
    { items: [], next: "more" },
    { items: [[{ ...version, modRevision: 1, valueBytes: 1 }]], next: null },
  ];
  const erased = [];
  const service = {
    read: async () => ok(pages.shift()),
    async execute({ versions }) {
      erased.push(...versions);
      return ok({ purged: versions.length });
    },
  };
  const options = () => ({ timeoutMs: 1_000 });
  const call = {
    service,
    reads: options,
    writes: options,
    timeoutMs: 1_000,
    remainingMs: () => 1_000,
  };
  expect(await purgeVersions(call, { key: "k", revisions: null })).toEqual(ok(1));
  expect(erased).toEqual([version]);
});
