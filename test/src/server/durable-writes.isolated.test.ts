import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { ok } from "../../../src/core/base/result.ts";
import { writeIdentity } from "../../../src/node/storage/identity-file.ts";
import { createFirstAdmin } from "../../../src/server/first-admin.ts";
import { createSecretFile } from "../../../src/server/local-secret.ts";
import { approveToken, proposeApproval } from "../../../src/server/recovery.ts";
import { canTrace, replacing, traceFiles } from "../../kit/file-calls.ts";
import { memoryDirectory } from "../../kit/temporary-directory.ts";
import { member } from "../node/storage/fixtures.ts";

describe.runIf(canTrace)("a secret is durable before anything relies on it", () => {
  const node = { nodeId: "a", signal: new AbortController().signal };

  test("the first token is synced before it is proposed, and its name before it is announced", async () => {
    const dataDir = memoryDirectory();
    const steps = await traceFiles(dataDir, (note) => {
      const service = {
        read: async () => ok(null),
        execute: async () => ok(note("propose")),
        identify: async () => ok({}),
      };
      return createFirstAdmin({
        ...node,
        dataDir,
        service,
        logger: { info: () => note("announce") },
      });
    });
    expect(steps).toEqual([
      "write admin-token.proposed",
      "sync admin-token.proposed",
      "sync .",
      "propose",
      "rename admin-token.proposed admin-token",
      "sync .",
      "announce",
    ]);
  });

  test("a recovered token is synced before its approvals, and each of those stays until it is committed", async () => {
    const root = memoryDirectory();
    const directories = ["a", "b", "c"].map((name) => join(root, name));
    for (const directory of directories) {
      mkdirSync(join(directory, "state-00000001"), { recursive: true });
      writeIdentity(directory, member);
    }
    const steps = await traceFiles(root, async (note) => {
      await approveToken(directories, { principal: "ann", wanted: undefined });
      const execute = async () => {
        note("propose");
        return ok({ recovered: true });
      };
      await proposeApproval({
        ...node,
        dataDir: directories[0],
        service: {
          execute,
          position: () => ({ storeId: "s1" }),
          read: async () => ok({ items: [], next: null }),
        },
        logger: { warn() {} },
      });
    });
    expect(steps).toEqual([
      "write a/recovered-token",
      "sync a/recovered-token",
      "sync a",
      ...replacing("a/RECOVERY"),
      ...replacing("b/RECOVERY"),
      ...replacing("c/RECOVERY"),
      "propose",
      "remove a/RECOVERY",
      "sync a",
    ]);
  });

  test("the generated peer secret is synced before it gets its name", async () => {
    const root = memoryDirectory();
    const steps = await traceFiles(root, () => createSecretFile(join(root, "secret")));
    expect(steps.map((step) => step.replace(/secret\.\w+/, "draft"))).toEqual([
      "write draft",
      "sync draft",
      "link draft secret",
      "remove draft",
    ]);
  });
});
