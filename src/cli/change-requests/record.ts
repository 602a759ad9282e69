/** Reads a change request with all its values, also from a node that keeps no records. */
import type { ChangeRecord, ConfigEntry, KeyholdClient } from "../../../openapi/client/index.ts";
import { ok, type Result } from "../../base/result.ts";
import type { Failure } from "../../isomorphic/changes/left-out.ts";
import { versionAt } from "../../isomorphic/changes/rollback.ts";
import { stagedRoot } from "../../machine/rule-keys.ts";
import type { Exit } from "../terminal/exit-codes.ts";
import { fail, failWith } from "../terminal/messages.ts";

export type RecordedChange = ChangeRecord["changes"][number];
export type RecordedVersion = RecordedChange["proposed"];

/** `isDerived`: the node keeps no records, and does not check whether a key has moved. */
export type FoundRecord = ChangeRecord & { readonly isDerived?: true };

/** Whether a node responded that it lacks a route, as those before 0.4.0 do for records. */
export function lacksRoute({ code }: { readonly code: string }): boolean {
  return code === "not_found" || code === "method_not_allowed";
}

/** The request as it is now, or the exit code after an error that has been printed. */
export async function findRecord(client: KeyholdClient, id: number): Promise<FoundRecord | Exit> {
  const read = await client.config.requests.get(id);
  if (!read.ok && lacksRoute(read.error)) return derivedRecord(client, id);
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
export async function findPending(client: KeyholdClient, id: number): Promise<FoundRecord | Exit> {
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

/** Builds the record of a pending request from its staged keys and the history of its keys. */
async function derivedRecord(client: KeyholdClient, id: number): Promise<FoundRecord | Exit> {
  const page = await client.config.requests.list({ id });
  if (!page.ok) return failWith(`change request ${id}`, page.error);
  const [request] = page.value.items;
  if (request === undefined)
    return fail(
      "notFound",
      `change request ${id} is not pending, or you may not read it. Decided requests are kept from Keyhold 0.4.0 on; here, a decision is in: keyhold history _staged/KEY`,
    );

  const changes: RecordedChange[] = [];
  for (const { deletes, ...entry } of request.changes) {
    const { key } = entry;
    const versions = await versionsSince(client, key, request.revision);
    if (!versions.ok) return failWith(key, versions.error);
    changes.push({ key, deletes, state: "pending", proposed: versionOf(entry), ...versions.value });
  }
  return {
    ...request,
    state: "pending",
    comment: request.changes[0]?.comment ?? null,
    createdAt: request.updatedAt,
    decidedBy: null,
    reason: null,
    keys: changes.map(({ key }) => key),
    steps: [],
    changes,
    isDerived: true,
  };
}

async function versionsSince(
  client: KeyholdClient,
  key: string,
  revision: number,
): Promise<Result<Pick<RecordedChange, "base" | "movedTo">, Failure>> {
  const read = await client.config.get(key);
  if (!read.ok && read.error.code === "permission_denied") return ok({});
  if (!read.ok && read.error.code !== "key_not_found") return read;
  const current = versionOf(read.ok ? read.value : null);
  if (current.revision !== null && current.revision <= revision) return ok({ base: current });
  const earlier = await versionAt(client, key, revision);
  if (!earlier.ok) return earlier;
  const base = versionOf(earlier.value);
  return ok(base.revision === current.revision ? { base } : { base, movedTo: current });
}

function versionOf(entry: ConfigEntry | null): RecordedVersion {
  return entry === null ? { revision: null } : { revision: entry.modRevision, entry };
}
