/** A write never loses its guard or its condition, and never succeeds without its lock. */
import { expect, test } from "vitest";
import { must, withTestCluster } from "./test-cluster-clients.ts";

const connect = withTestCluster();
const ttlMs = 60_000;
const key = "g/k";

test.each([
  ["put", [key, 2]],
  ["delete", [key]],
  ["deletePrefix", ["g/"]],
  ["update", [key, () => 2]],
  ["patch", [key, { a: 2 }]],
  ["add", [key, 1]],
  ["transact", [{ writes: [{ key, value: 2 }] }]],
])("config.%s throws for an empty guard, and writes with a hold or none", async (method, args) => {
  const { config, locks } = connect();
  const changes = async (options: object) => {
    await must(config.put(key, 1));
    await must(config[method](...args, options));
    return (await config.get(key)).value?.value !== 1;
  };
  expect(await changes({})).toBe(true);
  expect(await must(locks.using(key, { ttlMs }, (guard) => changes({ guard })))).toBe(true);

  for (const guard of [null, undefined]) {
    await expect(changes({ guard })).rejects.toThrow(
      new RegExp(`config.${method}.*guard is ${guard}: .*leave the property out`),
    );
    expect((await must(config.get(key))).value).toBe(1);
  }
});

const writes = [{ key, value: 2 }];
const steps = [{ percent: 5 }];

test.each([
  ["expect", (c, given) => c.config.put(key, 2, given)],
  ["expect", (c, given) => c.config.delete(key, given)],
  ["expect", (c, given) => c.config.rollback(key, { toRevision: 1, ...given })],
  ["expect", (c, given) => c.config.rollouts.start(key, 2, { steps, ...given })],
  ["expect", (c, given) => c.config.requests.propose([{ key, value: 2, ...given }])],
  ["expect", (c, given) => c.config.transact({ conditions: [{ key, ...given }], writes })],
  ["version", (c, given) => c.config.transact({ conditions: [{ key, ...given }], writes })],
  ["lock", (c, given) => c.config.transact({ conditions: [given], writes })],
  ["conditions", (c, given) => c.config.transact({ writes, ...given })],
  ["leaseId", (c, given) => c.config.put(key, 2, given)],
  ["leaseId", (c, given) => c.config.transact({ writes: [{ key, value: 2, ...given }] })],
  ["unchangedSince", (c, given) => c.config.deletePrefix("g/", given)],
  ["fromRevision", (c, given) => c.config.rollbackPrefix("g/", { toRevision: 1, ...given })],
  ["min", (c, given) => c.config.add(key, -5, given)],
  ["max", (c, given) => c.config.add(key, 5, given)],
  ["fence", (c, given) => c.locks.break(key, given)],
  ["tick", (c, given) => c.jobs.cancel(key, given)],
])("an empty %s throws (%#)", async (field, call) => {
  const client = connect();
  const { modRevision } = await must(client.config.put(key, 1));
  for (const empty of [null, undefined])
    await expect(call(client, { [field]: empty })).rejects.toThrow(`.${field} is ${empty}:`);
  expect(await must(client.config.get(key))).toMatchObject({ modRevision });
});

test.each(["socket", "rest"] as const)(
  "over %s, a transaction fails if any of its locks is lost, whatever else is unmet",
  async (callsOver) => {
    const { config, locks } = connect({ callsOver });
    const { modRevision } = await must(config.put(key, 1));
    await using held = await must(locks.acquire("held", { ttlMs }));
    const lost = await must(locks.acquire("lost", { ttlMs }));
    await must(lost.release());
    const unmet = { key, value: 7 };

    for (const [transaction, options] of [
      [{ conditions: [{ lock: lost }] }],
      [{ conditions: [unmet, { lock: lost }], otherwise: writes }],
      [{ conditions: [unmet, { lock: held }, { lock: lost }] }],
      [{ conditions: [unmet, { lock: lost }] }, { guard: held }],
    ])
      expect(await config.transact({ writes, ...transaction }, options)).toMatchObject({
        error: { code: "not_holder", detail: expect.stringContaining("lost") },
      });
    await expect(
      config.transact({ conditions: [{ lock: lost }], writes, otherwise: writes }, { guard: held }),
    ).rejects.toThrow("may name only one lock");
    expect(await must(config.get(key))).toMatchObject({ modRevision });

    const conditions = [{ key, value: 1 }, unmet, { lock: held }];
    expect(
      await must(config.transact({ conditions, writes: [], otherwise: writes })),
    ).toMatchObject({ succeeded: false, unmet: 1 });
    expect((await must(config.get(key))).value).toBe(2);
  },
);
