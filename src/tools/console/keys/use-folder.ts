import { useRef } from "preact/hooks";
import { isJson } from "../../../../openapi/client/config/value.ts";
import type { ConfigItem, WatchEvent } from "../../../../openapi/client/index.ts";
import { jsonAsWritten } from "../../../core/base/exact-json.ts";
import { stagedRoot } from "../../../core/machine/rule-keys.ts";
import { client, watch } from "../cluster.ts";
import { useFollowed } from "../design/hooks.ts";
import { usePartialDenial } from "../design/permitted.tsx";
import { watchProblem } from "../foreground.ts";

/** A key, or a subfolder if there is no `item`. */
export type Row = { readonly path: string; readonly item?: ConfigItem };

export type Folder = {
  /** Subfolders first, and then keys. */
  readonly rows: readonly Row[];
  readonly isLoading: boolean;
  /** The path after which the next page starts, or null on the last page. */
  readonly next: string | null;
};

/** `after` is empty for the first page. */
type Query = {
  readonly prefix: string;
  readonly search: string;
  readonly after: string;
  readonly hidesSystem: boolean;
};

const pageRows = 100;
const systemPrefix = /^_(schemas|policies)\//;
const initial: Folder = { rows: [], isLoading: true, next: null };

/** Lists one page of a folder, or of a search under it, and then watches for changes. */
export function useFolder(query: Query): Folder & { readonly problem: string | undefined } {
  const denial = usePartialDenial("read", query.prefix);
  const { state, problem = denial } = useFollowed<Folder>(
    async (show, signal) => denial ?? new Listing(query, signal, show).follow(),
    JSON.stringify([query, denial]),
  );
  // The rows stay while the next page or search loads.
  const shown = useRef(initial);
  shown.current = state ?? (problem === undefined ? shown.current : initial);
  const isLoading = problem === undefined && (state?.isLoading ?? true);
  return { ...shown.current, isLoading, problem };
}

/** Keeps only the rows of one page, so neither memory nor rendering grows with the store. */
class Listing {
  readonly #query: Query;
  readonly #signal: AbortSignal;
  readonly #show: (folder: Folder) => void;
  readonly #rows = new Map<string, Row>();
  /** The last path that belongs to this page, if more follow. */
  #last: string | null = null;
  #isLoading = true;

  constructor(query: Query, signal: AbortSignal, show: (folder: Folder) => void) {
    this.#query = query;
    this.#signal = signal;
    this.#show = show;
  }

  /**
   * Resolves when the page must be listed again: after an error, compaction, a store replacement,
   * or many deletions. Only an error has a message.
   */
  async follow(): Promise<string | undefined> {
    const revision = await this.#load();
    if (typeof revision === "string") return revision;
    const changes = watch({
      prefix: this.#query.prefix,
      from: { revision: revision + 1 },
      signal: this.#signal,
    });
    for await (const batch of changes) {
      if (batch.kind === "failed") return watchProblem("the keys", batch.error);
      if (batch.kind !== "events") continue;
      const events = batch.events.filter(
        (event) => "key" in event && this.#covers(this.#pathOf(event.key)),
      );
      if (events.length === 0) continue;
      for (const event of events) this.#apply(event);
      const deleted = events.flatMap((event) =>
        event.kind === "configDeleted" ? (this.#folderOf(event.key) ?? []) : [],
      );
      await Promise.all([...new Set(deleted)].map((folder) => this.#dropIfEmpty(folder)));
      this.#publish();
      if (this.#last !== null && this.#rows.size < pageRows / 2) break;
    }
    return undefined;
  }

  /** Returns the revision of the listing, or an error message. */
  async #load(): Promise<number | string> {
    const { prefix, search, after } = this.#query;
    const filter =
      search === "" ? { delimiter: "/", limit: pageRows + 1 } : { search, limit: 1_000 };
    for (
      let start: { readonly after?: string; readonly cursor?: string } =
        after === "" ? {} : { after };
      ;
    ) {
      const page = await client.config.list({ prefix, ...filter, signal: this.#signal, ...start });
      if (!page.ok) return `Cannot list the keys: ${page.error.detail}`;
      const { items, prefixes = [], cursor, revision } = page.value;
      for (const row of [
        ...items.map((item) => ({ path: item.key, item })),
        ...prefixes.map((path) => ({ path })),
      ]) {
        if (this.#covers(row.path)) this.#rows.set(row.path, row);
      }
      this.#isLoading = cursor !== null && this.#rows.size <= pageRows;
      this.#publish();
      if (cursor === null || !this.#isLoading) return revision;
      start = { cursor };
    }
  }

  #apply(event: WatchEvent): void {
    if (event.kind !== "configPut" && event.kind !== "configDeleted") return;
    const folder = this.#folderOf(event.key);
    if (event.kind === "configPut" && this.#matches(event)) {
      this.#rows.set(
        folder ?? event.key,
        folder === undefined ? { path: event.key, item: event } : { path: folder },
      );
    } else if (folder === undefined) this.#rows.delete(event.key);
  }

  async #dropIfEmpty(folder: string): Promise<void> {
    if (!this.#rows.has(folder)) return;
    const page = await client.config.list({
      prefix: folder,
      limit: 1,
      keysOnly: true,
      signal: this.#signal,
    });
    if (page.ok && page.value.items.length === 0 && page.value.cursor === null)
      this.#rows.delete(folder);
  }

  #covers(path: string): boolean {
    if (path.startsWith(stagedRoot)) return false;
    if (this.#query.hidesSystem && systemPrefix.test(path)) return false;
    return (
      comparePaths(path, this.#query.after) > 0 &&
      (this.#last === null || comparePaths(path, this.#last) <= 0)
    );
  }

  #pathOf(key: string): string {
    return this.#folderOf(key) ?? key;
  }

  #folderOf(key: string): string | undefined {
    const slash = this.#query.search === "" ? key.indexOf("/", this.#query.prefix.length) : -1;
    return slash < 0 ? undefined : key.slice(0, slash + 1);
  }

  #matches({ key, value, contentType }: ConfigItem): boolean {
    const needle = this.#query.search.toLowerCase();
    if (key.toLowerCase().includes(needle)) return true;
    const text = isJson(contentType) ? jsonAsWritten.stringify(value) : value;
    return typeof text === "string" && text.toLowerCase().includes(needle);
  }

  /** Leaves the rows that do not fit to the next page, and shows the rest. */
  #publish(): void {
    const rows = [...this.#rows.values()].sort((a, b) => comparePaths(a.path, b.path));
    const excess = rows.splice(pageRows);
    for (const { path } of excess) this.#rows.delete(path);
    if (excess.length > 0) this.#last = rows.at(-1)?.path ?? null;
    const foldersFirst = rows.sort((a, b) => Number("item" in a) - Number("item" in b));
    this.#show({ rows: foldersFirst, isLoading: this.#isLoading, next: this.#last });
  }
}

/**
 * Orders by code point, as the node does. With `<`, which orders by UTF-16 unit, a key could fall
 * between two pages.
 */
function comparePaths(a: string, b: string): number {
  let at = 0;
  while (at < a.length && a[at] === b[at]) at++;
  return (a.codePointAt(at) ?? -1) - (b.codePointAt(at) ?? -1);
}
