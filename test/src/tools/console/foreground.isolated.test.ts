import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { foreground, watchProblem } from "../../../../src/tools/console/foreground.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const settle = () => vi.advanceTimersByTimeAsync(500);

/** A tab whose watches the test feeds by hand. */
function openTab({ hidden = false } = {}) {
  const page = Object.assign(new EventTarget(), { hidden });
  const counts = { away: 0, behind: 0 };
  const sessions = [];
  const open = (options) => {
    const queue = [];
    let wake = () => {};
    options.signal.addEventListener("abort", () => wake());
    const send = (item) => {
      queue.push(item);
      wake();
      return settle();
    };
    sessions.push({ ...options, send });
    return {
      storeId: () => "store-1",
      async *[Symbol.asyncIterator]() {
        while (!options.signal.aborted) {
          if (queue.length > 0) yield queue.shift();
          else await new Promise<void>((resolve) => (wake = resolve));
        }
      },
    };
  };
  const { watch, repeat } = foreground({
    page,
    open,
    isSignedOut: () => false,
    onAway: (change) => (counts.away += change),
    onBehind: (change) => (counts.behind += change),
  });
  const setHidden = (isHidden: boolean) => {
    page.hidden = isHidden;
    page.dispatchEvent(new Event("visibilitychange"));
    return settle();
  };
  const follow = async (from) => {
    const ended = new AbortController();
    const seen: string[] = [];
    const done = (async () => {
      for await (const item of watch({ prefix: "", from, signal: ended.signal }))
        seen.push(item.kind === "failed" ? item.error.code : `${item.kind} ${item.revision}`);
    })();
    await settle();
    return { seen, done, end: () => ended.abort() };
  };
  return { counts, sessions, setHidden, follow, repeat };
}

describe("a watch", () => {
  test.each(["events", "progress", "synced"])(
    "disconnects in a hidden tab, and resumes in the same store after its last %s item",
    async (kind) => {
      const { sessions, setHidden, follow } = openTab();
      const { seen } = await follow("now");
      await sessions[0].send({ kind, revision: 7, events: [] });
      await setHidden(true);
      expect(sessions.map(({ signal }) => signal.aborted)).toEqual([true]);
      await setHidden(false);
      expect(sessions[1]).toMatchObject({ from: { revision: 8 }, storeId: "store-1" });
      await sessions[1].send({ kind: "events", revision: 8, events: [] });
      expect(seen).toEqual([`${kind} 7`, "events 8"]);
    },
  );

  test("is behind until its new connection is live, whatever the old one reports", async () => {
    const { counts, sessions, setHidden, follow } = openTab();
    await follow({ revision: 3 });
    await setHidden(true);
    await setHidden(false);
    sessions[0].onStatus("live");
    sessions[1].onStatus("away");
    await settle();
    expect(counts).toEqual({ away: 1, behind: 1 });
    sessions[1].onStatus("live");
    await settle();
    expect(counts).toEqual({ away: 0, behind: 0 });
  });

  test("does not connect in a tab that starts hidden, and can be ended there", async () => {
    const { counts, sessions, follow } = openTab({ hidden: true });
    const { done, end } = await follow("now");
    end();
    await done;
    await settle();
    expect([sessions, counts]).toEqual([[], { away: 0, behind: 0 }]);
  });

  test("ends with the failure if it cannot resume", async () => {
    const { counts, sessions, setHidden, follow } = openTab();
    const { seen, done } = await follow({ revision: 3 });
    await setHidden(true);
    await setHidden(false);
    await sessions[1].send({ kind: "failed", error: { code: "compacted" } });
    await done;
    expect([seen, sessions.length, counts.behind]).toEqual([["compacted"], 2, 0]);
  });

  test("that only needs a new listing has no message", () => {
    const codes = ["compacted", "store_changed", "permission_denied"] as const;
    expect(codes.map((code) => watchProblem("the keys", { code, detail: "no" }))).toEqual([
      undefined,
      undefined,
      "Cannot watch the keys: no",
    ]);
  });
});

describe("a poll", () => {
  const startPoll = () => {
    const tab = openTab();
    const runs: (() => void)[] = [];
    const stop = tab.repeat(60_000, () => new Promise((resolve) => runs.push(resolve)));
    const finish = () => {
      runs.at(-1)();
      return settle();
    };
    return { ...tab, runs, stop, finish };
  };

  test("rests in a hidden tab, runs as soon as it is shown, and is behind until that run ends", async () => {
    const { counts, setHidden, runs, finish } = startPoll();
    await finish();
    await setHidden(true);
    await vi.advanceTimersByTimeAsync(600_000);
    expect(runs).toHaveLength(1);
    await setHidden(false);
    expect([runs.length, counts.behind]).toEqual([2, 1]);
    await finish();
    expect([runs.length, counts.behind]).toEqual([2, 0]);
    await vi.advanceTimersByTimeAsync(60_000);
    expect(runs).toHaveLength(3);
  });

  test("does not count a run that began before the tab was hidden as current", async () => {
    const { counts, setHidden, runs, finish } = startPoll();
    await setHidden(true);
    await setHidden(false);
    expect(runs).toHaveLength(1);
    await finish();
    expect([runs.length, counts.behind]).toEqual([2, 1]);
  });

  test("that was stopped in a hidden tab neither runs nor is behind", async () => {
    const { counts, setHidden, runs, stop, finish } = startPoll();
    await setHidden(true);
    stop();
    await finish();
    await setHidden(false);
    expect([runs.length, counts.behind]).toEqual([1, 0]);
  });
});
