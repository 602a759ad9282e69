import { expect, test } from "vitest";
import { pagesOf, type Result } from "../../../openapi/client/index.ts";

type Page = { readonly items: readonly number[]; readonly cursor: string | null };

/** Reads the given pages in order, and returns the requests and the results. */
async function read(answers: readonly Result<Page, string>[]) {
  const received: (string | undefined)[] = [];
  const came: Result<Page, string>[] = [];
  const pages = pagesOf(async ({ cursor }): Promise<Result<Page, string>> => {
    received.push(cursor);
    return answers[received.length - 1] ?? { ok: false, error: "asked too often" };
  });
  for await (const page of pages) came.push(page);
  return { received, came };
}

const page = (items: readonly number[], cursor: string | null) =>
  ({ ok: true, value: { items, cursor } }) as const;

test("each page is requested with the previous cursor, even after an empty page, until the cursor is null", async () => {
  const answers = [page([1], "a"), page([], "b"), page([2], null)];
  expect(await read(answers)).toEqual({ received: [undefined, "a", "b"], came: answers });
});

test("a page that fails is the last", async () => {
  const answers = [page([1], "a"), { ok: false, error: "compacted" } as const];
  expect(await read(answers)).toEqual({ received: [undefined, "a"], came: answers });
});
