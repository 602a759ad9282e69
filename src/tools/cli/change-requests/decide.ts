/** Acts on exactly the version of a change request that the user has seen, or shows what changed. */
import type { ChangeRecord } from "../../../../openapi/client/index.ts";
import {
  type ConfigEntry,
  type KeyholdClient,
  movedKeys,
  pagesOf,
} from "../../../../openapi/client/index.ts";
import { defined } from "../../../../openapi/client/options.ts";
import { stagedRoot } from "../../../core/machine/rule-keys.ts";
import { decidersOf } from "../../shared/changes/deciders.ts";
import { mergeOf, sendMerge } from "../../shared/changes/merge.ts";
import { maskingFor } from "../cluster/masking.ts";
import { sayIfOnLease } from "../cluster/notices.ts";
import type { Session } from "../cluster/session.ts";
import { fail, failWith } from "../terminal/command-error.ts";
import { confirm, say } from "../terminal/messages.ts";
import { sayBlocks } from "../terminal/output.ts";
import { commandLine, printable } from "../terminal/text.ts";
import { amendmentLines, linesOf, mergeConflictLines, nextSteps } from "./display.ts";
import { findPending } from "./record.ts";

/** `adopts`: the action accepts the current values of the keys, so the user must have seen them. */
export const actions = {
  approve: { past: "approved", adopts: true },
  refresh: { past: "refreshed", adopts: true },
  reject: { past: "rejected", adopts: false },
  withdraw: { past: "withdrew", adopts: false },
} as const;
export type Action = keyof typeof actions;

/** The version of a key that changed after the proposal. Null means that it was deleted. */
export type Seen = { readonly key: string; readonly revision: number | null };
export type DecideFlags = {
  readonly comment?: string;
  readonly seen?: readonly Seen[];
};

type Reviewed = { readonly revision: number; readonly seen: readonly Seen[] };

export async function decide(
  session: Session<DecideFlags>,
  action: Action,
  { id, revision }: { readonly id: number; readonly revision: number | undefined },
): Promise<void> {
  const { client, flags, print } = session;
  const { past, adopts } = actions[action];
  const given = revision === undefined ? undefined : { revision, seen: flags.seen ?? [] };
  const reviewed = given ?? (adopts ? await reviewOnTerminal(session, action, id) : undefined);
  const isCurrent = (record: ChangeRecord) =>
    reviewed === undefined ||
    (record.revision === reviewed.revision && (!adopts || hasSeenAll(record, reviewed.seen)));

  const record = await findPending(client, id);
  if (reviewed && !isCurrent(record)) return failAsChanged(session, record, reviewed);
  const merge = action === "refresh" ? mergeOf(record) : undefined;
  if (merge?.conflicts.length) {
    await sayBlocks([
      ...mergeConflictLines(merge, await maskingOf(session)),
      ...nextSteps(record),
      "",
    ]);
    fail("conflict", `change request ${id}: nothing was merged, because of these conflicts`);
  }
  const done = await (action === "refresh"
    ? sendMerge(client, mergeOf(record))
    : send(client, action, record, flags.comment));
  if (!done.ok && done.error.code === "revision_mismatch" && reviewed) {
    const later = await findPending(client, id);
    if (!isCurrent(later)) return failAsChanged(session, later, reviewed);
  }
  if (!done.ok) {
    // The node's detail is about a direct write, and advises a proposal.
    if (done.error.code === "approval_required") {
      const detail = "A principal other than its proposer must approve it.";
      const hint =
        record.proposer === null
          ? "it was proposed without authentication, which approval requires"
          : `it was proposed by ${record.proposer}`;
      failWith(`change request ${id}`, { ...done.error, detail }, hint);
    }
    const hint = done.error.code === "permission_denied" ? decidersOf(record) : undefined;
    failWith(`change request ${id}`, done.error, hint);
  }

  if (adopts) for (const warning of record.warnings) say(`Warning: ${warning}`);
  const human = `${past} change request ${id} at revision ${done.value.revision}`;
  await print({ data: done.value, raw: String(done.value.revision), human });
  if (action === "approve" && record.rollout !== undefined)
    for (const { key } of record.changes) await sayIfOnLease(client, key);
}

