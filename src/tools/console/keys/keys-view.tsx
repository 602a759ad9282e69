import { useEffect, useState } from "preact/hooks";
import type { Change, Outcome } from "../changes/changes.ts";
import { amending, draft, setDrafted } from "../changes/draft.ts";
import { type OnOutcome, OutcomeNotice } from "../changes/outcome.tsx";
import { lazy } from "../design/lazy.tsx";
import { Confirm } from "../parts.tsx";
import { currentUrl, goTo, linkTo } from "../routing.ts";
import { counted } from "../words.ts";
import { FolderView } from "./folder-view.tsx";
import { KeyLink } from "./key-link.tsx";

const EntryView = lazy(async () => (await import("./entry-view.tsx")).EntryView);
const NewEntry = lazy(async () => (await import("./entry-view.tsx")).NewEntry);
const SaveDialog = lazy(async () => (await import("../changes/save-dialog.tsx")).SaveDialog);

/** A path that ends in a slash is a folder, unless `as=key` selects the key of that name. */
export function KeysView() {
  const { what: path, parameters } = currentUrl.value;
  const isFolder = path === "" || (path.endsWith("/") && parameters.get("as") !== "key");
  const [isNew, setNew] = useState(false);
  const [shown, setShown] = useState<{ readonly outcome?: Outcome; readonly path?: string }>({});
  const setOutcome: OnOutcome = (outcome, at = path) => {
    setShown(outcome === undefined ? {} : { outcome, path: at });
    if (at !== path) goTo("config", at);
  };
  useEffect(() => {
    setNew(false);
    if (shown.path !== path) setShown({});
  }, [path, isFolder]);
  const startNew = () => {
    setShown({});
    setNew(true);
  };
  return (
    <div class="entry">
      <Draft onDone={(outcome) => setOutcome(outcome)} />
      <OutcomeNotice outcome={shown.path === path ? shown.outcome : undefined} />
      {path !== "" && <Crumbs path={path} />}
      {isNew ? (
        <NewEntry
          prefix={path}
          onDone={(key, result) => {
            setNew(false);
            if (result !== "saved") return setOutcome(result);
            setShown({ outcome: result, path: key });
            goTo("config", key, key.endsWith("/") ? { as: "key" } : {});
          }}
        />
      ) : isFolder ? (
        <FolderView prefix={path} onNew={startNew} onOutcome={setOutcome} key={path} />
      ) : (
        <EntryView name={path} onOutcome={setOutcome} key={path} />
      )}
    </div>
  );
}

function Crumbs({ path }: { readonly path: string }) {
  const parents = path.replace(/\/$/, "").split("/").slice(0, -1);
  return (
    <nav class="crumbs" aria-label="Parent folders">
      <a href={linkTo("config")}>All keys</a>
      {parents.map((name, depth) => {
        const prefix = `${parents.slice(0, depth + 1).join("/")}/`;
        return (
          <span key={prefix}>
            ›<a href={linkTo("config", prefix)}>{name}/</a>
          </span>
        );
      })}
    </nav>
  );
}

function Draft({ onDone }: { readonly onDone: (outcome: Outcome) => void }) {
  const [reviewed, setReviewed] = useState<readonly Change[]>();
  const [isDiscarding, setDiscarding] = useState(false);
  if (draft.value.size === 0) return null;
  return (
    <section class="notice" aria-label="Draft">
      {amending.value === undefined ? (
        counted(draft.value.size, "unsaved change")
      ) : (
        <span class="draft-keys">
          Amending change request {amending.value.id}. Edit its keys or add others:
          {[...draft.value.keys()].map((key) => (
            <KeyLink name={key} key={key} />
          ))}
        </span>
      )}
      <button type="button" class="primary" onClick={() => setReviewed([...draft.value.values()])}>
        Review draft
      </button>
      <button type="button" onClick={() => setDiscarding(true)}>
        Discard draft
      </button>
      {isDiscarding && (
        <Confirm
          title="Discard the draft?"
          action="Discard"
          onConfirm={() => {
            draft.value = new Map();
            setDiscarding(false);
          }}
          onCancel={() => setDiscarding(false)}
        >
          <p>This discards {counted(draft.value.size, "unsaved change")}.</p>
        </Confirm>
      )}
      {reviewed !== undefined && (
        <SaveDialog
          changes={reviewed}
          amends={amending.value}
          onDone={(outcome) => {
            setReviewed(undefined);
            onDone(outcome);
          }}
          onReplace={(change, next) => setDrafted(change.key, next)}
          onCancel={() => setReviewed(undefined)}
        />
      )}
    </section>
  );
}
