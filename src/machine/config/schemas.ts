import { schemaRoot } from "../rule-keys.ts";
import type { Draft } from "../state/draft.ts";
import type { Revision } from "../types.ts";
import { schemasSinceVersion } from "../versions.ts";

/** To be called with each key whose value changes. Before the cluster version that brought schemas, such keys are like any others. */
export function noteSchema({ meta }: Draft, key: string, revision: Revision): void {
  if (key.startsWith(schemaRoot) && meta.clusterVersion >= schemasSinceVersion) meta.schemasRevision = revision;
}
