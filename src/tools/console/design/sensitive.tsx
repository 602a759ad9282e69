/** Masks the values under sensitive prefixes until the user reveals them. */
import { computed, effect, signal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import type { Policies } from "../../../../openapi/generated/types.ts";
import { mayUseSome } from "../../../core/machine/identity/authorize.ts";
import { stagedRoot } from "../../../core/machine/rule-keys.ts";
import { isSensitive, mask } from "../../shared/access/sensitive.ts";
import { beforeValues, request, revisionOf } from "../cluster.ts";
import { isWithdrawn } from "./caller.ts";
import { granted, isIdentified, mayRead, refreshSelf } from "./permitted.tsx";

/** Undefined until the node has named them for the caller's present permissions. */
const prefixes = signal<readonly string[] | undefined>(undefined);
const revealed = signal<ReadonlySet<string>>(new Set());

function hideAll(): void {
  if (revealed.peek().size > 0) revealed.value = new Set();
}
addEventListener("hashchange", hideAll);

/** Unlike `self`, it stays the same when a token is renewed. */
const caller = computed(() => isIdentified.value && JSON.stringify(granted()));
effect(() => {
  void caller.value;
  prefixes.value = undefined;
  hideAll();
});

/** The policies as of the last refresh, for a form whose own read has not returned yet. */
export const knownPolicies: { value: Policies } = {
  value: { items: [], sensitivePrefixes: [], protectedPrefixes: [] },
};

/** The revision at which the policies were last read. */
let readAt = 0;
/** The newest revision whose values wait for the policies. */
let wanted = 0;
let reading: Promise<boolean> | undefined;
/** Limits the reads that a busy store causes. */
let rest: Promise<unknown> | undefined;
const restMs = 200;

/** Reads the sensitive prefixes, or joins the read under way. Returns whether it succeeded. */
export function refreshSensitive(): Promise<boolean> {
  reading ??= Promise.resolve(rest)
    .then(readPrefixes)
    .catch(() => false)
    .finally(() => {
      reading = undefined;
      rest = new Promise((resolve) => setTimeout(resolve, restMs));
    });
  return reading;
}

// A policy and its first secret can be written together, so a value waits for policies as new as it.
beforeValues.run = async (revision) => {
  while (revision > readAt && mayRead("config")) {
    wanted = Math.max(wanted, revision);
    if (await refreshSensitive()) continue;
    prefixes.value = undefined;
    return;
  }
};

async function readPrefixes(): Promise<boolean> {
  if (!mayRead("config")) return false;
  const asker = caller.peek();
  const least = wanted;
  wanted = 0;
  const query = `consistency=stale${least > 0 ? `&minRevision=${least}` : ""}`;
  const response = await request(`/v1/policies?${query}`, 4_000);
  if (!response.ok) return false;
  const policies = (await response.json()) as Policies;
  const found = policies.sensitivePrefixes;
  // The node names only the prefixes that the caller may use. So one that is missing may mean a
  // lost permission, and not a removed policy.
  const mayUnmask = prefixes.peek()?.some((prefix) => !found.includes(prefix)) ?? true;
  if ((mayUnmask && !(await refreshSelf())) || caller.peek() !== asker) return false;
  readAt = Math.max(least, revisionOf(response));
  knownPolicies.value = policies;
  if (JSON.stringify(found) !== JSON.stringify(prefixes.peek())) prefixes.value = found;
  return true;
}

/** Whether the values of `key` are sensitive, or not known not to be. */
export function isMasked(key: string): boolean {
  const isTold = [key, stagedRoot + key].some((name) =>
    (["read", "write"] as const).some((verb) => mayUseSome(granted(), verb, name)),
  );
  return !isTold || isSensitive(key, prefixes.value ?? [""]);
}

/**
 * Wraps whatever shows a value of the key `name`. A masked value is not in the page at all.
 * Revealing a key lasts until the user goes to another URL.
 */
export function Masked(props: {
  readonly name: string;
  /** The key that the value is copied from, which may be the sensitive one. */
  readonly source?: string | undefined;
  /** For a value that the page has not loaded, but that the user types. */
  readonly isOwn?: boolean;
  readonly children: ComponentChildren;
}) {
  const { name, source = name, isOwn, children } = props;
  if (!isOwn && [name, source].some(isWithdrawn))
    return (
      <span class="masked soft">
        {isIdentified.value ? "You may no longer read this value." : "Sign in to see this value."}
      </span>
    );
  const isShown = isOwn || ![name, source].some(isMasked);
  const isRevealed = revealed.value.has(name);
  const verb = isRevealed ? "Hide" : "Reveal";
  const toggle = () => {
    const next = new Set(revealed.value);
    if (!next.delete(name)) next.add(name);
    revealed.value = next;
  };
  return (
    <>
      {!isShown && (
        <span class="masked">
          {!isRevealed && <span aria-hidden="true">{mask}</span>}
          <button type="button" class="plain" aria-label={`${verb} ${name}`} onClick={toggle}>
            {verb}
          </button>
        </span>
      )}
      {(isShown || isRevealed) && children}
    </>
  );
}
