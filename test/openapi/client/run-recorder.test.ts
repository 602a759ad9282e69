import { expect, test } from "vitest";
import { RunRecorder } from "../../../openapi/client/jobs/recorder.ts";

test("a late record of a run drops neither another job's run nor a newer one of its own", async () => {
  const down = { ok: false, error: { code: "unreachable" } };
  const recorded = { ok: true, value: { data: {} } };
  let response: unknown = down;
  const recorder = new RunRecorder({
    call: async () => response,
    newIdempotencyKey: () => "key",
    cleanups: { resume: () => {} },
  });
  const flushed: number[] = [];
  const record = (name: string, fence: number) =>
    recorder.record(
      name,
      {
        body: { fence },
        hold: { name, fence, leaseId: "l1" },
        onFlushed: () => flushed.push(fence),
        onRecorded: () => {},
      },
      {},
    );
  await record("a", 1);
  await record("b", 2);

  // The response for run 1 arrives after run 3 has failed to be recorded.
  response = new Promise((resolve) => setImmediate(resolve, recorded));
  const slow = recorder.flush("a", {});
  response = down;
  await Promise.all([record("a", 3), slow]);

  response = recorded;
  for (const name of ["a", "b", "a", "b"]) await recorder.flush(name, {});
  expect(flushed).toEqual([3, 2]);
});
