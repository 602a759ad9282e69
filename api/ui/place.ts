/**
 * This file is where the reader is: the part of the address after `#`. So every view has a link, and the browser's way back works.
 */
import { computed, signal } from "@preact/signals";

/** The views, in the order of their tabs. */
export const views = ["cluster", "config", "locks", "leases", "live", "access"] as const;
/** One of them. */
export type ViewName = (typeof views)[number];

const hash = signal(location.hash);
addEventListener("hashchange", () => {
  hash.value = location.hash;
});

/** The view that is shown, and what of it. */
export const place = computed((): { readonly view: ViewName; readonly what: string } => {
  const [, name = "", what = ""] = /^#([a-z]*)\/?(.*)$/.exec(hash.value) ?? [];
  return { view: views.find((view) => view === name) ?? "cluster", what: decoded(what) };
});

/** The address of a view. */
export function linkTo(view: ViewName, what = ""): string {
  return `#${view}${what === "" ? "" : `/${encodeURIComponent(what).replaceAll("%2F", "/")}`}`;
}

/** Goes there. */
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
