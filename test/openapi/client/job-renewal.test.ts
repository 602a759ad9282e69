import { expect, test } from "vitest";
import { RenewalCheck } from "../../../openapi/client/jobs/renewal-check.ts";
import { ok } from "../../../src/base/result.ts";
import { ManualClock } from "./manual-clock.ts";

function checkWith(call, signal = new AbortController().signal) {
  return new RenewalCheck(
    { call, settings: { environment: { clock: new ManualClock() } } },
    "job",
    signal,
  );
}

test("a renewal that was seen counts for the rest of its run, and not for the next run", async () => {
  const remaining = [1_000, 2_000];
  const renewal = checkWith(async () => ok({ data: { remainingMs: remaining.shift() ?? 500 } }));
  renewal.beforeWrite();
  const seen = [];
  for (const fence of [1, 1, 1, 2]) seen.push((await renewal.check(fence)) === undefined);
  expect(seen).toEqual([false, true, true, false]);
});

test("a stop aborts the request that looks for a renewal", async () => {
  const stop = new AbortController();
  const signals = [];
  void checkWith(({ signal }) => new Promise(() => signals.push(signal)), stop.signal).check(1);
  stop.abort();
  expect(signals.map((signal) => signal?.aborted)).toEqual([true]);
});
