import { durationText } from "../changes/rollout-text.ts";
import { Remaining } from "../countdown.tsx";
import type { Running } from "./running.tsx";

/** The steps of a rollout from left to right, ending with its promotion. */
export function Steps({ item: { rollout } }: { readonly item: Running }) {
  const { steps, step: current } = rollout;
  const isAutomatic = steps.at(-1)?.forMs !== undefined;
  return (
    <ol class="steps" aria-label="Steps">
      {steps.map(({ percent, forMs }, step) => (
        <li
          class={step < current ? "done" : ""}
          aria-current={step === current ? "step" : undefined}
          key={step}
        >
          <strong>{percent}%</strong>
          {/* A raise may have cut a past step short. */}
          <span>{step < current ? "done" : plannedText(forMs)}</span>
          {step === current && <span>now</span>}
        </li>
      ))}
      <li>
        <strong>All clients</strong>
        <span>{isAutomatic ? "promoted automatically" : "when promoted"}</span>
      </li>
    </ol>
  );
}

function plannedText(forMs: number | undefined): string {
  return forMs === undefined ? "until you decide" : `for ${durationText(forMs)}`;
}

/**
 * What the cluster does next, and when. Each step is a version of the key, so `updatedAt` is the
 * step's start.
 */
export function NextStep({ item: { rollout, updatedAt } }: { readonly item: Running }) {
  const { forMs } = rollout.steps[rollout.step] ?? {};
  if (forMs === undefined)
    return <>None. The rollout stays at {rollout.percent}% until someone changes it.</>;
  const next = rollout.steps[rollout.step + 1];
  // The browser's clock may be behind the leader's.
  const remainingMs = Math.min(forMs, Date.parse(updatedAt) + forMs - Date.now());
  return (
    <>
      {next === undefined ? "Promotion" : `${next.percent}% of clients`} in{" "}
      <Remaining remainingMs={remainingMs} requestedAtMs={performance.now()} />
    </>
  );
}
