/** The app shell: navigation, the selected view, and announcements of cluster changes. */

import { effect, signal } from "@preact/signals";
import { render } from "preact";
import {
  isReached,
  limitNotice,
  nodes,
  pageOn,
  refreshNodes,
  repeat,
  sourcesBehind,
  watchesAway,
} from "./cluster.ts";
import { callerChanges, earlierPrincipal } from "./design/caller.ts";
import { Loading } from "./design/labels.tsx";
import { type Lazy, lazy } from "./design/lazy.tsx";
import { isIdentified, mayRead, refreshSelf, viewDenial } from "./design/permitted.tsx";
import { refreshSensitive } from "./design/sensitive.tsx";
import { isUnreachable, leaderOf } from "./health.ts";
import { Navigation, refreshWaiting, shortcuts, titleOf } from "./navigation.tsx";
import { Confirm, Empty } from "./parts.tsx";
import { currentUrl, goTo, redirect, type ViewName, views } from "./routing.ts";
import { needsSignIn } from "./session.ts";
import { resumeSignOn, SignIn, SignInAgain } from "./sign-in.tsx";
import { isViewInUse, question } from "./unsaved.ts";

// Nearly every view uses these. As files of their own, they would compress badly.
import "./design/hooks.ts";
import "./design/person.tsx";
import "./design/table.tsx";
import "./keys/key-link.tsx";

const parts: Readonly<Record<ViewName, Lazy>> = {
  home: lazy(async () => (await import("./home/home-view.tsx")).HomeView),
  config: lazy(async () => (await import("./keys/keys-view.tsx")).KeysView),
  compare: lazy(async () => (await import("./compare-view.tsx")).CompareView),
  review: lazy(
    async () => (await import("./change-requests/change-requests-view.tsx")).ChangeRequestsView,
  ),
  rollouts: lazy(async () => (await import("./rollouts/rollouts-view.tsx")).RolloutsView),
  activity: lazy(async () => (await import("./activity/activity-view.tsx")).ActivityView),
  locks: lazy(async () => (await import("./locks/locks-view.tsx")).LocksView),
  leases: lazy(async () => (await import("./leases-view.tsx")).LeasesView),
  jobs: lazy(async () => (await import("./jobs/jobs-view.tsx")).JobsView),
  clients: lazy(async () => (await import("./clients/clients-view.tsx")).ClientsView),
  cluster: lazy(async () => (await import("./cluster-view.tsx")).ClusterView),
  admin: lazy(async () => (await import("./admin/admin-view.tsx")).AdminView),
};

/** The latest cluster change as text, for screen readers. */
const news = signal("");
/** Whether the views are shown. It stays set, so that a rejected token discards no edit. */
const isStarted = signal(false);
const periodMs = 2_000;

function Page() {
  return (
    <>
      <button type="button" class="skip" onClick={() => document.getElementById("main")?.focus()}>
        Skip to content
      </button>
      <Navigation />
      <p class="hidden" aria-live="polite" data-testid="news">
        {news}
      </p>
      <CatchingUp />
      <main id="main" tabIndex={-1}>
        {(!isReached.value || limitNotice.value !== undefined || watchesAway.value > 0) &&
          !needsSignIn.value && <OutOfDate />}
        {isStarted.value && <SignInAgain />}
        {earlierPrincipal() !== undefined && (
          <p class="notice caution" role="status">
            The unsaved edits in this tab are those of {earlierPrincipal()}. If you save them, you
            are their author.
          </p>
        )}
        <Content />
      </main>
      <LossQuestion />
    </>
  );
}

function LossQuestion() {
  if (question.value === undefined) return null;
  const { text, onYes, onNo, ...labels } = question.value;
  const answer = (then: () => void) => () => {
    question.value = undefined;
    then();
  };
  return (
    <Confirm {...labels} onConfirm={answer(onYes)} onCancel={answer(onNo)}>
      <p>{text}</p>
    </Confirm>
  );
}

