import { expect, test } from "vitest";
import { takeTurns, warmUp } from "./turns.ts";

/** Nodes use 1 unit of CPU in any second, 10 more in a turn, and 5 more in the second after a's. */
async function measure(titles: string[], draws: number[]) {
  const order: string[] = [];
  const count = (title: string, seconds = order) => seconds.filter((one) => one === title).length;
  const deferred = (title: string) => (title === "a" ? 5 * count(title, order.slice(0, -1)) : 0);
  const sides = titles.map((title) => ({
    run: async () => ({ seconds: 1, latenciesMs: [order.push(title)], errors: [title] }),
    cpuSeconds: () => ({
      nodes: order.length + 10 * count(title) + deferred(title),
      clients: order.length + count(title),
    }),
  }));
  const plan = { turns: 2, random: () => draws.shift() ?? 0, sleep: async () => order.push("-") };
  return { series: await takeTurns(sides, "put", plan), order: order.join("") };
}

test("after a round that does not count, each side has one turn a round, in a drawn order", async () => {
  const { order, series } = await measure([..."abc"], [0.9, 0, 0, 0.5, 0.9, 0]);
  expect(order).toBe("abccabbca----");
  expect(series[0]).toMatchObject({ p50Ms: 5, p99Ms: 9, errors: ["a", "a"] });
});

test("a turn pays for the work that follows it, even the last one, but not for idling", async () => {
  const { series } = await measure([..."ab"], [0, 0, 0.9, 0]);
  const prompt = { operations: 1, seconds: 1, nodes: 11, clients: 2, deferred: 0 };
  const late = { ...prompt, nodes: 16, deferred: 5 };
  expect(series.flatMap(({ turns }) => turns)).toEqual([late, late, prompt, prompt]);
});

const rising = (pass: number) => Math.min(pass, 5);

test.each([
  ["once the rate is level", [rising], [], 100, true],
  ["for all builds at once", [() => 1, rising], [], 100, true],
  ["no sooner on a slowing machine", [(n) => rising(n) / n], [(n) => 1 / n], 100, true],
  ["at its limit if the rate keeps rising", [(n) => n], [], 150, false],
])("the warm-up ends %s", async (_, builds, peers, seconds, isLevel) => {
  const sides = [...builds, ...peers].map((rateIn, index) => {
    let pass = 0;
    const run = async () => ({ seconds: 1 / rateIn(++pass), latenciesMs: [1] });
    return { isKeyhold: index < builds.length, has: () => true, run };
  });
  const passes = [];
  for await (const pass of warmUp(sides, ["put"], 150)) passes.push(pass);
  expect(passes.at(-1)).toMatchObject({ seconds, isLevel });
});
