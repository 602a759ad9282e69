/**
 * This file tests what a node makes of a peer whose timeout is far longer than its own, when that peer's machine dies and it starts again.
 */
import { expect, onTestFinished, test } from "vitest";
import { admitAll } from "../../src/transport/claim.ts";
import { awakeMsUntil, connect, openRecorded, testClaim } from "./http-harness.ts";
import { freezableLink } from "./raw-peer.ts";

test("its silent run stops counting as alive after the node's own timeout, by which a restart is told from a copy", async () => {
  let isLetIn = false;
  const judge = await openRecorded("n2", {
    peerTimeoutMs: 100,
    admit: (claim, situation) => {
      if (situation.alive) return { kind: "refused", forGood: false, code: "start_contested", detail: "" };
      isLetIn ||= claim.runId === "n1-2";
      return admitAll(claim, situation);
    },
  });
  const dead = await openRecorded("n1", { peerTimeoutMs: 10_000 });
  const restarted = await openRecorded("n1", { peerTimeoutMs: 100, self: { ...testClaim("n1"), runId: "n1-2" } });
  const link = await freezableLink(judge.address.peerUrl);
  onTestFinished(async () => {
    link.close();
    await Promise.all([judge, dead, restarted].map(({ transport }) => transport.close()));
  });
  await connect(dead, "n2", link.url);
  link.freeze();
  const connected = connect(restarted, "n2", judge.address.peerUrl);
  expect(await awakeMsUntil(() => isLetIn)).toBeLessThan(3_000);
  await connected;
});
