import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import { clusterVersionSupported } from "../../src/core/machine/versions.ts";
import { mismatchesAfterPass } from "../cluster/state-checks.ts";
import { freeBasePort } from "../kit/ports.ts";
import { temporaryDirectory } from "../kit/temporary-directory.ts";
import { until } from "../kit/until.ts";
import { nodesOf, send } from "./fixture.ts";
import { builtRelease, releasedSdk } from "./releases.ts";

const waitMsMax = 120_000;

test("a rolling upgrade refuses no write and costs no lock", { timeout: 900_000 }, async () => {
  const release = builtRelease();
  const sdk = await releasedSdk();
  const nodes = nodesOf(
    { ids: ["n1", "n2", "n3"], basePort: await freeBasePort(3) },
    temporaryDirectory(),
  );
  onTestFinished(async () => void (await Promise.all(nodes.map((node) => node.kill()))));
  // A short log makes a node that was down catch up by snapshot, from a leader of either version.
  const settings = { KEYHOLD_LOG_ENTRIES_MAX: "100", KEYHOLD_ELECTION_TICKS: "75" };
  for (const node of nodes) node.start(release.main, settings);
  for (const node of nodes) await node.untilReady();
  const endpoints = nodes.map(({ apiUrl }) => apiUrl);
  // The SDK retries, so its results alone would hide a refusal.
  const retried = new Set<string>();
  const client = sdk.createClient({
    endpoints,
    hooks: { retry: ({ detail }) => retried.add(detail) },
  });
  onTestFinished(() => client.close());

  const acknowledged = new Map<string, number>();
  const watched: string[] = [];
  const fences: number[] = [];
  const counts = { puts: 0, commands: 0, holders: 0 };
  const failures: unknown[] = [];
  let isRunning = true;
  const loop = async (step: (count: number) => Promise<void>) => {
    for (let count = 0; isRunning; count++)
      await step(count).catch((error) => failures.push(error));
  };

  const watch = client.watch({ prefix: "load/", from: { revision: 0 } });
  const watching = (async () => {
    for await (const item of watch) {
      if (item.kind === "events")
        watched.push(...item.events.flatMap((event) => ("key" in event ? [event.key] : [])));
    }
  })();
  const longHold = await client.locks.acquire("throughout", { ttlMs: 60_000 });
  if (!longHold.ok) expect.unreachable(longHold.error.detail);
  const load = [
    ...["a", "b", "c", "d"].map((writer) =>
      loop(async (count) => {
        const key = `load/${writer}/${count}`;
        const put = await client.config.put(key, count, { timeoutMs: 60_000 });
        if (!put.ok) throw new Error(`${key}: ${put.error.code}`);
        expect(put.value.version).toBe(1);
        acknowledged.set(key, count);
        counts.puts += 1;
      }),
    ),
    ...[1, 2].map(() =>
      loop(async () => {
        const done = await client.locks.using(
          "contended",
          { ttlMs: 60_000, waitMs: waitMsMax },
          async ({ fence }) => {
            fences.push(fence);
            expect(++counts.holders).toBe(1);
            await client.config.get("load/a/0");
            counts.holders -= 1;
          },
        );
        if (!done.ok) throw new Error(`lock: ${done.error.code}`);
      }),
    ),
    loop(async (count) => {
      const key = `load/cli/${count}`;
      const env = { ...process.env, KEYHOLD_ENDPOINTS: endpoints.join() };
      await promisify(execFile)(
        process.execPath,
        [release.main, "put", key, String(count), "--timeout", "60s"],
        { env },
      );
      acknowledged.set(key, count);
      counts.commands += 1;
    }),
  ];
  const progress = async () => {
    const before = { ...counts, fences: fences.length };
    await until("every kind of client makes progress", waitMsMax, () => {
      expect(failures).toEqual([]);
      return (
        (counts.puts > before.puts + 300 &&
          counts.commands > before.commands &&
          fences.length > before.fences + 2) ||
        undefined
      );
    });
  };

  try {
    await progress();
    // The first node is downgraded once, so the old release opens what the new one wrote.
    for (const [node, main] of [
      [nodes[0]],
      [nodes[0], release.main],
      ...nodes.map((each) => [each]),
    ]) {
      expect(await node.stop()).toBe(0);
      await progress();
      node.start(
        main,
        main === undefined ? { ...settings, KEYHOLD_STATE_CHECK_INTERVAL_MS: "100" } : settings,
      );
      await node.untilReady();
      await progress();
    }
    for (const url of endpoints)
      await until("the cluster version has risen", waitMsMax, async () => {
        const { body } = await send(url, "GET /v1/cluster");
        return body.clusterVersion === clusterVersionSupported;
      });
    await progress();
  } finally {
    isRunning = false;
    await Promise.all(load);
  }

  expect(failures).toEqual([]);
  expect([...retried].join()).not.toMatch(/cluster version/);
  expect(fences).toEqual([...new Set(fences)].sort((a, b) => a - b));
  expect(longHold.value.signal.aborted).toBe(false);
  await until(
    "the watch has caught up",
    waitMsMax,
    () => watched.length >= acknowledged.size || undefined,
  );
  expect(watched.sort()).toEqual([...acknowledged.keys()].sort());
  const { modRevision } = (await send(endpoints[0] ?? "", "PUT /v1/config/marker", 1)).body;
  for (const url of endpoints) {
    const stored = new Map<string, number>();
    for (let cursor = ""; ;) {
      const query = `prefix=load/&limit=1000&consistency=stale&minRevision=${modRevision}${cursor}`;
      const { body } = await send(url, `GET /v1/config?${query}`);
      for (const { key, value } of body.items) stored.set(key, Number(value));
      if (body.cursor === null) break;
      cursor = `&cursor=${encodeURIComponent(body.cursor)}`;
    }
    expect(stored).toEqual(acknowledged);
  }
  // Each node has its own mix of rows that either release wrote.
  expect(await mismatchesAfterPass(nodes)).toEqual([0, 0, 0]);
  for (const node of nodes) expect(node.output).not.toContain("state differs");
  watch.close();
  await watching;
});
