/** Has deletions confirmed: by the user, or for `del --propose` by a change request. */
import type { ProposedChange } from "../../../../openapi/client/index.ts";
import { changesMax, proposedChangeOf } from "../../shared/changes/writes.ts";
import { allItems, type Session } from "../cluster/session.ts";
import type { Exit } from "../terminal/exit-codes.ts";
import { confirm, fail, failWith, say } from "../terminal/messages.ts";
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
): Promise<Exit> {
  const { ifRevision: revision, ignoreMissing } = session.flags;
  const changes: ProposedChange[] = [];
  for (const key of new Set(keys)) {
    const read = await session.client.config.get(key);
    if (!read.ok && read.error.code === "key_not_found" && ignoreMissing) continue;
    // A proposer need not be allowed to read the key.
    if (!read.ok && read.error.code !== "permission_denied") return failWith(key, read.error);
    changes.push({ key, delete: true, ...(revision !== undefined && { expect: { revision } }) });
  }
  return finish(session, changes);
}

export async function proposePrefixDeletion(
  session: Session<Flags>,
  prefix: string,
): Promise<Exit> {
  const { client, flags } = session;
  // A list omits the keys that the caller may not read, and the request would leave them behind.
  const self = await client.identity.whoami();
  if (!self.ok) return failWith("reading your permissions", self.error);
  const readsAll = self.value.grants.some(
    ({ kind, verbs, exact, prefix: granted = "" }) =>
      kind === "config" &&
      verbs.includes("read") &&
      exact === undefined &&
      prefix.startsWith(granted),
  );
  if (self.value.principal !== null && !readsAll) {
    const detail = "To propose deleting a prefix, you need read permission on all of it.";
    return failWith(prefix, { code: "permission_denied", detail });
  }

  const read = await allItems((next) =>
    client.config.list({ prefix, keysOnly: true, limit: 1000, ...next }),
  );
  if (!read.ok) return failWith(prefix, read.error);
  const { items, revision } = read.value;
  const newer = items.find(({ modRevision }) => modRevision > (flags.ifRevision ?? revision));
  if (newer !== undefined)
    return fail(
      "conflict",
      `nothing was proposed: ${newer.key} changed at revision ${newer.modRevision}`,
    );
  return finish(
    session,
    items.map((before) => proposedChangeOf({ key: before.key, before, after: undefined })),
  );
}

async function finish(session: Session<Flags>, changes: readonly ProposedChange[]): Promise<Exit> {
  if (changes.length > changesMax) return failTooLarge(changes.length);
  if (changes.length > 0 && !session.flags.dryRun) return propose(session, changes, session.flags);
  const keys = changes.map(({ key }) => key);
  const summary =
    keys.length === 0
      ? "nothing to propose"
      : `would propose deleting ${plural(keys.length, "key")}`;
  await session.print({ data: { keys }, raw: keys.join("\n"), human: [...keys, summary] });
  return "ok";
}
