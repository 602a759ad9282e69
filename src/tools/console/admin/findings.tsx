import type { Finding } from "../../shared/doctor/finding.ts";
import { Badge } from "../design/labels.tsx";
import { Text } from "../design/text.tsx";

const levels = {
  wrong: ["bad", "Error"],
  warning: ["warn", "Warning"],
  note: ["warn", "Note"],
  ok: ["good", "OK"],
} as const;

/** A sentence in the words of the CLI, whose commands are in backticks. */
function WithCode({ text }: { readonly text: string }) {
  return (
    <>
      {text.split("`").map((part, index) =>
        index % 2 === 0 ? (
          <Text text={part} key={index} />
        ) : (
          <code key={index}>
            <Text text={part} />
          </code>
        ),
      )}
    </>
  );
}

export function Findings({ findings }: { readonly findings: readonly Finding[] }) {
  const shown = findings.map((one) => ({
    ...one,
    level: one.isNote ? ("note" as const) : one.level,
  }));
  return (
    <ul class="findings" aria-label="Findings">
      {shown.map(({ level, what, help }) => (
        <li key={what}>
          <Badge tone={levels[level][0]}>{levels[level][1]}</Badge>
          <div>
            <p>
              <Text text={what} />
            </p>
            {level !== "ok" && help !== "" && (
              <p class="soft">
                What to do: <WithCode text={help} />
              </p>
            )}
          </div>
        </li>
      ))}
    </ul>
  );
}
