import { expect, test } from "vitest";
import { unwrap } from "../../../openapi/client/index.ts";
import { sized } from "../../kit/size.ts";
import { scriptedWithSdk } from "../scripted-sdk.ts";
import { type ContendedCall, contend, contendedCalls } from "./contention.ts";

const terms = { ttlMs: 15_000, waitMs: 60_000 };
const setCalls = sized(
  ["two locks beside nesting in reverse"],
  Object.keys(contendedCalls).filter((call) => call.startsWith("two")),
);
const { callers, revisionsMax } = sized(
  { callers: 8, revisionsMax: 96 },
  { callers: 20, revisionsMax: 240 },
);

test.each(Object.keys(contendedCalls) as ContendedCall[])(
  `${callers} callers all finish with %s, in a few revisions each`,
  async (call) => {
    const { finished, revisions } = await contend(call, callers, 4);
    expect(finished).toBe(callers);
    expect(revisions).toBeLessThan(revisionsMax);
  },
);

test.each(setCalls)("12 callers all finish with %s and holds of five seconds", async (call) => {
  expect((await contend(call, 12, 4, { workMs: 5_000 })).finished).toBe(12);
});

/** The mean wait, in holds, of calls that come while two workers take each lock in turns. */
async function holdsWaited(call: "set" | "nested", aMs: number, bMs: number): Promise<number> {
  const { cluster, startProgram, resultOf, pass } = await scriptedWithSdk(1);
  const longestMs = Math.max(aMs, bMs);
  const options = { ttlMs: Math.max(15_000, 10 * longestMs), waitMs: 8 * longestMs };
  for (const name of ["a", "b", "a", "b"]) {
    const process = startProgram();
    const work = () => process.sleep(name === "a" ? aMs : bMs);
    const repeat = () => void process.client.locks.using(name, options, work).then(repeat);
    repeat();
    await pass(100);
  }
  const { using } = startProgram().client.locks;
  const shares = [0.1, 0.5, 0.9];
  let waitedMs = 0;
  for (const share of shares) {
    await pass(share * longestMs);
    const beganMs = cluster.scheduler.nowMs;
    const both =
      call === "set"
        ? using(["b", "a"], options, () => {})
        : using("a", options, () => unwrap(using("b", options, () => {})));
    unwrap(await resultOf(both, 2 * options.waitMs));
    waitedMs += cluster.scheduler.nowMs - beganMs;
  }
  return waitedMs / shares.length / longestMs;
}

test.each([
  [300, 330],
  ...sized(
    [],
    [
      [5_000, 5_300],
      [700, 2_500],
      [20_000, 3_000],
    ],
  ),
])(
  "beside holds of %i and %i ms, a set waits at most one hold longer than nested locks",
  async (...ms) => {
    const nested = await holdsWaited("nested", ...ms);
    expect(await holdsWaited("set", ...ms)).toBeLessThan(nested + 1);
  },
);

test("a set's wait ends with wait_timeout", async () => {
  const { startProgram, resultOf } = await scriptedWithSdk(1);
  const { locks } = startProgram().client;
  unwrap(await resultOf(locks.acquire("b", terms)));
  for (const waitMs of [1, 500, 3_000]) {
    const all = await resultOf(locks.acquireAll(["a", "b"], { ...terms, waitMs }));
    expect(all).toMatchObject({ error: { code: "wait_timeout" } });
  }
  expect(unwrap(await resultOf(locks.list())).items).toMatchObject([{ name: "b", queueLength: 0 }]);
});

test("breaking a lock that was waited for ends the hold of all", async () => {
  const { startProgram, resultOf, pass, until } = await scriptedWithSdk(1);
  const { locks } = startProgram().client;
  const taken = await resultOf(Promise.all(["a", "b"].map((name) => locks.acquire(name, terms))));
  const all = startProgram().client.locks.acquireAll(["a", "b", "c"], terms);
  for (const hold of taken) {
    await pass(200);
    expect(unwrap(await resultOf(locks.inspect(unwrap(hold).name))).queueLength).toBe(1);
    await resultOf(unwrap(hold).release());
  }
  const hold = unwrap(await resultOf(all));
  expect([...hold.fences.keys()]).toEqual(["a", "b", "c"]);
  expect(unwrap(await resultOf(locks.break("b"))).fence).toBe(hold.fences.get("b"));
  await until(() => hold.signal.aborted, 6_000);
  expect(unwrap(await resultOf(locks.list())).items).toEqual([]);
});

test("a set that has waited reports a release request for each of its locks", async () => {
  const { startProgram, resultOf, pass } = await scriptedWithSdk(1);
  const { locks } = startProgram().client;
  const taken = unwrap(await resultOf(locks.acquire("a", terms)));
  const all = startProgram().client.locks.acquireAll(["b", "a", "c"], terms);
  await pass(200);
  await resultOf(taken.release());
  const asked = [];
  unwrap(await resultOf(all)).onReleaseAsked(({ name }) => asked.push(name));
  for (const name of ["a", "b", "c"]) {
    unwrap(await resultOf(locks.askForRelease(name)));
    await pass(6_000);
  }
  expect(asked).toEqual(["a", "b", "c"]);
});

test("the updates of one client need two attempts each", async () => {
  const { startProgram, resultOf } = await scriptedWithSdk(1);
  const { config } = startProgram().client;
  let attempts = 0;
  const updates = Array.from({ length: 50 }, () => unwrap(config.update("key", () => ++attempts)));
  await resultOf(Promise.all(updates));
  expect(attempts).toBeLessThan(105);
});

test("using rejects an option that several locks do not have", async () => {
  const { locks } = (await scriptedWithSdk(1)).startProgram().client;
  const shared = { ...terms, limit: 2 };
  await expect(locks.using(["a", "b"], shared, () => {})).rejects.toThrow(
    /limit only with a single/,
  );
});
