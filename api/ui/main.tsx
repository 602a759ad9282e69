/** The app shell: navigation, the selected view, and announcements of cluster changes. */

import { effect, signal } from "@preact/signals";
import { render } from "preact";
import { AccessView } from "./access-view.tsx";
import { followCluster, isReached, nodes } from "./cluster.ts";
import { ClusterView } from "./cluster-view.tsx";
import { ConfigView } from "./config-view.tsx";
import { healthOf, leaderOf } from "./health.ts";
import { LeasesView } from "./leases-view.tsx";
import { LiveView } from "./live-view.tsx";
import { LocksView } from "./locks-view.tsx";
import { Empty } from "./parts.tsx";
import { goTo, linkTo, place, type ViewName, views } from "./place.ts";
import { access, signOut, token } from "./session.ts";
import { SignIn } from "./sign-in.tsx";

const parts: { readonly [Name in ViewName]: { readonly title: string; readonly View: () => preact.JSX.Element } } = {
  cluster: { title: "Cluster", View: ClusterView },
  config: { title: "Config", View: ConfigView },
  locks: { title: "Locks", View: LocksView },
  leases: { title: "Leases", View: LeasesView },
  live: { title: "Live", View: LiveView },
  access: { title: "Access", View: AccessView },
};

/** The latest cluster change as text, for screen readers. */
const news = signal("");

function Page() {
  const { view } = place.value;
  const { tone, headline } = healthOf(nodes.value);
  return (
    <>
      <button type="button" class="skip" onClick={() => document.getElementById("main")?.focus()}>
        Skip to content
      </button>
      <header class="top">
        <span class="brand">
          <img src="ui/icon.svg" alt="" width={20} height={20} /> Keyhold
        </span>
        <nav aria-label="Views">
          {views.map((name, index) => (
            <a href={linkTo(name)} aria-current={name === view ? "page" : undefined} title={`Shortcut: ${index + 1}`} key={name}>
              {parts[name].title}
            </a>
          ))}
          <a href="docs">API</a>
          <a href="sdk">SDK</a>
          {token !== null && (
            <button type="button" class="plain" onClick={signOut}>
              Sign out
            </button>
          )}
        </nav>
        {nodes.value.length > 0 && (
          <a class={`state ${isReached.value ? tone : "bad"}`} href={linkTo("cluster")}>
            {isReached.value ? headline : "This node is unreachable"}
          </a>
        )}
      </header>
      <p class="hidden" aria-live="polite" data-testid="news">
        {news}
      </p>
      <main id="main" tabIndex={-1}>
        {!isReached.value && <Unreached />}
        <Content />
      </main>
    </>
  );
}

/** The selected view, or the reason that it is unavailable. */
function Content() {
  const { view } = place.value;
  const { View } = parts[view];
  if (access.value === "asked") return <SignIn />;
  if (access.value === "hidden" && view === "cluster")
    return <Empty>You do not have permission to see the cluster status. Choose another view.</Empty>;
  if (access.value === "open" && nodes.value.length === 0) return <p class="soft note">Loading ...</p>;
  return <View key={view} />;
}

/** Links to the other nodes, which show the same cluster. */
function Unreached() {
  const others = nodes.value.filter(({ apiUrl }) => apiUrl !== location.origin);
  return (
    <p class="problem" role="alert">
      The node that served this page is unreachable. The data shown may be stale.{" "}
      {others.map(({ id, apiUrl }) => (
        <a href={`${apiUrl}/ui${location.hash}`} key={id}>
          Switch to {id}
        </a>
      ))}
    </p>
  );
}

/** Keyboard shortcuts, disabled while typing: `1` to `6` select a view, and `/` focuses search. */
function handleShortcut(event: KeyboardEvent): void {
  const { target, key } = event;
  if (event.ctrlKey || event.metaKey || event.altKey) return;
  if (target instanceof HTMLInputElement || target instanceof HTMLTextAreaElement || document.querySelector("dialog[open]"))
    return;
  const view = views[Number(key) - 1];
  if (view !== undefined) goTo(view);
  const search = key === "/" ? document.getElementById("search") : null;
  if (search === null) return;
  event.preventDefault();
  search.focus();
}

/** Announces changes of leader and of unreachable nodes. */
function announceChanges(): void {
  let before: string | undefined;
  effect(() => {
    if (nodes.value.length === 0) return;
    const leader = leaderOf(nodes.value);
    const away = nodes.value.filter(({ status }) => status === null).map(({ id }) => `${id} is unreachable.`);
    const now = [leader === undefined ? "There is no leader." : `${leader.id} is the leader.`, ...away].join(" ");
    if (before !== undefined && before !== now) news.value = now;
    before = now;
  });
}

const root = document.getElementById("app");
if (root !== null) {
  root.replaceChildren();
  render(<Page />, root);
}
addEventListener("keydown", handleShortcut);
announceChanges();
followCluster();
