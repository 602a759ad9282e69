import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { retryNotices } from "../../../src/cli/terminal/retry-notices.ts";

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
  expect(messages).toEqual(["Still waiting for a response: http://a: ECONNREFUSED. Retrying; press Ctrl-C to cancel."]);
  ended?.({ code: "unreachable", detail: "", durationMs: 2_000, setbacks: 2 });
});

test("a slow call without retries, and a finished call, print nothing", () => {
  const hooks = retryNotices();
  const ended = hooks.call?.({ operation: "acquireLock" });
  vi.advanceTimersByTime(10_000);
  ended?.({ code: null, detail: null, durationMs: 10_000, setbacks: 0 });
  const quick = hooks.call?.({ operation: "getConfig" });
  hooks.retry?.({ operation: "getConfig", ...retry });
  quick?.({ code: null, detail: null, durationMs: 1, setbacks: 1 });
  vi.advanceTimersByTime(10_000);
  expect(messages).toEqual([]);
});

test("a disconnected watch prints a notice once a minute", () => {
  const hooks = retryNotices();
  for (let second = 0; second < 90; second++) {
    hooks.retry?.({ operation: "watch", ...retry });
    vi.advanceTimersByTime(1_000);
  }
  expect(messages).toHaveLength(2);
});
