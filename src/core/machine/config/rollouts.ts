/**
 * Maintains the list of running rollouts: when each takes its next step, and whether its health key
 * has failed it. The rollout itself is part of its key's current version.
 */
import { at } from "../../base/assert.ts";
import { toClusterTimeMs } from "../../raft/types.ts";
import type { Permission } from "../caller.ts";
import type { CommandError } from "../command.ts";
import { covers } from "../identity/authorize.ts";
import { grantorsOf } from "../identity/ended-access.ts";
import { one } from "../identity/permissions.ts";
import type { Draft } from "../state/draft.ts";
import type { ConfigRecord, Rollout, RolloutPlan } from "../types.ts";
import { rolloutPlansSinceVersion } from "../versions.ts";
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

/** Why `plan` makes no sense for `key`, whose version is `current`. */
export function planError(
  { meta, granted }: Draft,
  { key, current }: { readonly key: string; readonly current: ConfigRecord | undefined },
  { steps, value }: Pick<RolloutPlan, "steps" | "value">,
): CommandError | undefined {
  if (meta.clusterVersion < rolloutPlansSinceVersion) return undefined;
  const step = steps.findIndex(({ percent }, index) => percent < (steps[index - 1]?.percent ?? 0));
  if (step !== -1) return { kind: "rolloutFalls", step };
  // The error would let a caller that may only write the key test guesses of its value.
  if (!covers(granted, { kind: "config", verb: "read", exact: key })) return undefined;
  const isSame =
    current !== undefined && jsonType.test(current.contentType) && isSameJson(current.value, value);
  return isSame ? { kind: "rolloutChangesNothing" } : undefined;
}

const jsonType = /^(application\/|[^;]*\+)json *(;|$)/i;
const [quote, backslash] = [0x22, 0x5c];

/** Whether two JSON texts differ at most in the white space between their tokens. */
function isSameJson(one: Uint8Array, other: Uint8Array): boolean {
  const isSpace = (byte: number | undefined) => byte !== undefined && byte <= 0x20;
  let [isInString, isEscaped] = [false, false];
  for (let i = 0, j = 0; ; i++, j++) {
    while (!isInString && isSpace(one[i])) i++;
    while (!isInString && isSpace(other[j])) j++;
    const byte = one[i];
    if (byte !== other[j]) return false;
    if (byte === undefined) return true;
    if (byte === quote && !isEscaped) isInString = !isInString;
    isEscaped = byte === backslash && !isEscaped;
  }
}

/** What the principal that starts or raises a rollout needs for each of its steps. */
export function permissionsToRoll(
  key: string,
  { metadata }: Pick<ConfigRecord, "metadata">,
): readonly Permission[] {
  return [
    ...one("config", "write", key),
    ...(metadata?.override ? one("config", "override", key) : []),
  ];
}

/** Makes the later steps of the key's rollout depend on the caller's access, and no one else's. */
export function takeOverRollout(
  draft: Draft,
  key: string,
  version: Pick<ConfigRecord, "metadata">,
): void {
  const by = grantorsOf(draft, permissionsToRoll(key, version));
  draft.meta.rollouts = (draft.meta.rollouts ?? []).map((running) => {
    const { grantors: _, ...rest } = running;
    return running.key === key ? { ...rest, ...by } : running;
  });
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
