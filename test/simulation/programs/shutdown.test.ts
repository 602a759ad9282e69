import { expect, test } from "vitest";
import { scriptedWithSdk } from "../scripted-sdk.ts";

const terms = { ttlMs: 2_000, tick: 5 };

test("a run that cannot be repeated does not start during a shutdown", async () => {
  const { startProgram, resultOf, pass } = await scriptedWithSdk(1);
  const program = startProgram();
  const { client } = program;
  void client.locks.once("first", terms, () => program.sleep(2_500));
  await pass(1_000);
  const stopped = client.shutdown({ timeoutMs: 3_000 });
  await pass(100);
  void client.locks.once("second", terms, () => program.sleep(5_000));
  await resultOf(stopped);
  const other = await resultOf(startProgram().client.locks.once("second", terms, () => 1));
  expect(other.value.ran).toBe(true);
});

test("runs that only wait for their locks do not delay a shutdown", async () => {
  const { startProgram, resultOf, pass, cluster } = await scriptedWithSdk(1);
  const { client } = startProgram();
  for (const name of ["first", "second"]) {
    await resultOf(startProgram().client.locks.acquire(name, { ttlMs: 15_000 }));
    void client.locks.once(name, { ...terms, waitMs: 60_000 }, () => 1);
  }
  await pass(200);
  const beganMs = cluster.scheduler.nowMs;
  await resultOf(client.shutdown({ timeoutMs: 6_000 }));
  expect(cluster.scheduler.nowMs - beganMs).toBeLessThan(500);
});

test("a job is no success if a shutdown ends a watch that was opened for it", async () => {
  const { startProgram, resultOf, pass } = await scriptedWithSdk(1);
  const { client } = startProgram();
  const watch = client.watch({ prefix: "orders/" });
  const ran = client.jobs.run("job", { tick: 1 }, async () => {
    for await (const item of watch) if (item.kind === "events") return;
  });
  await pass(500);
  await resultOf(client.shutdown({ timeoutMs: 3_000 }));
  expect((await resultOf(ran)).error?.code).toBe("job_interrupted");
});
