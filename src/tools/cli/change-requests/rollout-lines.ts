import type { ChangeRecord } from "../../../../openapi/client/index.ts";
import { formatDuration } from "../../../core/base/units.ts";

/** The steps, labels and health key of a proposed rollout. */
export function rolloutLines(rollout: ChangeRecord["rollout"]): readonly string[] {
  if (rollout === undefined) return [];
  const steps = rollout.steps.map(
    ({ percent, forMs }) =>
      `${percent}% ${forMs === undefined ? "until raise, promote or abort" : `for ${formatDuration(forMs)}`}`,
  );
  return [
    `Rollout: ${steps.join(", then ")}`,
    ...Object.entries(rollout.labels ?? {}).map(([name, to]) => `Rollout label: ${name}=${to}`),
    ...(rollout.healthKey === undefined ? [] : [`Health key: ${rollout.healthKey}`]),
  ];
}
