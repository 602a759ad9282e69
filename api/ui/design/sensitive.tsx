/** Masks the values under sensitive prefixes until the user reveals them. */
import { signal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import type { Policies } from "../../../openapi/generated/types.ts";
import { isSensitive, mask } from "../../../src/isomorphic/access/sensitive.ts";
import { client } from "../cluster.ts";

/** Every key counts as sensitive until the node has responded. */
const prefixes = signal<readonly string[]>([""]);
const revealed = signal<ReadonlySet<string>>(new Set());
addEventListener("hashchange", () => {
  if (revealed.value.size > 0) revealed.value = new Set();
});

/** The policies as of the last refresh, for a form whose own read has not returned yet. */
export const knownPolicies: { value: Policies } = {
  value: { items: [], sensitivePrefixes: [], protectedPrefixes: [] },
};

export async function refreshSensitive(): Promise<void> {
  const policies = await client.config.policies.usage({ consistency: "stale", timeoutMs: 2_000 });
  if (!policies.ok) return;
  knownPolicies.value = policies.value;
  const found = policies.value.sensitivePrefixes;
  if (JSON.stringify(found) !== JSON.stringify(prefixes.peek())) prefixes.value = found;
}

/**
 * Wraps whatever shows a value of the key `name`. A masked value is not in the page at all.
 * Revealing a key lasts until the user goes to another URL.
 */
export function Masked(props: {
  readonly name: string;
  /** The key that the value is copied from, which may be the sensitive one. */
  readonly source?: string | undefined;
  readonly children: ComponentChildren;
}) {
  const { name, source = name, children } = props;
  if (![name, source].some((key) => isSensitive(key, prefixes.value))) return <>{children}</>;
  const isRevealed = revealed.value.has(name);
  const verb = isRevealed ? "Hide" : "Reveal";
  const toggle = () => {
    const next = new Set(revealed.value);
    if (!next.delete(name)) next.add(name);
    revealed.value = next;
  };
  return (
    <>
      <span class="masked">
        {!isRevealed && <span aria-hidden="true">{mask}</span>}
        <button type="button" class="plain" aria-label={`${verb} ${name}`} onClick={toggle}>
          {verb}
        </button>
      </span>
      {isRevealed && children}
    </>
  );
}
