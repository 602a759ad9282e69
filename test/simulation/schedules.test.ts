import { basename } from "node:path";
import { expect, test } from "vitest";
import { sized } from "../kit/size.ts";
import { simulate } from "./run.ts";
import { loadSchedule, recordedSchedules } from "./schedules.ts";

const schedules = recordedSchedules().map((path) => [basename(path, ".json"), path]);
const short = schedules.filter(([name]) => name === "suspended-while-a-closed-client-releases");

test.each(sized(short, schedules))(
  "the recorded fault schedule %s passes",
  { timeout: 120_000 },
  async (_, path) => {
    const { findings } = await simulate(loadSchedule(path), { fullTrace: false });
    expect(findings).toEqual([]);
  },
);
