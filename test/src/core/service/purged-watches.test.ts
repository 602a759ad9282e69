import { expect, onTestFinished, test } from "vitest";
import { anyone } from "../../../../src/core/machine/caller.ts";
import { make } from "../machine/machine-fixture.ts";
import { NodeCluster } from "./node-cluster.ts";

const write = { caller: anyone, requestId: null, timeoutMs: 5_000 };
const targets = [{ kind: "config", prefix: "" }] as const;

function valuesOf(watch): string[] {
  const read = watch.next({ batchesMax: 10, bytesMax: 10_000 });
  expect(read.ok).toBe(true);
  return read.value
    .flatMap(({ changes }) => changes)
    .map(({ record }) => new TextDecoder().decode(record.value));
}

test.each([
  { role: "leader", index: 0 },
  { role: "follower", index: 1 },
])("a watch on a $role replays no purged value from memory", async ({ role, index }) => {
  const cluster = new NodeCluster();
  onTestFinished(() => cluster.stop());
  await cluster.tick(30);
  const { node } = cluster.member(index);
  expect(node.status().role).toBe(role);
  const execute = async (body) => {
    const pending = cluster.member(0).node.execute(body, write);
    await cluster.tick(5);
    const outcome = await pending;
    if (!outcome.ok) throw new Error(outcome.error.kind);
    return outcome.value;
  };
  const watchFrom = (from) => {
    const opened = node.openWatch({ caller: anyone, targets, from, onReady: () => undefined });
    if (!opened.ok) throw new Error(opened.error.kind);
    return opened.value;
  };

  // A node keeps recent changes in memory only while a watch is open.
  watchFrom(null);
  const leaked = await execute(make.put("password", "secret"));
  const rotated = await execute(make.put("password", "rotated"));
  expect(valuesOf(watchFrom(leaked.modRevision))).toEqual(["secret", "rotated"]);

  const versions = [{ isStaged: false, endRevision: rotated.modRevision }];
  expect(await execute({ kind: "configPurge", key: "password", versions })).toEqual({ purged: 1 });
  expect(valuesOf(watchFrom(leaked.modRevision))).toEqual(["rotated"]);
});
