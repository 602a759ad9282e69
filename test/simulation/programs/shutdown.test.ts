import { expect, test } from "vitest";
import { scriptedWithSdk } from "../scripted-sdk.ts";

test("a job is no success if a shutdown ends a watch that was opened for it", async () => {
  const { startProgram, resultOf, pass } = await scriptedWithSdk(1);
  const { client } = startProgram();
  const watch = client.watch({ prefix: "orders/" });
  const ran = client.jobs.run("job", { rerun: true, tick: 1 }, async () => {
    for await (const item of watch) if (item.kind === "events") return;
  });
  await pass(500);
  await resultOf(client.shutdown({ timeoutMs: 3_000 }));
  expect((await resultOf(ran)).error?.code).toBe("job_interrupted");
});
