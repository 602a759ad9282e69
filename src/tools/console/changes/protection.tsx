import type { ComponentChildren } from "preact";
import { useId, useState } from "preact/hooks";
import { governs, stagedRoot } from "../../../core/machine/rule-keys.ts";
import { changesMax } from "../../shared/changes/writes.ts";
import { client } from "../cluster.ts";
import { useResponse } from "../design/hooks.ts";
import { useDenial } from "../design/permitted.tsx";
import { knownPolicies } from "../design/sensitive.tsx";
import type { Change, Failure, Override } from "./changes.ts";

/**
 * The caller sees only the policies of prefixes that it may read in full, so a write must still
 * expect a policy to reject it.
 */
function usePolicies() {
  const policies = useResponse(() => client.config.policies.usage(), "");
  return policies?.ok ? policies.value : knownPolicies.value;
}

/** Those of `keys` that need approval, each with a sentence that names its policy. */
function useProtected(keys: readonly string[]) {
  const { protectedPrefixes } = usePolicies();
  return keys.flatMap((key) => {
    const found = protectedPrefixes.find((prefix) => governs("approval", prefix, key));
    return found === undefined ? [] : { key, text: `${changesUnder(found)} need approval.` };
  });
}

/** Says which policy requires approval for one of `keys`. */
export function useProtection(keys: readonly string[]): string | undefined {
  return useProtected(keys)[0]?.text;
}

/** Whether a form saves its changes or proposes them. Its button must say which. */
export type Route = {
  /** Why the changes must be proposed. Undefined if they are saved. */
  readonly whyChangeRequest: string | undefined;
  /** Why the caller can neither save nor propose them. */
  readonly denial: string | undefined;
  /** Returns the text of a failure. If it needs approval, the route is then to propose. */
  readonly failed: (failure: Failure) => string;
  /** Offers an emergency override, if the changes need approval and the caller may skip it. */
  readonly overrideField: ComponentChildren;
  /** Once the user has chosen the override, the route is to save with these options. */
  readonly override: Override | undefined;
};

/** `total` is the number of changes, if `changes` has only the first. */
export function useRoute(
  changes: readonly Pick<Change, "key" | "after">[],
  total = changes.length,
): Route {
  const keys = changes.map(({ key }) => key);
  const [rejected, setRejected] = useState<ReadonlySet<string>>();
  const failed = ({ text, needsApproval }: Failure) => {
    if (needsApproval) setRejected(new Set(keys));
    return text;
  };
  const found = useProtected(keys);
  const guarded =
    found.length > 0
      ? found
      : keys
          .filter((key) => rejected?.has(key))
          .map((key) => ({ key, text: "This change needs approval." }));
  const protection = guarded[0]?.text;
  const cannotWrite = useDenial(
    changes.map(({ key, after }) => ({ verb: after ? "write" : "delete", name: key })),
  );
  const cannotPropose = useDenial(keys.map((key) => ({ verb: "write", name: stagedRoot + key })));
  const cannotOverride = useDenial(guarded.map(({ key }) => ({ verb: "override", name: key })));
  const [reason, setReason] = useState<string>();
  const mayOverride = protection !== undefined && (cannotWrite ?? cannotOverride) === undefined;
  const shared = {
    failed,
    overrideField: mayOverride && <OverrideField reason={reason} onChange={setReason} />,
    override: mayOverride && reason !== undefined ? { override: reason } : undefined,
  };
  if (
    shared.override !== undefined ||
    (protection === undefined && (cannotWrite === undefined || cannotPropose !== undefined))
  )
    return { ...shared, whyChangeRequest: undefined, denial: cannotWrite };
  const whyChangeRequest = protection ?? "You may propose this change, but not save it.";
  const tooMany =
    total > changesMax || total > changes.length
      ? `A change request has at most ${changesMax} keys, and this has ${total}. Propose parts that are each safe alone.`
      : undefined;
  const denial = cannotPropose ?? tooMany;
  return { ...shared, whyChangeRequest, denial: denial && `${whyChangeRequest} ${denial}` };
}

/** The label of the button that saves, deletes or promotes by this route. */
export function actionOf({ whyChangeRequest, override }: Route, verb: string): string {
  if (whyChangeRequest !== undefined) return "Propose";
  return override === undefined ? verb : `Override and ${verb.toLowerCase()}`;
}

/** `reason` is undefined until the user chooses the override. */
function OverrideField(props: {
  readonly reason: string | undefined;
  readonly onChange: (reason: string | undefined) => void;
}) {
  const { reason, onChange } = props;
  return (
    <div class={reason === undefined ? "override" : "override chosen"}>
      <label class="choice">
        <input
          type="checkbox"
          checked={reason !== undefined}
          onChange={(event) => onChange(event.currentTarget.checked ? "" : undefined)}
        />
        Emergency override: skip the approval
      </label>
      {reason !== undefined && (
        <label class="field">
          Reason (required). It goes into the audit log and to the notifications.
          <input
            required
            pattern=".*\S.*"
            maxLength={256}
            value={reason}
            onInput={(event) => onChange(event.currentTarget.value)}
          />
        </label>
      )}
    </div>
  );
}

/** Says which policy requires a comment on a new value of one of `keys`. */
function useCommentRule(keys: readonly string[]): string | undefined {
  const found = usePolicies().items.find(
    ({ prefix, policy }) =>
      policy.commentRequired === true && keys.some((key) => governs("writes", prefix, key)),
  );
  return found && `${changesUnder(found.prefix)} need a comment.`;
}

function changesUnder(prefix: string): string {
  return prefix === "" ? "Changes to all keys" : `Changes under ${prefix}`;
}

/**
 * The comment for new values of `keys`. The form cannot be submitted without it if a policy
 * requires one.
 */
export function CommentField(props: {
  readonly keys: readonly string[];
  readonly hint?: string | undefined;
  readonly value: string;
  readonly onInput: (value: string) => void;
}) {
  const { keys, value, onInput } = props;
  const id = useId();
  const rule = useCommentRule(keys);
  const hint = [rule, props.hint].filter(Boolean).join(" ");
  return (
    <div class="field comment">
      <label for={id}>Comment ({rule === undefined ? "optional" : "required"})</label>
      <input
        id={id}
        value={value}
        maxLength={300}
        required={rule !== undefined}
        aria-describedby={`${id}-hint`}
        onInput={(event) => onInput(event.currentTarget.value)}
      />
      <small id={`${id}-hint`}>{hint}</small>
    </div>
  );
}
