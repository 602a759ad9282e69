// What must be true once the SDK has ended a hold on a program's behalf.
import { describe, expect, test } from "vitest";
import { type Hold, type KeyholdClient, unwrap } from "../../../openapi/client/index.ts";
import { scriptedWithSdk } from "../scripted-sdk.ts";

const terms = { ttlMs: 15_000 };

/** Each calls `work` under a hold, and ends that hold as soon as `work` has returned. */
const ways: Record<string, (client: KeyholdClient, work: (hold: Hold) => void) => unknown> = {
  "locks.using": ({ locks }, work) => locks.using("a", terms, work),
  "locks.using of a set": ({ locks }, work) => locks.using(["a", "b"], terms, work),
  "jobs.run": ({ jobs }, work) => jobs.run("a", { rerun: true, ...terms, tick: 1 }, work),
  "jobs.run of a job that fails": ({ jobs }, work) =>
    jobs.run("a", { rerun: true, ...terms, tick: 1 }, (hold) => {
      work(hold);
      throw new Error("the job failed");
    }),
  "elections.lead": ({ elections }, work) => elections.lead("a", terms, work),
  "groups.join": ({ groups }, work) => groups.join("a", { ...terms, member: "m" }, work),
};

describe.each([
  ["that the hold guards", (guard: Hold) => ({ guard })],
  ["that attach a key to its lease", ({ leaseId }: Hold) => ({ leaseId })],
])("writes %s, and that are not awaited, all succeed before", (_, tieTo) => {
  test.each(Object.keys(ways))("%s ends the hold", async (way) => {
    const { startProgram, resultOf } = await scriptedWithSdk(1);
    const { client } = startProgram();
    const writes = [];
    // Each put waits for a patch's result, so an end that does not wait comes before the last.
    const work = (hold: Hold) => {
      for (let i = 0; i < 10; i++) {
        void client.config.patch("k", { i });
        writes.push(client.config.put("k", i, tieTo(hold)));
      }
    };
    await resultOf(ways[way](client, work));
    const outcomes = (await resultOf(Promise.all(writes))).map(({ error }) => error?.code ?? "ok");
    expect(outcomes).toEqual(Array(10).fill("ok"));
    expect(unwrap(await resultOf(client.locks.list())).items).toEqual([]);
  });

  test("the release, also if they are updates with a slow function", async () => {
    const { startProgram, resultOf } = await scriptedWithSdk(1);
    const program = startProgram();
    const { client } = program;
    const slow = () => program.sleep(200).then(() => 1);
    const writes = [];
    const work = (hold: Hold) => void writes.push(client.config.update("k", slow, tieTo(hold)));
    await resultOf(client.locks.using("a", terms, work));
    expect(await resultOf(writes[0])).toMatchObject({ ok: true });
  });
});

test("a set that got only some of its locks in time keeps none", async () => {
  const { startProgram, resultOf, pass } = await scriptedWithSdk(1);
  const { locks } = startProgram().client;
  const first = unwrap(await resultOf(locks.acquire("a", terms)));
  unwrap(await resultOf(locks.acquire("b", terms)));
  const all = startProgram().client.locks.acquireAll(["a", "b"], { ...terms, waitMs: 2_000 });
  await pass(500);
  unwrap(await resultOf(first.release()));
  expect(await resultOf(all)).toMatchObject({ error: { code: "wait_timeout" } });
  expect(unwrap(await resultOf(locks.list())).items).toMatchObject([{ name: "b", queueLength: 0 }]);
});
