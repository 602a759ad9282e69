import type { ChangeRecord } from "../../../../openapi/client/index.ts";
import { Badge } from "../design/labels.tsx";

export function StateBadge({ state }: Pick<ChangeRecord, "state">) {
  if (state === "withdrawn" || state === "replaced") return <Badge>{state}</Badge>;
  const tones = { pending: "warn", approved: "good", rejected: "bad" } as const;
  return <Badge tone={tones[state]}>{state}</Badge>;
}
