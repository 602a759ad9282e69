import { describe, expect, test } from "vitest";
import { type ContendedCall, contend, contendedCalls } from "./contention.ts";

describe.each([
  [10, 10],
  [100, 100],
  [1000, 10],
])("%i callers in %i processes", (count, clients) => {
  test.each(Object.keys(contendedCalls) as ContendedCall[])("all finish with %s", async (call) => {
    const counts = await contend(call, count, clients);
    process.stdout.write(`${call}, ${count} callers: ${JSON.stringify(counts)}\n`);
    expect(counts.finished).toBe(count);
    expect(counts.revisions / count).toBeLessThan(12);
  });
});
