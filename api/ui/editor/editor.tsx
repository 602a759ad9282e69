/**
 * The value editor. Saving is a compare-and-set. On a conflict it shows both changes beside their
 * common base, and writes nothing until the user chooses.
 */

import { useEffect, useMemo, useState } from "preact/hooks";
import { isJson as isJsonType } from "../../../openapi/client/config/value.ts";
import type { ConfigItem } from "../../../openapi/client/index.ts";
import { jsonAsWritten } from "../../../src/base/exact-json.ts";
import { merged, threeWay } from "../../../src/isomorphic/changes/three-way.ts";
import {
  amending,
  type Change,
  type Content,
  draft,
  failureOf,
  type Outcome,
  propose,
  setDrafted,
  textOf,
} from "../changes/changes.ts";
import { MergeTable } from "../changes/merge-table.tsx";
import { actionOf, CommentField, useRoute } from "../changes/protection.tsx";
import { ChangeWarnings } from "../changes/warnings.tsx";
import { client } from "../cluster.ts";
import { Busy, useBusy } from "../design/labels.tsx";
import { isJson } from "../json-text.ts";
import { notFound, readStored, type Stored } from "../keys/stored.ts";
import { Problem, restoreFocus } from "../parts.tsx";
import { useUnsaved } from "../routing.ts";
import { bodyOf, converted, type Input, inputOf, type Notation } from "./input.ts";
import { useViolation } from "./use-violation.ts";
import { ValueField } from "./value-field.tsx";

export const notations: Readonly<Record<Notation, string>> = {
  string: "String",
  json: "JSON",
  yaml: "JSON, written as YAML",
  text: "Plain text",
};

/** `theirs` was written after this edit started. It is undefined if the key was deleted. */
type Conflict = { readonly theirs: Stored | undefined };

/** The version that an edit started from. */
type Base = Pick<Stored, "text" | "contentType" | "revision">;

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
  readonly onDone: (outcome: Outcome | undefined) => void;
}) {
  const { name, stored, info, isNew, onDone } = props;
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
  const [isBusy, run] = useBusy();
  const [conflict, setConflict] = useState<Conflict>();
  const [problem, setProblem] = useState<string>();
  const wantsJson = input.notation !== "text";
  const contentType = initial.contentType ?? (wantsJson ? "application/json" : "text/plain");
  const read = useMemo(() => bodyOf(input), [input]);
  const body = read.ok ? read.value.text : undefined;
  const violation = useViolation(name, body, contentType);
  const error = read.ok ? violation : input.text === "" ? undefined : read.error;
  const isReady = read.ok && name !== "" && conflict === undefined;
  const isEdited = input.text !== initial.input.text || comment !== initial.comment;
  useUnsaved(isEdited);
  useEffect(() => {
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
  // A key of the request that is being amended can change only with the rest of it.
  const isAmending = amending.value !== undefined && draft.value.has(name);
  const isDenied = isChangeRequest && route.denial !== undefined;
  const addToDraft = () => {
    setDrafted(name, change);
    onDone(undefined);
  };
  const finish = (outcome: Outcome) => {
    setDrafted(name, undefined);
    onDone(outcome);
  };

  const save = async () => {
    if (!isReady || isDenied) return;
    if (isAmending) return addToDraft();
    setProblem(undefined);
    if (isChangeRequest) {
      const proposed = await propose([change], comment);
      if (proposed.ok) return finish(proposed.value);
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
    if (written.ok) return finish("saved");
    if (written.error.code !== "revision_mismatch")
      return setProblem(route.failed(failureOf(written.error)));
    const now = await readStored(name);
    if (!now.ok && now.error !== notFound)
      return setProblem(
        `Nothing was written: the key changed while you were editing. ${now.error}`,
      );
    setConflict({ theirs: now.ok ? now.value : undefined });
  };

  return (
    <form
      class="editor"
      onSubmit={(event) => {
        event.preventDefault();
        run(save);
      }}
      onKeyDown={(event) => {
        // Escape must not discard what was typed.
        if (event.key === "Escape" && !isEdited) onDone(undefined);
        if (event.key === "Enter" && (event.ctrlKey || event.metaKey))
          event.currentTarget.requestSubmit();
      }}
    >
      {conflict !== undefined && (
        <ConflictView
          base={base}
          theirs={conflict.theirs}
          yours={body ?? input.text}
          onTake={(taken) => {
            setBase(conflict.theirs);
            if (taken !== undefined) replace(inputOf(taken, wantsJson));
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
      <ChangeWarnings
        changes={[change]}
        verb={isChangeRequest ? "Approving" : "Saving"}
        checks="references"
        others={
          isNew && draft.value.has(name)
            ? [`This replaces the change to ${name} that is already in the draft.`]
            : []
        }
      />
      <CommentField keys={isAmending ? [] : [name]} value={comment} onInput={setComment} />
      {!isAmending && route.overrideField}
      {isDenied && <p class="notice caution">{route.denial}</p>}
      <Problem text={problem} />
      <div class="actions">
        <button
          type="submit"
          class={route.override ? "danger" : "primary"}
          disabled={!isReady || isDenied}
          aria-disabled={isBusy}
        >
          {isAmending ? "Add to draft" : actionOf(route, "Save")}
        </button>
        {!isAmending && (
          <button type="button" disabled={!isReady || isBusy} onClick={addToDraft}>
            Add to draft
          </button>
        )}
        <button type="button" onClick={() => onDone(undefined)}>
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

function ConflictView(props: {
  readonly base: Base | undefined;
  readonly theirs: Stored | undefined;
  readonly yours: string;
  /** Rebases on `theirs`, using their text or, if undefined, the user's text. */
  readonly onTake: (text: string | undefined) => void;
}) {
  const { base, theirs, yours, onTake } = props;
  const versions = { base: parsed(base?.text), theirs: parsed(theirs?.text), yours: parsed(yours) };
  const changes = threeWay(versions);
  const nowText = theirs?.text;
  const canMerge = [base?.text, nowText, yours].every((text) => text !== undefined && isJson(text));
  return (
    <section class="conflict" role="alert" data-testid="conflict">
      <h2>Edit conflict</h2>
      <p>
        {theirs === undefined
          ? "The key was deleted while you were editing. Your change was not saved."
          : `The key changed at revision ${theirs.revision} while you were editing. Your change was not saved.`}
      </p>
      <MergeTable changes={changes} />
      <div class="actions">
        {canMerge && (
          <button
            type="button"
            class="primary"
            onClick={() => onTake(jsonAsWritten.stringify(merged(versions)))}
          >
            Merge my changes
          </button>
        )}
        <button type="button" onClick={() => onTake(undefined)}>
          Keep my value
        </button>
        {nowText !== undefined && (
          <button type="button" onClick={() => onTake(nowText)}>
            Discard my changes
          </button>
        )}
      </div>
    </section>
  );
}

function parsed(text: string | undefined): unknown {
  return text !== undefined && isJson(text) ? jsonAsWritten.parse(text) : text;
}
