// A live config finds a current node within the witness's bound. The client picks nodes and backoffs
// at random, so each test has several clients, and checks the slowest.
import { expect, test } from "vitest";
import { anyone } from "../../src/core/machine/caller.ts";
import type { CommandBody } from "../../src/core/machine/command.ts";
import { seed } from "../kit/replay.ts";
import { sized } from "../kit/size.ts";
import { make } from "../src/core/machine/machine-fixture.ts";
import type { SdkProcess } from "./clients/sdk-process.ts";
import { perBadNodeMs } from "./clients/witness.ts";
import { type SdkWorld, scriptedWithSdk } from "./scripted-sdk.ts";
import { simApiLimits } from "./world/sim-api.ts";

/** In each direction, so a round trip outlasts the default attempt timeout of 3 s. */
const linkMs = 1572;

/** Starts programs that each have a live config, and take their lock again whenever they lose it. */
async function startPrograms({ cluster, startProgram, until }: SdkWorld, ttlMs: number) {
  const { scheduler } = cluster;
  const absences: { readonly fromMs: number; untilMs?: number }[] = [];
  const configs = Array.from({ length: sized(3, 12) }, () => {
    const process = startProgram();
    void keepLock(process, ttlMs);
    return process.client.config.live("app/");
  });
  const areLive = () => configs.every(({ status }) => status.state === "live");
  await until(areLive);

  for (const config of configs) {
    let absence: (typeof absences)[number] | undefined;
    config.onStatus(({ state }) => {
      if (state !== "live" && absence === undefined) {
        absence = { fromMs: scheduler.nowMs };
        absences.push(absence);
      } else if (state === "live" && absence !== undefined) {
        absence.untilMs = scheduler.nowMs;
        absence = undefined;
      }
    });
  }
  const longestAwayMs = () =>
    Math.max(0, ...absences.map(({ fromMs, untilMs = scheduler.nowMs }) => untilMs - fromMs));
  return { configs, areLive, longestAwayMs };
}

async function keepLock(process: SdkProcess, ttlMs: number): Promise<never> {
  for (;;) {
    const acquired = await process.client.locks.acquire(`lock/${process.machine.number}`, {
      ttlMs,
      waitMs: 0,
    });
    do await process.sleep(ttlMs / 4);
    while (acquired.ok && !acquired.value.signal.aborted);
  }
}

/** Five nodes whose clients have had slow links for 12 s. */
async function overSlowLinks() {
  const world = await scriptedWithSdk(5, { seed, apiLimits: simApiLimits });
  const programs = await startPrograms(world, 7500);
  const slowness = { durationMs: 1e6, delayMs: linkMs, bytesPerMs: 10_000 };
  world.cluster.halfBroken.inflict({ kind: "slowClients", node: null, ...slowness });
  await world.pass(12_000);
  return { ...world, ...programs };
}

test("over slow links, a live config that a compaction overtakes is soon live again", async () => {
  const { cluster, configs, longestAwayMs, resultOf, pass } = await overSlowLinks();
  const leader = cluster.leader();
  const execute = async (body: CommandBody) => {
    const options = { caller: anyone, requestId: null, since: null, timeoutMs: 2000 };
    expect(await resultOf(leader.process.service.execute(body, options))).toMatchObject({
      ok: true,
    });
  };
  // More changes than a watch's window and the node's recent batches hold.
  for (let count = 1; count <= 100; count++) await execute(make.put("app/count", String(count)));
  await execute({ kind: "historyCompact", revision: leader.revision });
  await pass(30_000);

  expect(longestAwayMs()).toBeLessThanOrEqual(perBadNodeMs + 6 * linkMs);
  for (const config of configs) expect(config.value).toEqual({ count: "100" });
});

test("over slow links, a live config whose connection breaks is soon live again", async () => {
  const { network, longestAwayMs, pass } = await overSlowLinks();
  for (const socket of network.sockets) socket.cut();
  await pass(30_000);

  expect(longestAwayMs()).toBeGreaterThan(2 * linkMs);
  expect(longestAwayMs()).toBeLessThanOrEqual(perBadNodeMs + 6 * linkMs);
});

const outageMs = 17_000;

// A node's rejection shows the client that the network is fast. A node that is down shows nothing.
test.each(["had no quorum", "was down"])(
  "after one node was down, one was silent and the third %s, an unanswered handshake does not keep a live config away",
  async (third) => {
    const world = await scriptedWithSdk(3, { seed, apiLimits: simApiLimits });
    const { cluster, node, pass, until, acceptsWrite } = world;
    const { configs, areLive } = await startPrograms(world, 3600);
    node(0).crash({ downMs: null });
    cluster.halfBroken.inflict({ kind: "silence", node: 1, durationMs: 1e6 });
    if (third === "was down") node(2).crash({ downMs: outageMs });
    else cluster.halfBroken.inflict({ kind: "isolate", node: 2, durationMs: outageMs });
    await pass(outageMs);
    expect(configs.filter(({ status }) => status.state === "live")).toEqual([]);

    await until(() => cluster.leader() !== null);
    // New connections get through, and those that were begun during the silence do not.
    cluster.halfBroken.end();
    for (const index of [1, 2]) expect(await acceptsWrite(node(index))).toBe(true);
    const currentAtMs = cluster.scheduler.nowMs;
    await until(areLive);
    expect(cluster.scheduler.nowMs - currentAtMs).toBeLessThanOrEqual(perBadNodeMs);
  },
);
