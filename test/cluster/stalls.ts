import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { projectRoot } from "../kit/project-root.ts";
import { TestCluster } from "../kit/test-cluster.ts";
import { until } from "../kit/until.ts";
import { call } from "./rest.ts";

/** The environment that arms a fault of `node-faults.cjs`. */
export function withFault(fault: string): Record<string, string> {
  return {
    NODE_OPTIONS: `--require ${JSON.stringify(join(projectRoot(), "test/cluster/node-faults.cjs"))}`,
    NODE_FAULT: fault,
  };
}

/** Resolves when each node has a liveness connection to each other node. */
export async function untilLivenessConnected({ nodes }: TestCluster): Promise<void> {
  const isConnected = (node) =>
    node.lastOutput.split("liveness connection opened").length >= nodes.length;
  await until(
    "the liveness connections are open",
    30_000,
    () => nodes.every(isConnected) || undefined,
  );
}

/**
 * Starts a cluster with default settings and injects `fault` into its leader. Returns how long it
 * took until a follower acknowledged a write again, and how far the term had risen 2 s after that.
 */
export async function injectIntoLeader(fault: string): Promise<{ gapMs: number; terms: number }> {
  await using cluster = await TestCluster.start({ environment: withFault(fault) });
  await untilLivenessConnected(cluster);
  const [leader, follower] = [await cluster.leader(), await cluster.follower()];
  const termOf = async () =>
    Number((await call(follower.apiUrl, { path: "/v1/cluster", timeoutMs: 10_000 }))?.body["term"]);
  const termBefore = await termOf();
  const startedMs = performance.now();
  process.kill(leader.pid, "SIGUSR2");
  // A leader with a hung disk commits through its followers until it steps down, so in that case
  // only a new term ends the wait.
  await delay(100);
  await until("a write is acknowledged", 30_000, async () => {
    const isReplaced = fault !== "disk" || (await termOf()) > termBefore;
    const reply = await call(follower.apiUrl, {
      method: "PUT",
      path: "/v1/config/stall",
      json: Math.random(),
      timeoutMs: 200,
    });
    return (isReplaced && (reply?.status === 200 || reply?.status === 201)) || undefined;
  });
  const gapMs = Math.round(performance.now() - startedMs);
  await delay(2000);
  return { gapMs, terms: (await termOf()) - termBefore };
}
