/**
 * This file tests what a user is told while nodes do not answer: one line, and not at once.
 */
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { retryNotices } from "../../../src/cli/terminal/retry-notices.ts";

let said: string[] = [];
beforeEach(() => {
  vi.useFakeTimers({ toFake: ["performance", "setTimeout", "clearTimeout"] });
  said = [];
  vi.spyOn(console, "error").mockImplementation((line: string) => void said.push(line));
});
afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

const retry = { endpoint: "http://a", detail: "http://a: ECONNREFUSED." };

test("a call that waits says once why, after a while", () => {
  const hooks = retryNotices();
  const ended = hooks.call?.({ operation: "getConfig" });
  hooks.retry?.({ operation: "getConfig", ...retry });
  vi.advanceTimersByTime(1_000);
  expect(said).toEqual([]);
  vi.advanceTimersByTime(1_000);
  hooks.retry?.({ operation: "getConfig", ...retry });
  expect(said).toEqual(["Still waiting for a response: http://a: ECONNREFUSED. Retrying; press Ctrl-C to cancel."]);
  ended?.({ code: "unreachable", detail: "", durationMs: 2_000, setbacks: 2 });
});

test("a call that waits without a setback, and one that has ended, say nothing", () => {
  const hooks = retryNotices();
  const ended = hooks.call?.({ operation: "acquireLock" });
  vi.advanceTimersByTime(10_000);
  ended?.({ code: null, detail: null, durationMs: 10_000, setbacks: 0 });
  const quick = hooks.call?.({ operation: "getConfig" });
  hooks.retry?.({ operation: "getConfig", ...retry });
  quick?.({ code: null, detail: null, durationMs: 1, setbacks: 1 });
  vi.advanceTimersByTime(10_000);
  expect(said).toEqual([]);
});

test("a watch without a node says so once a minute", () => {
  const hooks = retryNotices();
  for (let second = 0; second < 90; second++) {
    hooks.retry?.({ operation: "watch", ...retry });
    vi.advanceTimersByTime(1_000);
  }
  expect(said).toHaveLength(2);
});
