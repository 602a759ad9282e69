import { expect } from "vitest";
import { readLock } from "../../src/core/machine/locks/locks.ts";
import { scripted } from "./scripted.ts";
import { simApiLimits } from "./world/sim-api.ts";

/** Three nodes, for requests to the real API. `near` is a follower, and `far` the leader. */
export async function scriptedWithRest({ versions = undefined, ...limits } = {}) {
  const apiLimits = { ...simApiLimits, longPollMsMax: 60_000, ...limits };
  const { cluster, runUntil } = scripted(3, 0, {
    tickMs: 100,
    electionTicks: 10,
    apiLimits,
    versions,
  });
  const { scheduler, nodes } = cluster;
  const until = async (isDone, forMs = 20_000) => {
    scheduler.touched();
    await scheduler.settled();
    expect(await runUntil(isDone, forMs)).toBe(true);
  };
  const pass = (ms: number) => {
    const endMs = scheduler.nowMs + ms;
    return until(() => scheduler.nowMs >= endMs, ms + 1_000);
  };
  await until(() => cluster.leader() !== null);
  await pass(3_000);
  const far = cluster.leader();
  const near = nodes.find((node) => node !== far);

  /** Returns a function that runs the cluster until the response has arrived. */
  const post = (node, path: string, body: object, init: RequestInit = {}) => {
    const sentAtMs = scheduler.nowMs;
    const request = new Request(`http://${node.id}:2${path}`, {
      method: "POST",
      body: JSON.stringify(body),
      ...init,
      headers: { "content-type": "application/json", ...init.headers },
    });
    let answer: { status: number; body: Record<string, unknown>; afterMs: number } | undefined;
    node.process.api.fetch(request).then(
      async (response) => {
        const afterMs = scheduler.nowMs - sentAtMs;
        answer = { status: response.status, body: await response.json(), afterMs };
      },
      () => request,
    );
    return async (withinMs = 20_000) => {
      await until(() => answer !== undefined, withinMs);
      return answer;
    };
  };
  const lock = () => {
    const { holders, queueLength } = readLock(cluster.leader().process.service.inside.tables, "l");
    return { owners: holders.map(({ owner }) => owner), queueLength };
  };
  return {
    cluster,
    near,
    far,
    until,
    pass,
    post,
    lock,
    untilQueued: async () => {
      await until(() => lock().queueLength === 1);
      await pass(100);
    },
    /** Takes the lock, and returns a function that releases it. */
    take: async (terms = {}) => {
      const held = { ttlMs: 3_600_000, owner: "first", ...terms };
      const { leaseId, fence } = (await post(far, "/v1/locks/l/acquire", held)()).body;
      return () => post(far, "/v1/locks/l/release", { leaseId, fence })();
    },
    cutOff: (node, durationMs: number) => {
      for (const { index } of nodes.filter((other) => other !== node)) {
        cluster.network.cut({ from: node.index, to: index, durationMs });
        cluster.network.cut({ from: index, to: node.index, durationMs });
      }
    },
  };
}
