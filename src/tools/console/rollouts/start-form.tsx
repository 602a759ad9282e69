import { useEffect, useId, useMemo, useRef, useState } from "preact/hooks";
import { isJson } from "../../../../openapi/client/config/value.ts";
import type { ConfigEntry } from "../../../../openapi/client/index.ts";
import { jsonAsWritten } from "../../../core/base/exact-json.ts";
import { failureOf } from "../changes/changes.ts";
import { textOf } from "../changes/content.ts";
import { LeaseWarnings } from "../changes/lease-warnings.tsx";
import { CommentField } from "../changes/protection.tsx";
import { client } from "../cluster.ts";
import { useResponse } from "../design/hooks.ts";
import { Busy, Loading, Unanswered, useBusy } from "../design/labels.tsx";
import { mayRead, useDenial } from "../design/permitted.tsx";
import { isMasked, Masked } from "../design/sensitive.tsx";
import { Text } from "../design/text.tsx";
import { notations } from "../editor/editor.tsx";
import { bodyOf, converted, type Input, inputOf, type Notation } from "../editor/input.ts";
import { useViolation } from "../editor/use-violation.ts";
import { ValueField } from "../editor/value-field.tsx";
import { KeyLink } from "../keys/key-link.tsx";
import { Problem } from "../parts.tsx";
import { confirmDiscard, useUnsaved } from "../unsaved.ts";
import { initialLabels, initialSteps, LabelFields, StepFields, stepOf } from "./plan-fields.tsx";
import { useStartRoute } from "./routes.ts";

/** Receives a sentence that says what was done, or undefined if the user cancelled. */
type Done = (text: string | undefined) => void;

/** Runs something that discards the plan, once that loses nothing without a question. */
type Guard = (discard: () => void) => void;

/**
 * Starts a rollout of `name`. Unless `isFixed`, the user chooses the key, and `name` is the initial
 * text.
 */
export function StartForm(props: {
  readonly name: string;
  readonly isFixed: boolean;
  readonly onDone: Done;
}) {
  const { isFixed, onDone } = props;
  const [name, setName] = useState(props.name);
  const [reloads, setReloads] = useState(0);
  const listId = useId();
  const field = useRef<HTMLInputElement>(null);
  useEffect(() => field.current?.focus(), []);
  const found = useResponse(() => lookUp(name), `${reloads} ${name}`);
  // The plan stays on screen while its key is read again after a conflict, even if that fails.
  const latest = useRef<ConfigEntry | undefined>(undefined);
  if (found?.entry !== undefined || latest.current?.key !== name) latest.current = found?.entry;
  const entry = latest.current;
  const guard = useRef<Guard | undefined>(undefined);
  if (isFixed && entry === undefined && found === undefined) return <Loading />;
  return (
    <section class="card rollout-start" aria-label="Start a rollout">
      <h2>Start a rollout</h2>
      {!isFixed && (
        <label class="field">
          Key
          <input
            ref={field}
            list={listId}
            placeholder="prod/flags/new-checkout"
            autocomplete="off"
            spellcheck={false}
            value={name}
            onInput={({ currentTarget }) => {
              const typed = currentTarget.value;
              let isAccepted = false;
              const accept = () => {
                isAccepted = true;
                setName(typed);
              };
              if (entry === undefined) accept();
              else guard.current?.(accept);
              if (!isAccepted) currentTarget.value = name;
            }}
          />
        </label>
      )}
      <datalist id={listId}>
        {found?.suggestions.map((key) => (
          <option value={key} key={key} />
        ))}
      </datalist>
      {entry === undefined ? (
        <>
          <p class="soft note" role="status">
            {found?.problem ?? "Enter the name of an existing key."}
          </p>
          <button type="button" onClick={() => onDone(undefined)}>
            Cancel
          </button>
        </>
      ) : (
        <Plan
          entry={entry}
          readProblem={found?.problem}
          guard={guard}
          takesFocus={isFixed}
          onStale={() => setReloads(reloads + 1)}
          onDone={onDone}
          key={name}
        />
      )}
    </section>
  );
}

type Found = {
  readonly suggestions: readonly string[];
  readonly entry?: ConfigEntry;
  readonly problem?: string;
};

