import { schemaRoot } from "../rule-keys.ts";
import type { Draft } from "../state/draft.ts";
import type { Revision } from "../types.ts";
import { schemasSinceVersion } from "../versions.ts";

/** Call it for each key whose value changes. Before `schemasSinceVersion`, schema keys are ordinary keys. */
export function noteSchema({ meta }: Draft, key: string, revision: Revision): void {
  if (key.startsWith(schemaRoot) && meta.clusterVersion >= schemasSinceVersion) meta.schemasRevision = revision;
}
