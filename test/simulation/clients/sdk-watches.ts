/**
 * Programs that watch through the SDK, from a snapshot or from now, at their own pace. They close
 * the watch and resume it later from their saved revision, possibly in another process.
 */

import type { WatchItem } from "../../../openapi/client/index.ts";
import type { WatchTarget } from "../../../src/core/machine/change.ts";
import type { SdkWatch } from "../checks/sdk-records.ts";
import type { RandomStream } from "../world/random.ts";
import type { SdkHarness } from "./sdk-harness.ts";

/** The watch state that a program persists across restarts. */
export type KeptWatch = {
  readonly targets: readonly WatchTarget[];
  /** Whether to start over with a snapshot if the watch cannot resume. */
  readonly resync: boolean;
  revision: number | null;
  storeId: string | undefined;
  /** Read without pauses. */
  hurried: boolean;
};

export function drawKeptWatch(random: RandomStream): KeptWatch {
  const targets = random.pick<readonly WatchTarget[]>([
    [{ kind: "config", prefix: "" }],
    [{ kind: "config", prefix: "k" }],
    [{ kind: "lock", prefix: "l" }],
    [
      { kind: "config", key: "k0" },
      { kind: "lock", prefix: "" },
    ],
    [{ kind: "lease", prefix: "" }],
  ]);
  return {
    targets,
    resync: random.chance(0.5),
    revision: null,
    storeId: undefined,
    hurried: false,
  };
}

/** Watches until the process exits or its client is closed. */
export async function watchOn(
  harness: SdkHarness,
  kept: KeptWatch,
  isOver: () => boolean,
): Promise<void> {
  const { random } = harness;
  while (!isOver()) {
    const failure = await watchOnce(harness, kept);
    if (failure === "closed") continue;
    if (failure === "compacted" || failure === "store_changed") {
      kept.revision = null;
      kept.storeId = undefined;
    }
    await harness.process.sleep(random.magnitude(10, 1000));
  }
}

/** Runs one SDK watch until it ends, and returns the reason. */
async function watchOnce(harness: SdkHarness, kept: KeptWatch): Promise<string> {
  const { random, client, program, world } = harness;
  const { targets, resync, storeId } = kept;
  const knownRevision = kept.revision;
  const from =
    knownRevision === null
      ? random.pick(["snapshot", "now"] as const)
      : { revision: knownRevision + 1 };
  const watch = client.watch({
    targets,
    resync,
    from,
    ...(storeId === undefined ? {} : { storeId }),
  });
  let segment: SdkWatch | null = null;
  for await (const item of watch) {
    const store: string = watch.storeId() ?? "";
    if (segment === null || item.kind === "snapshot" || segment.storeId !== store) {
      const known: number | null =
        segment === null && item.kind !== "snapshot" ? knownRevision : null;
      segment = { program, targets, storeId: store, knownRevision: known, items: [] };
      world.sdk.watches.push(segment);
    }
    segment.items.push(item);
    world.log(
      `${program.name} watches ${item.kind} ${item.kind === "failed" ? item.error.code : item.revision}`,
    );
    if (item.kind === "failed") return noteFailure(harness, item);
    kept.revision = item.revision;
    kept.storeId = store;
    if (kept.hurried) continue;
    if (random.chance(0.01)) {
      watch.close();
      return "closed";
    }
    if (random.chance(0.05)) await harness.process.sleep(random.magnitude(10, 5000));
  }
  return "ended";
}

function noteFailure(
  { world, program }: SdkHarness,
  { error }: Extract<WatchItem, { readonly kind: "failed" }>,
): string {
  const { code, detail } = error;
  if (code === "invalid_request")
    world.report("SDK watches", `${program.name} cannot watch: ${code} ${detail}`);
  return code;
}
