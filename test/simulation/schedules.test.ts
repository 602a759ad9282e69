import { basename } from "node:path";
import { expect, test } from "vitest";
import { simulate } from "./run.ts";
import { loadSchedule, recordedSchedules } from "./schedules.ts";

test("every recorded fault schedule passes", { timeout: 120_000 }, async () => {
  const failing: string[] = [];
  for (const path of recordedSchedules()) {
    const { findings } = await simulate(loadSchedule(path), { fullTrace: false });
    if (findings.length > 0) failing.push(path);
  }
  expect(failing.map((path) => basename(path))).toEqual([]);
});
