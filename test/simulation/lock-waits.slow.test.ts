// Waits for locks through the real API and SDK, in virtual time, while nodes stop or are cut off.
import { describe, expect, test } from "vitest";
import { sized } from "../kit/size.ts";
import { SdkMachine } from "./clients/sdk-machine.ts";
import { SdkNetwork } from "./clients/sdk-network.ts";
import { SdkProcess } from "./clients/sdk-process.ts";
import { addressOf } from "./faults/operators.ts";
import { scriptedWithRest as start } from "./scripted-rest.ts";
import { randomStreams } from "./world/random.ts";

const acquire = "/v1/locks/l/acquire";
const waiting = { ttlMs: 600_000, waitMs: 50_000, owner: "second" };
const keyed = { headers: { "idempotency-key": "k" } };
const onlyFirst = { owners: ["first"], queueLength: 0 };

describe("a wait without short polls", () => {
  test.each([
    [acquire, waiting, {}, [503, "shutting_down"]],
    [`${acquire}?holdMs=60000`, waiting, {}, [503, "shutting_down"]],
    [`${acquire}?untilDone=true`, waiting, {}, [503, "shutting_down"]],
    [acquire, { ...waiting, limit: 3 }, {}, [503, "shutting_down"]],
    [acquire, waiting, keyed, [409, "wait_cancelled"]],
    ["/v1/elections/l/campaign", { ttlMs: 600_000 }, {}, [503, "shutting_down"]],
    ["/v3/lock/lock", { name: btoa("l") }, {}, [503, 14]],
    ["/v3/election/campaign", { name: btoa("l"), value: btoa("me") }, {}, [503, 14]],
  ])("fails and leaves the queue when its node stops: %s %j %j", async (path, body, init, end) => {
    const { near, post, take, lock, untilQueued } = await start();
    await take();
    const answer = post(near, path, body, init);
    await untilQueued();
    void near.process.api.close(5000);
    const { status, body: problem } = await answer();
    expect([status, problem.code]).toEqual(end);
    expect(lock()).toEqual(onlyFirst);
  });

  test("gets a lock that is granted while its node stops", async () => {
    const { cluster, near, far, post, take, untilQueued } = await start();
    const release = await take();
    const answer = post(near, acquire, waiting);
    await untilQueued();
    cluster.network.clog({ from: far.index, to: near.index, durationMs: 200 });
    await release();
    void near.process.api.close(5000);
    expect(await answer()).toMatchObject({ status: 200, body: { fence: expect.any(Number) } });
  });

  test.each([
    ["still queued", {}],
    ["granted the lock meanwhile", { isReleased: true }],
    ["granted a shared lock meanwhile", { isReleased: true, others: ["other"] }],
  ])("fails on a node that is cut off, which later withdraws it if %s", async (_, given) => {
    const { isReleased = false, others = [] } = given;
    const { near, post, take, lock, untilQueued, cutOff, pass } = await start();
    const limit = others.length + 1;
    for (const owner of others) await take({ owner, limit });
    const release = await take({ limit });
    const answer = post(near, acquire, { ...waiting, limit });
    await untilQueued();
    cutOff(near, 15_000);
    expect(await answer()).toMatchObject({
      status: 504,
      body: { code: "outcome_unknown", ticket: expect.any(Number) },
    });
    if (isReleased) await release();
    expect(lock().owners).toEqual([...others, isReleased ? "second" : "first"]);
    await pass(15_000);
    expect(lock()).toEqual({ owners: isReleased ? others : ["first"], queueLength: 0 });
  });

  test("with an idempotency key resumes on another node, and the first leaves it alone", async () => {
    const { near, far, post, take, lock, untilQueued, cutOff, pass } = await start();
    const release = await take();
    const answer = post(near, acquire, waiting, keyed);
    await untilQueued();
    cutOff(near, 15_000);
    const { status, body } = await answer();
    expect(status).toBe(504);
    const resumed = post(far, acquire, waiting, keyed);
    await release();
    expect(await resumed()).toMatchObject({ status: 200, body: { ticket: body.ticket } });
    await pass(20_000);
    expect(lock().owners).toEqual(["second"]);
  });

  test("outlasts a short loss of contact, but does not report a hold that has expired since", async () => {
    const { near, post, take, untilQueued, cutOff } = await start();
    const release = await take();
    const answer = post(near, acquire, { ...waiting, ttlMs: 1_000 });
    await untilQueued();
    cutOff(near, 3_600);
    await release();
    expect(await answer()).toMatchObject({ status: 410, body: { code: "lease_gone" } });
  });

  test("leaves the queue when its client disconnects", async () => {
    const { near, post, take, lock, untilQueued, pass } = await start();
    await take();
    const client = new AbortController();
    post(near, acquire, waiting, { signal: client.signal });
    await untilQueued();
    client.abort();
    await pass(500);
    expect(lock()).toEqual(onlyFirst);
  });

  test("times out after all of its waitMs", async () => {
    const { near, post, take, lock } = await start();
    await take();
    const answer = post(near, acquire, { ...waiting, waitMs: 120_000 });
    const { status, body, afterMs } = await answer(130_000);
    expect([status, body.code, Math.round(afterMs / 1_000)]).toEqual([409, "wait_timeout", 120]);
    expect(lock()).toEqual(onlyFirst);
  });

  test.each([
    acquire,
    `${acquire}?holdMs=60000`,
    `${acquire}?untilDone=true`,
    `${acquire}?untilDone=false`,
    "/v1/elections/l/campaign",
  ])("stays open beyond every limit, at its first position: %s", async (path) => {
    const { near, post, take, pass } = await start({ longPollMsMax: 5_000 });
    const release = await take();
    const answer = post(near, path, { ttlMs: 10_000, waitMs: 600_000 });
    await pass(130_000);
    await release();
    expect(await answer()).toMatchObject({ status: 200, body: { ticket: 2 } });
  });

  test("cannot also ask for short polls", async () => {
    const { near, post } = await start();
    expect((await post(near, `${acquire}?untilDone=true&holdMs=5`, waiting)()).status).toBe(400);
  });
});