/** The selected view, or the reason that it is unavailable. */
function Content() {
  const { view } = currentUrl.value;
  const View = parts[view];
  if (!isStarted.value) return needsSignIn.value ? <SignIn /> : <Loading />;
  const denial = isIdentified.value ? viewDenial(view) : "Sign in to see this view.";
  if (denial !== undefined && !isViewInUse.value)
    return (
      <>
        <h1>{titleOf(view)}</h1>
        <Empty>{denial}</Empty>
      </>
    );
  return <View key={`${view} ${callerChanges.value}`} />;
}

/** Floats over the view, so that nothing moves under the pointer when it disappears. */
function CatchingUp() {
  return (
    <p class="catching-up" aria-live="polite">
      {sourcesBehind.value > 0 && !needsSignIn.value && "Catching up. The data shown may be stale."}
    </p>
  );
}

/** Links to the other nodes, which show the same cluster. */
function OutOfDate() {
  const state = isReached.value ? "not current" : "unreachable";
  return (
    <p class="problem" role="alert">
      {limitNotice.value ?? `The node that served this page is ${state}`}. The data shown may be
      stale.{" "}
      {nodes.value.map(({ id, apiUrl }) => {
        const href = pageOn(apiUrl);
        return (
          href && (
            // In a new tab, because this one may hold edits.
            <a href={href} target="_blank" rel="noreferrer" key={id}>
              Open on {id}
            </a>
          )
        );
      })}
    </p>
  );
}

/** Polls what all views share, and only what the caller may read. */
function followSession(): void {
  // The view is rendered only after two reads, and its code takes two more round trips.
  void parts[currentUrl.value.view].preload();
  repeat(periodMs, async () => {
    await refreshSelf();
    if (needsSignIn.value) return;
    await refreshSensitive();
    if (isStarted.value || needsSignIn.value) return;
    if (location.hash === "") openFirstView();
    isStarted.value = true;
    repeat(periodMs, refreshWaiting);
    // Apart from the rest, which waits for a quorum.
    repeat(periodMs / 2, async () => {
      if (mayRead("cluster")) await refreshNodes();
    });
  });
}

function openFirstView(): void {
  const view = (["home", "locks", "cluster", "leases", "admin"] as const).find(
    (name) => !viewDenial(name),
  );
  redirect(view ?? "home", "");
}

/** Keyboard shortcuts, disabled while typing: `h` and the digits select a view, and `/` focuses search. */
function handleShortcut(event: KeyboardEvent): void {
  const { key } = event;
  // The code editor is in a shadow root, which hides it from `event.target`.
  const [target] = event.composedPath();
  if (event.ctrlKey || event.metaKey || event.altKey) return;
  if (
    (target instanceof Element && target.matches("input, textarea, select, [contenteditable]")) ||
    document.querySelector("dialog[open]")
  )
    return;
  const view = views[shortcuts.indexOf(key)];
  if (view !== undefined && !viewDenial(view)) goTo(view);
  const search = key === "/" ? document.getElementById("search") : null;
  if (search === null) return;
  event.preventDefault();
  search.focus();
}

/**
 * The first click of a double click can put another button under the pointer, such as a dialog's
 * confirmation. The second click is not meant for that one.
 */
function ignoreStrayClicks(): void {
  let first: Element | null = null;
  const onClick = (event: MouseEvent) => {
    const button = (event.target as Element).closest("button");
    if (event.detail <= 1) first = button;
    if (button === null || button === first) return;
    event.preventDefault();
    event.stopPropagation();
  };
  addEventListener("click", onClick, { capture: true });
}

/** Announces changes of leader and of unreachable nodes. */
function announceChanges(): void {
  let before: string | undefined;
  effect(() => {
    if (nodes.value.length === 0) return;
    const leader = leaderOf(nodes.value);
    const away = nodes.value.filter(isUnreachable).map(({ id }) => `${id} is unreachable.`);
    const now = [
      leader === undefined ? "There is no leader." : `${leader.id} is the leader.`,
      ...away,
    ].join(" ");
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
effect(() => {
  const { view, what } = currentUrl.value;
  document.title = [what, titleOf(view), "Keyhold"].filter(Boolean).join(" · ");
});
effect(() => {
  if (callerChanges.value > 0) nodes.value = [];
});
ignoreStrayClicks();
announceChanges();
void resumeSignOn().then((isConsole) => {
  if (isConsole) followSession();
  else document.body.textContent = "You can close this window.";
});
