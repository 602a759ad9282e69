import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { errorOf } from "../../../../../src/tools/cli/terminal/command-error.ts";
import {
  noticeWatchStatus,
  retryNotices,
} from "../../../../../src/tools/cli/terminal/retry-notices.ts";

let messages: string[] = [];
beforeEach(() => {
  vi.useFakeTimers({ toFake: ["performance", "setTimeout", "clearTimeout"] });
  messages = [];
  vi.spyOn(console, "error").mockImplementation((line: string) => void messages.push(line));
});
afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

const retry = { endpoint: "http://a", detail: "http://a: ECONNREFUSED." };

test("a slow call prints the reason once, after a delay", () => {
  const hooks = retryNotices();
  const ended = hooks.call?.({ operation: "getConfig" });
  hooks.retry?.({ operation: "getConfig", ...retry });
  vi.advanceTimersByTime(1_000);
  expect(messages).toEqual([]);
  vi.advanceTimersByTime(1_000);
  hooks.retry?.({ operation: "getConfig", ...retry });
  expect(messages).toEqual([
    "Still waiting for a response: http://a: ECONNREFUSED. Retrying; press Ctrl-C to cancel.",
  ]);
  ended?.({ code: "unreachable", detail: "", durationMs: 2_000, retries: 2 });
});

test("a slow call without retries, and a finished call, print nothing", () => {
  const hooks = retryNotices();
  const ended = hooks.call?.({ operation: "acquireLock" });
  vi.advanceTimersByTime(10_000);
  ended?.({ code: null, detail: null, durationMs: 10_000, retries: 0 });
  const quick = hooks.call?.({ operation: "getConfig" });
  hooks.retry?.({ operation: "getConfig", ...retry });
  quick?.({ code: null, detail: null, durationMs: 1, retries: 1 });
  vi.advanceTimersByTime(10_000);
  expect(messages).toEqual([]);
});

test("a watch prints one notice when each outage begins, and one when it ends", () => {
  const hooks = retryNotices();
  const retried = () => hooks.retry?.({ operation: "watch", ...retry });
  noticeWatchStatus("live");
  expect(messages).toEqual([]);
  // A watch that has never connected only retries, and one whose heartbeats stop is away before it
  // retries.
  for (const begin of [retried, () => noticeWatchStatus("away")]) {
    begin();
    expect(messages.splice(0)).toEqual([expect.stringContaining("may be out of date")]);
    retried();
    noticeWatchStatus("live");
    expect(messages.splice(0)).toEqual(["The watch has resumed, and is current."]);
  }
});

test("the hint for a lack of current values is about the quorum", () => {
  errorOf("app/", {
    code: "unreachable",
    subcode: "not_current",
    detail: "no node responded within 10 ms with current values",
  }).print();
  expect(messages).toEqual([expect.stringMatching(/\(unreachable\); `keyhold status` .* quorum$/)]);
});

test("the hint for a call that ended at a dead node is about what another node responded", () => {
  errorOf("x", { code: "unreachable", subcode: "no_leader", detail: "ECONNREFUSED" }).print();
  expect(messages).toEqual([expect.stringMatching(/\(unreachable\); a quorum of voters must/)]);
});

test("the words in an error, which may be another client's, do not choose its hint", () => {
  errorOf("x", { code: "lock_held", detail: "held by certificate verification failed" }).print();
  expect(messages).toEqual([expect.stringContaining("(lock_held); wait for it")]);
});
