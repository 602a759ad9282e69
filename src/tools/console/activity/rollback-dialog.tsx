import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { hourMs } from "../../../core/base/units.ts";
import type { LeftOut } from "../../shared/changes/left-out.ts";
import { namesText } from "../../shared/notices/common.ts";
import type { Outcome } from "../changes/changes.ts";
import { KeyDiff } from "../changes/diff.tsx";
import { useParts } from "../changes/in-parts.tsx";
import { LeaseWarnings } from "../changes/lease-warnings.tsx";
import { LeftOutList, usePending } from "../changes/left-out.tsx";
import { useRoute } from "../changes/protection.tsx";
import { useResponse } from "../design/hooks.ts";
import { Badge, Loading, ResultNotice } from "../design/labels.tsx";
import { Text } from "../design/text.tsx";
import { Confirm, Problem } from "../parts.tsx";
import { linkTo } from "../routing.ts";
import { counted } from "../words.ts";
import { endOfSecond, localTime } from "./filter.ts";
import { applyRollback, type Plan, planRollback, type Rollback, without } from "./rollback.ts";

export type RolledBack = Rollback & {
  readonly outcome: Outcome;
  readonly leftOut: readonly LeftOut[];
};

/**
 * Previews a rollback and applies it. Given only a path, it first asks for the time. The preview
 * does not follow the keys, because it could then change just before a click.
 */
export function RollbackDialog(props: {
  readonly subject: Rollback | string;
  readonly onDone: (result: RolledBack) => void;
  readonly onCancel: () => void;
}) {
  const { subject, onDone, onCancel } = props;
  const isOpenEnded = typeof subject === "string";
  const [rollback, setRollback] = useState(isOpenEnded ? undefined : subject);
  const [form, setForm] = useState({
    path: isOpenEnded ? subject : "",
    time: localTime(Date.now() - hourMs),
  });
  const [comment, setComment] = useState("");
  const [failure, setFailure] = useState<{ readonly count: number; readonly text?: string }>({
    count: 0,
  });
  const planned = useResponse(
    async () => rollback && planRollback(rollback),
    JSON.stringify([rollback, failure.count]),
  );
  const [unticked, setUnticked] = useState<readonly string[]>([]);
  const whole = planned?.ok ? planned.value : undefined;
  const keys = whole?.changes.map(({ key }) => key) ?? [];
  const excluded = keys
    .filter((key) => unticked.includes(key))
    .map((key) => ({ key, reason: "excluded" }) as const);
  const chosen = whole && without(whole, excluded);
  const route = useRoute(chosen?.changes ?? [], chosen && sizeOf(chosen));
  const { denial, whyChangeRequest, override, failed } = route;
  const isChangeRequest = whyChangeRequest !== undefined;
  const pending = usePending(isChangeRequest ? keys : [], failure.count);
  const plan =
    chosen &&
    without(
      chosen,
      pending.filter(({ key }) => !unticked.includes(key)),
    );
  const parts = useParts();
  const isInParts = plan?.needsParts === true && !isChangeRequest;
  const verb = rollback?.scope === "restore" ? "Restore" : "Roll back";

  const edit = (fields: Partial<typeof form>) => {
    setForm({ ...form, ...fields });
    setRollback(undefined);
    setUnticked([]);
    setFailure({ count: failure.count + 1 });
  };
  const preview = () => {
    if (new Date(form.time).getTime() > Date.now())
      return setFailure({ ...failure, text: "That time is in the future." });
    const toTimeMs = Math.max(0, Math.min(endOfSecond(form.time), Date.now()));
    setRollback({
      scope: form.path.endsWith("/") ? "prefix" : "key",
      path: form.path,
      to: { toTimeMs },
    });
  };
  const apply = async () => {
    if (rollback === undefined || plan === undefined) return;
    setFailure({ count: failure.count });
    const done = await applyRollback(rollback, plan, {
      comment,
      isChangeRequest,
      override,
      parts: parts.start(),
    });
    const outcome = isChangeRequest ? "proposed" : "saved";
    if (done.ok) return onDone({ ...rollback, outcome, leftOut: done.value });
    const text = isInParts
      ? `${parts.failure({ code: done.error.code ?? "" }, failed(done.error))} The preview shows what is left.`
      : failed(done.error);
    setFailure({ count: failure.count + 1, text });
  };

  const cancelled = (plan?.changes ?? []).flatMap(({ key, before }) =>
    before?.rollout ? key : [],
  );
  return (
    <Confirm
      title={isOpenEnded ? "Roll back to a point in time" : `${verb} ${subject.path}?`}
      action={
        rollback === undefined
          ? "Preview"
          : override
            ? `Override and ${verb.toLowerCase()}`
            : isChangeRequest && denial === undefined
              ? "Propose"
              : verb
      }
      tone={
        rollback === undefined || isChangeRequest || (verb === "Restore" && !override)
          ? "primary"
          : "danger"
      }
      isDisabled={rollback !== undefined && (!plan || sizeOf(plan) === 0 || denial !== undefined)}
      onConfirm={() => (rollback === undefined ? preview() : apply())}
      isEdited={comment !== "" || override !== undefined}
      onStop={isInParts ? parts.stop : undefined}
      onCancel={onCancel}
      notes={
        <>
          {/* After a failure, the plan no longer has the keys that the progress counts. */}
          {plan?.needsParts && failure.text === undefined && parts.notice(sizeOf(plan))}
          {(denial ?? whyChangeRequest) && (
            <p class="notice caution">
              {denial ?? `${whyChangeRequest} Nothing changes until another principal approves.`}
            </p>
          )}
          {cancelled.length > 0 && (
            <p class="notice caution">
              <Text text={`This cancels the rollout of ${namesText(cancelled)}.`} />
            </p>
          )}
          <LeftOutList leftOut={plan?.leftOut ?? []} />
          {plan?.leased && <LeaseWarnings keys={plan.leased.keys} others={plan.leased.notices} />}
          <Problem text={failure.text} />
        </>
      }
      fields={
        <>
          {keys.length > 0 && denial === undefined && (
            <label class="field">
              Comment (optional)
              <input
                value={comment}
                maxLength={300}
                onInput={(event) => setComment(event.currentTarget.value)}
              />
            </label>
          )}
          {route.overrideField}
        </>
      }
    >
      {isOpenEnded && (
        <div class="toolbar rollback-target">
          <label class="field">
            Key, or prefix that ends with /
            <input
              required
              spellcheck={false}
              value={form.path}
              onInput={(event) => edit({ path: event.currentTarget.value })}
            />
          </label>
          <label class="field">
            Point in time (local). Changes in that second stay.
            <input
              type="datetime-local"
              step={1}
              max="9999-12-31T00:00"
              required
              defaultValue={form.time}
              onInput={(event) => edit({ time: event.currentTarget.value })}
            />
          </label>
        </div>
      )}
      {rollback !== undefined && planned === undefined && <Loading />}
      {planned?.ok === false && <Problem text={planned.error} />}
      {keys.length === 0 && whole?.leftOut.length === 0 && !whole.leased?.notices.length && (
        <p class="notice" role="status">
          There is nothing to change: {rollback?.path} is already as it was then.
        </p>
      )}
      {rollback && whole && plan && keys.length > 0 && (
        <Preview
          offered={without(whole, pending).changes}
          plan={plan}
          scope={rollback.scope}
          onTick={(key, isTicked) =>
            setUnticked(isTicked ? unticked.filter((other) => other !== key) : [...unticked, key])
          }
        />
      )}
    </Confirm>
  );
}

