import { type CallResult, mutate } from "../connection/calls.ts";
import type { Transport } from "../connection/transport.ts";
import type { ClientError, ProblemOf } from "../errors.ts";
import type { WriteOptions } from "../options.ts";
import { ok, type Result } from "../result.ts";
import {
  type ConfigPage,
  createKeys,
  type Delete,
  type Keys,
  type ListOptions,
  type Put,
  type PutOptions,
  withPlainJson,
} from "./keys.ts";
import { type ConfigItem, deletionType, stagedRoot } from "./value.ts";

/**
 * Options for staging a change. Its comment becomes the comment of the approved version.
 *
 * @deprecated Use `config.requests` and its types.
 * @category Deprecated
 */
export type StageOptions = Omit<PutOptions, "force" | "leaseId" | "override">;

/**
 * One page of staged changes. `key` is the key to be changed, and `modRevision` is the revision to
 * approve.
 *
 * @deprecated Use `config.requests` and its types.
 * @category Deprecated
 */
export type StagedPage = Omit<ConfigPage, "items"> & {
  readonly items: readonly (ConfigItem & { readonly deletes: boolean })[];
};

/**
 * Stages and approves one key at a time.
 *
 * @deprecated Use `config.requests` and its types.
 * @category Deprecated
 */
export type StagedClient = {
  /**
   * Stages a value. It replaces any change that is already staged for the key, also a colleague's,
   * whose request then ends as `replaced`. `config.requests.propose` fails instead. Requires write
   * permission on `_staged/{key}`.
   *
   * @example
   * ```ts
   * const staged = await unwrap(client.config.staged.put("prod/pool", { size: 24 }, { comment: "more load" }));
   * console.log("please approve revision", staged.modRevision);
   * ```
   */
  readonly put: (key: string, value: unknown, options?: StageOptions) => ReturnType<Put>;
  /**
   * Stages the deletion of a key.
   *
   * @example
   * ```ts
   * await unwrap(client.config.staged.delete("prod/pool", { comment: "not used any more" }));
   * ```
   */
  readonly delete: (key: string, options?: StageOptions) => ReturnType<Put>;
  /**
   * Lists one page of the pending changes for keys under `prefix`.
   *
   * @example
   * ```ts
   * const page = await unwrap(client.config.staged.list({ prefix: "prod/" }));
   * for (const { key, value, author, modRevision } of page.items) console.log(key, value, author, modRevision);
   * ```
   */
  readonly list: (
    options?: ListOptions,
  ) => Promise<Result<StagedPage, ProblemOf<"listConfig"> | ClientError>>;
  /**
   * Applies the change that was staged at `revision`. Fails with `revision_mismatch` if a newer
   * change was staged or the key has changed since, and with `approval_required` if the caller
   * staged it.
   *
   * @example
   * ```ts
   * await unwrap(client.config.staged.approve("prod/pool", { revision: 51 }));
   * ```
   */
  readonly approve: (
    key: string,
    options: WriteOptions & { readonly revision: number },
  ) => CallResult<"approveChange">;
  /**
   * Discards the staged change for a key. Fails with `key_not_found` if there is none.
   *
   * @example
   * ```ts
   * await unwrap(client.config.staged.reject("prod/pool"));
   * ```
   */
  readonly reject: Delete;
};

export function createStaged(transport: Transport, config: Keys): StagedClient {
  const plain = createKeys(withPlainJson(transport));
  return {
    put: (key, value, options) => config.put(stagedRoot + key, value, options),
    delete: (key, options) =>
      plain.put(stagedRoot + key, null, { ...options, contentType: deletionType }),
    list: async (options = {}) => {
      const page = await config.list({ ...options, prefix: stagedRoot + (options.prefix ?? "") });
      if (!page.ok) return page;
      const items = page.value.items.map((item) => ({
        ...item,
        key: item.key.slice(stagedRoot.length),
        deletes: item.contentType === deletionType,
      }));
      return ok({ ...page.value, items });
    },
    approve: (key, { revision, ...options }) =>
      mutate(transport, options, {
        operation: "approveChange",
        name: key,
        footprint: { keys: [String(key), stagedRoot + key] },
        send: (target) =>
          transport.rest.POST("/v1/approve/{key}", {
            ...target,
            params: { path: { key } },
            body: { revision },
          }),
      }),
    reject: (key, options) => config.delete(stagedRoot + key, options),
  };
}
