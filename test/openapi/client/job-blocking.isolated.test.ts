import { expect, test } from "vitest";
import { ManualClock } from "./manual-clock.ts";
import { withTestCluster } from "./test-cluster-clients.ts";

const connect = withTestCluster();

test.each([
  ["blocked", true, ({ clock }) => clock.moveWall(60_000)],
  ["broken", false, ({ client }) => client.locks.break("broken")],
])("the error of a %s job advises on the event loop: %s", async (name, isAdvised, interrupt) => {
  const clock = new ManualClock();
  const client = connect({ environment: { clock } });
  const options = { tick: 1, ttlMs: 60_000, rerun: false };
  const { error } = await client.jobs.run(name, options, () => interrupt({ client, clock }));
  const hasAdvice = /event loop.*worker thread.*ttlMs/.test(error.detail);
  expect([error.code, hasAdvice]).toEqual(["job_interrupted", isAdvised]);
});
