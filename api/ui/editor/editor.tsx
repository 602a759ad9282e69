/**
 * The value editor. Saving is a compare-and-set. On a conflict it shows both changes beside their
 * common base, and writes nothing until the user chooses.
 */

import { useMemo, useState } from "preact/hooks";
import { jsonAsWritten } from "../../../src/base/exact-json.ts";
import { merged, threeWay } from "../../../src/editing/three-way.ts";
import { type Change, draft, type Outcome, proposeInstead } from "../changes/changes.ts";
import { client } from "../cluster.ts";
import { isJson } from "../json-text.ts";
import { readStored, type Stored } from "../keys/stored.ts";
import { Problem } from "../parts.tsx";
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

/** An editor for `name`; `stored` undefined creates the key. */
export function Editor(props: {
  readonly name: string;
  readonly stored: Stored | undefined;
  readonly leaseId: string | null;
  readonly onDone: (outcome: Outcome | undefined) => void;
}) {
  const { name, stored, leaseId, onDone } = props;
  const [base, setBase] = useState(stored);
  const [input, setInput] = useState(inputOf(stored?.text ?? "", stored?.isJson ?? true));
  // The value field is replaced when its text changes other than by typing.
  const [replacements, setReplacements] = useState(0);
  const replace = (next: Input) => {
    setInput(next);
    setReplacements(replacements + 1);
  };
  const [comment, setComment] = useState("");
  const [conflict, setConflict] = useState<Conflict>();
  const [problem, setProblem] = useState<string>();
  const wantsJson = input.notation !== "text";
  const contentType = stored?.contentType ?? (wantsJson ? "application/json" : "text/plain");
  const read = useMemo(() => bodyOf(input), [input]);
  const body = read.ok ? read.value.text : undefined;
  const violation = useViolation(name, body, contentType);
  const error = read.ok ? violation : input.text === "" ? undefined : read.error;
  const isReady = read.ok && name !== "" && conflict === undefined;

  const change = (): Change => {
    const content = (source: string | undefined) => ({ value: wantsJson ? parsed(source) : source, contentType });
    return { key: name, before: base && { ...content(base.text), modRevision: base.revision, leaseId }, after: content(body) };
  };
  const addToDraft = () => {
    draft.value = new Map(draft.value).set(name, change());
    onDone(undefined);
  };

  const save = async () => {
    if (!isReady) return;
    const written = await client.config.put(name, new TextEncoder().encode(body), {
      contentType,
      expect: base === undefined ? "absent" : { revision: base.revision },
      ...(comment === "" ? {} : { comment }),
      ...(leaseId === null ? {} : { leaseId }),
    });
    if (written.ok) return onDone("saved");
    if (written.error.code !== "revision_mismatch") {
      const proposed = await proposeInstead(written.error, [change()], comment);
      return proposed.ok ? onDone(proposed.value) : setProblem(proposed.error);
    }
    const now = await readStored(name);
    setConflict({ theirs: now.ok ? now.value : undefined });
  };

  return (
    <form
      class="editor"
      onSubmit={(event) => {
        event.preventDefault();
        void save();
      }}
      onKeyDown={(event) => {
        // Escape must not discard what was typed.
        if (event.key === "Escape" && input.text === inputOf(stored?.text ?? "", wantsJson).text) onDone(undefined);
        if (event.key === "Enter" && (event.ctrlKey || event.metaKey)) void save();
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
      {stored?.isJson !== false && (
        <label class="field">
          Type
          <select value={input.notation} onChange={(event) => replace(converted(input, event.currentTarget.value as Notation))}>
            {Object.entries(notations)
              .filter(([notation]) => stored === undefined || notation !== "text")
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
        takesFocus={stored !== undefined && replacements === 0}
        onInput={(text) => setInput({ ...input, text })}
        key={replacements}
      />
      <p class={error === undefined ? "violation warn" : "violation"} role="status">
        {error ?? (read.ok && read.value.warning)}
      </p>
      <label class="field">
        Comment (optional)
        <input value={comment} onInput={(event) => setComment(event.currentTarget.value)} maxLength={300} />
      </label>
      <Problem text={problem} />
      <div class="actions">
        <button type="submit" class="primary" disabled={!isReady}>
          Save
        </button>
        <button type="button" disabled={!isReady} onClick={addToDraft}>
          Add to draft
        </button>
        <button type="button" onClick={() => onDone(undefined)}>
          Cancel
        </button>
      </div>
    </form>
  );
}

function ConflictView(props: {
  readonly base: Stored | undefined;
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
      <div class="scroll">
        <table>
          <thead>
            <tr>
              <th scope="col">Path</th>
              <th scope="col">Original</th>
              <th scope="col">Current</th>
              <th scope="col">Yours</th>
            </tr>
          </thead>
          <tbody>
            {changes.map(({ path, isConflict, ...versions }) => (
              <tr class={isConflict ? "both" : ""} key={path}>
                <th scope="row">{path === "" ? "whole value" : path}</th>
                <td>{shown(versions.base)}</td>
                <td>{shown(versions.theirs)}</td>
                <td>{shown(versions.yours)}</td>
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      <div class="actions">
        {canMerge && (
          <button type="button" class="primary" onClick={() => onTake(jsonAsWritten.stringify(merged(versions)))}>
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

function shown(value: unknown): string {
  return value === undefined ? "not set" : jsonAsWritten.stringify(value);
}