test("a short poll gets 202 when its node stops, and keeps its position", async () => {
  const { near, post, take, lock, untilQueued, pass } = await start();
  await take();
  const answer = post(near, `${acquire}?holdMs=25000`, waiting, keyed);
  await untilQueued();
  near.stop({ downMs: null });
  expect((await answer()).status).toBe(202);
  await pass(5_000);
  expect(lock().queueLength).toBe(1);
});

describe("an arrival at a barrier without short polls", () => {
  test.each(["stops", "is cut off"])("fails with its ticket when its node %s", async (how) => {
    const { near, far, post, pass, cutOff } = await start();
    const answer = post(near, "/v1/barriers/b", { parties: 2 });
    await pass(500);
    if (how === "stops") void near.process.api.close(5000);
    else cutOff(near, 15_000);
    const { status, body } = await answer();
    expect(status).toBe(504);
    const resumed = post(far, "/v1/barriers/b", { parties: 2, ticket: body.barrierTicket });
    await pass(500);
    const last = await post(far, "/v1/barriers/b", { parties: 2 })();
    expect([await resumed(), last]).toMatchObject(
      [1, 2].map((position) => ({ status: 200, body: { round: 1, position } })),
    );
  });

  test("ends when its client disconnects, and the party behind it keeps waiting", async () => {
    const { near, far, post, pass } = await start();
    const arrive = async (node, init = {}) => {
      const answer = post(node, "/v1/barriers/b", { parties: 3 }, init);
      await pass(500);
      return answer;
    };
    const gone = new AbortController();
    await arrive(near, { signal: gone.signal });
    const staying = await arrive(far);
    gone.abort();
    await pass(500);
    const [again, last] = [await arrive(near), await arrive(far)];
    expect([await staying(), await again(), await last()]).toMatchObject(
      [1, 2, 3].map((position) => ({ status: 200, body: { round: 1, position } })),
    );
  });

  test("waits for longer than a minute", async () => {
    const { near, post, pass } = await start();
    const patient = post(near, "/v1/barriers/b", { parties: 2 });
    await pass(70_000);
    await post(near, "/v1/barriers/b", { parties: 2 })();
    expect(await patient()).toMatchObject({ status: 200, body: { passed: true } });
  });
});

