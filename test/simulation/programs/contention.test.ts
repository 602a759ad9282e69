import { expect, test } from "vitest";
import { unwrap } from "../../../openapi/client/index.ts";
import { scriptedWithSdk } from "../scripted-sdk.ts";
import { type ContendedCall, contend, contendedCalls } from "./contention.ts";

const terms = { ttlMs: 15_000, waitMs: 60_000 };

test.each(Object.keys(contendedCalls) as ContendedCall[])(
  "20 callers all finish with %s, in a few revisions each",
  async (call) => {
    const { finished, revisions } = await contend(call, 20, 4);
    expect(finished).toBe(20);
    expect(revisions).toBeLessThan(240);
  },
);

test("slow holders of single locks that never pause do not starve a caller of both", async () => {
  const { startProgram, resultOf, pass } = await scriptedWithSdk(1);
  for (const name of ["a", "b", "a", "b"]) {
    const process = startProgram();
    const work = () => process.sleep(name === "a" ? 700 : 2_500);
    const repeat = () => void process.client.locks.using(name, terms, work).then(repeat);
    repeat();
    await pass(100);
  }
  const both = startProgram().client.locks.using(["b", "a"], terms, ({ fences }) => fences.size);
  expect(await resultOf(both)).toEqual({ ok: true, value: 2 });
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

test("at cluster version 8, a caller of several locks still gets them, and they end together", async () => {
  const { startProgram, resultOf, pass, until } = await scriptedWithSdk(1, { versions: [8] });
  const { locks } = startProgram().client;
  const taken = await resultOf(Promise.all(["a", "b"].map((name) => locks.acquire(name, terms))));
  const all = startProgram().client.locks.acquireAll(["a", "b"], terms);
  for (const hold of taken) {
    await pass(200);
    await resultOf(unwrap(hold).release());
  }
  const hold = unwrap(await resultOf(all));
  unwrap(await resultOf(locks.break("b")));
  await until(() => hold.signal.aborted, 6_000);
});
