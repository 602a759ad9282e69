import { err, ok, type Result } from "../../base/result.ts";
import type { ConfigWritten, Precondition } from "../../machine/command.ts";
import type { ConfigRecord, Revision } from "../../machine/types.ts";
import type { ServiceError } from "../types.ts";
import { type CompoundCall, checkBlindWrites, checkWritePermission, commitIfUnchanged, readRecord } from "./compound-call.ts";

type Update<Failure> = {
  readonly key: string;
  /** Must be a `modRevision` if the write has a request ID, so that a retry transforms the same version. */
  readonly precondition: Precondition;
  readonly comment: string | null;
  /** Returns the new value, or null if it equals the old one. Called once per attempt. */
  readonly transform: (record: ConfigRecord) => Promise<Result<Uint8Array | null, Failure>>;
};

const attemptsMax = 8;

/**
 * Atomically replaces a key's value with a function of it, keeping its content type and lease.
 *
 * If another client writes the key in between, the update starts over, unless the caller pinned a version. An update that changes
 * nothing creates no version.
 */
export async function updateValue<Failure>(
  call: CompoundCall,
  { key, precondition, comment, transform }: Update<Failure>,
): Promise<Result<ConfigWritten, ServiceError | { readonly kind: "transformFailed"; readonly cause: Failure }>> {
  const allowed = await checkWritePermission(call, key);
  if (!allowed.ok) return allowed;
  const pinned = precondition.kind === "modRevision" ? precondition : null;
  const isIdempotent = pinned !== null && call.writes().requestId !== null;
  for (let attempt = 1; ; attempt++) {
    const current = await readRecord(call, key);
    const isExpected = pinned === null || (current.ok && current.value.modRevision === pinned.revision);
    const found = (isIdempotent && !isExpected ? await originalVersion(call, key, pinned.revision) : undefined) ?? current;
    if (!found.ok) return found;
    const record = found.value;
    if (precondition.kind === "absent") return err({ kind: "revisionMismatch", actual: record.modRevision });
    const permitted = await checkBlindWrites(call.service, precondition.kind === "none" ? [key] : [], call.remainingMs());
    if (!permitted.ok) return permitted;
    const transformed = await transform(record);
    if (!transformed.ok) return err({ kind: "transformFailed", cause: transformed.error });
    // Any write ends a rollout, so it changes the key even if the value stays the same.
    const isUnchanged = transformed.value === null && record.rollout === undefined;
    if (isUnchanged && isIdempotent) {
      // An empty transaction records the request ID. A retry then gets the same result, whatever was written in between.
      const recorded = await commitIfUnchanged(call, [{ key, precondition }], []);
      return recorded.ok ? ok({ ...record, created: false }) : recorded;
    }
    if (isUnchanged && isExpected) return ok({ ...record, created: false });
    const written = await call.service.execute<"configPut">(
      {
        kind: "configPut",
        key,
        value: transformed.value ?? record.value,
        contentType: record.contentType,
        precondition: pinned ?? { kind: "modRevision", revision: record.modRevision },
        leaseId: record.leaseId,
        comment,
        author: null,
      },
      call.writes(),
    );
    const isConflict = !written.ok && written.error.kind === "revisionMismatch";
    if (!isConflict || pinned !== null || attempt === attemptsMax) return written;
  }
}

/**
 * Reads the version that an earlier attempt with this request ID transformed. The retry then builds the same command and receives
 * the recorded result. Returns undefined if the key never had that version.
 */
async function originalVersion(
  call: CompoundCall,
  key: string,
  revision: Revision,
): Promise<Result<ConfigRecord, ServiceError> | undefined> {
  const found = await readRecord(call, key, revision);
  if (found.ok) return found.value.modRevision === revision ? found : undefined;
  return found.error.kind === "compacted" ? err({ kind: "requestForgotten", requestId: "" }) : undefined;
}
