import { useMemo, useRef, useState } from "preact/hooks";
import { stagedRoot } from "../../../core/machine/rule-keys.ts";
import { useFollowed } from "../design/hooks.ts";
import { Loading } from "../design/labels.tsx";
import { lazy } from "../design/lazy.tsx";
import { Action, Denial, usePartialDenial } from "../design/permitted.tsx";
import { Empty, EquivalentCommands, Problem } from "../parts.tsx";
import { currentUrl, goTo, linkTo } from "../routing.ts";
import { commandsFor } from "./commands.ts";
import { type Feed, followFeed, withStagedPrefix } from "./feed.ts";
import {
  byRevision,
  defaultPeriod,
  type Filter,
  type FilterText,
  isLiveOnly,
  type KeyChange,
  parseFilter,
} from "./filter.ts";
import { FilterForm } from "./filter-form.tsx";
import { type Buttons, Revisions } from "./revisions.tsx";
import type { Rollback } from "./rollback.ts";
import type { RolledBack } from "./rollback-dialog.tsx";

const loadRollback = () => import("./rollback-dialog.tsx");
const RollbackDialog = lazy(async () => (await loadRollback()).RollbackDialog);
const RollbackNotice = lazy(async () => (await loadRollback()).RollbackNotice);

const pageItems = 200;

const reasonId = "rollback-denial";

type Shared = {
  readonly text: FilterText;
  /**
   * Set if the caller may change no key under the prefix. For single keys, the rollback's preview
   * gives the reason.
   */
  readonly denial: string | undefined;
  readonly onRollback: (rollback: Rollback) => void;
};

export function ActivityView() {
  const { what: prefix, parameters } = currentUrl.value;
  const read = (name: string) => parameters.get(name) ?? "";
  const text = {
    prefix,
    author: read("author"),
    kind: read("kind"),
    since: read("since") || defaultPeriod,
    until: read("until"),
    routine: read("routine"),
  };
  const subject = JSON.stringify(text);
  const filter = useMemo(() => parseFilter(text), [subject]);
  const [isPaused, setPaused] = useState(false);
  const [rollback, setRollback] = useState<Rollback | string>();
  const [result, setResult] = useState<RolledBack>();
  const [cannotWrite, cannotPropose] = [
    usePartialDenial("write", prefix),
    usePartialDenial("write", stagedRoot + prefix),
  ];
  const denial = cannotPropose && cannotWrite;
  return (
    <section class="activity">
      <header class="titled">
        <div>
          <h1>Activity</h1>
          <p class="soft">
            What changed, when and by whom. New changes appear as they are committed.
          </p>
        </div>
        <div class="actions">
          <button type="button" onClick={() => setPaused(!isPaused)}>
            {isPaused ? "Resume updates" : "Pause updates"}
          </button>
          <Action denial={denial} reasonId={reasonId} onClick={() => setRollback(prefix)}>
            Roll back to a time
          </Action>
        </div>
        <Denial id={reasonId} text={denial && `You cannot roll back or restore keys. ${denial}`} />
      </header>
      <FilterForm
        applied={text}
        onApply={(next) => goTo("activity", next.prefix, parametersOf(next))}
      />
      {result && <RollbackNotice result={result} />}
      {filter.ok ? (
        <Timeline
          filter={filter.value}
          isPaused={isPaused}
          text={text}
          denial={denial}
          onRollback={setRollback}
          key={subject}
        />
      ) : (
        <Problem text={filter.error} />
      )}
      <EquivalentCommands
        title="Do the same with"
        commands={commandsFor(withStagedPrefix(prefix), text.since)}
      />
      {rollback !== undefined && (
        <RollbackDialog
          subject={rollback}
          onDone={(done) => {
            setRollback(undefined);
            setPaused(false);
            setResult(done);
          }}
          onCancel={() => setRollback(undefined)}
        />
      )}
    </section>
  );
}

function parametersOf({
  prefix: _,
  since,
  ...others
}: FilterText): Readonly<Record<string, string>> {
  const all = { ...others, since: since === defaultPeriod ? "" : since };
  return Object.fromEntries(Object.entries(all).filter(([, value]) => value !== ""));
}

function Timeline({
  filter,
  isPaused,
  ...shared
}: Shared & { readonly filter: Filter; readonly isPaused: boolean }) {
  const [itemsMax, setItemsMax] = useState(pageItems);
  const { state, problem } = useFollowed<Feed>(
    (show, signal) => followFeed({ filter, itemsMax }, show, signal),
    String(itemsMax),
  );
  // The list stays as it is during a pause, and while a longer one loads.
  const kept = useRef<{ readonly feed: Feed; readonly itemsMax: number } | undefined>(undefined);
  const isFrozen =
    kept.current?.feed.isLive && (kept.current.itemsMax === itemsMax ? isPaused : !state?.isLive);
  if (state !== undefined && !isFrozen) kept.current = { feed: state, itemsMax };
  const {
    items = [],
    isLive = false,
    hasMore = false,
    isComplete = true,
  } = kept.current?.feed ?? {};
  const { text } = shared;
  return (
    <>
      <Problem text={problem} />
      {!state?.isLive && problem === undefined && <Loading />}
      {isLive && items.length === 0 && (
        <Empty>
          {isLiveOnly(filter.kind)
            ? "These events have no history."
            : "No change matches the filters."}{" "}
          New ones appear here as they are committed.
        </Empty>
      )}
      <Revisions
        groups={byRevision(items)}
        linkOf={(author) => linkTo("activity", text.prefix, parametersOf({ ...text, author }))}
        buttonsOf={(change) => buttonsOf(change, shared)}
      />
      {hasMore && !isLiveOnly(filter.kind) && (
        <div class="toolbar">
          <button type="button" onClick={() => setItemsMax(2 * itemsMax)}>
            Show older changes
          </button>
        </div>
      )}
      {!isComplete && !hasMore && (
        <p class="soft note">Some older changes were compacted, and are missing here.</p>
      )}
    </>
  );
}

function buttonsOf(change: KeyChange, { text, denial, onRollback }: Shared): Buttons {
  const { key, revision } = change;
  const undo = (scope: Rollback["scope"], path: string) => () =>
    onRollback({ scope, path, to: { toRevision: revision - 1 } });
  // Rollbacks skip staged changes. They also skip keys on a lease, which signal that a client is
  // alive. The policies and schemas of a prefix are outside it.
  const isLeased =
    change.kind === "configPut" ? change.leaseId !== null : change.reason === "leaseEnded";
  const canUndo = key.startsWith(text.prefix) && !key.startsWith(stagedRoot) && !isLeased;
  const folder = text.prefix.endsWith("/") ? text.prefix : key.slice(0, key.lastIndexOf("/") + 1);
  const restore = canUndo && change.kind === "configDeleted" && (
    <Action
      denial={denial}
      reasonId={reasonId}
      isPlain
      label={`Restore ${key}`}
      onClick={undo("restore", key)}
    >
      Restore
    </Action>
  );
  const hasOlderVersion = change.kind === "configPut" && change.version > 1;
  const children = canUndo && (hasOlderVersion || folder !== "") && (
    <>
      <span class="soft">Return to just before this change:</span>
      {hasOlderVersion && (
        <Action denial={denial} reasonId={reasonId} onClick={undo("key", key)}>
          Roll back this key
        </Action>
      )}
      {folder !== "" && (
        <Action denial={denial} reasonId={reasonId} onClick={undo("prefix", folder)}>
          Roll back all of {folder}
        </Action>
      )}
    </>
  );
  return { action: restore, children };
}
