import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import type { ChangeRecord, ConfigItem } from "../../../../openapi/client/index.ts";
import { ok } from "../../../core/base/result.ts";
import { nameOf } from "../../../core/machine/caller.ts";
import type { LeftOut } from "../../shared/changes/left-out.ts";
import { weakenedPolicies, withPoliciesAfterKeys } from "../../shared/changes/reserved-keys.ts";
import { transactionsOf } from "../../shared/changes/transactions.ts";
import { useResponse } from "../design/hooks.ts";
import { Text } from "../design/text.tsx";
import { Confirm, Problem } from "../parts.tsx";
import { count, counted } from "../words.ts";
import { type Change, type Failure, type Outcome, propose, save } from "./changes.ts";
import { KeyDiff } from "./diff.tsx";
import { stoppedText } from "./in-parts.tsx";
import { LeftOutList, proposeOthers, usePending } from "./left-out.tsx";
import { actionOf, CommentField, useRoute } from "./protection.tsx";
import { rolloutText } from "./rollout-text.ts";
import { type Copy, check, readNewer, useAmended, useCopyChecks } from "./save-checks.ts";
import { ChangeWarnings } from "./warnings.tsx";

/**
 * Shows the changes as one diff, and saves them with a comment, in as few transactions as
 * possible. If one needs approval, it proposes all as one change request. If a key
 * changed after it was loaded, the user first keeps or drops their change to it.
 */
