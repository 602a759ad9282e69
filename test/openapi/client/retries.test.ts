import { describe, expect, test } from "vitest";
import {
  backoffMs,
  type FailedAttempt,
  newRetryState,
  planRetry,
  type RetryContext,
} from "../../../openapi/client/connection/retries.ts";
import type { Problem } from "../../../openapi/client/index.ts";

const options = { delayMsMin: 50, delayMsMax: 1_000, attemptsMax: 4 };
const problem = (code: string, more: object = {}): FailedAttempt => ({
  kind: "rejected",
  problem: {
    type: `urn:keyhold:problem:${code}`,
    title: code,
    status: 503,
    code,
    detail: code,
    ...more,
  } as Problem,
});
const noLeader = problem("no_leader");
const unknown = problem("outcome_unknown");
const notSent: FailedAttempt = { kind: "noResponse", detail: "ECONNREFUSED", wasSent: false };
const silence: FailedAttempt = { kind: "noResponse", detail: "no answer", wasSent: true };

const at = (nowMs: number, more: Partial<RetryContext> = {}): RetryContext => ({
  options,
  mutates: true,
  callMs: 10_000,
  nowMs,
  deadlineMs: 10_000,
  random: () => 1,
  ...more,
});

describe("backoff", () => {
  const cases = [
    { retry: 0, random: 0.999, floorMs: 0, pauseMs: 49.95 },
    { retry: 1, random: 0.5, floorMs: 0, pauseMs: 50 },
    { retry: 3, random: 1, floorMs: 0, pauseMs: 400 },
    { retry: 30, random: 1, floorMs: 0, pauseMs: 1_000 },
    { retry: 0, random: 0, floorMs: 700, pauseMs: 700 },
    { retry: 0, random: 0, floorMs: 60_000, pauseMs: 1_000 },
  ];
  for (const { retry, random, floorMs, pauseMs } of cases) {
    test(`delay ${retry} at random ${random} with a floor of ${floorMs} ms is ${pauseMs} ms`, () => {
      expect(backoffMs({ options, random: () => random, retry, floorMs })).toBeCloseTo(pauseMs, 6);
    });
  }

  test("the delay doubles, and honors a node's retryAfterMs", () => {
    const retries = newRetryState();
    const pauses = [noLeader, notSent, problem("no_leader", { retryAfterMs: 900 })].map((failure) =>
      planRetry(retries, failure, at(0)),
    );
    expect(pauses).toEqual([
      { kind: "retry", pauseMs: 50 },
      { kind: "retry", pauseMs: 100 },
      { kind: "retry", pauseMs: 900 },
    ]);
  });
});

describe("giving up", () => {
  test("happens after the last attempt", () => {
    const retries = newRetryState();
    const kinds = [noLeader, noLeader, noLeader, noLeader].map(
      (failure) => planRetry(retries, failure, at(0)).kind,
    );
    expect(kinds).toEqual(["retry", "retry", "retry", "giveUp"]);
  });

  test("happens when the backoff would reach the deadline", () => {
    expect(planRetry(newRetryState(), silence, at(9_949)).kind).toBe("retry");
    expect(planRetry(newRetryState(), silence, at(9_950)).kind).toBe("giveUp");
  });

  test("returns a definite error when too little time remains for another attempt", () => {
    const left = (ms: number, more: Partial<RetryContext> = {}) =>
      at(10_000 - ms, { random: () => 0, ...more });
    expect(planRetry(newRetryState(), noLeader, left(401)).kind).toBe("retry");
    expect(planRetry(newRetryState(), noLeader, left(400))).toMatchObject({
      kind: "giveUp",
      error: { code: "no_leader" },
    });
    expect(planRetry(newRetryState(), noLeader, left(61, { callMs: 600 })).kind).toBe("retry");
    expect(planRetry(newRetryState(), noLeader, left(60, { callMs: 600 })).kind).toBe("giveUp");
    expect(planRetry(newRetryState(), silence, left(1)).kind).toBe("retry");
    expect(planRetry(newRetryState(), notSent, left(401)).kind).toBe("retry");
    expect(planRetry(newRetryState(), notSent, left(400))).toMatchObject({
      kind: "giveUp",
      error: { detail: "ECONNREFUSED" },
    });
  });

  const ends: readonly {
    readonly what: string;
    readonly mutates: boolean;
    readonly met: readonly FailedAttempt[];
    readonly code: string;
  }[] = [
    {
      what: "a write that every node refused",
      mutates: true,
      met: [notSent, noLeader],
      code: "no_leader",
    },
    {
      what: "a write that never left",
      mutates: true,
      met: [noLeader, notSent],
      code: "unreachable",
    },
    {
      what: "a write that one node did not answer, and the next refused",
      mutates: true,
      met: [silence, noLeader],
      code: "outcome_unknown",
    },
    {
      what: "a write of unknown outcome, then rejected",
      mutates: true,
      met: [unknown, noLeader],
      code: "outcome_unknown",
    },
    {
      what: "a read that was not answered",
      mutates: false,
      met: [noLeader, silence],
      code: "unreachable",
    },
    {
      what: "a read that was finally rejected",
      mutates: false,
      met: [silence, noLeader],
      code: "no_leader",
    },
  ];
  for (const { what, mutates, met, code } of ends) {
    test(`${what} is ${code}`, () => {
      const retries = newRetryState();
      const steps = met.map((failure, i) =>
        planRetry(retries, failure, at(i < met.length - 1 ? 0 : 10_000, { mutates })),
      );
      expect(steps.at(-1)).toMatchObject({ kind: "giveUp", error: { code } });
    });
  }
});

test("a call that ends at a node that is down names what another node responded", () => {
  const retries = newRetryState();
  const steps = [notSent, noLeader, notSent, notSent].map((one) => planRetry(retries, one, at(0)));
  expect(steps.at(-1).error).toEqual({
    code: "unreachable",
    detail: "ECONNREFUSED; an earlier attempt got no_leader",
    subcode: "no_leader",
    attempts: 4,
  });
});
