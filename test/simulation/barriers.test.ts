// Parties that vanish or are slow, through the real API in virtual time.
import { expect, test } from "vitest";
import { countOf } from "../../src/core/service/service.ts";
import { scriptedWithRest } from "./scripted-rest.ts";

async function start(parties: number, limits = {}) {
  const world = await scriptedWithRest(limits);
  const { post, pass, cluster } = world;
  return {
    ...world,
    /** A short poll. The party has vanished unless the test sends another. */
    poll: (node, ticket?: string) => post(node, "/v1/barriers/b?holdMs=0", { parties, ticket })(),
    /** A request that stays open. */
    wait: async (node) => {
      const answer = post(node, "/v1/barriers/b", { parties });
      await pass(1_000);
      return answer;
    },
    counter: () => cluster.leader().process.service.inside.tables.get("config", "b"),
  };
}

const passedAs = (position: number) => ({ status: 200, body: { passed: true, position } });

test.each([
  [29_000, 200],
  [31_000, 202],
])("the replacement of a party that stopped polling %i ms ago gets %i", async (ms, status) => {
  const { near, far, poll, pass } = await start(2);
  await poll(near);
  await pass(ms);
  expect((await poll(far)).status).toBe(status);
});

test("a party that has vanished together with the leader does not count", async () => {
  const { near, far, poll, wait, pass } = await start(2);
  await wait(far);
  far.crash({ downMs: null });
  await pass(30_000);
  expect([await poll(near), await poll(near)]).toMatchObject([{ status: 202 }, passedAs(2)]);
});

test("later arrivals do not keep a vanished party in the round", async () => {
  const { near, far, poll, wait, pass } = await start(3);
  await poll(near);
  await pass(20_000);
  const staying = await wait(near);
  await pass(20_000);
  expect(await poll(far)).toMatchObject({ status: 202, body: { position: 2 } });
  expect([await poll(far), await staying()]).toMatchObject([passedAs(3), passedAs(1)]);
});

test("the age of a round is found over several pages of its history", async () => {
  const { near, poll, pass } = await start(6, { pageBytesMax: 1 });
  const positions = [];
  for (const _ of "12345") {
    positions.push((await poll(near)).body.position);
    await pass(8_000);
  }
  expect(positions).toEqual([1, 2, 3, 4, 1]);
});

test("an old round that is complete does not concern the next one", async () => {
  const { near, poll, pass, counter } = await start(2);
  await poll(near);
  await poll(near);
  await pass(31_000);
  await poll(near);
  expect([await poll(near), counter().version]).toMatchObject([passedAs(2), 4]);
});

test("a party that waits counts however long, and the last one passes in its first request", async () => {
  const { near, far, poll, wait, pass } = await start(2);
  const patient = await wait(near);
  await pass(70_000);
  expect([await poll(far), await patient()]).toMatchObject([passedAs(2), passedAs(1)]);
});

test("a party that only polls writes nothing, however old its arrival is", async () => {
  const { near, poll, pass, counter } = await start(2);
  const { ticket } = (await poll(near)).body;
  await pass(31_000);
  expect([(await poll(near, ticket)).body.ticket, counter().version]).toEqual([ticket, 1]);
});

test("a party that returns after a long pause does not pass with one that has vanished since", async () => {
  const { near, far, poll, pass } = await start(2);
  const { ticket } = (await poll(near)).body;
  await pass(31_000);
  await poll(far);
  await pass(31_000);
  expect(await poll(near, ticket)).toMatchObject({ status: 202, body: { position: 1 } });
});

test("a party between two polls arrives again, even if the history of its arrival is gone", async () => {
  const { near, far, post, poll, pass, counter } = await start(2);
  const { ticket } = (await poll(near)).body;
  await pass(31_000);
  await poll(far);
  await post(far, "/v1/compact", { revision: counter().modRevision })();
  await pass(1_000);
  expect(await poll(near, ticket)).toMatchObject(passedAs(2));
});

test("an arrival whose age is unknown counts as old", async () => {
  const { near, far, post, poll, pass, counter } = await start(3);
  await poll(near);
  await poll(near);
  await post(far, "/v1/compact", { revision: counter().modRevision })();
  await pass(1_000);
  expect(await poll(near)).toMatchObject({ status: 202, body: { position: 1 } });
});

test("the parties pass although their node's clock is an hour ahead", async () => {
  const { near, wait, counter } = await start(3);
  near.clock.jumpWall(3_600_000);
  const answers = [await wait(near), await wait(near), await wait(near)];
  for (const answer of answers) expect((await answer()).body.passed).toBe(true);
  // Three arrivals, two restarts, and the return of one party and then two.
  expect(counter().version).toBe(8);
});

test("a party that leaves with an old ticket takes back the arrival that has replaced it", async () => {
  const { near, far, post, poll, pass, counter } = await start(3);
  const { ticket } = (await poll(near)).body;
  await pass(31_000);
  await poll(far);
  // The party does not get this response.
  await poll(near, ticket);
  const left = await post(far, "/v1/barriers/b", { parties: 3, ticket, leave: true })();
  expect([left.body.passed, countOf(counter())]).toEqual([false, 0]);
});

test("a party that disconnects while it restarts a round does not arrive", async () => {
  const { near, far, post, poll, pass, counter } = await start(2);
  await poll(near);
  await pass(31_000);
  const gone = new AbortController();
  post(far, "/v1/barriers/b", { parties: 2 }, { signal: gone.signal });
  await pass(200);
  gone.abort();
  await pass(2_000);
  expect([countOf(counter()), counter().version]).toEqual([0, 2]);
});
