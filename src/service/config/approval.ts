import { err, ok, type Result } from "../../base/result.ts";
import type { Write } from "../../machine/command.ts";
import { deletionType, stagedRoot } from "../../machine/rule-keys.ts";
import type { Revision } from "../../machine/types.ts";
import type { ServiceError } from "../types.ts";
import { type CompoundCall, commitIfUnchanged, readRecord } from "./compound-call.ts";

/** Applies the change that was staged for `key` at `revision`, and removes it from the stage in the same transaction. */
export async function approveChange(
  call: CompoundCall,
  key: string,
  revision: Revision,
): Promise<Result<{ readonly stagedBy: string | null; readonly revision: Revision }, ServiceError>> {
  const stagedKey = stagedRoot + key;
  // Read the reviewed version, not the current one. A retry then builds the same transaction after the staged key is deleted.
  const found = await call.service.read({ kind: "configVersion", key: stagedKey, revision }, call.reads());
  if (!found.ok && found.error.kind !== "compacted" && found.error.kind !== "futureRevision") return found;
  if (!found.ok || found.value?.record.modRevision !== revision) {
    const current = await readRecord(call, stagedKey);
    return current.ok ? err({ kind: "revisionMismatch", actual: current.value.modRevision }) : current;
  }
  const { value, contentType, comment, author } = found.value.record;
  const change: Write =
    contentType === deletionType ? { kind: "delete", key } : { kind: "put", key, value, contentType, leaseId: null, comment };
  const expected = [
    { key: stagedKey, precondition: { kind: "modRevision", revision } },
    // This condition always holds. It makes the reviewed change satisfy a `preconditionRequired` policy.
    { key, precondition: { kind: "none" } },
  ] as const;
  const committed = await commitIfUnchanged(call, expected, [change, { kind: "delete", key: stagedKey }]);
  return committed.ok ? ok({ stagedBy: author, revision: committed.value }) : committed;
}
