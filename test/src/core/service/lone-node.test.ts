import { describe, expect, onTestFinished, test } from "vitest";
import { anyone } from "../../../../src/core/machine/caller.ts";
import { readinessOf } from "../../../../src/core/service/cluster/readiness.ts";
import { softwareVersion } from "../../../../src/core/service/version-check.ts";
import { make } from "../machine/machine-fixture.ts";
import { NodeCluster } from "./node-cluster.ts";

describe("a lone node that has just started", () => {
  const options = { caller: anyone, requestId: null, timeoutMs: 5_000 };
  const start = () => {
    const cluster = new NodeCluster({}, { isLone: true });
    onTestFinished(() => cluster.stop());
    return { cluster, ...cluster.member(0) };
  };

  test("is ready only once its version has risen", () => {
    const { node, tick, stepOnce } = start();
    const seen = new Set();
    for (let step = 0; step < 200; step++) {
      const status = node.status();
      const checks = readinessOf(status, { closing: false, noLeaderAdvice: () => undefined });
      const reason = checks.find(({ ok }) => !ok)?.reason ?? "ready";
      if (status.leaderId !== null) seen.add(`${reason} at ${status.clusterVersion}`);
      if (!stepOnce()) tick();
    }
    expect([...seen]).toEqual(["apply_lag at 1", `ready at ${softwareVersion.supported}`]);
  });

  test("executes early writes of any version, in their order", async () => {
    const { cluster, node } = start();
    const bodies = [{ ...make.acquire("a"), others: ["b"] }, make.put("k", "v")];
    const results = Promise.all(bodies.map((body) => node.execute(body, options)));
    await cluster.tick(50);
    expect(await results).toMatchObject([
      { value: { fences: [1, 2] } },
      { value: { modRevision: 3 } },
    ]);
  });

  test("fails early writes at their deadline and at shutdown, with nothing written", async () => {
    const { node, tick } = start();
    const late = node.execute(make.put("k", "v"), { ...options, timeoutMs: 10 });
    const stopped = node.execute(make.put("k", "v"), options);
    for (let ticks = 0; ticks < 20; ticks++) tick();
    expect(await late).toMatchObject({ error: { kind: "noLeader" } });
    node.stop();
    expect(await stopped).toMatchObject({ error: { kind: "shuttingDown" } });
  });
});
