import type { ConfigItem } from "../../../../openapi/client/index.ts";
import { err, ok, type Result } from "../../../core/base/result.ts";
import { client } from "../cluster.ts";
import { count } from "../words.ts";

type Snapshot = { readonly items: readonly ConfigItem[]; readonly revision: number };

const keysMax = 10_000;

/** Reads every key under a prefix at one revision, by default the latest, or fails. */
export async function readPrefix(
  prefix: string,
  revision?: number,
): Promise<Result<Snapshot, string>> {
  const items: ConfigItem[] = [];
  let next: { readonly revision?: number; readonly cursor?: string } = revision ? { revision } : {};
  for (;;) {
    const page = await client.config.list({ prefix, limit: 1_000, whole: true, ...next });
    if (!page.ok) return err(`Cannot list ${prefix || "the keys"}: ${page.error.detail}`);
    items.push(...page.value.items);
    if (items.length > keysMax)
      return err(
        `${prefix || "The store"} has more than ${count(keysMax)} keys. Choose a longer prefix, or use the CLI.`,
      );
    if (page.value.cursor === null) return ok({ items, revision: page.value.revision });
    next = { cursor: page.value.cursor };
  }
}
