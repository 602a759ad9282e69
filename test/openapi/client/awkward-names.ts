import { expect } from "vitest";
import type { KeyholdClient } from "../../../openapi/client/index.ts";
import { must } from "./test-cluster-clients.ts";

/** Valid names that a proxy may rewrite, or that end like a sub-route. */
export const awkwardNames = [
  ...[
    "a//b",
    "/lead",
    "trail/",
    "/",
    "crawl/https://shop.example/1",
    "a%2Fb",
    "a%252Fb",
    "100%",
    "a/%2e%2e/b",
    "a/..;/b",
  ],
  ...[
    "a;v=1",
    "a?b=c&d",
    "a#b",
    "a\\b",
    "a\\..\\b",
    "a b+c",
    " a ",
    "dot.",
    "...",
    "caf\u00e9",
    "cafe\u0301",
    "-",
    "a:b@c",
  ],
  ...[
    "acquire",
    "a/acquire",
    "a/release",
    "a/holder",
    "a/queue",
    "a/queue/1",
    "a/proclaim",
    "a/start",
    "a/abort",
  ],
];

/**
 * Makes every call that has a name in its path through `client`, and checks the effects with
 * `direct`.
 */
export async function expectExactName(
  name: string,
  client: KeyholdClient,
  direct: KeyholdClient,
): Promise<void> {
  const { config, locks } = client;
  const first = await must(config.put(name, { n: 1 }));
  const from = first.modRevision;
  const results = [
    first,
    await must(config.get(name)),
    await must(config.check(name, 1)),
    await must(config.resolve(name)),
    await must(config.patch(name, { n: 2 })),
    await must(config.diff(name, { from })),
    ...(await must(config.history(name, { limit: 1 }))).items,
    await must(config.rollback(name, { toRevision: from })),
    await must(config.rollouts.start(name, 3, { steps: [{ percent: 1 }] })),
    await must(config.rollouts.abort(name)),
    await must(config.rollouts.start(name, 4, { steps: [{ percent: 1 }] })),
    await must(config.rollouts.raise(name, { percent: 2 })),
    await must(config.rollouts.promote(name)),
    // A barrier takes only a key that has counted nothing else.
    await must(config.add(name, -4)),
    await must(client.barriers.arrive(name, { parties: 1 })),
  ];
  expect(results.map(({ key }) => key)).toEqual(Array(15).fill(name));
  await must(
    config.requests.approve(await must(config.requests.propose([{ key: name, value: 7 }]))),
  );
  expect((await must(direct.config.list())).items).toMatchObject([{ key: name, value: 7 }]);
  await must(config.delete(name));

  const hold = await must(locks.acquire(name, { ttlMs: 60_000 }));
  await must(hold.verify());
  await must(client.elections.proclaim(hold, "me"));
  await must(locks.askForRelease(name));
  expect((await must(direct.locks.list())).items).toMatchObject([
    { name, holders: [{ owner: "me" }] },
  ]);
  const waiting = locks.acquire(name, { ttlMs: 60_000, waitMs: 60_000 });
  await expect
    .poll(async () => (await must(locks.inspect(name))).queueLength, { interval: 5 })
    .toBe(1);
  await must(locks.cancelWait(name, (await must(locks.inspect(name))).queue[0]?.ticket ?? 0));
  expect(await waiting).toMatchObject({ error: { code: "wait_cancelled" } });
  await must(hold.release());
  await must(locks.acquire(name, { ttlMs: 60_000 }));
  await must(locks.break(name));
  expect((await must(direct.locks.list())).items).toEqual([]);

  await client.jobs.run(name, { tick: 1, rerun: true }, () => ({ ok: false }));
  await must(client.jobs.retry(name));
  expect(await must(client.jobs.get(name))).toMatchObject({ name, runs: [{ outcome: "failed" }] });
  await must(client.jobs.remove(name));
}
