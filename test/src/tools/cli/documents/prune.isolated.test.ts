import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { planFile } from "../../../../../src/tools/cli/documents/planned.ts";
import { writeSteps } from "../../../../../src/tools/cli/documents/write-steps.ts";
import { transactionsOf } from "../../../../../src/tools/shared/changes/transactions.ts";

let printed = "";

beforeEach(() => {
  printed = "";
  const error = vi.spyOn(console, "error").mockImplementation((text) => {
    printed += text;
  });
  return () => error.mockRestore();
});

const ok = (value) => ({ ok: true, value });

/**
 * Creates 100 keys and prunes 100 others, in four transactions. The one that creates `failing` is
 * rejected.
 */
async function replaceKeys(failing) {
  const numbers = Array.from({ length: 100 }, (_, number) => number);
  const steps = [
    ...numbers.map((number) => ({
      key: `new/${number}`,
      after: { value: number },
    })),
    ...numbers.map((number) => ({ key: `old/${number}`, before: { modRevision: 1, value: 0 } })),
  ];
  const deleted = [];
  const transact = async ({ writes }) => {
    await setImmediate();
    if (writes.some(({ key }) => key === failing)) return ok({ succeeded: false, unmet: 0 });
    deleted.push(...writes.filter((write) => write.delete));
    return ok({ succeeded: true, revision: 2 });
  };
  const writer = { client: { config: { transact } }, revisions: new Map() };
  const exit = await writeSteps(writer, transactionsOf(steps)).then(
    () => 0,
    (error) => error.exitCode,
  );
  return { exit, deleted: deleted.length };
}

test.each([
  ["new/0", { exit: 4, deleted: 0 }],
  ["new/99", { exit: 4, deleted: 0 }],
  ["no key", { exit: 0, deleted: 100 }],
])("keys are pruned only once every value is written, when %s fails", async (failing, outcome) => {
  expect(await replaceKeys(failing)).toEqual(outcome);
});

/** Plans an edited export against a store that has app/a and app/b. */
function planExport(body, flags) {
  const directory = mkdtempSync(join(tmpdir(), "keyhold-prune-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const path = join(directory, "app.yaml");
  writeFileSync(
    path,
    `store: s\nrevision: 5\nprefix: app/\nformat: 2\nconfig:\n  app/a: 1\n${body}`,
  );
  const items = ["app/a", "app/b"].map((key) => ({
    key,
    value: 1,
    contentType: "application/json",
    modRevision: 1,
    leaseId: null,
  }));
  const client = {
    cluster: { storeId: async () => ok("s") },
    identity: { whoami: async () => ok({ principal: null, grants: [] }) },
    config: {
      list: async () => ok({ items, cursor: null, revision: 5 }),
      policies: { usage: async () => ok({ sensitivePrefixes: [] }) },
    },
  };
  return planFile(client, path, { prefix: "", ...flags });
}

test.each([
  ["a key that lost its indentation", "app/b: 1\n", "app/b"],
  ["a misspelled section", "others:\n  app/b: {contentType: text/plain, value: x}\n", "others"],
  ["a section that is a list", "other:\n  - app/b: {contentType: text/plain, value: x}\n", "other"],
])("an export with %s is rejected", async (_, body, field) => {
  await expect(planExport(body, {})).rejects.toMatchObject({
    exitCode: 2,
    message: expect.stringContaining(`field ${field},`),
  });
});

test("a key that was removed from an export is pruned", async () => {
  const { plan } = await planExport("other:\n", { prune: true });
  expect(plan.steps).toMatchObject([{ key: "app/b", after: undefined }]);
  expect(printed).toBe("");
});
