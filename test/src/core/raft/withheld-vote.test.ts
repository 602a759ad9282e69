import { expect, test } from "vitest";
import { voteWithheld } from "../../../../src/core/raft/tick.ts";
import {
  createFixture,
  heartbeatAt,
  index,
  messageFrom,
  n2,
  stepNode,
  term,
} from "./node-fixture.ts";

const voteRequest = messageFrom(n2, 1, {
  kind: "voteRequest",
  lastLogIndex: index(0),
  lastLogTerm: term(0),
  leadershipTransfer: false,
});

test("a vote that waits for the disk for an election timeout is reported as withheld", () => {
  const fixture = createFixture();
  stepNode(fixture, voteRequest);
  expect(voteWithheld(fixture.raft)).toBeNull();
  for (let tick = 0; tick < fixture.raft.options.electionTicks; tick++)
    stepNode(fixture, { kind: "tick" });
  expect(voteWithheld(fixture.raft)).toBe("diskStalled");
});

test("a read lease from before the restart is reported until it has expired", () => {
  const fixture = createFixture({ options: { earlierPromiseMs: 500 } });
  stepNode(fixture);
  expect(voteWithheld(fixture.raft)).toBe("leasePromise");
  stepNode(fixture, { kind: "clock", monotonicMs: 500, wallTimeMs: 0 });
  expect(voteWithheld(fixture.raft)).toBeNull();
});

test("a quarantine is reported", () => {
  const { raft } = createFixture();
  raft.lostLog = { lastIndex: index(5), term: term(1) };
  expect(voteWithheld(raft)).toBe("quarantined");
});

test("a promise is not reported once a leader has made contact", () => {
  const fixture = createFixture({ options: { earlierPromiseMs: 500 } });
  stepNode(fixture, messageFrom(n2, 1, heartbeatAt(0)));
  expect(voteWithheld(fixture.raft)).toBeNull();
});

test("before the first step, a promise is reported only if there may have been one", () => {
  expect(voteWithheld(createFixture().raft)).toBeNull();
  expect(voteWithheld(createFixture({ options: { earlierPromiseMs: 1 } }).raft)).toBe(
    "leasePromise",
  );
});
