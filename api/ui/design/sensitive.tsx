/** Masks the values under sensitive prefixes until the user reveals them. */
import { computed, effect, signal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import type { Policies } from "../../../openapi/generated/types.ts";
import { isSensitive, mask } from "../../../src/isomorphic/access/sensitive.ts";
import { mayUseSome } from "../../../src/machine/identity/authorize.ts";
import { stagedRoot } from "../../../src/machine/rule-keys.ts";
import { client } from "../cluster.ts";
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

export async function refreshSensitive(): Promise<void> {
  if (!mayRead("config")) return;
  const asker = caller.peek();
  const policies = await client.config.policies.usage({ consistency: "stale", timeoutMs: 2_000 });
  if (!policies.ok) return;
  const found = policies.value.sensitivePrefixes;
  // The node names only the prefixes that the caller may use. So one that is missing may mean a
  // lost permission, and not a removed policy.
  const mayUnmask = prefixes.peek()?.some((prefix) => !found.includes(prefix)) ?? true;
  if (mayUnmask && !(await refreshSelf())) return;
  if (caller.peek() !== asker) return;
  knownPolicies.value = policies.value;
  if (JSON.stringify(found) !== JSON.stringify(prefixes.peek())) prefixes.value = found;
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
