import { type ConfigItem, pagesOf, type Rollout } from "../../../../openapi/client/index.ts";
import { rolloutEnding } from "../activity/summary.ts";
import { client, watch } from "../cluster.ts";
import { watchProblem } from "../foreground.ts";

/** The current version of a key that has a rollout. */
export type Running = ConfigItem & { readonly rollout: Rollout };

/** What the user is asked to confirm, and the rollout as it was shown then. */
export type Question = { readonly action: "Raise" | "Promote" | "Abort"; readonly item: Running };

export type Rollouts = {
  /** In key order. */
  readonly running: readonly Running[];
  /** The latest rollouts that ended while they were listed, newest first. */
  readonly ended: readonly {
    readonly key: string;
    readonly revision: number;
    readonly how: string;
  }[];
  readonly isComplete: boolean;
};

const endedMax = 5;

export function isRunning(item: ConfigItem): item is Running {
  return item.rollout !== undefined;
}

/** Lists the rollouts under `prefix`, and then watches. Resolves with the reason if it fails. */
export async function followRollouts(
  prefix: string,
  show: (rollouts: Rollouts) => void,
  signal: AbortSignal,
): Promise<string | undefined> {
  const running = new Map<string, Running>();
  let ended: Rollouts["ended"] = [];
  const publish = (isComplete: boolean) =>
    show({
      running: [...running.values()].sort((a, b) => (a.key < b.key ? -1 : 1)),
      ended,
      isComplete,
    });
  let revision = 0;
  for await (const page of pagesOf((next) =>
    client.config.list({ prefix, rolloutsOnly: true, signal, ...next }),
  )) {
    if (!page.ok) return `Cannot list the rollouts: ${page.error.detail}`;
    for (const item of page.value.items.filter(isRunning)) running.set(item.key, item);
    revision = page.value.revision;
    publish(page.value.cursor === null);
  }
  for await (const batch of watch({ prefix, from: { revision: revision + 1 }, signal })) {
    if (batch.kind === "failed") return watchProblem("the rollouts", batch.error);
    for (const event of batch.kind === "events" ? batch.events : []) {
      if (event.kind !== "configPut" && event.kind !== "configDeleted") continue;
      const { key } = event;
      const before = running.get(key);
      if (event.kind === "configPut" && isRunning(event)) running.set(key, event);
      else if (before === undefined) continue;
      else {
        const how = howItEnded(before, event.kind === "configPut" ? event : undefined);
        ended = [{ key, revision: batch.revision, how }, ...ended].slice(0, endedMax);
        running.delete(key);
      }
      publish(true);
    }
  }
  return undefined;
}

function howItEnded(before: Running, after: ConfigItem | undefined): string {
  if (after === undefined) return "cancelled by the key's deletion";
  const ending = rolloutEnding(before, after) ?? "cancelled by another write";
  return ending === "aborted" ? String(after.comment).replace("rollout ", "") : ending;
}
