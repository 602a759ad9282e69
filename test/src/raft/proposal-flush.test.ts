import { expect, test } from "vitest";
import { createFixture, lead, messageFrom, n2, stepNode } from "./node-fixture.ts";

test("a request from a flushed epoch is neither appended nor rejected, while the current epoch is appended", () => {
  const fixture = createFixture();
  lead(fixture);
  const { raft } = fixture;
  const receive = (body: Parameters<typeof messageFrom>[2]) =>
    stepNode(fixture, messageFrom(n2, raft.currentTerm, body));
  const request = (incarnationId: string, epoch: number) =>
    receive({
      kind: "proposeRequest",
      epoch,
      proposals: [{ id: { incarnationId, sequence: 1 }, command: Uint8Array.of(1) }],
    });
  const end = raft.log.lastIndex;
  const told = receive({ kind: "flushRequest", incarnationId: "run", epoch: 2 });
  const answer = { kind: "flushResponse", epoch: 2, index: end };
  expect(told).toContainEqual({ kind: "send", message: expect.objectContaining(answer) });
  expect(request("run", 1).filter(({ kind }) => kind === "send")).toEqual([]);
  // A late flush with an older epoch does not lower the epoch.
  receive({ kind: "flushRequest", incarnationId: "run", epoch: 1 });
  request("run", 1);
  expect(raft.log.lastIndex).toBe(end);
  request("run", 2);
  request("another run", 0);
  expect(raft.log.lastIndex).toBe(end + 2);
});
