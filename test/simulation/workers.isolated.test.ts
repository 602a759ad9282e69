import { expect, test } from "vitest";
import { emptyTotals } from "./batch.ts";
import { runWithWorkers } from "./workers.ts";

test("a worker that crashes after a report fails the run", async () => {
  const main = `console.log('${JSON.stringify(emptyTotals())}'); throw new Error("a planted crash");`;
  let reports = 0;
  const running = runWithWorkers({
    workers: 1,
    from: 1,
    arguments: [],
    replaced: new Map([["test/simulation/main.ts", main]]),
    timeoutMs: 60_000,
    progress: () => reports++,
  });
  await expect(running).rejects.toThrow(/ended with 1.*a planted crash/s);
  expect(reports).toBe(1);
});
