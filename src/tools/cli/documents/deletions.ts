/** Has deletions confirmed: by the user, or for `del --propose` by a change request. */
import type { ProposedChange } from "../../../../openapi/client/index.ts";
import { changesMax, proposedChangeOf } from "../../shared/changes/writes.ts";
import { allItems, type Session } from "../cluster/session.ts";
import { fail, failWith, must } from "../terminal/command-error.ts";
import { confirm, say } from "../terminal/messages.ts";
import type { Report } from "../terminal/output.ts";
import { plural } from "../terminal/text.ts";
import { failTooLarge, type ProposeFlags, propose } from "./propose.ts";

type Flags = ProposeFlags & {
  readonly ifRevision?: number;
  readonly ignoreMissing?: true;
  readonly dryRun?: true;
};

/** Keys that a confirmation lists. */
const shownMax = 20;

export function confirmKeys(keys: readonly string[], question: string): Promise<boolean> {
  say(
    ...keys.slice(0, shownMax),
    ...(keys.length > shownMax ? [`... and ${keys.length - shownMax} more`] : []),
  );
  return confirm(question);
}

export async function proposeDeletions(
  session: Session<Flags>,
  keys: readonly string[],
): Promise<Report> {
  const { ifRevision: revision, ignoreMissing } = session.flags;
  const changes: ProposedChange[] = [];
  for (const key of new Set(keys)) {
    const read = await session.client.config.get(key);
    if (!read.ok && read.error.code === "key_not_found" && ignoreMissing) continue;
    // A proposer need not be allowed to read the key.
    if (!read.ok && read.error.code !== "permission_denied") failWith(key, read.error);
    changes.push({ key, delete: true, ...(revision !== undefined && { expect: { revision } }) });
  }
  return finish(session, changes);
}

export async function proposePrefixDeletion(
  session: Session<Flags>,
  prefix: string,
): Promise<Report> {
  const { client, flags } = session;
  // A list omits the keys that the caller may not read, and the request would leave them behind.
  const self = must("reading your permissions", await client.identity.whoami());
  const readsAll = self.grants.some(
    ({ kind, verbs, exact, prefix: granted = "" }) =>
      kind === "config" &&
      verbs.includes("read") &&
      exact === undefined &&
      prefix.startsWith(granted),
  );
  if (self.principal !== null && !readsAll) {
    const detail = "To propose deleting a prefix, you need read permission on all of it.";
    failWith(prefix, { code: "permission_denied", detail });
  }

  const { items, revision } = must(
    prefix,
    await allItems((next) => client.config.list({ prefix, keysOnly: true, limit: 1000, ...next })),
  );
  const newer = items.find(({ modRevision }) => modRevision > (flags.ifRevision ?? revision));
  if (newer !== undefined)
    fail("conflict", `nothing was proposed: ${newer.key} changed at revision ${newer.modRevision}`);
  return finish(
    session,
    items.map((before) => proposedChangeOf({ key: before.key, before, after: undefined })),
  );
}

async function finish(
  session: Session<Flags>,
  changes: readonly ProposedChange[],
): Promise<Report> {
  if (changes.length > changesMax) failTooLarge(changes.length);
  if (changes.length > 0 && !session.flags.dryRun)
    return propose(session.client, changes, session.flags);
  const keys = changes.map(({ key }) => key);
  const summary =
    keys.length === 0
      ? "nothing to propose"
      : `would propose deleting ${plural(keys.length, "key")}`;
  return { data: { keys }, raw: keys.join("\n"), human: [...keys, summary] };
}
