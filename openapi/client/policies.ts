import type * as wire from "../generated/types.ts";
import { queryOf, read } from "./calls.ts";
import type { ClientError, ProblemOf } from "./errors.ts";
import type { Delete, Get, GetOptions, Keys, Put } from "./keys.ts";
import type { ReadOptions } from "./options.ts";
import type { Result } from "./result.ts";
import { createRules, type ListRules, type SetRuleOptions } from "./rules.ts";
import type { Transport } from "./transport.ts";

/** Policies for the keys under a prefix. */
export type PolicyClient = {
  /**
   * Sets the policy for a prefix. Writes that violate it then fail: with `precondition_required` if they lack `expect`,
   * `invalid_request` if they lack a comment, and `prefix_full` if they exceed the limit on keys or bytes.
   *
   * @example
   * ```ts
   * const set = await client.config.policies.set("flags/", { preconditionRequired: true, keysMax: 1000 });
   * console.log(set.ok ? set.value.version : set.error.code);
   * ```
   */
  readonly set: (prefix: string, policy: wire.Policy, options?: SetRuleOptions) => ReturnType<Put>;
  /**
   * Reads the policy for exactly this prefix, as a config entry. Policies of shorter prefixes also apply to its keys. Fails with
   * `key_not_found` if there is none.
   *
   * @example
   * ```ts
   * const policy = await client.config.policies.get("flags/");
   * console.log(policy.ok ? policy.value.value : policy.error.code);
   * ```
   */
  readonly get: (prefix: string, options?: GetOptions) => ReturnType<Get>;
  /**
   * Lists the policies in effect, with their current key and byte usage, for the prefixes that the caller may read in full.
   *
   * @example
   * ```ts
   * const usage = await client.config.policies.usage();
   * if (usage.ok) for (const { prefix, keys, policy } of usage.value.items) console.log(prefix, keys, "of", policy.keysMax);
   * ```
   */
  readonly usage: (options?: ReadOptions) => Promise<Result<wire.Policies, ProblemOf<"getPolicies"> | ClientError>>;
  /**
   * Lists one page of the policies whose prefix starts with `prefix`. Use `pagesOf` to read every page.
   *
   * @example
   * ```ts
   * const page = await client.config.policies.list();
   * if (page.ok) console.log(page.value.items.map(({ prefix }) => prefix));
   * ```
   */
  readonly list: ListRules;
  /**
   * Deletes the policy for a prefix. Fails with `key_not_found` if there is none.
   *
   * @example
   * ```ts
   * await client.config.policies.delete("flags/");
   * ```
   */
  readonly delete: (prefix: string, options?: Parameters<Delete>[1]) => ReturnType<Delete>;
};

export function createPolicies(transport: Transport, config: Keys): PolicyClient {
  const root = "_policies/";
  return {
    ...createRules(root, config),
    set: (prefix, policy, options) => config.put(root + prefix, policy, options),
    usage: async (options = {}) =>
      read(transport, options, {
        operation: "getPolicies",
        send: (target) => transport.rest.GET("/v1/policies", { ...target, params: { query: queryOf(options) } }),
      }),
  };
}
