import { effect, signal } from "@preact/signals";
import type { ChangeRecord } from "../../../../openapi/client/index.ts";
import { hasDraft } from "../unsaved.ts";
import type { Change } from "./changes.ts";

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
