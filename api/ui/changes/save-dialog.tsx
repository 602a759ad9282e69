import { useEffect, useRef, useState } from "preact/hooks";
import type { ChangeRecord, ConfigItem } from "../../../openapi/client/index.ts";
import type { LeftOut } from "../../../src/isomorphic/changes/left-out.ts";
import { changesMax } from "../../../src/isomorphic/changes/writes.ts";
import {
  lostProtection,
  rulesLeftBehind,
} from "../../../src/isomorphic/notices/rules-left-behind.ts";
import { nameOf } from "../../../src/machine/caller.ts";
import { schemaRoot } from "../../../src/machine/rule-keys.ts";
import { client } from "../cluster.ts";
import { useResponse } from "../design/hooks.ts";
import { mayRead } from "../design/permitted.tsx";
import { Text } from "../design/text.tsx";
import { Confirm, Problem } from "../parts.tsx";
import { useUnsaved } from "../routing.ts";
import { counted } from "../words.ts";
import { type Change, type Outcome, propose, save } from "./changes.ts";
import { KeyDiff } from "./diff.tsx";
import { LeftOutList, proposeOthers, usePending } from "./left-out.tsx";
import { actionOf, CommentField, useRoute } from "./protection.tsx";
import { rolloutText } from "./rollout-text.ts";
import { ChangeWarnings } from "./warnings.tsx";

export type Copy = { readonly source: string; readonly target: string };

export function inTransactions(changes: readonly Change[]): readonly (readonly Change[])[] {
  return Array.from({ length: Math.ceil(changes.length / changesMax) }, (_, index) =>
    changes.slice(index * changesMax, (index + 1) * changesMax),
  );
}

/**
 * Shows the changes as one diff, and saves them with a comment, in one transaction for each
 * `changesMax` of them. If one needs approval, it proposes all as one change request. If a key
 * changed after it was loaded, the user first keeps or drops their change to it.
 */