function send(
  { config: { requests } }: KeyholdClient,
  action: Exclude<Action, "refresh">,
  record: ChangeRecord,
  reason: string | undefined,
) {
  const seen = movedKeys(record);
  if (action === "approve")
    return requests.approve(record, { ...defined({ reason }), ...(seen.length > 0 && { seen }) });
  return requests[action](record, defined({ reason }));
}

/** A command that was copied from the screen has the key with its escapes. */
function hasSeenAll(record: ChangeRecord, seen: readonly Seen[]): boolean {
  const moved = movedKeys(record);
  return (
    moved.length === seen.length &&
    moved.every(({ key, revision }) =>
      seen.some((one) => [key, printable(key)].includes(one.key) && one.revision === revision),
    )
  );
}

async function reviewOnTerminal(
  session: Session<DecideFlags>,
  action: Action,
  id: number,
): Promise<Reviewed> {
  if (!process.stdin.isTTY || !process.stderr.isTTY || session.flags.seen !== undefined)
    fail(
      "usage",
      `pass the revision that you reviewed. This prints the whole command: ${commandLine("request show", [String(id)])}`,
    );
  const record = await findPending(session.client, id);
  const shown = action === "refresh" ? mergeOf(record).request : record;
  await sayBlocks([...linesOf(shown, await maskingOf(session)), ""]);
  const seen = movedKeys(record);
  const question =
    action === "refresh"
      ? `Propose these changes to the current values?`
      : `Approve change request ${id}${seen.length > 0 ? ", and overwrite the later changes" : ""}?`;
  if (!(await confirm(question))) fail("failed", `nothing was ${actions[action].past}`);
  return { revision: record.revision, seen };
}

async function failAsChanged(
  session: Session<DecideFlags>,
  record: ChangeRecord,
  reviewed: Reviewed,
): Promise<never> {
  const show = await maskingOf(session);
  const isAmended = record.revision !== reviewed.revision;
  const earlier = isAmended ? await stagedAt(session.client, record.id, reviewed.revision) : [];
  const amendment = [
    `Since revision ${reviewed.revision}, which you reviewed:`,
    ...amendmentLines(record, earlier, show),
    "",
  ];
  await sayBlocks([
    ...(earlier.length > 0 ? amendment : []),
    ...linesOf(record, show),
    ...nextSteps(record),
    "",
  ]);
  const cause = isAmended
    ? `it is at revision ${record.revision}, not ${reviewed.revision}`
    : "its keys are not as you reviewed them";
  fail(
    "conflict",
    `change request ${record.id}: nothing was done, because ${cause} (revision_mismatch)`,
  );
}

/** The staged keys of a request at an earlier revision. Empty if history does not show them. */
async function stagedAt(
  client: KeyholdClient,
  id: number,
  revision: number,
): Promise<readonly ConfigEntry[]> {
  const entries: ConfigEntry[] = [];
  const since = { sinceRevision: Math.max(0, revision - 1), limit: 1000 };
  for await (const page of pagesOf((next) =>
    client.config.changes(stagedRoot, { ...since, ...next }),
  )) {
    if (!page.ok || !page.value.complete) return [];
    for (const change of page.value.items)
      if (change.kind === "configPut" && change.revision === revision)
        if ((change.review?.id ?? revision) === id) entries.push(change);
  }
  return entries.some(({ purged }) => purged !== undefined) ? [] : entries;
}

/** These lines are for a person in every output format, so they are always masked. */
function maskingOf(session: Session<DecideFlags>) {
  return maskingFor({ ...session, format: "table" });
}
