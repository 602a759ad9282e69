import { createHash } from "node:crypto";
import { expect, test } from "vitest";
import { checkProtections } from "../../../../src/node/backup/required-protections.ts";
import { make } from "../../core/machine/machine-fixture.ts";
import { newStore, snapshotOf } from "./saved-store.ts";

/** A snapshot of a store whose member has published `protections`, with an edited first line. */
function saved(protections, edit) {
  const machine = newStore("old", { n1: { peerUrl: "http://n1:1", apiUrl: "http://n1:2" } });
  machine.do(make.put("db", "1"));
  machine.do({
    kind: "memberHello",
    id: "n1",
    instanceId: "i",
    version: 14,
    stateBytesMax: 1e9,
    protections,
  });
  const [head, ...rest] = snapshotOf(machine).join("").trimEnd().split("\n");
  const lines = [JSON.stringify({ ...JSON.parse(head), ...edit }), ...rest.slice(0, -1)];
  const text = `${lines.join("\n")}\n`;
  const sha256 = createHash("sha256").update(text).digest("hex");
  return {
    async *read() {
      yield Buffer.from(`${text}${JSON.stringify({ kind: "end", lines: lines.length, sha256 })}\n`);
    },
  };
}

test.each([
  ["this release", {}],
  ["1.3.0", { requires: undefined, logIndex: undefined }],
])("a full snapshot of %s needs what its members had, and nothing else", async (_, edit) => {
  const file = saved(["encryption", "authentication"], edit);
  await expect(checkProtections(file, { encryptionKeyFile: "key" })).rejects.toThrow(
    "is from a cluster that required authentication, which this node lacks. Set KEYHOLD_AUTH=required.",
  );
  await expect(checkProtections(file, { auth: "required" })).rejects.toThrow(
    "required encryption at rest",
  );
  await checkProtections(file, { auth: "required", encryptionKeyFile: "key" });
  await checkProtections(file, { turnOff: "encryption,authentication" });
  await checkProtections(saved(undefined, edit), {});
});
