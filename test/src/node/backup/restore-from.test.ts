import { mkdirSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { ok } from "../../../../src/core/base/result.ts";
import { cannotRestore } from "../../../../src/node/backup/earlier-backups.ts";
import { restoreIfFounder } from "../../../../src/node/backup/restore-from.ts";
import { restoringMark } from "../../../../src/node/bootstrap/restoring-founder.ts";
import { memoryDirectory } from "../../../kit/temporary-directory.ts";

/** Restores as the only founder, up to the first step that the host rejects. */
function restoreWith(dataDir, host) {
  const instanceId = `i${restoringMark}`;
  const established = {
    nodeId: "n1",
    clusterId: "c",
    instanceId,
    first: { n1: instanceId },
    ownership: { release() {} },
  };
  const settings = { dataDir, restoreFrom: "", abandonStore: "lost" };
  return restoreIfFounder(settings, established, { signal: new AbortController().signal, ...host });
}

test("a restore frees the space of an interrupted one before it builds its state", async () => {
  const dataDir = memoryDirectory();
  mkdirSync(join(dataDir, "state-00000001.new"));
  const earlier = { firstState: () => ok({ listings: [] }) };
  const masterKeys = { unlock: () => Promise.reject(new Error("no key")) };
  await expect(restoreWith(dataDir, { earlier, masterKeys })).rejects.toThrow("no key");
  expect(readdirSync(dataDir)).toEqual([]);
});

test("a restore does not wrap an error that already says what to correct", async () => {
  const error = cannotRestore("/b", new Error("no backup"));
  const earlier = {
    firstState() {
      throw error;
    },
  };
  await expect(restoreWith(memoryDirectory(), { earlier })).rejects.toBe(error);
});
