import { expect, test } from "vitest";
import { unwrap } from "../../openapi/client/index.ts";
import { scriptedWithSdk } from "./scripted-sdk.ts";

test.each(["socket", "rest"])(
  "a client of one node uses the others while that is silent, and then returns (%s)",
  async (callsOver) => {
    const { cluster, startProgram, resultOf, pass, runUntil } = await scriptedWithSdk(3);
    const home = cluster.leader();
    const program = startProgram([home], { callsOver });
    const { config, locks, cluster: admin } = program.client;
    const live = callsOver === "socket" ? config.live("app/") : undefined;
    const hold = unwrap(await resultOf(locks.acquire("x", { ttlMs: 9_000 })));
    const currentNode = async () => unwrap(await resultOf(admin.status())).nodeId;
    await pass(5_000);

    home.pause({ durationMs: 20_000, keepsInbound: true });
    await pass(15_000);
    unwrap(await resultOf(config.put("app/k", 1)));
    if (live) expect(await runUntil(() => live.value.k === 1, 1_000)).toBe(true);
    expect(await currentNode()).not.toBe(home.id);

    await pass(120_000);
    expect([await currentNode(), hold.signal.aborted]).toEqual([home.id, false]);
    await resultOf(program.client.shutdown());
    await pass(100);
    expect(program.left()).toEqual([]);
  },
);
