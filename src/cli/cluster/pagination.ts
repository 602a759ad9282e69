import { pagesOf, type Result } from "../../../openapi/client/index.ts";

/** Reads every page of a list. `revision` is that of the last page. */
export async function allItems<Item, Failure>(
  read: (next: {
    readonly cursor?: string;
  }) => Promise<Result<{ readonly items: readonly Item[]; readonly cursor: string | null; readonly revision: number }, Failure>>,
): Promise<Result<{ readonly items: readonly Item[]; readonly revision: number }, Failure>> {
  const items: Item[] = [];
  let revision = 0;
  for await (const page of pagesOf(read)) {
    if (!page.ok) return page;
    items.push(...page.value.items);
    revision = page.value.revision;
  }
  return { ok: true, value: { items, revision } };
}
