/**
 * This file reads the versions that a key had.
 */
import type { ClientError, ProblemOf } from "./errors.ts";
import { present, type ReadOptions } from "./options.ts";
import { ok, type Result } from "./result.ts";
import type { Transport } from "./transport.ts";
import { type ConfigEntry, decodeEntry } from "./value.ts";

/** Options of `config.history`. */
export type HistoryOptions = ReadOptions & {
  /** The maximum number of versions in a page. Default: 100. */
  readonly limit?: number;
  /** The `cursor` of the previous page. */
  readonly cursor?: string;
};

/** One version of a key. `endRevision` is null for the current version. */
export type ConfigVersion = ConfigEntry & { readonly endRevision: number | null };

/** One page of a key's history. `cursor` is null on the last page. */
export type HistoryPage = {
  readonly items: readonly ConfigVersion[];
  readonly cursor: string | null;
  readonly revision: number;
};

/** The signature of `config.history`. */
export type ReadHistory = (
  key: string,
  options?: HistoryOptions,
) => Promise<Result<HistoryPage, ProblemOf<"getConfigHistory"> | ClientError>>;

/** Makes `config.history`. */
export function createHistory(transport: Transport): ReadHistory {
  return async (key, options = {}) => {
    const { timeoutMs, signal, ...query } = options;
    const params = { path: { key }, query: present(query) };
    const reply = await transport.call({
      operation: "getConfigHistory",
      send: (target) => transport.rest.GET("/v1/history/{key}", { ...target, params }),
      mutates: false,
      timeoutMs,
      signal,
    });
    if (!reply.ok) return reply;
    const { items, ...page } = reply.value.data;
    return ok({ ...page, items: items.map(({ endRevision, ...entry }) => ({ ...decodeEntry(entry), endRevision })) });
  };
}
