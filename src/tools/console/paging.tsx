// Search and pagination keep their state in the URL, as `q` and `after`, so that a page can be
// shared.
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { ok, type Result } from "../../core/base/result.ts";
import { currentUrl, goTo, setParameter } from "./routing.ts";

type Page<Item> = { readonly items: readonly Item[]; readonly cursor: string | null };

/**
 * Reads until it has `limit` items or the list ends. A node limits the rows that it scans for one
 * response, so a filtered page can be empty although later ones are not.
 */
export async function fullPage<Item, Failure>(
  read: (next: { limit: number; cursor?: string }) => Promise<Result<Page<Item>, Failure>>,
  limit: number,
  after: string | undefined,
): Promise<Result<Page<Item>, Failure>> {
  const items: Item[] = [];
  let cursor = after || null;
  do {
    const page = await read({ limit: limit - items.length, ...(cursor !== null && { cursor }) });
    if (!page.ok) return page;
    items.push(...page.value.items);
    cursor = page.value.cursor;
  } while (cursor !== null && items.length < limit);
  return ok({ items, cursor });
}

/** Sets `parameter`, by default `q`, once typing pauses, and returns to the first page. */
export function Search(props: { readonly label: string; readonly parameter?: string }) {
  const { label, parameter = "q" } = props;
  const search = currentUrl.value.parameters.get(parameter) ?? "";
  const [typed, setTyped] = useState(search);
  // An effect after the paint would undo what was typed in between.
  useLayoutEffect(() => setTyped(search), [search]);
  useEffect(() => {
    if (typed === search) return;
    const timer = setTimeout(() => {
      setParameter("after", "");
      setParameter(parameter, typed);
    }, 200);
    return () => clearTimeout(timer);
  }, [typed]);
  return (
    <input
      type="search"
      id={parameter === "q" ? "search" : undefined}
      placeholder={label}
      aria-label={label}
      maxLength={256}
      value={typed}
      onInput={(event) => setTyped(event.currentTarget.value)}
    />
  );
}

/** Sets `after`. `next` is its value for the next page, or null if there is none. */
export function Pager({ next }: { readonly next: string | null }) {
  const { view, what, parameters } = currentUrl.value;
  const { after = "", ...others } = Object.fromEntries(parameters);
  // A list can only be read forwards, so a previous page is known only if the user came from it.
  const previousPages = useRef(new Map<string, string>()).current;
  const previous = previousPages.get(after);
  const showPage = (position: string) => {
    goTo(view, what, position === "" ? others : { ...others, after: position });
    document.getElementById("main")?.focus();
    scrollTo(0, 0);
  };
  if (after === "" && next === null) return null;
  return (
    <div class="actions pager">
      <button type="button" disabled={after === ""} onClick={() => showPage(previous ?? "")}>
        {after !== "" && previous === undefined ? "First page" : "Previous page"}
      </button>
      <button
        type="button"
        disabled={next === null}
        onClick={() => {
          if (next === null) return;
          previousPages.set(next, after);
          showPage(next);
        }}
      >
        Next page
      </button>
    </div>
  );
}