describe("after an outage of the whole cluster", () => {
  const ttlMs = 10_000;

  function networkOf(cluster, random): SdkNetwork {
    const options = {
      clockRates: [1],
      delayMsMean: 1,
      loss: 0,
      late: 0,
      lateMsMax: 0,
      socketMsMean: 1e9,
    };
    const { scheduler } = cluster;
    const network = new SdkNetwork({ scheduler, random, options, cluster: () => cluster });
    network.endFaults();
    return network;
  }

  /** Three candidates. Returns how long none of them leads once the cluster has a leader again. */
  async function leaderlessMs(seed: number, outageMs: number) {
    const { cluster, until, pass, lock } = await start();
    const { scheduler, nodes } = cluster;
    const random = randomStreams(seed).halfBroken;
    const network = networkOf(cluster, random);
    const endpoints = nodes.map(({ id }) => addressOf(id).apiUrl);
    let leaders = 0;
    for (const [number, name] of ["ann", "bob", "cyd"].entries()) {
      const machine = new SdkMachine(number, { scheduler, random, rate: 1 });
      const { client } = new SdkProcess(machine, { network, random, name, endpoints });
      void client.elections.lead("l", { ttlMs, candidate: name }, async ({ signal }) => {
        leaders++;
        await new Promise((lost) => signal.addEventListener("abort", lost));
        leaders--;
      });
    }
    await pass(5_000 + random.between(0, ttlMs));
    expect([leaders, lock().queueLength]).toEqual([1, 2]);

    for (const node of nodes) node.crash({ downMs: outageMs });
    await pass(outageMs);
    await until(() => cluster.leader() !== null);
    const backAtMs = scheduler.nowMs;
    await until(() => leaders === 1, 60_000);
    const tookMs = scheduler.nowMs - backAtMs;
    await pass(3_000);
    expect([leaders, lock().queueLength]).toEqual([1, 2]);
    return tookMs;
  }

  test("acquires that were given up without a quorum are not executed", async () => {
    const { cluster, near, until, pass } = await start();
    const { scheduler, nodes } = cluster;
    const random = randomStreams(1).halfBroken;
    const machine = new SdkMachine(0, { scheduler, random, rate: 1 });
    const endpoints = nodes.map(({ id }) => addressOf(id).apiUrl);
    const network = networkOf(cluster, random);
    const { client } = new SdkProcess(machine, { network, random, name: "ann", endpoints });
    const revision = () => near.process.service.position().revision;
    void client.config.put("k", 1);
    await pass(1_000);
    const before = revision();

    for (const node of nodes) if (node !== near) node.crash({ downMs: 20_000 });
    const codes = [];
    for (let number = 0; number < 20; number++) {
      const caller = new AbortController();
      const acquiring = client.locks.acquire(`l${number}`, { signal: caller.signal });
      void acquiring.then(({ error }) => codes.push(error?.code));
      await pass(100);
      caller.abort();
    }
    await pass(18_000);
    expect(codes).toEqual(Array(20).fill("aborted"));

    let isClean = false;
    await until(() => cluster.leader() !== null);
    void client.shutdown({ timeoutMs: 600_000 }).then(() => {
      isClean = true;
    });
    await until(() => isClean, 60_000);
    await pass(1_000);
    expect(revision()).toBe(before);
  });

  // The lease of the old leader must run out first. Its last renewal precedes the outage.
  test.each([
    [1, 30_000],
    ...sized(
      [],
      [
        [2, 30_000],
        [3, 30_000],
        [4, 30_000],
        [5, 45_000],
        [6, 120_000],
      ],
    ),
  ])("an election has a leader within one TTL (seed %i, %i ms)", async (seed, outageMs) => {
    expect(await leaderlessMs(seed, outageMs)).toBeLessThan(ttlMs + 500);
  });
});
