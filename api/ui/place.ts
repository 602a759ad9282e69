/** Hash routing, so that every view has a link and the browser's back button works. */
import { computed, signal } from "@preact/signals";

/** The views, in the order of their tabs. */
export const views = ["cluster", "config", "locks", "leases", "live", "access"] as const;
export type ViewName = (typeof views)[number];

const hash = signal(location.hash);
addEventListener("hashchange", () => {
  hash.value = location.hash;
});

/** The current view and its selected item. */
export const place = computed((): { readonly view: ViewName; readonly what: string } => {
  const [, name = "", what = ""] = /^#([a-z]*)\/?(.*)$/.exec(hash.value) ?? [];
  return { view: views.find((view) => view === name) ?? "cluster", what: decoded(what) };
});

/** The URL of a view. */
export function linkTo(view: ViewName, what = ""): string {
  return `#${view}${what === "" ? "" : `/${encodeURIComponent(what).replaceAll("%2F", "/")}`}`;
}

export function goTo(view: ViewName, what = ""): void {
  location.hash = linkTo(view, what);
}

function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
