/** Reads a change request with all its values. */
import type { ChangeRecord, KeyholdClient } from "../../../../openapi/client/index.ts";
import { stagedRoot } from "../../../core/machine/rule-keys.ts";
import { versionAt } from "../../shared/changes/version-at.ts";
import type { Exit } from "../terminal/exit-codes.ts";
import { fail, failWith } from "../terminal/messages.ts";

export type RecordedChange = ChangeRecord["changes"][number];
export type RecordedVersion = RecordedChange["proposed"];

/** The request as it is now, or the exit code after an error that has been printed. */
export async function findRecord(client: KeyholdClient, id: number): Promise<ChangeRecord | Exit> {
  const read = await client.config.requests.get(id);
  if (!read.ok) return failWith(`change request ${id}`, read.error);
  const changes: RecordedChange[] = [];
  for (const change of read.value.changes) {
    const { key, proposed, base, movedTo } = change;
    changes.push({
      ...change,
      proposed: await withValue(client, stagedRoot + key, proposed),
      ...(base && { base: await withValue(client, key, base) }),
      ...(movedTo && { movedTo: await withValue(client, key, movedTo) }),
    });
  }
  return { ...read.value, changes };
}

/** As `findRecord`, but a request that has been decided is an error. */
export async function findPending(client: KeyholdClient, id: number): Promise<ChangeRecord | Exit> {
  const record = await findRecord(client, id);
  if (typeof record === "string" || record.state === "pending") return record;
  const { state, decidedBy, reason } = record;
  return fail(
    "notFound",
    `change request ${id} is not pending: it was ${state}${decidedBy ? ` by ${decidedBy}` : ""}${reason ? ` (${reason})` : ""}`,
  );
}

/** Reads a value that did not fit into the response. If that fails, it stays marked as missing. */
async function withValue(
  client: KeyholdClient,
  key: string,
  version: RecordedVersion,
): Promise<RecordedVersion> {
  const { revision, missing } = version;
  if (missing !== "tooLarge" || revision === null) return version;
  const read = await versionAt(client, key, revision);
  return read.ok && read.value !== null ? { revision, entry: read.value } : version;
}
