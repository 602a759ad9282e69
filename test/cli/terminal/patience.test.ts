/**
 * This file tests what a user is told while nodes do not answer: one line, and not at once.
 */
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { patience } from "../../../src/cli/terminal/patience.ts";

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

const setback = { endpoint: "http://a", detail: "http://a: ECONNREFUSED." };

test("a call that waits says once why, after a while", () => {
  const hooks = patience();
  const ended = hooks.call?.({ operation: "getConfig" });
  hooks.setback?.({ operation: "getConfig", ...setback });
  vi.advanceTimersByTime(1_000);
  expect(said).toEqual([]);
  vi.advanceTimersByTime(1_000);
  hooks.setback?.({ operation: "getConfig", ...setback });
  expect(said).toEqual(["Still waiting for a response: http://a: ECONNREFUSED. Retrying; press Ctrl-C to cancel."]);
  ended?.({ code: "unreachable", detail: "", durationMs: 2_000, setbacks: 2 });
});

test("a call that waits without a setback, and one that has ended, say nothing", () => {
  const hooks = patience();
  const ended = hooks.call?.({ operation: "acquireLock" });
  vi.advanceTimersByTime(10_000);
  ended?.({ code: null, detail: null, durationMs: 10_000, setbacks: 0 });
  const quick = hooks.call?.({ operation: "getConfig" });
  hooks.setback?.({ operation: "getConfig", ...setback });
  quick?.({ code: null, detail: null, durationMs: 1, setbacks: 1 });
  vi.advanceTimersByTime(10_000);
  expect(said).toEqual([]);
});

test("a watch without a node says so once a minute", () => {
  const hooks = patience();
  for (let second = 0; second < 90; second++) {
    hooks.setback?.({ operation: "watch", ...setback });
    vi.advanceTimersByTime(1_000);
  }
  expect(said).toHaveLength(2);
});
