/**
 * The value editor. Saving is a compare-and-set. On a conflict it shows both changes beside their
 * common base, and writes nothing until the user chooses.
 */
import { useState } from "preact/hooks";
import { jsonAsWritten } from "../../src/base/exact-json.ts";
import { merged, threeWay } from "../../src/editing/three-way.ts";
import { client } from "./cluster.ts";
import { isJson, pretty } from "./json-text.ts";
import { Problem } from "./parts.tsx";
import { readStored, type Stored } from "./stored.ts";
import { failedWrite } from "./words.ts";

/** `theirs` was written after this edit started. It is undefined if the key was deleted. */
type Conflict = { readonly theirs: Stored | undefined };

/** An editor for `name`; `stored` undefined creates the key. */
export function Editor(props: {
  readonly name: string;
  readonly stored: Stored | undefined;
  readonly leaseId: string | null;
  readonly onDone: (isSaved: boolean) => void;
}) {
  const { name, stored, leaseId, onDone } = props;
  const [base, setBase] = useState(stored);
  const [text, setText] = useState(stored?.text === undefined ? "" : stored.isJson ? pretty(stored.text) : stored.text);
  const [comment, setComment] = useState("");
  const [conflict, setConflict] = useState<Conflict>();
  const [problem, setProblem] = useState<string>();
  const wantsJson = stored?.isJson ?? true;
  const isWrong = wantsJson && !isJson(text);

  const save = async () => {
    if (isWrong || name === "") return;
    const written = await client.config.put(name, new TextEncoder().encode(text), {
      contentType: stored?.contentType ?? "application/json",
      expect: base === undefined ? "absent" : { revision: base.revision },
      ...(comment === "" ? {} : { comment }),
      ...(leaseId === null ? {} : { leaseId }),
    });
    if (written.ok) return onDone(true);
    if (written.error.code !== "revision_mismatch") return setProblem(failedWrite(written.error));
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
        if (event.key === "Escape") onDone(false);
        if (event.key === "Enter" && (event.ctrlKey || event.metaKey)) void save();
      }}
    >
      {conflict !== undefined && (
        <ConflictView
          base={base}
          theirs={conflict.theirs}
          yours={text}
          onTake={(taken) => {
            setBase(conflict.theirs);
            if (taken !== undefined) setText(taken);
            setConflict(undefined);
          }}
        />
      )}
      <label class="field">
        Value{wantsJson ? " (JSON)" : ""}
        <textarea
          value={text}
          onInput={(event) => setText(event.currentTarget.value)}
          rows={Math.min(24, Math.max(6, text.split("\n").length + 1))}
          spellcheck={false}
          aria-invalid={isWrong}
        />
      </label>
      <label class="field">
        Comment (optional)
        <input value={comment} onInput={(event) => setComment(event.currentTarget.value)} maxLength={300} />
      </label>
      <Problem text={problem} />
      <div class="actions">
        <button type="submit" class="primary" disabled={isWrong || name === "" || conflict !== undefined}>
          Save
        </button>
        <button type="button" onClick={() => onDone(false)}>
          Cancel
        </button>
        {isWrong && text !== "" && <span class="soft">The value is not valid JSON.</span>}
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
          <button type="button" class="primary" onClick={() => onTake(pretty(jsonAsWritten.stringify(merged(versions))))}>
            Merge my changes
          </button>
        )}
        <button type="button" onClick={() => onTake(undefined)}>
          Keep my value
        </button>
        {nowText !== undefined && (
          <button type="button" onClick={() => onTake(theirs?.isJson === true ? pretty(nowText) : nowText)}>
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
