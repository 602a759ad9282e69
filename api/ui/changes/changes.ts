import { effect, signal } from "@preact/signals";
import { encodeBase64, isJson, isSameValue } from "../../../openapi/client/config/value.ts";
import type { ChangeRecord, ConfigItem, ProposedChange } from "../../../openapi/client/index.ts";
import { jsonAsWritten } from "../../../src/base/exact-json.ts";
import { err, ok, type Result } from "../../../src/base/result.ts";
import {
  type Change as PlannedWrite,
  proposedChangeOf,
  transactionOf,
} from "../../../src/isomorphic/changes/writes.ts";
import { textInBytes } from "../../../src/isomorphic/formats/text.ts";
import { client } from "../cluster.ts";
import { mayRead } from "../design/permitted.tsx";
import { pretty } from "../json-text.ts";
import { hasDraft } from "../unsaved.ts";
import { count, failedWrite, isUnknown } from "../words.ts";
import { sendOnce, type WriteError } from "./send-once.ts";

export type Content = Pick<ConfigItem, "value" | "contentType">;

/** A planned write, with both contents for its diff. */
export type Change = Omit<PlannedWrite, "before" | "after"> & {
  readonly before: (Content & Pick<ConfigItem, "modRevision" | "leaseId" | "rollout">) | undefined;
  readonly after: Content | undefined;
};

/**
 * `mixed`: of several transactions, the first were saved and the rest proposed. Any other outcome
 * has its own sentence.
 */
export type Outcome = "saved" | "proposed" | "mixed" | { readonly text: string };

export const stagedRoot = "_staged/";

/** Unsaved edits by key. They last until the page is reloaded. */
export const draft = signal<ReadonlyMap<string, Change>>(new Map());

/** The user's own change request, while the draft holds what will replace its changes. */
export const amending = signal<ChangeRecord | undefined>(undefined);
effect(() => {
  hasDraft.value = draft.value.size > 0;
  if (draft.value.size === 0) amending.value = undefined;
});

/** Puts a change to `key` into the draft, or with `undefined` takes it out. */
export function setDrafted(key: string, change: Change | undefined): void {
  const next = new Map(draft.value);
  if (change === undefined) next.delete(key);
  else next.set(key, change);
  draft.value = next;
}

/** The value as text. The API returns bytes for types such as `application/yaml`. */
export function textOf({ value, contentType }: Content): string {
  // The editor has no value while its text does not parse.
  if (value === undefined) return "";
  if (value instanceof Uint8Array) return textInBytes(value) ?? `base64: ${encodeBase64(value)}`;
  return isJson(contentType) ? pretty(jsonAsWritten.stringify(value)) : String(value);
}

/** Compares values as the console shows them, so the order of their properties counts. */
export function isSameAsShown(a: unknown, b: unknown): boolean {
  return isSameValue(a, b, jsonAsWritten);
}

export function isSame(a: Content, b: Content): boolean {
  return a.contentType === b.contentType && isSameAsShown(a.value, b.value);
}

/** Why a write failed. */
export type Failure = {
  readonly text: string;
  /** It needs an approval that the page did not know of. */
  readonly needsApproval: boolean;
  /** It may have been applied. */
  readonly isUnknown?: boolean;
};

export function failureOf(error: WriteError): Failure {
  const needsApproval = error.code === "approval_required";
  const advice = "Nothing was written: this change needs approval. You can propose it.";
  const text = needsApproval ? advice : failedWrite(error);
  return { text, needsApproval, isUnknown: isUnknown(error) };
}

/** The write option that skips approval, with its reason. */
export type Override = { readonly override: string };

/** Saves all changes in one transaction. */
export async function save(
  changes: readonly Change[],
  comment: string,
  override: Override | undefined,
): Promise<Result<Outcome, Failure>> {
  const transaction = transactionOf(changes, comment || undefined);
  const done = await sendOnce([transaction, override], (named) =>
    client.config.transact(transaction, { ...override, ...named }),
  );
  if (!done.ok) return err(failureOf(done.error));
  const { unmet } = done.value;
  return unmet === null
    ? ok("saved")
    : err({ text: conflict(changes[unmet]), needsApproval: false });
}

/** What a proposal has besides its changes: the request that it amends, or a rollout of its own. */
export type Proposing =
  { readonly request: ChangeRecord; readonly keepRollout: boolean } | Pick<ChangeRecord, "rollout">;

/** Proposes all changes as one change request, or as the new contents of one. */
export async function propose(
  changes: readonly Change[],
  comment: string,
  how: Proposing = {},
): Promise<Result<Outcome, Failure>> {
  const proposed = changes.map(asProposedChange);
  const { requests } = client.config;
  const done = await sendOnce([proposed, comment, how], (named) => {
    const options = { ...named, ...(comment && { comment }) };
    return "request" in how
      ? requests.amend(how.request, proposed, { ...options, keepRollout: how.keepRollout })
      : requests.propose(proposed, { ...options, ...how });
  });
  return done.ok ? ok("proposed") : err(failureOf(done.error));
}

export function asProposedChange(change: Change): ProposedChange {
  return proposedChangeOf(change, { isBlind: !mayRead("config", change.key) });
}

function conflict(change: Change | undefined): string {
  return `Nothing was written: ${change?.key} changed after you loaded it. Review its current value first.`;
}

type Snapshot = { readonly items: readonly ConfigItem[]; readonly revision: number };

const keysMax = 10_000;

/** Reads every key under a prefix at one revision, by default the latest, or fails. */
export async function readPrefix(
  prefix: string,
  revision?: number,
): Promise<Result<Snapshot, string>> {
  const items: ConfigItem[] = [];
  let next: { readonly revision?: number; readonly cursor?: string } = revision ? { revision } : {};
  for (;;) {
    const page = await client.config.list({ prefix, limit: 1_000, whole: true, ...next });
    if (!page.ok) return err(`Cannot list ${prefix || "the keys"}: ${page.error.detail}`);
    items.push(...page.value.items);
    if (items.length > keysMax)
      return err(
        `${prefix || "The store"} has more than ${count(keysMax)} keys. Choose a longer prefix, or use the CLI.`,
      );
    if (page.value.cursor === null) return ok({ items, revision: page.value.revision });
    next = { cursor: page.value.cursor };
  }
}
