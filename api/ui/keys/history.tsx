import { useRef, useState } from "preact/hooks";
import { ChangeLine } from "../activity/change-line.tsx";
import type { Rollback } from "../activity/rollback.ts";
import { RollbackDialog, RollbackNotice, type RolledBack } from "../activity/rollback-dialog.tsx";
import { changesOfKey, withBefore } from "../activity/versions.ts";
import { stagedRoot } from "../changes/changes.ts";
import { Action, Denial, useDenial } from "../design/permitted.tsx";
import { useResponse } from "../design/use-response.ts";
import { Problem } from "../parts.tsx";
import { count, moment } from "../words.ts";

const pageChanges = 10;

/** The versions and deletions of a key, with diffs and rollback. Reloads when the current `revision` changes. */
export function History(props: { readonly name: string; readonly revision: number | undefined; readonly onWritten: () => void }) {
  const { name, revision, onWritten } = props;
  const [shown, setShown] = useState(pageChanges);
  const [asked, setAsked] = useState<Rollback>();
  const [result, setResult] = useState<RolledBack>();
  const cannotWrite = useDenial([{ verb: "write", name }]);
  const cannotPropose = useDenial([{ verb: "write", name: stagedRoot + name }]);
  const denial = cannotPropose && cannotWrite;
  const response = useResponse(() => changesOfKey(name, {}, shown + 1), `${revision} ${shown}`);
  const latest = useRef(response);
  latest.current = response ?? latest.current;
  const read = latest.current;
  if (read === undefined || (read.ok && read.value.length === 0)) return null;
  const changes = read.ok ? read.value : [];
  const isDeleted = changes[0]?.kind === "configDeleted";
  const ask = (toRevision: number) => () => setAsked({ scope: isDeleted ? "restore" : "key", path: name, to: { toRevision } });
  const action = isDeleted ? "Restore this version" : "Roll back to this version";
  return (
    <section class="key-section" aria-label="History">
      <h2>History</h2>
      {changes.length > 1 && <Denial id="history-denial" text={denial} />}
      <RollbackNotice result={result} />
      {!read.ok && <Problem text={read.error} />}
      {changes.slice(0, shown).map((change, index) => (
        <article class="revision-entry dated" aria-label={`Revision ${change.revision}`} key={change.revision}>
          <time dateTime={change.at}>{moment(change.at)}</time>
          <div>
            <p class="byline">
              {change.author !== null && <strong>{change.author}</strong>}
              {change.kind === "configPut" && change.comment !== null && <span>{change.comment}</span>}
              <span class="soft revision-number">
                {change.kind === "configPut" && `version ${count(change.version)}, `}revision {count(change.revision)}
              </span>
            </p>
            <ul class="change-lines">
              <ChangeLine
                change={withBefore(change, changes[index + 1])}
                showsKey={false}
                action={
                  index > 0 &&
                  !name.startsWith(stagedRoot) &&
                  change.kind === "configPut" && (
                    <Action
                      denial={denial}
                      reasonId="history-denial"
                      isPlain
                      label={`${action} (revision ${change.revision})`}
                      onClick={ask(change.revision)}
                    >
                      {action}
                    </Action>
                  )
                }
              />
            </ul>
          </div>
        </article>
      ))}
      {changes.length > shown && (
        <div class="toolbar">
          <button type="button" onClick={() => setShown(shown + 4 * pageChanges)}>
            Show older versions
          </button>
        </div>
      )}
      {asked !== undefined && (
        <RollbackDialog
          subject={asked}
          onDone={(done) => {
            setAsked(undefined);
            setResult(done);
            onWritten();
          }}
          onCancel={() => setAsked(undefined)}
        />
      )}
    </section>
  );
}
