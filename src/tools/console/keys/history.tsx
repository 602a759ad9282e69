import { useRef, useState } from "preact/hooks";
import { stagedRoot } from "../../../core/machine/rule-keys.ts";
import { ChangeLine, OverrideNote } from "../activity/change-line.tsx";
import type { Rollback } from "../activity/rollback.ts";
import type { RolledBack } from "../activity/rollback-dialog.tsx";
import { changesOfKey, withBefore } from "../activity/versions.ts";
import { ChangeRequestByline } from "../change-requests/byline.tsx";
import { useResponse } from "../design/hooks.ts";
import { ResultNotice } from "../design/labels.tsx";
import { lazy } from "../design/lazy.tsx";
import { Action, Denial, useDenial } from "../design/permitted.tsx";
import { Person } from "../design/person.tsx";
import { Text } from "../design/text.tsx";
import { Problem } from "../parts.tsx";
import { count, counted, moment } from "../words.ts";

const PurgeDialog = lazy(async () => (await import("./erase-dialogs.tsx")).PurgeDialog);

const pageChanges = 10;
const loadRollback = () => import("../activity/rollback-dialog.tsx");
const RollbackDialog = lazy(async () => (await loadRollback()).RollbackDialog);
const RollbackNotice = lazy(async () => (await loadRollback()).RollbackNotice);

/**
 * The versions and deletions of a key, with diffs and rollback. Reloads when the current `revision`
 * changes.
 */
export function History(props: {
  readonly name: string;
  readonly revision: number | undefined;
  readonly onWritten: () => void;
}) {
  const { name, revision, onWritten } = props;
  const [shown, setShown] = useState(pageChanges);
  const [rollback, setRollback] = useState<Rollback>();
  const [result, setResult] = useState<RolledBack>();
  const cannotWrite = useDenial([{ verb: "write", name }]);
  const cannotPropose = useDenial([{ verb: "write", name: stagedRoot + name }]);
  const denial = cannotPropose && cannotWrite;
  const mayPurge = useDenial([{ verb: "manage", name }]) === undefined;
  const [purging, setPurging] = useState<number | "all">();
  const [purged, setPurged] = useState<{ readonly versions: number; readonly atMs: number }>();
  const response = useResponse(
    () => changesOfKey(name, {}, shown + 1),
    `${revision} ${shown} ${purged?.atMs}`,
  );
  const latest = useRef(response);
  latest.current = response ?? latest.current;
  const read = latest.current;
  if (read === undefined || (read.ok && read.value.length === 0)) return null;
  const changes = read.ok ? read.value : [];
  const isDeleted = changes[0]?.kind === "configDeleted";
  const openRollback = (toRevision: number) => () =>
    setRollback({ scope: isDeleted ? "restore" : "key", path: name, to: { toRevision } });
  const action = isDeleted ? "Restore this version" : "Roll back to this version";
  return (
    <section class="key-section" aria-label="History">
      <h2>History</h2>
      {changes.length > 1 && <Denial id="history-denial" text={denial} />}
      {result && <RollbackNotice result={result} />}
      {purged !== undefined && (
        <ResultNotice result={purged}>Purged {counted(purged.versions, "version")}.</ResultNotice>
      )}
      {!read.ok && <Problem text={read.error} />}
      {changes.slice(0, shown).map((change, index) => (
        <article
          class="revision-entry dated"
          aria-label={`Revision ${change.revision}`}
          key={change.revision}
        >
          <time dateTime={change.at}>{moment(change.at)}</time>
          <div>
            <p class="byline">
              {change.review !== undefined ? (
                <ChangeRequestByline review={change.review} />
              ) : (
                <>
                  {change.author !== null && (
                    <strong>
                      <Person author={change.author} />
                    </strong>
                  )}
                  {change.kind === "configPut" && change.comment !== null && (
                    <span>
                      <Text text={change.comment} />
                    </span>
                  )}
                </>
              )}
              <OverrideNote override={change.override} />
              <span class="soft revision-number">
                {change.kind === "configPut" && `version ${count(change.version)}, `}revision{" "}
                {count(change.revision)}
              </span>
            </p>
            <ul class="change-lines">
              <ChangeLine
                change={withBefore(change, changes[index + 1])}
                showsKey={false}
                action={
                  index > 0 &&
                  change.kind === "configPut" &&
                  change.purged === undefined && (
                    <>
                      {mayPurge && (
                        <button
                          type="button"
                          class="plain"
                          aria-label={`Purge revision ${change.revision}`}
                          onClick={() => setPurging(change.revision)}
                        >
                          Purge
                        </button>
                      )}
                      <Action
                        denial={denial}
                        reasonId="history-denial"
                        isPlain
                        label={`${action} (revision ${change.revision})`}
                        onClick={openRollback(change.revision)}
                      >
                        {action}
                      </Action>
                    </>
                  )
                }
              />
            </ul>
          </div>
        </article>
      ))}
      {(changes.length > shown || (mayPurge && changes.length > 1)) && (
        <div class="toolbar">
          {changes.length > shown && (
            <button type="button" onClick={() => setShown(shown + 4 * pageChanges)}>
              Show older versions
            </button>
          )}
          {mayPurge && (
            <button type="button" onClick={() => setPurging("all")}>
              Purge all past versions
            </button>
          )}
        </div>
      )}
      {purging !== undefined && (
        <PurgeDialog
          name={name}
          revision={purging}
          onDone={(versions) => {
            setPurging(undefined);
            setPurged({ versions, atMs: Date.now() });
          }}
          onCancel={() => setPurging(undefined)}
        />
      )}
      {rollback !== undefined && (
        <RollbackDialog
          subject={rollback}
          onDone={(done) => {
            setRollback(undefined);
            setResult(done);
            onWritten();
          }}
          onCancel={() => setRollback(undefined)}
        />
      )}
    </section>
  );
}
