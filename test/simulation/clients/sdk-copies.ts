/** Programs with a live copy of config. The copy's cache outlives the process, like a file. */
import type { AnyValues, LiveConfig, StandardSchema } from "../../../openapi/client/index.ts";
import type { SdkCopy } from "../checks/sdk-records.ts";
import { valueText } from "../checks/sdk-watch-checks.ts";
import type { RunningCopy, SdkHarness } from "./sdk-harness.ts";

/** A machine's cache file, and every state that its successive live copies have shown. */
export type KeptCopy = { readonly shown: SdkCopy; text: string | null };

export function newKeptCopy(machine: number): KeptCopy {
  return { shown: { machine, prefix: "", states: [] }, text: null };
}

const pickyPrefix = "witness/";
/** Rejects one in three values of the witness's flag, which counts up. */
const schema: StandardSchema<AnyValues> = {
  "~standard": {
    version: 1,
    vendor: "simulator",
    validate: (value) =>
      "flag" in value && Number(valueText(value["flag"])) % 3 === 0
        ? { issues: [{ message: "is a multiple of 3", path: ["flag"] }] }
        : { value },
  },
};

function running(prefix: string, live: RunningCopy["live"]): RunningCopy {
  const copy: RunningCopy = { prefix, live, storeId: undefined };
  live.onChange(({ storeId }) => {
    copy.storeId = storeId;
  });
  return copy;
}

/** Follows config until the client is closed or the process exits. */
export function copyOn(harness: SdkHarness, kept: KeptCopy): LiveConfig<AnyValues, undefined> {
  const cache = {
    read: async () => kept.text,
    write: async (text: string) => {
      if (harness.process.alive) kept.text = text;
    },
  };
  const live = harness.client.config.live(kept.shown.prefix, { cache });
  const copies = [running(kept.shown.prefix, live)];
  // Half of the machines also follow one prefix, with a schema.
  if (kept.shown.machine % 2 === 0)
    copies.push(running(pickyPrefix, harness.client.config.live(pickyPrefix, { schema })));
  harness.world.liveCopies.set(harness.program.name, copies);
  live.onChange(({ value, revision, storeId, differences }) => {
    kept.shown.states.push({ storeId, revision, value });
    harness.world.log(
      `${harness.program.name} has a copy at ${revision}: ${differences.map(({ name }) => name).join(", ")}`,
    );
  });
  return live;
}

/** Lists the clients, and records what the current ones see in each live config under the filter. */
export async function listClients(harness: SdkHarness): Promise<void> {
  const { sdk, liveCopies } = harness.world;
  const filter = harness.random.pick(["k", pickyPrefix]);
  const timeoutMs = 5_000;
  const call = harness.client.cluster.clients({ prefix: filter, timeoutMs });
  const page = await harness.track("list the clients", timeoutMs, call);
  if (!page.ok) return;

  const { items, storeId, revision: listedAt } = page.value;
  for (const { id: program, state } of items) {
    sdk.listed[state] += 1;
    // A client that moves has several rows, and has a change only if each of them does.
    if (items.some((row) => row.id === program && row.state !== "current")) continue;
    for (const { prefix, live, storeId: ofCopy = storeId } of liveCopies.get(program) ?? []) {
      const rejected = live.status.rejected.map(({ name }) => name);
      // The program has reached another store since, which may be empty.
      if (!filter.startsWith(prefix) || ofCopy !== storeId || rejected.includes(prefix)) continue;
      const seen = { storeId, revision: live.revision ?? 0, value: live.value ?? {}, rejected };
      sdk.currentCopies.push({ ...seen, program, prefix, listedAt });
    }
  }
}
