// Spells and compares grants and roles, for the state machine, the API, the CLI and the console.

import { nameOfScope, type Scope } from "./caller.ts";
import { correctedPrefix, isRule, stagedRoot } from "./rule-keys.ts";

/** A grant as the state machine or the API has it. The API may omit an empty prefix. */
type AnyGrant = {
  readonly kind: string;
  readonly verbs: readonly string[];
  readonly exact?: string;
  readonly prefix?: string;
};

/** Such as `read,write:config:billing/*`. Audit records store this text, so it cannot change. */
export function grantText({ kind, verbs, exact, prefix = "" }: AnyGrant): string {
  const name = exact ?? (prefix === "" ? "" : `${prefix}*`);
  return `${verbs.join()}:${kind}${name === "" ? "" : `:${name}`}`;
}

/**
 * The grant that was probably meant, if `grant` would match nothing that its author has in mind. The
 * key of a policy or a schema ends with a slash, so it is no mistake to name one exactly.
 */
export function correctedGrant({ exact, prefix = "", ...grant }: AnyGrant): AnyGrant | undefined {
  const name = exact ?? prefix;
  const corrected = correctedPrefix(name) ?? name;
  const target = corrected.startsWith(stagedRoot) ? corrected.slice(stagedRoot.length) : corrected;
  const isRuleKey = grant.kind === "config" && isRule(target);
  const isPrefix =
    exact === undefined ||
    corrected === "" ||
    corrected !== name.trim() ||
    (corrected.endsWith("/") && !isRuleKey);
  if (corrected === name && isPrefix === (exact === undefined)) return undefined;
  return isPrefix ? { ...grant, prefix: corrected } : { ...grant, exact: corrected };
}

/** Whether `outer` contains all of `inner`. An exact name never contains a prefix. */
export function includes(outer: Scope, inner: Scope): boolean {
  if ("exact" in outer) return "exact" in inner && inner.exact === outer.exact;
  return nameOfScope(inner).startsWith(outer.prefix);
}

export function scopeOfGrant({ exact, prefix = "" }: AnyGrant): Scope {
  return exact === undefined ? { prefix } : { exact };
}

/** Permissions as `grantText` writes them, or the names of roles. */
export type Difference = { readonly added: readonly string[]; readonly removed: readonly string[] };

/** Equal for the grants that differ only in their actions. */
export function scopeKey({ kind, exact, prefix = "" }: Omit<AnyGrant, "verbs">): string {
  return exact === undefined ? `${kind} prefix ${prefix}` : `${kind} exact ${exact}`;
}

/** Compares each action on each scope, so the order and the grouping of grants do not matter. */
export function grantsDifference(
  before: readonly AnyGrant[],
  after: readonly AnyGrant[],
): Difference {
  return { added: grantsBeyond(after, before), removed: grantsBeyond(before, after) };
}

function grantsBeyond(grants: readonly AnyGrant[], others: readonly AnyGrant[]): readonly string[] {
  const known = new Map<string, readonly string[]>();
  const note = (grant: AnyGrant) => {
    const scope = scopeKey(grant);
    const had = known.get(scope) ?? [];
    const verbs = grant.verbs.filter((verb) => !had.includes(verb));
    known.set(scope, [...had, ...verbs]);
    return verbs.length === 0 ? [] : [grantText({ ...grant, verbs })];
  };
  for (const grant of others) note(grant);
  return grants.flatMap(note);
}

export function rolesDifference(before: readonly string[], after: readonly string[]): Difference {
  return {
    added: after.filter((role) => !before.includes(role)),
    removed: before.filter((role) => !after.includes(role)),
  };
}

export function isUnchanged({ added, removed }: Difference): boolean {
  return added.length + removed.length === 0;
}

/** Such as `added ops billing` and `removed admin`, as far as either applies. */
export function differencePhrases({ added, removed }: Partial<Difference>): readonly string[] {
  return Object.entries({ added, removed }).flatMap(([word, items = []]) =>
    items.length === 0 ? [] : [`${word} ${items.join(" ")}`],
  );
}
