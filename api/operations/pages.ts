// The lists whose cursor is only the name of the last item, such as those of locks and jobs.
import type { Result } from "../../src/core/base/result.ts";
import type { Page, Query, QueryResults } from "../../src/core/service/service.ts";
import { decodeCursor, encodeCursor } from "../contract/cursor.ts";
import type { Problem } from "../contract/problem.ts";
import type { RouteContext } from "../http/context.ts";
import { fail, type JsonReply, json, pageLimitOf, readHeaders, readOptionsOf } from "./handler.ts";

type ListKind = {
  [Kind in Query["kind"]]: QueryResults[Kind] extends Page<unknown> ? Kind : never;
}[Query["kind"]];

type PageRequest = Parameters<typeof readOptionsOf>[0] & {
  readonly query: { readonly cursor?: string; readonly limit?: number };
};

type List<Kind extends ListKind, Item> = {
  /** Part of the cursor, so that another list rejects it. */
  readonly name: string;
  queryOf(page: {
    readonly after: string | null;
    readonly limit: number;
  }): Result<{ readonly kind: Kind } & Extract<Query, { readonly kind: Kind }>, Problem>;
  itemsOf(page: QueryResults[Kind]): readonly Item[];
};

type PageBody<Item> = { items: readonly Item[]; cursor: string | null; revision: number };

/** Responds with the page that the request's cursor and limit select. */
export async function readPage<Kind extends ListKind, Item>(
  request: PageRequest,
  list: List<Kind, Item>,
  context: RouteContext,
): Promise<Result<JsonReply<PageBody<Item>>, Problem>> {
  const start = decodeCursor(list.name, request.query.cursor);
  if (!start.ok) return start;
  const query = list.queryOf({
    after: start.value?.after ?? null,
    limit: pageLimitOf(request.query),
  });
  if (!query.ok) return query;

  const options = readOptionsOf(request);
  const page = await context.service.read<Kind>(query.value, options);
  if (!page.ok) return fail(page.error, context);
  const { next, revision } = page.value;
  const cursor = next === null ? null : encodeCursor(list.name, { after: next, revision: null });
  return json<PageBody<Item>>(
    { items: list.itemsOf(page.value), cursor, revision },
    { headers: readHeaders(options, context) },
  );
}
