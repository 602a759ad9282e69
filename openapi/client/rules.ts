/**
 * This file reads and deletes the rules for keys that begin alike: schemas and policies. A rule is a value of its own, under `_schemas/` or `_policies/` and
 * what the keys begin with, so it has versions, a history and watches as every value has.
 */
import type { ConfigClient, ConfigPage, GetOptions, ListOptions, PutOptions } from "./config.ts";
import type { ClientError, ProblemOf } from "./errors.ts";
import { ok, type Result } from "./result.ts";
import type { ConfigItem } from "./value.ts";

/** Options for setting a schema or a policy. */
export type SetRuleOptions = Omit<PutOptions, "contentType" | "force" | "leaseId">;

/** One page of schemas or policies. */
export type RulePage = Omit<ConfigPage, "items"> & { readonly items: readonly (ConfigItem & { readonly prefix: string })[] };

/** The signature of `schemas.list` and `policies.list`. */
export type ListRules = (options?: ListOptions) => Promise<Result<RulePage, ProblemOf<"listConfig"> | ClientError>>;

/** What schemas and policies have in common. */
export function createRules(root: string, config: Pick<ConfigClient, "get" | "list" | "delete">) {
  const list: ListRules = async (options = {}) => {
    const page = await config.list({ ...options, prefix: root + (options.prefix ?? "") });
    if (!page.ok) return page;
    const items = page.value.items.map((item) => ({ ...item, prefix: item.key.slice(root.length) }));
    return ok({ ...page.value, items });
  };
  return {
    get: (prefix: string, options?: GetOptions) => config.get(root + prefix, options),
    list,
    delete: (prefix: string, options?: Parameters<ConfigClient["delete"]>[1]) => config.delete(root + prefix, options),
  };
}
