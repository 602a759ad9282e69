/** Replicas of a busy job, an operator and failing nodes. Every requested run must get its start. */
import { expect, test } from "vitest";
import { scriptedWithSdk } from "../scripted-sdk.ts";
import { randomStreams } from "../world/random.ts";

test.each([1, 2, 3])("every requested run starts once, or is withdrawn: seed %i", async (seed) => {
  const random = randomStreams(seed).workload;
  const { cluster, startProgram, pass, resultOf } = await scriptedWithSdk(3);
  const operator = startProgram().client.jobs;
  const starts = [];
  const startReplica = () => {
    const replica = startProgram();
    const retry = { attempts: 2, delayMs: 300 };
    const options = { cron: "* * * * * *", retry, ttlMs: 2_000, graceMs: 500, onError() {} };
    // Runs outlast the period, so a tick is due whenever one ends.
    replica.client.jobs.schedule("job", options, async (_, { tick, attempt, triggered }) => {
      starts.push({ tick, attempt, triggered });
      await replica.sleep(random.integer(1_000, 1_500));
      if (random.chance(0.4)) throw new Error("the job failed");
    });
    return replica;
  };
  const replicas = [startReplica(), startReplica()];
  await pass(3_000);

  /** For each tick that an operator has requested, the attempt that must start. */
  const owed = new Map();
  const attemptsOf = async (tick) => {
    const { runs } = (await resultOf(operator.get("job"))).value;
    return Math.max(0, ...runs.filter((run) => run.tick === tick).map(({ attempt }) => attempt));
  };
  /** A replica that dies as it is granted a run never calls its job, but the cluster records that. */
  const settle = async () => {
    for (const [tick, attempt] of owed) if ((await attemptsOf(tick)) >= attempt) owed.delete(tick);
  };
  const steps = [
    async () => owed.set((await resultOf(operator.trigger("job"))).value.tick, 1),
    async () => {
      const { runs } = (await resultOf(operator.get("job"))).value;
      const { tick, attempt } = random.pick(runs);
      if ((await resultOf(operator.retry("job", { tick }))).ok) owed.set(tick, attempt + 1);
    },
    async () => {
      const tick = random.pick([...owed.keys(), starts.at(-1).tick]);
      const { withdrawn = [] } = (await resultOf(operator.cancel("job", { tick }))).value ?? {};
      for (const one of withdrawn) owed.delete(one);
    },
    () => resultOf(operator[random.pick(["pause", "resume", "resume"])]("job")),
    () => {
      replicas.shift().crash();
      replicas.push(startReplica());
    },
    async () => {
      cluster.leader()?.crash({ downMs: 1_000 });
      await pass(3_000);
    },
  ];
  for (let count = 0; count < 60; count++) {
    await random.pick([steps[0], steps[1], ...steps])();
    await pass(random.integer(100, 1_500));
    await settle();
  }

  await resultOf(operator.resume("job"));
  for (let seconds = 0; seconds < 60 && owed.size > 0; seconds++) {
    await pass(1_000);
    await settle();
  }
  expect([...owed]).toEqual([]);
  const names = starts.map(({ tick, attempt }) => `${tick} ${attempt}`);
  expect(new Set(names).size).toBe(names.length);
  expect(starts.filter(({ triggered }) => triggered).length).toBeGreaterThan(3);
});
