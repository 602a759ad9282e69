import { statfs } from "node:fs/promises";
import { expect, onTestFinished, test, vi } from "vitest";
import { monitorDisk } from "../../../src/server/disk-monitor.ts";

vi.mock("node:fs/promises", () => ({ statfs: vi.fn() }));

const withFreeMib = (bavail) =>
  statfs.mockResolvedValue({ bavail, blocks: 10_000, bsize: 2 ** 20 });
const aMinute = () => vi.advanceTimersByTimeAsync(60_000);

function started() {
  vi.useFakeTimers();
  onTestFinished(() => vi.useRealTimers());
  statfs.mockClear();
  const [warnings, stop] = [[], new AbortController()];
  const space = monitorDisk("/data", { warn: (_, text) => warnings.push(text) }, stop.signal);
  return { space, warnings, stop };
}

test("a node warns once each time that its disk becomes nearly full, until it stops", async () => {
  withFreeMib(5_000);
  const { space, warnings, stop } = started();
  for (const [free, count] of [
    [1_000, 0],
    [999, 1],
    [500, 1],
    [5_000, 1],
    [1, 2],
  ]) {
    withFreeMib(free);
    await aMinute();
    expect([space().freeBytes / 2 ** 20, warnings.length]).toEqual([free, count]);
  }
  stop.abort();
  statfs.mockClear();
  await aMinute();
  expect(statfs).not.toHaveBeenCalled();
});

test("a measurement that hangs is not followed by another", async () => {
  statfs.mockReturnValue(new Promise(() => undefined));
  const { space } = started();
  await aMinute();
  expect([space(), statfs.mock.calls.length]).toEqual([undefined, 1]);
});

test("a failed measurement is logged, withdraws the last one, and is retried", async () => {
  withFreeMib(5_000);
  const { space, warnings } = started();
  statfs.mockRejectedValue(new Error("EIO"));
  await aMinute();
  expect([space(), warnings]).toEqual([undefined, [expect.stringContaining("EIO")]]);
  withFreeMib(5_000);
  await aMinute();
  expect(space()).toBeDefined();
});

test("a file system without a size limit is not full", async () => {
  statfs.mockResolvedValue({ bavail: 0, blocks: 0, bsize: 4096 });
  const { space, warnings } = started();
  await aMinute();
  expect([space(), warnings]).toEqual([undefined, []]);
});
