/**
 * The scaling comparisons: clients, value size, nodes, watchers and keys. Rows that need the
 * largest store come late, and those that leave a large history come last.
 */
import { fill } from "./fill.ts";
import { measureLargeWrites } from "./large-writes.ts";
import { measureCatchUp, measureStart } from "./restarts.ts";
import { loadRow, type Row, systems, type Verdict, watchRow } from "./rows.ts";

const duration: Verdict = { metric: "seconds", better: "less" };

/** The rows of `--growth`, with stores of up to `keysMax` keys. */
export function growthRows(keysMax: number): readonly Row[] {
  const count = (value: number) => value.toLocaleString("en-US");
  const keysOf = [1_000, 100_000, 1_000_000].filter((keys) => keys < keysMax).concat(keysMax);
  return [
    ...[64, 512, 2_048].map((clients) =>
      loadRow({
        id: `clients-${clients}`,
        work: "put",
        clients,
        title: `put, ${count(clients)} callers of one client`,
      }),
    ),
    ...[64, 1_024, 16_384].map((bytes) =>
      loadRow({
        id: `bytes-${bytes}`,
        work: "put",
        clients: 64,
        title: `put, values of ${count(bytes)} bytes`,
        scale: { bytes },
      }),
    ),
    ...[1, 3, 5].map((nodes) =>
      loadRow({
        id: `nodes-${nodes}`,
        work: "put",
        clients: 64,
        title: `put, a cluster of ${nodes}`,
        nodes,
      }),
    ),
    ...[100, 1_000, 5_000].map((watchers) =>
      watchRow({ id: `watchers-${watchers}`, watchers, each: 1, rate: 4 }),
    ),
    ...keysOf.flatMap((keys) =>
      (["put", "get"] as const).map((work) =>
        loadRow({
          id: `keys-${keys}-${work}`,
          work,
          clients: 64,
          title: `${work}, a store of ${count(keys)} keys`,
          scale: { keys },
          prepare: ({ system, scale }) => fill(system, { keys, bytes: scale.bytes }),
        }),
      ),
    ),
    {
      id: "catch-up",
      title: "a killed node starts again and has the 20,000 writes that it missed",
      verdict: duration,
      pairs: systems,
      restarts: true,
      measure: ({ system, scale }) => measureCatchUp(system, scale.bytes),
    },
    {
      id: "start",
      title: `all nodes start with ${count(keysMax)} keys and acknowledge a write`,
      verdict: duration,
      pairs: systems,
      restarts: true,
      measure: async ({ system, scale }) => {
        await fill(system, { keys: keysMax, bytes: scale.bytes });
        return measureStart(system);
      },
    },
    ...[16, 48].map(
      (writers): Row => ({
        id: `large-writes-${writers}`,
        title: `renewal latency, and the rate of ${writers} clients that put values of 1 MB`,
        verdict: { metric: "p99Ms", better: "less" },
        pairs: systems,
        measure: ({ system, scale }) =>
          measureLargeWrites(system, { writers, seconds: scale.seconds }),
      }),
    ),
  ];
}
