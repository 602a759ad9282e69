import type { Result } from "./result.ts";

/**
 * Yields every page of a list. `read` must call the list method with its argument spread into the options. If a page fails, that
 * failure is the last item. Config pages are all at one revision; lock and lease pages are each at their own.
 *
 * @example
 * ```ts
 * for await (const page of pagesOf((next) => client.config.list({ prefix: "payments/", ...next }))) {
 *   if (!page.ok) console.log("listing failed:", page.error.code);
 *   else for (const item of page.value.items) console.log(item.key);
 * }
 * ```
 */
export async function* pagesOf<Page extends { readonly cursor: string | null }, Failure>(
  read: (next: { readonly cursor?: string }) => Promise<Result<Page, Failure>>,
): AsyncGenerator<Result<Page, Failure>, undefined, undefined> {
  for (let next: { readonly cursor?: string } = {}; ; ) {
    const page = await read(next);
    yield page;
    if (!page.ok || page.value.cursor === null) return;
    next = { cursor: page.value.cursor };
  }
}
