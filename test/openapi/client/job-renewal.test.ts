import { expect, test } from "vitest";
import { renewalCheck } from "../../../openapi/client/jobs/renewal-check.ts";
import { ok } from "../../../src/core/base/result.ts";

function checkWith(call, signal = new AbortController().signal) {
  return renewalCheck({ call }, "job", signal);
}

test("a renewal that was seen counts for the rest of its run, and not for the next run", async () => {
  const remaining = [1_000, 2_000, 3_000, 300];
  const check = checkWith(async () =>
    ok({ remainingMs: remaining.shift(), leaseVersion: `${remaining.length}` }),
  );
  const seen = [];
  for (const fence of [1, 1, 1, 2, 2]) seen.push(await check({ fence }));
  expect(seen, "when to check again").toEqual([100, undefined, undefined, 300, 50]);
});

test("a stop aborts the request that looks for a renewal", async () => {
  const stop = new AbortController();
  const signals = [];
  void checkWith(
    ({ signal }) => new Promise(() => signals.push(signal)),
    stop.signal,
  )({ fence: 1 });
  stop.abort();
  expect(signals.map((signal) => signal?.aborted)).toEqual([true]);
});
