/**
 * This file measures what a large store costs a put: two clusters, one with few keys and one with many, take turns under the same load,
 * so that both meet the same minutes of a shared machine.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { at } from "../../src/base/at.ts";
import { requestsMax, revisionsKeptMax } from "../../src/machine/limits.ts";
import { percentile } from "./closed-loop.ts";
import { fill } from "./compare/fill.ts";
import { LoadCrew, type LoadJob, type LoadResult } from "./compare/load-crew.ts";
import { type System, startSystem } from "./compare/systems.ts";

/** Keys of the large store; rounds of measurements, and seconds of each. */
export type StoreSizeOptions = { readonly keys: number; readonly rounds: number; readonly seconds: number };

type Store = { readonly system: System; readonly crew: LoadCrew; readonly keys: number };

const fewKeys = 1_000;
const bytes = 256;
const warmupSeconds = 10;

/** Prints each round, and for REST and the SDK how the large store compares with the small one: the medians of the rounds. */
export async function runStoreSize({ keys, rounds, seconds }: StoreSizeOptions): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), "keyhold-store-size-"));
  using _ = { [Symbol.dispose]: () => rmSync(folder, { recursive: true, force: true }) };
  await using smallSystem = await startSystem("keyhold", { nodes: 3, folder: join(folder, "small") });
  await using largeSystem = await startSystem("keyhold", { nodes: 3, folder: join(folder, "large") });
  using smallCrew = new LoadCrew(1);
  using largeCrew = new LoadCrew(1);
  const small = { system: smallSystem, crew: smallCrew, keys: fewKeys };
  const large = { system: largeSystem, crew: largeCrew, keys };
  print(`writing ${keys} keys ...`);
  await fill(largeSystem, { keys, bytes });
  for (const store of [small, large]) await age(store);
  for (const door of ["keyhold-rest", "keyhold-sdk"] as const) {
    const pairs: (readonly [LoadResult, LoadResult])[] = [];
    for (const store of [small, large]) await put(store, { door, seconds: warmupSeconds });
    for (let round = 0; round < rounds; round += 1) {
      const pair = [await put(small, { door, seconds }), await put(large, { door, seconds })] as const;
      pairs.push(pair);
      print(`${door}: ${pair.map(({ perSecond, nodesUs }) => `${perSecond.toFixed(0)}/s, ${nodesUs} us`).join("; ")}`);
    }
    const ratio = (of: "perSecond" | "nodesUs") =>
      percentile(Float64Array.from(pairs, (pair) => at(pair, 1)[of] / at(pair, 0)[of]).sort(), 0.5).toFixed(2);
    print(
      `${door}: with ${keys} keys ${ratio("perSecond")} times the puts of ${fewKeys}, ${ratio("nodesUs")} times the processor time`,
    );
  }
}

/** A put costs less until the memories of revisions and of requests are full; that must not pass for the advantage of a small store. */
async function age(store: Store): Promise<void> {
  for (let left = Math.max(requestsMax, revisionsKeptMax); left > 0; )
    left -= warmupSeconds * (await put(store, { door: "keyhold-sdk", seconds: warmupSeconds })).perSecond;
}

async function put({ system, crew, keys }: Store, job: Pick<LoadJob, "door" | "seconds">): Promise<LoadResult> {
  const leader = await system.leader();
  const urls = [leader.url, ...system.urls.filter((url) => url !== leader.url)];
  const processIds = system.nodes.map((node) => node.processId());
  const result = await crew.run({ ...job, work: "put", urls, clients: 64, bytes, keys, warmupSeconds: 0.5, processIds });
  if (result.errors > 0) throw new Error(`${result.errors} puts failed: ${result.firstError}`);
  return result;
}

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}
