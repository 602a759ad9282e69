import type { ClientError, ProblemOf } from "./errors.ts";
import type { ConfigPage, Delete, GetOptions, Keys, ListOptions, PutOptions } from "./keys.ts";
import { ok, type Result } from "./result.ts";
import type { ConfigItem } from "./value.ts";

/** Options for setting a schema or a policy. */
export type SetRuleOptions = Omit<PutOptions, "contentType" | "force" | "leaseId">;

/** One page of schemas or policies. */
export type RulePage = Omit<ConfigPage, "items"> & { readonly items: readonly (ConfigItem & { readonly prefix: string })[] };

/** The signature of `schemas.list` and `policies.list`. */
export type ListRules = (options?: ListOptions) => Promise<Result<RulePage, ProblemOf<"listConfig"> | ClientError>>;

/** Schemas and policies are ordinary keys under `root`, so they have versions, history and watches. */
export function createRules(root: string, config: Keys) {
  const list: ListRules = async (options = {}) => {
    const page = await config.list({ ...options, prefix: root + (options.prefix ?? "") });
    if (!page.ok) return page;
    const items = page.value.items.map((item) => ({ ...item, prefix: item.key.slice(root.length) }));
    return ok({ ...page.value, items });
  };
  return {
    get: (prefix: string, options?: GetOptions) => config.get(root + prefix, options),
    list,
    delete: (prefix: string, options?: Parameters<Delete>[1]) => config.delete(root + prefix, options),
  };
}
