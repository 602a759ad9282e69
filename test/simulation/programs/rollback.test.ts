import { expect, test } from "vitest";
import { unwrap } from "../../../openapi/client/index.ts";
import { readMeta } from "../../../src/core/machine/state/meta.ts";
import { scriptedWithSdk } from "../scripted-sdk.ts";

async function start(stateBytesMax: number) {
  const world = await scriptedWithSdk(3, { stateBytesMax, logEntriesMax: 12 });
  const program = world.startProgram(undefined, { callsOver: "rest", requestTimeoutMs: 60_000 });
  const { config } = program.client;
  const fill = async (prefix: string, count: number, value: string) => {
    let revision = 0;
    for (let first = 0; first < count; first += 20) {
      const writes = Array.from({ length: 20 }, (_, i) => ({ key: prefix + (first + i), value }));
      ({ revision } = unwrap(await world.resultOf(config.transact({ writes }))));
    }
    return revision;
  };
  return { ...world, program, config, fill };
}

test("a rollback in a full store survives lost responses, restarts and a snapshot", async () => {
  const { cluster, network, resultOf, pass, program, config, fill } = await start(4_000_000);
  const lagging = cluster.nodes.find((node) => node !== cluster.leader());
  const missedIndex = lagging.process.service.inside.raft.status.lastIndex + 1;
  lagging.crash({ downMs: null });
  const toRevision = await fill("app/", 200, "good");
  await fill("app/", 200, "x".repeat(16_000));

  const fetch = network.fetch.bind(network);
  const lost = new Set<string>();
  const tracking: number[] = [];
  let needsSnapshot = false;
  const metas = () => cluster.nodes.map(({ process }) => readMeta(process.service.inside.tables));
  network.fetch = async (from, request) => {
    const response = await fetch(from, request);
    const id = request.headers.get("Idempotency-Key");
    if (id === null || !response.ok || lost.has(id) || lost.size === 3) return response;
    lost.add(id);
    if (lost.size === 2) needsSnapshot = cluster.leader().termAt(missedIndex) === undefined;
    // Every node stops, and the one that lags returns to a log that has been compacted.
    for (const node of cluster.nodes) if (node.process) node.crash({ downMs: 500 });
    if (lost.size === 2) lagging.start();
    await program.sleep(2_000);
    throw new TypeError("fetch failed", { cause: { code: "ECONNRESET" } });
  };
  const onProgress = () => tracking.push(lost.size);
  const options = { toRevision, inParts: true, onProgress };
  unwrap(await resultOf(config.rollbackPrefix("app/", options), 200_000));
  expect(tracking).toEqual([1, 2, 3, 3]);
  expect(needsSnapshot).toBe(true);

  const { items } = unwrap(await resultOf(config.list({ prefix: "app/", limit: 200 })));
  expect(items.filter(({ value }) => value === "good")).toHaveLength(200);
  await pass(5_000);
  const [first, ...others] = metas();
  expect(others).toEqual([first, first]);
});

test("a rollback that does not fit the quota names the remedy, and so does its dry run", async () => {
  const { resultOf, config, fill } = await start(2_000_000);
  const toRevision = await fill("app/", 80, "good");
  unwrap(await resultOf(config.deletePrefix("app/")));
  for (let i = 0; (await resultOf(config.put(`other/${i}`, "x".repeat(100_000)))).ok; i++);
  for (const dryRun of [true, false])
    expect(
      await resultOf(config.rollbackPrefix("app/", { toRevision, inParts: true, dryRun })),
    ).toMatchObject({
      error: {
        code: "quota_exceeded",
        subcode: "history_at_risk",
        detail: expect.stringContaining("KEYHOLD_MAP_BYTES_MAX"),
      },
    });
});
