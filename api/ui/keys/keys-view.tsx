import { useEffect, useState } from "preact/hooks";
import { type Change, draft, type Outcome } from "../changes/changes.ts";
import { OutcomeNotice, SaveDialog } from "../changes/save-dialog.tsx";
import { lazy } from "../design/lazy.tsx";
import { goTo, linkTo, place } from "../place.ts";
import { counted } from "../words.ts";
import { FolderView } from "./folder-view.tsx";

const EntryView = lazy(async () => (await import("./entry-view.tsx")).EntryView);
const NewEntry = lazy(async () => (await import("./entry-view.tsx")).NewEntry);

addEventListener("beforeunload", (event) => {
  if (draft.value.size > 0) event.preventDefault();
});

/** A path that ends in a slash is a folder, unless `as=key` selects the key of that name. */
export function KeysView() {
  const { what: path, parameters } = place.value;
  const isFolder = path === "" || (path.endsWith("/") && parameters.get("as") !== "key");
  const [isNew, setNew] = useState(false);
  const [outcome, setOutcome] = useState<Outcome>();
  useEffect(() => {
    setNew(false);
    setOutcome(undefined);
  }, [path, isFolder]);
  return (
    <div class="entry">
      <Draft onDone={setOutcome} />
      <OutcomeNotice outcome={outcome} />
      {path !== "" && <Crumbs path={path} />}
      {isNew ? (
        <NewEntry
          prefix={path}
          onDone={(key, result) => {
            setNew(false);
            if (result === "saved") goTo("config", key, key.endsWith("/") ? { as: "key" } : {});
            else setOutcome(result);
          }}
        />
      ) : isFolder ? (
        <FolderView prefix={path} onNew={() => setNew(true)} onOutcome={setOutcome} key={path} />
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
  const clear = () => {
    draft.value = new Map();
    setReviewed(undefined);
  };
  if (draft.value.size === 0) return null;
  return (
    <section class="notice" aria-label="Draft">
      {counted(draft.value.size, "unsaved change")}
      <button type="button" class="primary" onClick={() => setReviewed([...draft.value.values()])}>
        Review draft
      </button>
      <button type="button" onClick={clear}>
        Discard draft
      </button>
      {reviewed !== undefined && (
        <SaveDialog
          changes={reviewed}
          onDone={(outcome) => {
            clear();
            onDone(outcome);
          }}
          onProgress={(saved) => {
            draft.value = new Map([...draft.value].filter(([, change]) => !saved.includes(change)));
          }}
          onCancel={() => setReviewed(undefined)}
        />
      )}
    </section>
  );
}
