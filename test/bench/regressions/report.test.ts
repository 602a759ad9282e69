import { expect, test } from "vitest";
import { Report } from "./report.ts";
import { type Figures, overloadMargins } from "./verdict.ts";

const usual: Figures = {
  calls: 3_000,
  failed: 0,
  unfinished: 0,
  lost: 0,
  connections: 3,
  warnings: 0,
  seconds: 3,
  exitSeconds: 0.05,
  messages: [],
};
const burst = "delete-prefix-burst-one-0ms-1x";
const intended = { release: "a1f7e72d", programs: [burst], measure: "connections", atMost: 200 };
const passed = [0, "No program is clearly worse."];

/** The exit code and the summary, after a round for each of the candidate's results. */
async function verdictOf(results, margins = {}, release = "9a94b97e", program = "put") {
  const lines: string[] = [];
  const report = new Report(release, (line) => lines.push(line), [intended]);
  const rounds = results.map((result) => async () => {
    if (result instanceof Error) throw result;
    return { release: usual, candidate: { ...usual, ...result } };
  });
  await report.compare(program, margins, rounds);
  return [report.end(), lines.at(-1)?.trim()];
}

test.each([
  ["failed calls", { failed: 1 }],
  ["lost locks", { lost: 1 }],
  ["connections", { connections: 20 }],
  ["warnings", { warnings: 1 }],
  ["duration", { seconds: 7 }],
  ["duration", { unfinished: 2_000, exitSeconds: undefined }],
  ["exit", { exitSeconds: 2 }],
])("a candidate is worse in %s if every round has %o", async (measure, result) => {
  expect(await verdictOf([result, result, result])).toEqual([1, `put is WORSE: ${measure}`]);
});

test("one round within the margins clears a candidate, unless two were far beyond them", async () => {
  expect(await verdictOf([{ seconds: 30 }, { seconds: 6 }, { seconds: 30 }])).toEqual(passed);
  expect(await verdictOf([{ seconds: 7 }, { seconds: 7 }, {}])).toEqual(passed);
  expect(await verdictOf([{ seconds: 30 }, { seconds: 30 }, {}])).toEqual([
    1,
    "put is WORSE: duration",
  ]);
});

/** Whether the load has decided, the exit code and the summary. */
async function overloadVerdictOf(ofRelease, ofCandidate) {
  const lines: string[] = [];
  const report = new Report("9a94b97e", (line) => lines.push(line));
  const rounds = ofRelease.map((result, round) => async () => ({
    release: { ...usual, ...result },
    candidate: { ...usual, ...ofCandidate[round] },
  }));
  const isDecided = await report.compareOverload("pause", overloadMargins, rounds);
  expect(lines.filter((line) => line.includes("3000 / 3000"))).toHaveLength(3);
  return [isDecided, report.end(), lines.at(-1)?.trim()];
}

const withstood = [{}, {}, {}];

test("an overload that only the candidate fails, in every run and in any way, is worse", async () => {
  const results = [{ failed: 42 }, { failed: 19, lost: 73 }, { seconds: 17 }];
  expect(await overloadVerdictOf(withstood, results)).toEqual([
    true,
    1,
    "pause is WORSE: failed calls, lost locks, duration",
  ]);
});

test("an overload that the release withstands and the candidate sometimes does needs more load", async () => {
  for (const results of [withstood, [{ lost: 9 }, {}, { lost: 9 }]])
    expect(await overloadVerdictOf(withstood, results)).toEqual([false, ...passed]);
});

test("an overload that both builds fail is reported, and not judged", async () => {
  const [few, many] = [{ lost: 1 }, { lost: 900 }];
  expect(await overloadVerdictOf([{}, few, {}], [many, many, many])).toEqual([
    true,
    0,
    "pause CANNOT BE JUDGED: the machine is saturated, and the builds failed in 1 / 3 of 3 runs\nNo other program is clearly worse.",
  ]);
  expect(await overloadVerdictOf([{}, few, {}], withstood)).toEqual([true, ...passed]);
});

test("an intended difference passes only for its release, program, measure and size", async () => {
  const more = { connections: 65 };
  expect(await verdictOf([more], {}, "a1f7e72d", burst)).toEqual(passed);
  for (const [result, release, program, measure] of [
    [more, "9a94b97e", burst, "connections"],
    [more, "a1f7e72d", "put", "connections"],
    [{ ...more, lost: 1 }, "a1f7e72d", burst, "lost locks"],
    [{ connections: 800 }, "a1f7e72d", burst, "connections"],
  ])
    expect(await verdictOf([result], {}, release, program)).toEqual([
      1,
      `${program} is WORSE: ${measure}`,
    ]);
});

test("a program that could not be measured fails the comparison", async () => {
  expect(await verdictOf([new Error("crashed")])).toEqual([
    1,
    "put was NOT MEASURED: Error: crashed",
  ]);
});