export function SaveDialog(props: {
  readonly changes: readonly Change[];
  readonly warnings?: readonly string[];
  /** The two prefixes, if the changes copy keys. */
  readonly copy?: Copy | undefined;
  /** The change request whose changes these replace. */
  readonly amends?: ChangeRecord | undefined;
  /** Whether a proposal leaves out the keys that have a pending request, instead of failing. */
  readonly skipsPending?: boolean;
  /**
   * Called for each change that was saved or dropped, and with `next` for one that was kept over a
   * newer value. With it, the user can also remove single changes.
   */
  readonly onReplace?: (change: Change, next?: Change) => void;
  readonly onDone: (outcome: Outcome, leftOut?: readonly LeftOut[]) => void;
  readonly onCancel: () => void;
}) {
  const { warnings = [], copy, skipsPending, onReplace, onDone, onCancel } = props;
  const initialComment = props.amends?.comment ?? "";
  const [comment, setComment] = useState(initialComment);
  const [problem, setProblem] = useState<string>();
  const [changes, setChanges] = useState(props.changes);
  const [failures, setFailures] = useState(0);
  const [progress] = useState({ saved: 0, hasActed: false, isStopping: false, isUnknown: false });
  const list = useRef<HTMLDivElement>(null);
  const route = useRoute(changes);
  const options = { comment: comment || undefined, ...route.override };
  const groups = useMemo(
    () => withPoliciesAfterKeys(changes, transactionsOf, options),
    [changes, comment === "", route.override === undefined],
  );
  const newer = useResponse(() => readNewer(groups[0] ?? []), String(failures));
  const rebased = (change: Change) =>
    newer?.has(change) ? { ...change, before: newer.get(change) } : change;
  const uncommented = changes.filter((change) => !change.comment);
  const { amends, amendNews } = useAmended(props.amends, failures);
  const rollout = props.amends?.rollout;
  const isChangeRequest = props.amends !== undefined || route.whyChangeRequest !== undefined;
  const [keepRollout, setKeepRollout] = useState(true);
  const isSkipping = skipsPending === true && isChangeRequest;
  const pending = usePending(isSkipping ? changes.map(({ key }) => key) : [], failures);
  const included = changes.filter((change) => !pending.some(({ key }) => key === change.key));
  const conflicts = included.filter((change) => newer?.has(change));
  const { leftBehind, blocker } = useCopyChecks(included, copy);
  const weakened = weakenedPolicies(included.map(rebased));
  useEffect(() => {
    // The button that the user pressed is now disabled or gone.
    if (!progress.hasActed) return;
    const next =
      list.current?.querySelector<HTMLElement>(".conflict") ??
      list.current?.closest("dialog")?.querySelector("h2");
    next?.focus();
  }, [conflicts.length]);

  const fail = (failure: Failure) => {
    progress.isUnknown = failure.isUnknown === true;
    // A write that may have been applied would look like someone else's change.
    if (!progress.isUnknown) setFailures(failures + 1);
    setProblem(stoppedText(progress.saved, route.failed(failure)));
  };
  const proposeAll = async () => {
    const outcome = progress.saved > 0 ? "mixed" : "proposed";
    if (isSkipping) {
      const proposed = await proposeOthers(included, { comment, leftOut: pending });
      return proposed.ok ? onDone(outcome, proposed.value) : fail(proposed.error);
    }
    const how = amends
      ? { request: amends, keepRollout }
      : keepRollout && rollout
        ? { rollout }
        : {};
    const proposed = await propose(changes, comment, how);
    if (!proposed.ok) return fail(proposed.error);
    for (const change of changes) onReplace?.(change);
    onDone(outcome);
  };
  const saveAll = async () => {
    const isNew = groups.length > 1 && !progress.isUnknown;
    const checked = isNew ? await check(changes, { ...options, groups }) : ok(groups);
    if (!checked.ok) return fail(checked.error);
    let rest = changes;
    for (const group of checked.value) {
      if (progress.isStopping) return setProblem(stoppedText(progress.saved, undefined));
      const saved = await save(group, comment, route.override);
      if (!saved.ok) return fail(saved.error);
      progress.isUnknown = false;
      progress.saved += group.length;
      for (const change of group) onReplace?.(change);
      rest = rest.filter((change) => !group.includes(change));
      if (rest.length > 0) setChanges(rest);
    }
    onDone("saved");
  };
  const send = () => {
    Object.assign(progress, { hasActed: true, isStopping: false });
    setProblem(undefined);
    return isChangeRequest ? proposeAll() : saveAll();
  };
  const cancel = () => {
    const { saved, isUnknown } = progress;
    if (saved === 0 && !isUnknown) return onCancel();
    const rest = isUnknown
      ? "It is not known whether the last write was applied."
      : "The others were not saved.";
    const some = `Saved ${count(saved)} of ${counted(props.changes.length, "change")}. `;
    onDone({ text: (saved === 0 ? "" : some) + rest });
  };
  const resolve = (change: Change, next?: Change) => {
    const rest = changes.flatMap((other) => (other === change ? (next ?? []) : other));
    progress.hasActed = true;
    onReplace?.(change, next);
    setChanges(rest);
    setProblem(undefined);
    if (rest.length === 0) cancel();
  };
  const stop = () => {
    progress.isStopping = true;
  };
  const isInParts = !isChangeRequest && groups.length > 1;
  const isOverride = route.override !== undefined;
  const denial = blocker ?? (isChangeRequest ? route.denial : undefined);
  return (
    <Confirm
      title={
        amends === undefined
          ? `${isChangeRequest ? "Propose" : "Save"} ${counted(included.length, "change")}?`
          : `Amend change request ${amends.id}?`
      }
      action={amends ? "Amend" : isChangeRequest ? "Propose" : actionOf(route, "Save")}
      tone={isOverride ? "danger" : "primary"}
      isDisabled={included.length === 0 || conflicts.length > 0 || denial !== undefined}
      isEdited={comment !== initialComment && progress.saved === 0}
      {...(progress.saved > 0 && { dismissal: "Close" })}
      onConfirm={send}
      onStop={isInParts ? stop : undefined}
      onCancel={cancel}
      notes={
        <>
          {denial !== undefined && <p class="notice caution">{denial}</p>}
          {amendNews && <p class="notice caution">{amendNews}</p>}
          <LeftOutList leftOut={pending} />
          <ChangeWarnings
            changes={included.map(rebased)}
            verb={isChangeRequest ? "Approving" : "Saving"}
            checks={isChangeRequest ? "all" : "references"}
            others={[...warnings, ...leftBehind]}
          />
          <Problem
            text={
              problem ??
              (conflicts[0] &&
                `Before you save, keep or drop your change to ${conflicts.map(({ key }) => key).join(", ")}.`)
            }
          />
        </>
      }
      fields={
        <>
          {rollout && (
            <label class="choice">
              <input
                type="checkbox"
                checked={keepRollout}
                onChange={(event) => setKeepRollout(event.currentTarget.checked)}
              />
              Keep the rollout. <Text text={rolloutText(rollout)} />
            </label>
          )}
          {weakened.length > 0 && (
            <label class="choice">
              <input type="checkbox" required />
              <Text text={`Remove ${weakened.join(", ")}`} />
            </label>
          )}
          {uncommented.length > 0 && (
            <CommentField
              keys={uncommented.filter(({ after }) => after !== undefined).map(({ key }) => key)}
              hint={
                uncommented.length < changes.length
                  ? "It applies to the changes that have no comment of their own."
                  : undefined
              }
              value={comment}
              onInput={setComment}
            />
          )}
          {props.amends === undefined && route.overrideField}
        </>
      }
    >
      <p class="soft">
        {isChangeRequest
          ? `${route.whyChangeRequest ?? ""} Another principal approves all of them or none.`
          : isInParts
            ? `They are saved in ${groups.length} transactions. If one fails or you stop, the earlier ones remain.`
            : "All are saved or none."}
      </p>
      <p class="soft" role="status">
        {progress.saved > 0 && `Saved so far: ${counted(progress.saved, "change")}.`}
      </p>
      <div class="changes" ref={list}>
        {included.map((change) => (
          <KeyDiff
            name={change.key}
            before={rebased(change).before}
            after={change.after}
            labels={["Current", "New"]}
            key={change.key}
          >
            {onReplace !== undefined && changes.length > 1 && (
              <button
                type="button"
                class="plain"
                aria-label={`Remove ${change.key} from the ${amends ? "request" : "draft"}`}
                onClick={() => resolve(change)}
              >
                Remove
              </button>
            )}
            {newer?.has(change) && (
              <Conflict
                change={change}
                current={newer.get(change)}
                onKeep={() => resolve(change, rebased(change))}
                onDrop={() => resolve(change)}
              />
            )}
            {change.comment && (
              <span class="soft">
                Comment: <Text text={change.comment} />
              </span>
            )}
          </KeyDiff>
        ))}
      </div>
    </Confirm>
  );
}

function Conflict(props: {
  readonly change: Change;
  readonly current: ConfigItem | undefined;
  readonly onKeep: () => void;
  readonly onDrop: () => void;
}) {
  const { change, current, onKeep, onDrop } = props;
  const verb =
    current === undefined ? "deleted" : change.before === undefined ? "created" : "changed";
  return (
    <section class="conflict" aria-label={`Conflict on ${change.key}`} tabIndex={-1}>
      <p>
        This key was {verb} {current?.author && `by ${nameOf(current.author)} `}after you loaded it.
        {current !== undefined && " Keeping your change overwrites the current value above."}
      </p>
      <div class="actions">
        {(current ?? change.after) !== undefined && (
          <button type="button" onClick={onKeep}>
            Keep my change
          </button>
        )}
        <button type="button" onClick={onDrop}>
          Drop my change
        </button>
      </div>
    </section>
  );
}
