/** Reads a change request with all its values. */
import type { ChangeRecord, KeyholdClient } from "../../../../openapi/client/index.ts";
import { stagedRoot } from "../../../core/machine/rule-keys.ts";
import { versionAt } from "../../shared/changes/version-at.ts";
import { fail, must } from "../terminal/command-error.ts";

export type RecordedChange = ChangeRecord["changes"][number];
export type RecordedVersion = RecordedChange["proposed"];

export async function findRecord(client: KeyholdClient, id: number): Promise<ChangeRecord> {
  const read = must(`change request ${id}`, await client.config.requests.get(id));
  const changes: RecordedChange[] = [];
  for (const change of read.changes) {
    const { key, proposed, base, movedTo } = change;
    changes.push({
      ...change,
      proposed: await withValue(client, stagedRoot + key, proposed),
      ...(base && { base: await withValue(client, key, base) }),
      ...(movedTo && { movedTo: await withValue(client, key, movedTo) }),
    });
  }
  return { ...read, changes };
}

/** As `findRecord`, but a request that has been decided is an error. */
export async function findPending(client: KeyholdClient, id: number): Promise<ChangeRecord> {
  const record = await findRecord(client, id);
  if (record.state === "pending") return record;
  const { state, decidedBy, reason } = record;
  fail(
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
