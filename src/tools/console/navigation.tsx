import { signal } from "@preact/signals";
import { useEffect, useRef, useState } from "preact/hooks";
import { client, isReached, nodes, nodesStaleSinceMs } from "./cluster.ts";
import { Badge } from "./design/labels.tsx";
import { granted, isIdentified, mayRead, self, viewDenial } from "./design/permitted.tsx";
import { summaryOf, unknownHealth } from "./health.ts";
import { changeRequestsToReview } from "./home/attention.ts";
import { currentUrl, linkTo, type ViewName, views } from "./routing.ts";
import { token } from "./session.ts";
import { endSession } from "./sign-in.tsx";
import { count } from "./words.ts";

const groups = [null, "Config", "Coordination", "Operations"] as const;

/** `icon` is an SVG path on a grid of 16 by 16. */
const labels = {
  home: { group: null, title: "Overview", icon: "M2 8l6-5.5L14 8M3.5 7v6.5h9V7" },
  config: {
    group: "Config",
    title: "Keys",
    icon: "M8 10.5a3 3 0 1 1-6 0 3 3 0 0 1 6 0M7.2 8.3 13 2.5M11 4.5l2.5 2.5",
  },
  compare: { group: "Config", title: "Compare", icon: "M2 5h11l-2.5-2.5M14 11H3l2.5 2.5" },
  review: { group: "Config", title: "Review", icon: "M2.5 2.5h11v11h-11zM5.5 8l2 2 3-4" },
  rollouts: { group: "Config", title: "Rollouts", icon: "M2 13.5h4v-4h4v-4h4v-3" },
  activity: {
    group: "Config",
    title: "Activity",
    icon: "M14 8A6 6 0 1 1 2 8a6 6 0 0 1 12 0M8 4.5V8l2.5 1.5",
  },
  clients: { group: "Config", title: "Clients", icon: "M2 3h12v8H2zM5.5 13.5h5M8 11v2.5" },
  locks: { group: "Coordination", title: "Locks", icon: "M3 7h10v7H3zM5 7V5a3 3 0 0 1 6 0v2" },
  leases: { group: "Coordination", title: "Leases", icon: "M4 2h8v2.5l-8 7V14h8v-2.5l-8-7z" },
  jobs: {
    group: "Coordination",
    title: "Jobs",
    icon: "M2.5 3.5h11v10h-11zM2.5 6.5h11M5.5 2v3M10.5 2v3",
  },
  cluster: {
    group: "Operations",
    title: "Cluster",
    icon: "M2 2.5h12v4H2zM2 9.5h12v4H2zM4.5 4.5H5M4.5 11.5H5",
  },
  admin: {
    group: "Operations",
    title: "Administration",
    icon: "M8 2l5 2v4c0 3-2 5-5 6-3-1-5-3-5-6V4z",
  },
} as const;

/** The key that selects each of the first `views`. */
export const shortcuts: readonly string[] = [..."h1234567890"];

export function titleOf(view: ViewName): string {
  return labels[view].title;
}

/** The number of change requests that the caller can decide, as the overview lists them. */
const waiting = signal(0);

export async function refreshWaiting(): Promise<void> {
  if (viewDenial("review")) return;
  const page = await client.config.requests.records({ state: "pending", limit: 500 });
  if (page.ok) waiting.value = changeRequestsToReview(page.value.items, granted()).length;
}

/** A sidebar, which becomes a top bar with a menu on a narrow screen. */
export function Navigation() {
  const [isOpen, setOpen] = useState(false);
  const toggle = useRef<HTMLButtonElement>(null);
  const current = currentUrl.value;
  useEffect(() => setOpen(false), [current]);
  useEffect(() => {
    if (!isOpen) return;
    const closeOnEscape = ({ key }: KeyboardEvent) => {
      if (key !== "Escape") return;
      setOpen(false);
      toggle.current?.focus();
    };
    addEventListener("keydown", closeOnEscape);
    return () => removeEventListener("keydown", closeOnEscape);
  }, [isOpen]);
  const follow = () => {
    // The focused link is about to be hidden.
    if (isOpen) document.getElementById("main")?.focus();
    setOpen(false);
  };
  return (
    <header class="sidebar">
      <span class="brand">
        <img src="ui/icon.svg" alt="" width={22} height={22} /> Keyhold
      </span>
      <ClusterState />
      <button
        type="button"
        class="menu"
        aria-expanded={isOpen}
        aria-controls="views"
        ref={toggle}
        onClick={() => setOpen(!isOpen)}
      >
        Menu
      </button>
      <nav id="views" aria-label="Views">
        {groups.map((group) => {
          const usable = views.filter((view) => labels[view].group === group && !viewDenial(view));
          if (usable.length === 0) return null;
          return (
            <div key={group ?? ""}>
              {group && <p id={`group-${group}`}>{group}</p>}
              <ul aria-labelledby={group ? `group-${group}` : undefined}>
                {usable.map((view) => (
                  <ViewLink
                    view={view}
                    isCurrent={view === current.view}
                    onClick={follow}
                    key={view}
                  />
                ))}
              </ul>
            </div>
          );
        })}
        <div class="extras">
          <Caller />
          <a href="docs">API</a>
          <a href="sdk/">SDK</a>
          {token.value !== null && (
            <button type="button" class="plain" onClick={endSession}>
              Sign out
            </button>
          )}
        </div>
      </nav>
    </header>
  );
}

function ViewLink(props: {
  readonly view: ViewName;
  readonly isCurrent: boolean;
  readonly onClick: () => void;
}) {
  const { view, isCurrent, onClick } = props;
  const shortcut = shortcuts[views.indexOf(view)];
  return (
    <li>
      <a
        href={linkTo(view)}
        aria-current={isCurrent ? "page" : undefined}
        aria-keyshortcuts={shortcut}
        title={shortcut && `Shortcut: ${shortcut}`}
        onClick={onClick}
      >
        <svg viewBox="0 0 16 16" aria-hidden="true">
          <path d={labels[view].icon} />
        </svg>
        {titleOf(view)}
        {view === "review" && waiting.value > 0 && (
          <Badge tone="warn">{count(waiting.value)} waiting</Badge>
        )}
      </a>
    </li>
  );
}

function Caller() {
  if (self.value === undefined || !isIdentified.value) return null;
  const { principal, displayName, roles } = self.value;
  return (
    <div class="caller soft">
      {principal === null ? (
        "Authentication is off"
      ) : (
        <>
          Signed in as <strong title={principal}>{displayName ?? principal}</strong>
          <small>Roles: {roles.join(", ") || "none"}</small>
        </>
      )}
    </div>
  );
}

function ClusterState() {
  if (nodes.value.length === 0 || !mayRead("cluster")) return null;
  const { tone, headline } =
    nodesStaleSinceMs.value === undefined ? summaryOf(nodes.value) : unknownHealth;
  return (
    <a class={`state ${isReached.value ? tone : "bad"}`} href={linkTo("cluster")}>
      {isReached.value ? headline : "This node is unreachable"}
    </a>
  );
}
