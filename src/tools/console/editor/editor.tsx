/**
 * The value editor. Saving is a compare-and-set. On a conflict it shows both changes beside their
 * common base, and writes nothing until the user chooses.
 */

import { useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { isJson as isJsonType } from "../../../../openapi/client/config/value.ts";
import type { ConfigItem } from "../../../../openapi/client/index.ts";
import { weakenedPolicies } from "../../shared/changes/reserved-keys.ts";
import { type Change, failureOf, type Outcome, propose } from "../changes/changes.ts";
import { type Content, textOf } from "../changes/content.ts";
import { draft, setDrafted } from "../changes/draft.ts";
import { actionOf, CommentField, useRoute } from "../changes/protection.tsx";
import { ChangeWarnings } from "../changes/warnings.tsx";
import { client } from "../cluster.ts";
import { Busy, Unanswered, useBusy } from "../design/labels.tsx";
import { Masked } from "../design/sensitive.tsx";
import { notFound, readStored, type Stored } from "../keys/stored.ts";
import { Problem, restoreFocus } from "../parts.tsx";
import { confirmDiscard, useUnsaved } from "../unsaved.ts";
import { type Base, ConflictView, parsed } from "./conflict.tsx";
import { bodyOf, converted, type Input, inputOf, type Notation } from "./input.ts";
import { useViolation } from "./use-violation.ts";
import { ValueField } from "./value-field.tsx";

export const notations: Readonly<Record<Notation, string>> = {
  string: "String",
  json: "JSON",
  yaml: "JSON, written as YAML",
  text: "Plain text",
};

/**
 * An editor for `name`; `stored` undefined creates the key. It continues the key's change in the
 * draft, if there is one.
 */
export function Editor(props: {
  readonly name: string;
  readonly stored: Stored | undefined;
  /** The key as it is now. */
  readonly info: ConfigItem | undefined;
  /** Whether the user is still choosing the name. */
  readonly isNew?: boolean;
  /** Why the name cannot be used. */
  readonly nameError?: string | undefined;
  readonly onDone: (outcome: Outcome | undefined) => void;
}) {
  const { name, stored, info, isNew, nameError, onDone } = props;
  const leaseId = info?.leaseId ?? null;
  const [initial] = useState(() => initialState(stored, isNew ? undefined : draft.value.get(name)));
  const [base, setBase] = useState(initial.base);
  const [input, setInput] = useState(initial.input);
  // The value field is replaced when its text changes other than by typing.
  const [replacements, setReplacements] = useState(0);
  const replace = (next: Input) => {
    setInput(next);
    setReplacements(replacements + 1);
  };
  const [comment, setComment] = useState(initial.comment);
  const [isBusy, run, isUnanswered] = useBusy();
  // `theirs` was written after this edit started. It is undefined if the key was deleted.
  const [conflict, setConflict] = useState<{ readonly theirs: Stored | undefined }>();
  const [overwrites, setOverwrites] = useState<string>();
  const [problem, setProblem] = useState<string>();
  const wantsJson = input.notation !== "text";
  const contentType = initial.contentType ?? (wantsJson ? "application/json" : "text/plain");
  const read = useMemo(() => bodyOf(input), [input]);
  const body = read.ok ? read.value.text : undefined;
  const violation = useViolation(name, body, contentType);
  const error = read.ok ? violation : input.text === "" ? undefined : read.error;
  const isReady = read.ok && name !== "" && nameError === undefined && conflict === undefined;
  const isEdited = input.text !== initial.input.text || comment !== initial.comment;
  useUnsaved(isEdited);
  const form = useRef<HTMLFormElement>(null);
  const latestText = useRef(input.text);
  latestText.current = input.text;
  useEffect(() => {
    // What was learned about one name does not hold for the next.
    if (!isNew) return;
    setBase(undefined);
    setConflict(undefined);
    setOverwrites(undefined);
  }, [name]);
  useLayoutEffect(() => {
    form.current?.querySelector<HTMLElement>(".masked button")?.focus();
    // The Edit button returns with the render that removes the editor.
    const editButton = () => (isNew ? null : document.querySelector("article > header button"));
    return () => queueMicrotask(() => restoreFocus(editButton()));
  }, []);

  const change = useMemo((): Change => {
    const before = base && {
      ...contentOf(base.text, base.contentType),
      modRevision: base.revision,
      leaseId,
    };
    return {
      key: name,
      before: before && info?.rollout !== undefined ? { ...before, rollout: info.rollout } : before,
      after: contentOf(body, contentType),
      comment,
    };
  }, [name, base, info, body, contentType, comment]);
  const route = useRoute([change]);
  const isChangeRequest = route.whyChangeRequest !== undefined;
  // The changes of a draft belong together, so one of its keys is saved only with the rest.
  const isDrafted = draft.value.has(name);
  const isDenied = isChangeRequest && route.denial !== undefined;
  const addToDraft = () => {
    setDrafted(name, change);
    onDone(undefined);
  };
  const cancel = () => {
    if (!isBusy) confirmDiscard(isEdited, () => onDone(undefined));
  };
  const finish = (outcome: "saved" | "proposed") => {
    if (latestText.current === input.text) return onDone(outcome);
    setOverwrites(undefined);
    setProblem(`The value was ${outcome} without what you typed while you waited.`);
  };

  const save = async () => {
    if (!isReady || isDenied) return;
    if (isDrafted) return addToDraft();
    setProblem(undefined);
    if (isChangeRequest) {
      const proposed = await propose([change], comment);
      if (proposed.ok) return finish("proposed");
      const now = await readStored(name);
      if (now.ok && now.value.revision !== base?.revision)
        return setConflict({ theirs: now.value });
      return setProblem(proposed.error.text);
    }
    const written = await client.config.put(name, new TextEncoder().encode(body), {
      contentType,
      expect: base === undefined ? "absent" : { revision: base.revision },
      ...(comment === "" ? {} : { comment }),
      ...(leaseId === null ? {} : { leaseId }),
      ...route.override,
    });
    if (written.ok) {
      setBase({ text: body, contentType, revision: written.value.modRevision });
      return finish("saved");
    }
    if (written.error.code !== "revision_mismatch")
      return setProblem(route.failed(failureOf(written.error)));
    const now = await readStored(name);
    if (!now.ok && now.error !== notFound)
      return setProblem(`Nothing was written: the key has another version. ${now.error}`);
    setConflict({ theirs: now.ok ? now.value : undefined });
  };

  return (
    <form
      class="editor"
      ref={form}
      onSubmit={(event) => {
        event.preventDefault();
        run(save);
      }}
      onKeyDown={(event) => {
        // Escape must not discard what was typed.
        if (event.key === "Escape" && !isEdited) cancel();
        if (event.key === "Enter" && (event.ctrlKey || event.metaKey))
          event.currentTarget.requestSubmit();
      }}
    >
      {conflict !== undefined && (
        <ConflictView
          name={name}
          base={base}
          theirs={conflict.theirs}
          yours={body ?? input.text}
          onResolve={(resolution) => {
            setBase(conflict.theirs);
            if (resolution.text !== undefined) replace(inputOf(resolution.text, wantsJson));
            setOverwrites(resolution.overwrites);
            setConflict(undefined);
          }}
        />
      )}
      {(initial.contentType === undefined || wantsJson) && (
        <label class="field">
          Type
          <select
            value={input.notation}
            onChange={(event) => replace(converted(input, event.currentTarget.value as Notation))}
          >
            {Object.entries(notations)
              .filter(([notation]) => initial.contentType === undefined || notation !== "text")
              .map(([notation, label]) => (
                <option value={notation} key={notation}>
                  {label}
                </option>
              ))}
          </select>
        </label>
      )}
      <Masked name={name} isOwn={base === undefined && initial.input.text === ""}>
        <ValueField
          input={input}
          contentType={contentType}
          takesFocus={!isNew && replacements === 0}
          onInput={(text) => setInput({ ...input, text })}
          key={replacements}
        />
        <p class={error === undefined ? "violation warn" : "violation"} role="status">
          {error ?? (read.ok && read.value.warning)}
        </p>
      </Masked>
      <ChangeWarnings
        changes={[change]}
        verb={isChangeRequest ? "Approving" : "Saving"}
        checks="references"
        others={[
          ...(overwrites === undefined ? [] : [`This overwrites ${overwrites}.`]),
          ...(isNew && isDrafted ? [`This replaces the draft's change to ${name}.`] : []),
          ...weakenedPolicies(read.ok && error === undefined ? [change] : []).map(
            (loss) => `This removes ${loss}.`,
          ),
        ]}
      />
      <CommentField keys={isDrafted ? [] : [name]} value={comment} onInput={setComment} />
      {!isDrafted && route.overrideField}
      {isDenied && <p class="notice caution">{route.denial}</p>}
      <Problem text={problem} />
      <Unanswered isShown={isUnanswered} />
      <div class="actions">
        <button
          type="submit"
          class={route.override || overwrites ? "danger" : "primary"}
          disabled={!isReady || isDenied}
          aria-disabled={isBusy}
        >
          {isDrafted ? "Add to draft" : actionOf(route, overwrites ? "Overwrite" : "Save")}
        </button>
        {!isDrafted && (
          <button type="button" disabled={!isReady || isBusy} onClick={addToDraft}>
            Add to draft
          </button>
        )}
        <button type="button" aria-disabled={isBusy} onClick={cancel}>
          Cancel
        </button>
        <Busy isBusy={isBusy} />
      </div>
    </form>
  );
}

/** A drafted change keeps its base version, so that editing it again cannot hide a conflict. */
function initialState(stored: Stored | undefined, drafted: Change | undefined) {
  const asText = (content: Content) => ({
    text: textOf(content),
    contentType: content.contentType,
  });
  const base: Base | undefined = drafted
    ? drafted.before && { ...asText(drafted.before), revision: drafted.before.modRevision }
    : stored;
  const shown = drafted?.after ? asText(drafted.after) : stored;
  const input = inputOf(shown?.text ?? "", shown === undefined || isJsonType(shown.contentType));
  return { base, input, contentType: shown?.contentType, comment: drafted?.comment ?? "" };
}

function contentOf(text: string | undefined, contentType: string): Content {
  if (isJsonType(contentType)) return { value: parsed(text), contentType };
  return {
    value: /^text\//i.test(contentType) ? text : new TextEncoder().encode(text),
    contentType,
  };
}
