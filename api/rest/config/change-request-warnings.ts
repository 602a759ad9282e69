import { ok, type Result } from "../../../src/core/base/result.ts";
import {
  type CompoundCall,
  overridesAmong,
  type ServiceError,
} from "../../../src/core/service/service.ts";
import { referenceWarnings } from "./reference-warnings.ts";

/** What the proposer and the reviewer of these changes must know besides their diff. */
export async function changeRequestWarnings(
  call: CompoundCall,
  changes: Parameters<typeof referenceWarnings>[1],
): Promise<Result<readonly string[], ServiceError>> {
  const overrides = await overridesAmong(
    call,
    changes.map(({ key }) => key),
  );
  if (!overrides.ok) return overrides;
  const references = await referenceWarnings(call, changes);
  if (!references.ok) return references;
  const replaced = overrides.value.map(
    ({ key, author, reason, deleted }) =>
      `This request replaces an emergency override: ${author ?? "an anonymous client"} ${deleted ? "deleted" : "wrote"} ${key} with the reason ${JSON.stringify(reason)}.`,
  );
  return ok([...replaced, ...references.value]);
}
