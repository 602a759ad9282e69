import { expect, test } from "vitest";
import {
  createFixture,
  index,
  lead,
  messageFrom,
  n2,
  stepDurably,
  stepNode,
} from "./node-fixture.ts";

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

test("only a follower with a leader requests a flush", () => {
  const fixture = createFixture();
  expect(stepNode(fixture, { kind: "flushWanted", epoch: 1 })).toEqual([]);
  lead(fixture);
  expect(stepNode(fixture, { kind: "flushWanted", epoch: 1 })).toEqual([]);
});

test("a response for an earlier incarnation is ignored", () => {
  const response = {
    kind: "flushResponse",
    incarnationId: "run-0",
    epoch: 1,
    index: index(0),
  } as const;
  expect(stepNode(createFixture(), messageFrom(n2, 0, response))).toEqual([]);
});

test("a leader responds to the first 1,000 incarnations of its term, and to no others", () => {
  const fixture = createFixture();
  lead(fixture);
  const request = (run: number) =>
    messageFrom(n2, 1, { kind: "flushRequest", incarnationId: `run-${run}`, epoch: 1 });
  expect(stepNode(fixture, ...Array.from({ length: 1001 }, (_, i) => request(i)))).toHaveLength(
    1000,
  );
  expect(stepNode(fixture, request(0))).toHaveLength(1);
});

test("a request of an earlier term is rejected even if its epoch is flushed", () => {
  const fixture = createFixture();
  lead(fixture);
  stepNode(fixture, messageFrom(n2, 1, { kind: "flushRequest", incarnationId: "run", epoch: 1 }));
  const proposals = [{ id: { incarnationId: "run", sequence: 1 }, command: Uint8Array.of(1) }];
  expect(
    stepDurably(fixture, messageFrom(n2, 0, { kind: "proposeRequest", epoch: 0, proposals })),
  ).toEqual(["to n2: term 1 proposeRefused 1 noLeader"]);
});
