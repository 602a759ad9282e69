import { expect, test } from "vitest";
import { normalFrom, type Sample, saturatedSeconds } from "./timeline.ts";

/** Samples in which `counter` grows by each of `steps` in one second. */
function samplesOf(counter: keyof Sample, steps: readonly number[]): Sample[] {
  let total = 0;
  return [0, ...steps].map((step, seconds) => {
    total += step;
    return { seconds, [counter]: total } as Sample;
  });
}

const calm = [100, 100, 100, 100, 100];

test.for([
  { run: "was never slow", quick: calm, from: 0 },
  { run: "was slow for three seconds", quick: [0, 0, 20, ...calm], from: 3 },
  { run: "had a relapse", quick: [0, ...calm, 0, ...calm], from: 7 },
  { run: "is slow again", quick: [...calm, 0], from: undefined },
  { run: "serves 89 %", quick: [89, 89, 89, 89, 89], from: undefined },
  { run: "is shorter than a window", quick: [100, 100], from: undefined },
])("a run that $run is normal from second $from", ({ quick, from }) => {
  expect(normalFrom(samplesOf("quick", quick), 100)).toBe(from);
});

test("the generator is saturated only in the seconds in which it uses nearly a whole core", () => {
  expect(saturatedSeconds(samplesOf("generatorCpuSeconds", [0.3, 1, 0.95, 0.8]))).toBe(2);
});
