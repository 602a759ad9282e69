/** Measures what a burst of changes to a live config costs its application, without the network. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { z } from "zod";
import { createClient, type LiveOptions, unwrap } from "../../openapi/client/index.ts";
import { cacheFile } from "../../openapi/node/cache-file.ts";
import { ScriptedNode } from "../openapi/client/scripted-node.ts";
import { median } from "./put-cost.ts";

type Plan = { readonly keys: readonly number[]; readonly changes: number; readonly rounds: number };

type Application = {
  readonly prefixes?: readonly string[];
  readonly options?: LiveOptions;
  readonly readsEachValue?: boolean;
};

/** Prints the median CPU time of a burst, for each kind of application and each number of keys. */
export async function runLiveChanges({ keys, changes, rounds }: Plan): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), "keyhold-live-"));
  const applications: Readonly<Record<string, Application>> = {
    "listens to differences": {},
    "deep layers": { prefixes: ["base/", "app/"], options: { merge: "deep" } },
    references: { options: { resolve: true } },
    "cache file": { options: { cache: cacheFile(join(directory, "cache.json")) } },
    "reads each value": { readsEachValue: true },
    schema: { options: { schema: z.record(z.string(), z.number()) } },
  };
  try {
    for (const [title, application] of Object.entries(applications)) {
      const figures: string[] = [];
      for (const count of keys) {
        const cpuMs = await measure(application, { count, changes, rounds });
        figures.push(`${cpuMs.toFixed(0)} ms with ${count} keys`);
        rmSync(join(directory, "cache.json"), { force: true });
      }
      process.stdout.write(`${changes} changes, ${title}: ${figures.join(", ")}\n`);
    }
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

async function measure(
  { prefixes = ["app/"], options, readsEachValue = false }: Application,
  { count, changes, rounds }: Omit<Plan, "keys"> & { readonly count: number },
): Promise<number> {
  const keyOf = (index: number) => `app/key${index % count}`;
  const node = new ScriptedNode(Array.from({ length: count }, (_, index) => [keyOf(index), index]));
  const client = createClient({ endpoints: ["http://127.0.0.1:1"], environment: node.environment });
  const live = client.config.live(prefixes, options);
  await unwrap(live.ready());
  live.onChange((change) => (readsEachValue ? change.value : change.differences));

  const cpuMs: number[] = [];
  for (let round = 0; round < rounds; round++) {
    const before = process.cpuUsage();
    for (let index = 0; index < changes; index++)
      await node.commit(live, [[[keyOf(index), -node.revision]]]);
    if (live.value?.["key0"] === 0) throw new Error("the changes did not arrive");
    const { user, system } = process.cpuUsage(before);
    cpuMs.push((user + system) / 1_000);
  }
  await live[Symbol.asyncDispose]();
  client.close();
  return median(cpuMs);
}