export function SaveDialog(props: {
  readonly changes: readonly Change[];
  readonly warnings?: readonly string[];
  /** Replaces the division of the changes into transactions. */
  readonly split?: typeof inTransactions;
  /** The two prefixes, if the changes copy keys. */
  readonly copy?: Copy | undefined;
  /** The change request whose changes these replace. */
  readonly amends?: ChangeRecord | undefined;
  /** Whether a proposal leaves out the keys that have a pending request, instead of failing. */
  readonly skipsPending?: boolean;
  /**
   * Called for each change that was saved or dropped, and with `next` for one that was kept over a
   * newer value.
   */
  readonly onReplace?: (change: Change, next?: Change) => void;
  readonly onDone: (outcome: Outcome, leftOut?: readonly LeftOut[]) => void;
  readonly onCancel: () => void;
}) {
  const { warnings = [], copy, amends, skipsPending, onReplace, onDone, onCancel } = props;
  const initialComment = amends?.comment ?? "";
  const [comment, setComment] = useState(initialComment);
  const [problem, setProblem] = useState<string>();
  const [changes, setChanges] = useState(props.changes);
  const [failures, setFailures] = useState(0);
  const progress = useRef({ saved: 0, hasActed: false, outcomes: new Set<Outcome>() }).current;
  const list = useRef<HTMLDivElement>(null);
  const { split = inTransactions } = props;
  const newer = useResponse(() => readNewer(split(changes)[0] ?? []), String(failures));
  const rebased = (change: Change) =>
    newer?.has(change) ? { ...change, before: newer.get(change) } : change;
  const uncommented = changes.filter((change) => !change.comment);
  const route = useRoute(changes);
  const isChangeRequest = amends !== undefined || route.whyChangeRequest !== undefined;
  const [keepRollout, setKeepRollout] = useState(true);
  const isSkipping = skipsPending === true && isChangeRequest;
  const pending = usePending(isSkipping ? changes.map(({ key }) => key) : [], failures);
  const included = changes.filter((change) => !pending.some(({ key }) => key === change.key));
  const conflicts = included.filter((change) => newer?.has(change));
  const { leftBehind, blocker } = useCopyChecks(included, copy);
  useUnsaved(comment !== initialComment);
  useEffect(() => {
    // The button that the user pressed is now disabled or gone.
    if (!progress.hasActed) return;
    const next =
      list.current?.querySelector<HTMLElement>(".conflict") ??
      list.current?.closest("dialog")?.querySelector("h2");
    next?.focus();
  }, [conflicts.length]);

  const saveAll = async () => {
    progress.hasActed = true;
    setProblem(undefined);
    if (isSkipping) {
      const proposed = await proposeOthers(included, { comment, leftOut: pending });
      if (proposed.ok) return onDone("proposed", proposed.value);
      setFailures(failures + 1);
      return setProblem(proposed.error.text);
    }
    let rest = changes;
    for (const group of isChangeRequest ? [changes] : split(changes)) {
      const saved = await (isChangeRequest
        ? propose(group, comment, amends && { request: amends, keepRollout })
        : save(group, comment, route.override));
      if (!saved.ok) {
        setFailures(failures + 1);
        const earlier = `The first ${progress.saved} changes went through. The next transaction failed. `;
        return setProblem((progress.saved === 0 ? "" : earlier) + route.failed(saved.error));
      }
      progress.outcomes.add(saved.value);
      progress.saved += group.length;
      for (const change of group) onReplace?.(change);
      rest = rest.filter((change) => !group.includes(change));
      if (rest.length === 0) return onDone(progress.outcomes.size > 1 ? "mixed" : saved.value);
      setChanges(rest);
    }
  };
  const resolve = (change: Change, next?: Change) => {
    const rest = changes.flatMap((other) => (other === change ? (next ?? []) : other));
    progress.hasActed = true;
    onReplace?.(change, next);
    setChanges(rest);
    setProblem(undefined);
    if (rest.length > 0) return;
    const [outcome] = progress.outcomes;
    if (outcome === undefined) onCancel();
    else onDone(progress.outcomes.size > 1 ? "mixed" : outcome);
  };
  const isOverride = route.override !== undefined;
  const denial = blocker ?? (isChangeRequest ? route.denial : undefined);
  return (
    <Confirm
      title={
        amends === undefined
          ? `${isChangeRequest ? "Propose" : "Save"} ${counted(included.length, "change")}?`
          : `Amend change request ${amends.id}?`
      }
      action={amends ? "Amend" : actionOf(route, "Save")}
      tone={isOverride ? "danger" : "primary"}
      isDisabled={included.length === 0 || conflicts.length > 0 || denial !== undefined}
      onConfirm={saveAll}
      onCancel={onCancel}
      notes={
        <>
          {denial !== undefined && <p class="notice caution">{denial}</p>}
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
          {amends?.rollout && (
            <label class="choice">
              <input
                type="checkbox"
                checked={keepRollout}
                onChange={(event) => setKeepRollout(event.currentTarget.checked)}
              />
              Keep the rollout. <Text text={rolloutText(amends.rollout)} />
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
          {amends === undefined && route.overrideField}
        </>
      }
    >
      <p class="soft">
        {isChangeRequest
          ? `${route.whyChangeRequest ?? ""} Another principal approves all of them or none.`
          : changes.length > changesMax
            ? `They are saved ${changesMax} at a time. If a transaction fails, the earlier ones remain.`
            : "All are saved or none."}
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
            {amends !== undefined && changes.length > 1 && (
              <button
                type="button"
                class="plain"
                aria-label={`Remove ${change.key} from the request`}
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

/** `blocker` says why the copy cannot be saved, also while that is still being checked. */
function useCopyChecks(changes: readonly Change[], copy: Copy | undefined) {
  const copies = changes.flatMap(({ key, after }) =>
    copy && after ? { from: copy.source + key.slice(copy.target.length), to: key } : [],
  );
  const options = { mayListSchemas: mayRead("config", schemaRoot) };
  const subject = JSON.stringify(copies);
  const leftBehind = useResponse(() => rulesLeftBehind(client, copies, options), subject) ?? [];
  const lost = useResponse(() => lostProtection(client, copies, { moves: false }), subject);
  if (copies.length === 0) return { leftBehind, blocker: undefined };
  if (lost === undefined) return { leftBehind, blocker: "Checking the destination's policies…" };
  if (!lost.ok) return { leftBehind, blocker: `Reading the policies failed (${lost.error.code}).` };
  return { leftBehind, blocker: lost.value && `${lost.value}.` };
}

/**
 * The current version for each change whose key is no longer as in `before`. An unreadable key is
 * left to the transaction.
 */
async function readNewer(
  changes: readonly Change[],
): Promise<ReadonlyMap<Change, ConfigItem | undefined>> {
  const newer = new Map<Change, ConfigItem | undefined>();
  await Promise.all(
    changes.map(async (change) => {
      const read = await client.config.get(change.key);
      if (!read.ok && read.error.code !== "key_not_found") return;
      const current = read.ok ? read.value : undefined;
      if (current?.modRevision !== change.before?.modRevision) newer.set(change, current);
    }),
  );
  return newer;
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
