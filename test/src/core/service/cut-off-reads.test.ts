/** Every combination of a read's options, on a node that has missed an acknowledged write. */
import { describe, expect, onTestFinished, test } from "vitest";
import { anyone } from "../../../../src/core/machine/caller.ts";
import { make } from "../machine/machine-fixture.ts";
import { NodeCluster } from "./node-cluster.ts";

const ada = { kind: "principal", name: "ada", credential: { kind: "certificate" } };

/** The key has version 1 on the node with this index, and version 2 on the others. */
async function cutOff(index: number) {
  const cluster = new NodeCluster({ logEntriesMax: 1_000 });
  onTestFinished(() => cluster.stop());
  const [lagging, other] = [cluster.member(index), cluster.member(1)];
  const write = async (body) => {
    const done = other.node.execute(body, { caller: anyone, requestId: null, timeoutMs: 5_000 });
    await cluster.tick(20);
    expect(await done).toMatchObject({ ok: true });
    return other.node.position().revision;
  };
  await write({ kind: "principalPut", name: "ada", roles: ["admin"] });
  const reached = await write(make.put("k", "old"));

  // Its clock stands still too, so a former leader does not know that it was replaced.
  lagging.away = true;
  await cluster.tick(100);
  const missed = await write(make.put("k", "new"));
  Object.assign(lagging, { away: false, loses: () => true });
  return { cluster, lagging, revisions: { none: null, reached, missed } };
}

const callers = [{ caller: anyone }, { caller: ada }];
const hooks = [{}, { isWanted: () => true }, { onRead: () => {} }];
const others = callers.flatMap((caller) => hooks.map((hook) => ({ ...caller, ...hook })));

describe.each([
  ["a follower", 2],
  ["a former leader", 0],
])("%s that is cut off", (_, index) => {
  test.each([
    ["linearizable", "none", "noLeader", 2],
    ["linearizable", "reached", "noLeader", 2],
    ["linearizable", "missed", "revisionNotReached", 2],
    ["stale", "none", 1, 1],
    ["stale", "reached", 1, 1],
    ["stale", "missed", "revisionNotReached", 2],
  ])(
    "ends a %s read whose minimum revision is %s with %s, or with version %i if it returns in time",
    async (consistency, minimum, whileCutOff, afterReturn) => {
      const { cluster, lagging, revisions } = await cutOff(index);
      const readAll = (timeoutMs: number) =>
        Promise.all(
          others.map(async (other) => {
            const options = { consistency, minRevision: revisions[minimum], timeoutMs, ...other };
            const read = await lagging.node.read(
              { kind: "config", key: "k", revision: null },
              options,
            );
            return read.ok ? read.value.record.version : read.error.kind;
          }),
        );

      const [brief, patient] = [readAll(200), readAll(10_000)];
      await cluster.tick(30);
      expect(await brief).toEqual(others.map(() => whileCutOff));
      lagging.loses = () => false;
      await cluster.tick(200);
      expect(await patient).toEqual(others.map(() => afterReturn));
    },
  );
});
