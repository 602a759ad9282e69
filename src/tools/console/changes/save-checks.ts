/** What the console finds out about a set of changes before it sends them. */
import type { ChangeRecord, ConfigItem } from "../../../../openapi/client/index.ts";
import { err, ok, type Result } from "../../../core/base/result.ts";
import { covers } from "../../../core/machine/identity/authorize.ts";
import { schemaRoot } from "../../../core/machine/rule-keys.ts";
import { checkTransactions } from "../../shared/changes/check-transactions.ts";
import type { Permits } from "../../shared/changes/predict.ts";
import type { Groups } from "../../shared/changes/transactions.ts";
import { lostProtection, rulesLeftBehind } from "../../shared/notices/rules-left-behind.ts";
import { client } from "../cluster.ts";
import { useResponse } from "../design/hooks.ts";
import { granted, mayRead } from "../design/permitted.tsx";
import { count } from "../words.ts";
import { type Change, type Failure, failureOf } from "./changes.ts";

export type Copy = { readonly source: string; readonly target: string };

/**
 * Returns the transactions to write, unless the cluster would reject one of them. An error that can
 * be foreseen must not leave the changes half written.
 */
export async function check(
  changes: readonly Change[],
  planned: {
    readonly groups: Groups<Change>;
    readonly comment: string | undefined;
    readonly override?: string;
  },
): Promise<Result<Groups<Change>, Failure>> {
  const permits: Permits = (verb, exact) => covers(granted(), { kind: "config", verb, exact });
  // A shared comment is optional where each change has its own.
  const comment = planned.comment ?? changes.find((change) => change.comment)?.comment;
  const options = { ...planned, comment, permits, isThorough: false };
  const { groups, rejections } = await checkTransactions(client, changes, options);
  const [first, ...others] = rejections;
  if (first === undefined) return ok(groups);
  const { subject, error } = first;
  const more = others.length === 0 ? "" : ` Further errors: ${count(others.length)}.`;
  return err(failureOf({ ...error, detail: `${subject}: ${error.detail}${more}` }));
}

/**
 * The request that a draft amends, as it is now. If it has ended meanwhile, `amends` is undefined,
 * and the draft becomes a new request. It reads again when `attempt` changes.
 */
export function useAmended(
  loaded: ChangeRecord | undefined,
  attempt: number,
): { readonly amends: ChangeRecord | undefined; readonly amendNews?: string } {
  const read = useResponse(
    async () => loaded && client.config.requests.get(loaded.id),
    `${attempt}`,
  );
  if (loaded === undefined || !read?.ok) return { amends: loaded };
  const { id, state, revision } = read.value;
  if (state !== "pending") {
    const amendNews = `Change request ${id} was ${state} meanwhile. Your changes become a new request.`;
    return { amends: undefined, amendNews };
  }
  if (revision === loaded.revision) return { amends: loaded };
  const amendNews = `Change request ${id} has changed since you began. Amending replaces its changes.`;
  return { amends: read.value, amendNews };
}

/** `blocker` says why the copy cannot be saved, also while that is still being checked. */
export function useCopyChecks(changes: readonly Change[], copy: Copy | undefined) {
  const copies = changes.flatMap(({ key, after }) =>
    copy && after ? { from: copy.source + key.slice(copy.target.length), to: key } : [],
  );
  const options = { mayListSchemas: mayRead("config", schemaRoot) };
  const subject = JSON.stringify(copies);
  const leftBehind = useResponse(() => rulesLeftBehind(client, copies, options), subject) ?? [];
  const lost = useResponse(() => lostProtection(client, copies, { moves: false }), subject);
  if (copies.length === 0) return { leftBehind, blocker: undefined };
  if (lost === undefined) return { leftBehind, blocker: "Checking the destination's policies…" };
  if (!lost.ok) return { leftBehind, blocker: `Reading the policies failed (${lost.error.code}).` };
  return { leftBehind, blocker: lost.value && `${lost.value}.` };
}

/**
 * The current version for each change whose key is no longer as in `before`. An unreadable key is
 * left to the transaction.
 */
export async function readNewer(
  changes: readonly Change[],
): Promise<ReadonlyMap<Change, ConfigItem | undefined>> {
  const newer = new Map<Change, ConfigItem | undefined>();
  await Promise.all(
    changes.map(async (change) => {
      const read = await client.config.get(change.key);
      if (!read.ok && read.error.code !== "key_not_found") return;
      const current = read.ok ? read.value : undefined;
      if (current?.modRevision !== change.before?.modRevision) newer.set(change, current);
    }),
  );
  return newer;
}
