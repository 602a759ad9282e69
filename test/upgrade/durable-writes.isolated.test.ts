import { join } from "node:path";
import { expect, test } from "vitest";
import { toNodeId } from "../../src/core/raft/types.ts";
import { storeIdOf } from "../../src/node/bootstrap/formation.ts";
import { migrateDataDirectory } from "../../src/node/migration/migrate.ts";
import { keyringOf, newKey } from "../../src/node/security/encryption.ts";
import { openDataKeys } from "../../src/node/storage/data-keys.ts";
import { canTrace, replacing, traceFiles } from "../kit/file-calls.ts";
import { memoryDirectory } from "../kit/temporary-directory.ts";
import { optionsFor } from "../src/node/storage/storage-options.ts";
import { unpackFixture } from "./fixture.ts";

test.runIf(canTrace)(
  "each step of a migration is durable before the next one relies on it",
  async () => {
    const parent = memoryDirectory();
    unpackFixture("af68e87-single", parent);
    const root = join(parent, "n1");
    const steps = await traceFiles(root, () =>
      migrateDataDirectory({
        ...optionsFor(root),
        nodeId: toNodeId("n1"),
        stateBytesMax: 64 * 1024 * 1024,
        leasePromiseMs: 0,
        storeIdOf,
        unlock: async (directory) => openDataKeys(directory, keyringOf([newKey()])),
        log: { info() {} },
      }),
    );
    expect(steps.slice(0, 5)).toEqual(["mkdir migration", ...replacing("migration/KEYS")]);
    // An ordinary storage writes the new state in between.
    expect(steps.slice(steps.indexOf("write migration/IDENTITY.new"))).toEqual([
      ...replacing("migration/IDENTITY"),
      "sync .",
      "mkdir state-00000002.new",
      "rename migration/state-00000001/data.mdb state-00000002.new/data.mdb",
      "rename migration/state-00000001/log state-00000002.new/log",
      "sync state-00000002.new/data.mdb",
      "sync state-00000002.new",
      "rename state-00000002.new state-00000002",
      "sync .",
      "rename migration/KEYS KEYS",
      "rename migration/IDENTITY IDENTITY",
      "sync .",
      "remove migration",
      "remove state-00000001",
      "sync .",
      "remove BIRTH",
      "sync .",
    ]);
  },
);
