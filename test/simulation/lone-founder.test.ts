import { expect, test } from "vitest";
import { scripted } from "./scripted.ts";

test("the only founder of a cluster that has grown founds no second one on an empty disk", async () => {
  const { cluster, node, addVoter, acceptsWrite, runUntil, pass } = scripted(1, 2);
  const [founder, second, third] = [node(0), node(1), node(2)];
  expect(await acceptsWrite(founder)).toBe(true);
  for (const spare of [second, third]) await addVoter(spare);

  founder.replaceDirectory("second");
  founder.start();
  await pass();
  expect(founder.directory.standing).toEqual({ kind: "new", hasSeenCluster: true });
  expect(await acceptsWrite(second, third)).toBe(true);

  // No member calls it after this restart.
  for (const one of cluster.nodes) one.crash({ downMs: null });
  founder.start();
  expect(await runUntil(() => founder.alive)).toBe(false);
});