async function lookUp(name: string): Promise<Found> {
  const page = await client.config.list({ prefix: name, keysOnly: true, limit: 20 });
  if (!page.ok) return { suggestions: [], problem: `Cannot find the key: ${page.error.detail}` };
  const suggestions = page.value.items.map(({ key }) => key);
  if (suggestions.length === 0 && name !== "")
    return {
      suggestions,
      problem: mayRead("config", name)
        ? "There is no such key. Create it first."
        : `You need read permission on ${name}.`,
    };
  if (suggestions[0] !== name) return { suggestions };
  const read = await client.config.get(name);
  return read.ok
    ? { suggestions, entry: read.value }
    : { suggestions, problem: `Cannot read the key: ${read.error.detail}` };
}

function Plan(props: {
  readonly entry: ConfigEntry;
  /** Why `entry` could not be read again. */
  readonly readProblem: string | undefined;
  /** Receives the plan's guard. */
  readonly guard: { current: Guard | undefined };
  readonly takesFocus: boolean;
  readonly onStale: () => void;
  readonly onDone: Done;
}) {
  const { entry, readProblem, takesFocus, onStale, onDone } = props;
  const { key, contentType, modRevision: revision, rollout: running } = entry;
  // The field of a sensitive key starts empty, so that it can be shown.
  const [isOwn] = useState(() => isMasked(key));
  const [initial] = useState(() => ({
    input: initialInput(entry, { isEmpty: isOwn }),
    steps: initialSteps(running),
    labels: initialLabels(running),
    healthKey: running?.healthKey ?? "",
  }));
  const [input, setInput] = useState(initial.input);
  const [conversions, setConversions] = useState(0);
  const [steps, setSteps] = useState(initial.steps);
  const [labels, setLabels] = useState(initial.labels);
  const [healthKey, setHealthKey] = useState(initial.healthKey);
  const [comment, setComment] = useState("");
  const [problem, setProblem] = useState<string>();
  const [isBusy, run, isUnanswered] = useBusy();
  const isEdited =
    input.text !== initial.input.text ||
    steps !== initial.steps ||
    labels !== initial.labels ||
    healthKey !== initial.healthKey ||
    comment !== "";
  useUnsaved(isEdited);
  const guard: Guard = (discard) => {
    if (!isBusy) confirmDiscard(isEdited, discard);
  };
  props.guard.current = guard;
  const isBlank = isOwn && input.text === "";
  const body = useMemo(() => bodyOf(input), [input]);
  const violation = useViolation(
    key,
    body.ok && !isBlank ? body.value.text : undefined,
    "application/json",
  );
  const error = isBlank ? undefined : body.ok ? violation : body.error;
  const { denial, whyChangeRequest, failed, override, overrideField } = useStartRoute(key);
  const healthDenial = useDenial(healthKey === "" ? [] : [{ verb: "read", name: healthKey }]);

  const start = async () => {
    if (!body.ok) return;
    const repeated = labels.find(
      ({ name }, index) => labels.findIndex((other) => other.name === name) < index,
    );
    if (repeated !== undefined)
      return setProblem(
        `The label ${repeated.name} is listed twice. A client has one value for it.`,
      );
    setProblem(undefined);
    const value = jsonAsWritten.parse(body.value.text);
    const rollout = {
      steps: steps.map(stepOf),
      labels: Object.fromEntries(labels.map(({ name, value }) => [name, value])),
      ...(healthKey === "" ? {} : { healthKey }),
    };
    const [expect, commented] = [{ revision }, comment === "" ? {} : { comment }];
    if (whyChangeRequest !== undefined) {
      const options = { rollout, ...commented };
      const proposed = await client.config.requests.propose([{ key, value, expect }], options);
      if (proposed.ok)
        return onDone(`Proposed the rollout of ${key}. It starts when another principal approves.`);
      setProblem(failureOf(proposed.error).text);
      return onStale();
    }
    const options = { ...rollout, ...commented, ...override, expect };
    const started = await client.config.rollouts.start(key, value, options);
    if (started.ok) return onDone(`Started the rollout of ${key}.`);
    if (started.error.code !== "revision_mismatch")
      return setProblem(failed(failureOf(started.error)));
    setProblem(
      "Nothing was written: the key changed after you loaded it. Review its value above, and start again.",
    );
    onStale();
  };

  const cancel = (
    <button type="button" aria-disabled={isBusy} onClick={() => guard(() => onDone(undefined))}>
      Cancel
    </button>
  );
  if (denial !== undefined && !overrideField) {
    return (
      <>
        <p class="notice caution" role="status">
          {denial} <KeyLink name={key} />
        </p>
        <div class="actions">
          <button type="button" disabled>
            Start rollout
          </button>
          {cancel}
        </div>
      </>
    );
  }
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        run(start);
      }}
    >
      <div class="rollout-values">
        <fieldset>
          <legend>Old value</legend>
          <div class="field">
            Value ({contentType})
            <Masked name={key}>
              <pre class="value">
                <Text text={textOf(entry)} />
              </pre>
            </Masked>
          </div>
        </fieldset>
        <fieldset>
          <legend>New value</legend>
          <Masked name={key} isOwn={isOwn}>
            <ValueField
              input={input}
              contentType="application/json"
              takesFocus={takesFocus && conversions === 0}
              onInput={(text) => setInput({ ...input, text })}
              key={conversions}
            />
            <p class={error === undefined ? "violation warn" : "violation"} role="status">
              {isBlank
                ? "Enter the new value. The key is sensitive, so its value is not filled in."
                : (error ?? (body.ok && body.value.warning))}
            </p>
            <label class="field">
              Type
              <select
                value={input.notation}
                onChange={(event) => {
                  setInput(converted(input, event.currentTarget.value as Notation));
                  setConversions(conversions + 1);
                }}
              >
                {(["string", "json", "yaml"] as const).map((notation) => (
                  <option value={notation} key={notation}>
                    {notations[notation]}
                  </option>
                ))}
              </select>
            </label>
          </Masked>
        </fieldset>
      </div>
      {!isJson(contentType) && (
        <p class="notice caution">
          A rollout's value is JSON. Promotion changes this key's content type from {contentType} to
          JSON.
        </p>
      )}
      {running !== undefined && (
        <p class="notice caution">
          This replaces the rollout that is in progress, which is at {running.percent}% of clients.{" "}
          {Number(steps[0]?.percent) < running.percent
            ? "The first step is lower, so some clients go back to the old value."
            : "To reach more clients and change nothing else, use Raise."}
        </p>
      )}
      <LeaseWarnings keys={[entry]} />
      <StepFields rows={steps} onChange={setSteps} />
      <LabelFields rows={labels} onChange={setLabels} />
      <label class="field">
        Health key (optional). The rollout aborts as soon as this key is not true.
        <input
          placeholder="health/checkout"
          spellcheck={false}
          value={healthKey}
          onInput={(event) => setHealthKey(event.currentTarget.value)}
        />
      </label>
      <CommentField keys={[key]} value={comment} onInput={setComment} />
      {overrideField}
      <Problem text={problem && [problem, readProblem].filter(Boolean).join(" ")} />
      <Unanswered isShown={isUnanswered} />
      <div class="actions">
        <button
          type="submit"
          class={override ? "danger" : "primary"}
          disabled={!body.ok || isBlank || (denial ?? healthDenial) !== undefined}
          aria-disabled={isBusy}
          // After a conflict, the second click would accept a version that the user has not seen.
          onClick={(event) => event.detail > 1 && event.preventDefault()}
        >
          {override
            ? "Override and start"
            : whyChangeRequest === undefined
              ? "Start rollout"
              : "Propose rollout"}
        </button>
        {cancel}
        <Busy isBusy={isBusy} />
        <span class="soft denial">{denial ?? healthDenial}</span>
      </div>
    </form>
  );
}

/** Over a rollout in progress, the key's own value would take the new one from every client. */
function initialInput(entry: ConfigEntry, { isEmpty }: { readonly isEmpty: boolean }): Input {
  const { value } = entry.rollout ?? entry;
  if (value instanceof Uint8Array) return { text: "", notation: "string" };
  const input = inputOf(jsonAsWritten.stringify(value), true);
  return isEmpty ? { ...input, text: "" } : input;
}
