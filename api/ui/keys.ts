/** A watched cache of the store's keys, without their values. */
import { signal } from "@preact/signals";
import type { ConfigItem, EventsItem } from "../../openapi/client/index.ts";
import { client } from "./cluster.ts";

export type KeyInfo = Omit<ConfigItem, "value"> & {
  /** The key changed while the page was open. */
  readonly isFresh?: true;
};

/** By key; replaced as a whole with each change. */
export const keys = signal<ReadonlyMap<string, KeyInfo>>(new Map());
/** `partial` means that the store has more keys than are loaded. */
export const keysState = signal<"loading" | "complete" | "partial" | "failed">("loading");
/** Only keys with this prefix are loaded, for stores too large to show in full. */
export const heldPrefix = signal("");

const keysMax = 10_000;

/** Watches the keys under `heldPrefix` until `signal` is aborted. */
export async function followKeys(signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    const revision = await load(signal);
    if (revision === undefined) {
      keysState.value = "failed";
      await new Promise((resolve) => setTimeout(resolve, 1_000));
      continue;
    }
    const watch = client.watch({ prefix: heldPrefix.value, from: { revision: revision + 1 }, signal });
    // The watch ends by itself only after compaction or a store replacement. Then reload all keys.
    for await (const item of watch) if (item.kind === "events") take(item);
  }
}

/** Loads up to `keysMax` keys and returns the revision of the read. */
async function load(signal: AbortSignal): Promise<number | undefined> {
  const found = new Map<string, KeyInfo>();
  let next: { readonly cursor?: string } = {};
  for (;;) {
    const page = await client.config.list({ prefix: heldPrefix.value, keysOnly: true, limit: 1_000, signal, ...next });
    if (!page.ok) return undefined;
    const { items, cursor, revision } = page.value;
    for (const item of items) found.set(item.key, item);
    if (cursor !== null && found.size < keysMax) {
      next = { cursor };
      continue;
    }
    keys.value = found;
    keysState.value = cursor === null ? "complete" : "partial";
    return revision;
  }
}

function take({ events }: EventsItem): void {
  const changed = new Map(keys.value);
  for (const event of events) {
    if (event.kind === "configDeleted") changed.delete(event.key);
    if (event.kind === "configPut") {
      const { kind: _, value: __, ...info } = event;
      changed.set(event.key, { ...info, isFresh: true });
    }
  }
  keys.value = changed;
}