function sizeOf({ restored, deleted }: Plan): number {
  return restored.length + deleted.length;
}

/** Lists the `offered` changes, and ticks those that are in `plan`. */
function Preview(props: {
  readonly offered: Plan["changes"];
  readonly plan: Plan;
  readonly scope: Rollback["scope"];
  readonly onTick: (key: string, isTicked: boolean) => void;
}) {
  const { offered, plan, scope, onTick } = props;
  const { changes, toRevision, needsParts } = plan;
  const section = useRef<HTMLElement>(null);
  // Otherwise a second Enter in the form would confirm a preview that the user has not read.
  useLayoutEffect(() => section.current?.focus({ preventScroll: true }), []);
  const title = (key: string) => (
    <label>
      <input
        type="checkbox"
        checked={changes.some((change) => change.key === key)}
        onChange={(event) => onTick(key, event.currentTarget.checked)}
      />
      <Text text={key} />
    </label>
  );
  return (
    <section class="rollback-preview" aria-label="Preview" tabIndex={-1} ref={section}>
      <p class="soft">
        {scope === "prefix"
          ? `This changes ${counted(sizeOf(plan), "key")}${needsParts ? `, of which ${changes.length} are shown` : " in one transaction"}, back to revision ${toRevision}. It skips keys on a lease. Clear a key's checkbox to leave it out.`
          : `This writes the value of revision ${toRevision} as a new version, without a lease.`}
      </p>
      <div class="changes">
        {offered.map(({ key, before, after }) => (
          <KeyDiff
            name={key}
            title={scope === "prefix" ? title(key) : undefined}
            before={before}
            after={after}
            labels={["Current", "New"]}
            key={key}
          >
            {after === undefined && <Badge tone="bad">deletion</Badge>}
          </KeyDiff>
        ))}
      </div>
    </section>
  );
}

export function RollbackNotice({ result }: { readonly result: RolledBack | undefined }) {
  if (result === undefined) return null;
  const { scope, path, outcome, leftOut } = result;
  const extent = leftOut.length > 0 ? `, without ${counted(leftOut.length, "key")}` : "";
  return (
    <>
      <ResultNotice result={result}>
        {outcome === "saved" ? (
          `${scope === "restore" ? "Restored" : "Rolled back"} ${path}${extent}.`
        ) : (
          <>
            Proposed{extent}. Nothing changes until another principal approves.{" "}
            <a href={linkTo("review", path)}>See pending changes</a>
          </>
        )}
      </ResultNotice>
      <LeftOutList leftOut={leftOut} />
    </>
  );
}
