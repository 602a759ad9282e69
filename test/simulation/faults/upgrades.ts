/** Clusters that start on the last release and are upgraded node by node. */
import { clusterVersionMin, clusterVersionSupported } from "../../../src/core/machine/versions.ts";
import { randomStreams } from "../world/random.ts";
import type { Plan, ScheduleItem } from "./plan.ts";

/** Restarts the node on a release that supports `version`. */
export type Upgrade = {
  readonly kind: "upgrade";
  readonly node: number;
  readonly version: number;
  readonly downMs: number;
};

const mixedShare = 0.25;

/**
 * In a share of the runs with failures, most initial members start on the last release. Spares run
 * the current one, because a node cannot join a cluster that is newer than its release.
 */
export function withUpgrades(plan: Plan): Plan {
  const { options } = plan;
  const random = randomStreams((options.seed ^ 0x1b87_3593) >>> 0).swarm;
  if (!random.chance(mixedShare) || options.witness?.mustKeepLock === true) return plan;

  const versions = Array.from({ length: options.nodes }, () =>
    random.chance(0.8) ? clusterVersionMin : clusterVersionSupported,
  );
  // The last node is sometimes forgotten, so that the run ends with mixed versions.
  const upgraded = random.chance(0.2) ? versions.slice(0, -1) : versions;
  const upgrades = upgraded.flatMap((from, node): ScheduleItem[] => {
    const atMs = random.between(0.1, 0.7) * options.durationMs;
    const downMs = random.magnitude(10, 2000);
    const fault = { kind: "upgrade", node, version: clusterVersionSupported, downMs } as const;
    return from === clusterVersionSupported ? [] : [{ atMs, kind: "fault", fault }];
  });
  return {
    options: { ...options, versions, protections: { encryptionKeyFile: "key", auth: "required" } },
    tape: [...plan.tape, ...upgrades].sort((a, b) => a.atMs - b.atMs),
  };
}
