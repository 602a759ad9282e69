/**
 * Maintains the list of running rollouts: when each takes its next step, and whether its health key
 * has failed it. The rollout itself is part of its key's current version.
 */
import { at } from "../../base/assert.ts";
import { toClusterTimeMs } from "../../raft/types.ts";
import type { Permission } from "../caller.ts";
import { grantorsOf } from "../identity/ended-access.ts";
import { one } from "../identity/permissions.ts";
import type { Draft } from "../state/draft.ts";
import type { ConfigRecord, Rollout } from "../types.ts";
import type { KeyChange } from "./key-change.ts";

/** Bytes of `true` with some white space around it. */
const healthyBytesMax = 16;

/**
 * Whether this version of a health key lets a rollout continue. A missing key does not, because its
 * writer may have died.
 */
export function isHealthy(version: Pick<ConfigRecord, "value"> | undefined): boolean {
  if (version === undefined || version.value.byteLength > healthyBytesMax) return false;
  return /^[ \t\r\n]*true[ \t\r\n]*$/.test(String.fromCharCode(...version.value));
}

/** Whether a step follows one of unlimited duration. */
export function hasUnreachableStep(steps: Rollout["steps"]): boolean {
  return steps.slice(0, -1).some(({ forMs }) => forMs === null);
}

/** What the principal that starts a rollout needs for each of its steps. */
export function permissionsToRoll(
  key: string,
  { metadata }: Pick<ConfigRecord, "metadata">,
): readonly Permission[] {
  return [
    ...one("config", "write", key),
    ...(metadata?.override ? one("config", "override", key) : []),
  ];
}

/** Call it for each change of a key. */
export function noteRollouts(draft: Draft, { key, previous, version }: KeyChange): void {
  const { meta } = draft;
  const { clusterTimeMs } = meta;
  const { grantors } = meta.rollouts?.find((running) => running.key === key) ?? {};
  if (previous?.rollout !== undefined)
    meta.rollouts = (meta.rollouts ?? []).filter((running) => running.key !== key);
  if (version?.rollout !== undefined) {
    const { steps, step, healthKey } = version.rollout;
    const { forMs } = at(steps, step);
    const deadlineMs = forMs === null ? null : toClusterTimeMs(clusterTimeMs + forMs);
    const by =
      step === 0 ? grantorsOf(draft, permissionsToRoll(key, version)) : grantors && { grantors };
    const running = { key, healthKey, deadlineMs, failed: false, ...by };
    meta.rollouts = [...(meta.rollouts ?? []), running];
  }
  if (meta.rollouts?.some(({ healthKey }) => healthKey === key) !== true || isHealthy(version))
    return;
  meta.rollouts = meta.rollouts.map((running) =>
    running.healthKey === key ? { ...running, deadlineMs: clusterTimeMs, failed: true } : running,
  );
}
