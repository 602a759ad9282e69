/** Hash routing, so that every view has a link and the browser's back button works. */
import { computed, signal } from "@preact/signals";
import { askToLeaveView, question } from "./unsaved.ts";

/** The views, in the order of their shortcuts, and of the navigation within each group. */
export const views = [
  "home",
  "config",
  "compare",
  "review",
  "rollouts",
  "activity",
  "locks",
  "leases",
  "cluster",
  "admin",
  "jobs",
  "clients",
] as const;
export type ViewName = (typeof views)[number];

const hash = signal(location.hash);
addEventListener("hashchange", () => {
  if (location.hash === hash.value) question.value = undefined;
  else askToLeaveView(leave, stay);
});

function leave(): void {
  hash.value = location.hash;
}

/** A hash change cannot be cancelled, so this puts the view's URL back. */
function stay(): void {
  history.pushState(null, "", hash.value);
}

type ParsedUrl = {
  readonly view: ViewName;
  readonly what: string;
  readonly parameters: URLSearchParams;
};
type Parameters = Readonly<Record<string, string>>;

/** The current view, its selected item and its parameters: `#view/item?name=value`. */
export const currentUrl = computed((): ParsedUrl => {
  const [, name = "", what = "", query = ""] =
    /^#([a-z]*)\/?([^?]*)\??(.*)$/.exec(hash.value) ?? [];
  const view = views.find((known) => known === name) ?? "home";
  return { view, what: decoded(what), parameters: new URLSearchParams(query) };
});

/** The URL of a view. */
export function linkTo(view: ViewName, what = "", parameters: Parameters = {}): string {
  const query = new URLSearchParams(parameters).toString();
  return `#${view}${what && `/${encodeURIComponent(what).replaceAll("%2F", "/")}`}${query && `?${query}`}`;
}

export function goTo(view: ViewName, what = "", parameters: Parameters = {}): void {
  location.hash = linkTo(view, what, parameters);
}

/**
 * Sets one parameter of the current view, or removes it if `value` is empty. Adds no entry to the
 * browser's history.
 */
export function setParameter(name: string, value: string): void {
  const { view, what, parameters } = currentUrl.value;
  if ((parameters.get(name) ?? "") === value) return;
  const others = Object.fromEntries([...parameters].filter(([other]) => other !== name));
  redirect(view, what, value === "" ? others : { ...others, [name]: value });
}

/** Like `goTo`, but adds no entry to the browser's history. */
export function redirect(view: ViewName, what: string, parameters: Parameters = {}): void {
  location.replace(linkTo(view, what, parameters));
  // `hashchange` fires later, and a second call must build on this one.
  hash.value = location.hash;
}

function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
