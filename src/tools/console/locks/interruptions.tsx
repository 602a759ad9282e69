import {
  type Interruptions,
  interruptionWarnings,
} from "../../shared/coordination/interruptions.ts";
import { ResultNotice } from "../design/labels.tsx";
import { Text } from "../design/text.tsx";
import { linkTo } from "../routing.ts";
import { quoted } from "../words.ts";

/** Says which jobs and rollouts a break or a revocation interrupts. Undefined while that is read. */
export function InterruptionWarnings({ of }: { readonly of: Interruptions | undefined }) {
  if (of === undefined) return <p class="soft">Checking what this interrupts ...</p>;
  const warnings = interruptionWarnings(of);
  if (warnings.length === 0) return null;
  return (
    <div class="notice caution" role="status">
      {warnings.map((warning) => (
        <span key={warning}>
          <Text text={warning} />
        </span>
      ))}
      {of.runs.map(({ name }) => (
        <span key={name}>
          To stop the job <Text text={name} />, <a href={linkTo("jobs", name)}>cancel the run</a>{" "}
          instead.
        </span>
      ))}
    </div>
  );
}

/** What an action did, and then each of its side effects. */
export function Done({ lines }: { readonly lines: readonly string[] | undefined }) {
  return lines === undefined ? null : (
    <ResultNotice result={lines}>
      {lines.map((line) => (
        <span class="done-line" key={line}>
          <Text text={line} />
        </span>
      ))}
    </ResultNotice>
  );
}

/** A `keyhold` command that is safe to paste. */
export function commandOf(
  subcommand: string,
  names: readonly string[],
  flags: readonly string[] = [],
): string {
  const isFlagLike = names.some((name) => name.startsWith("-"));
  const words = isFlagLike ? [...flags, "--", ...names] : [...names, ...flags];
  return `keyhold ${subcommand} ${words.map(quoted).join(" ")}`;
}
