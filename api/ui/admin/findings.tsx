import type { Finding } from "../../../src/doctor/findings.ts";
import { Badge } from "../design/labels.tsx";

const levels = { wrong: ["bad", "Error"], warning: ["warn", "Warning"], ok: ["good", "OK"] } as const;

/** Findings in the words of the CLI, whose commands are in backticks. */
export function Findings({ findings }: { readonly findings: readonly Finding[] }) {
  return (
    <ul class="findings" aria-label="Findings">
      {findings.map(({ level, what, help }) => (
        <li key={what}>
          <Badge tone={levels[level][0]}>{levels[level][1]}</Badge>
          <div>
            <p>{what}</p>
            {level !== "ok" && help !== "" && (
              <p class="soft">
                What to do: {help.split("`").map((part, index) => (index % 2 === 0 ? part : <code key={part}>{part}</code>))}
              </p>
            )}
          </div>
        </li>
      ))}
    </ul>
  );
}
