import { setImmediate as nextIteration } from "node:timers/promises";
import { expect, test } from "vitest";
import { JobFollower } from "../../../openapi/client/jobs/follower.ts";
import { ManualClock } from "./manual-clock.ts";

test.each([
  ["a notice", ({ notice }) => notice()],
  ["a change of its connection", ({ change }) => change()],
  ["a stop", ({ halt }) => halt.abort()],
  ["its time", ({ clock }) => clock.advance(55_000)],
  [
    "its time, within ten seconds of a suspend",
    ({ clock }) => {
      clock.moveWall(3_600_000);
      clock.advance(10_000);
    },
  ],
])("a job that gets notices does not poll, and wakes at %s", async (_, wake) => {
  const world = { clock: new ManualClock(), halt: new AbortController(), isAwake: false };
  const { clock, halt } = world;
  const connection = {
    followJob: (_name, notice) => Object.assign(world, { notice }),
    onChange: (change) => Object.assign(world, { change }),
  };
  const follower = new JobFollower({ connection, settings: { environment: { clock } } }, "job");
  follower.beforeRead()({ isOpen: true });
  const dueAtMs = clock.wallTimeMs() + 65_000;
  void follower
    .wait(100, () => dueAtMs - clock.wallTimeMs(), halt.signal)
    .then(() => {
      world.isAwake = true;
    });
  clock.advance(10_000);
  await nextIteration();
  expect(world.isAwake).toBe(false);

  wake(world);
  await nextIteration();
  expect(world.isAwake).toBe(true);
});
