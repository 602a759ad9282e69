import { useEffect, useRef } from "preact/hooks";
import { jsonAsWritten } from "../../../core/base/exact-json.ts";
import { type FieldChange, isEqual, merged, threeWay } from "../../shared/changes/three-way.ts";
import { MergeTable } from "../changes/merge-table.tsx";
import { isMasked, Masked } from "../design/sensitive.tsx";
import { Text } from "../design/text.tsx";
import { isJson } from "../json-text.ts";
import type { Stored } from "../keys/stored.ts";

/** The version that an edit started from. */
export type Base = Pick<Stored, "text" | "contentType" | "revision">;

/** The user's choice. Without `text`, their own text stays. */
export type Resolution = {
  readonly text?: string;
  /** What saving now overwrites, such as `revision 41`. */
  readonly overwrites?: string | undefined;
};

/** Shows the user's change and the one that was written after it began, beside their common base. */
export function ConflictView(props: {
  readonly name: string;
  readonly base: Base | undefined;
  /** Undefined if the key was deleted. */
  readonly theirs: Stored | undefined;
  readonly yours: string;
  readonly onResolve: (resolution: Resolution) => void;
}) {
  const { name, base, theirs, yours, onResolve } = props;
  const section = useRef<HTMLElement>(null);
  useEffect(() => section.current?.focus(), []);
  const versions = { base: parsed(base?.text), theirs: parsed(theirs?.text), yours: parsed(yours) };
  const changes = threeWay(versions);
  const conflicts = changes.filter(({ isConflict }) => isConflict);
  const lostByKeeping = changes.filter(
    (field) => !isEqual(field.theirs, field.base) && !isEqual(field.theirs, field.yours),
  );
  const nowText = theirs?.text;
  const canMerge =
    [base?.text, nowText, yours].every((text) => text !== undefined && isJson(text)) &&
    (conflicts.length === 0 || conflicts.length < lostByKeeping.length);
  const pathsOf = (fields: readonly FieldChange[]) =>
    isMasked(name) ? "" : fields.map(({ path }) => path).join(", ");
  const overwriting = (fields: readonly FieldChange[]) => {
    if (fields.length === 0) return undefined;
    if (theirs === undefined) return "the deletion of the key";
    const paths = pathsOf(fields);
    return `the change ${paths && `to ${paths} `}in revision ${theirs.revision}`;
  };
  const merge = () =>
    onResolve({
      text: jsonAsWritten.stringify(merged(versions)),
      overwrites: overwriting(conflicts),
    });
  return (
    <section class="conflict" role="alert" data-testid="conflict" tabIndex={-1} ref={section}>
      <h2>{base === undefined ? "The key already exists" : "Edit conflict"}</h2>
      <p>
        {theirs === undefined
          ? "The key was deleted while you were editing."
          : base === undefined
            ? `It was written at revision ${theirs.revision}.`
            : `The key changed at revision ${theirs.revision} while you were editing.`}{" "}
        Your change was not saved.
      </p>
      <Masked name={name}>
        <MergeTable changes={changes} />
      </Masked>
      {base !== undefined && theirs !== undefined && conflicts.length > 0 && (
        <p>
          <Text text={`You both changed ${pathsOf(conflicts) || "the same value"}.`} /> Only one
          version of it can stay{canMerge && ", and a merge keeps yours"}. To combine them, edit
          yours before you save.
        </p>
      )}
      <div class="actions">
        {canMerge && (
          <button type="button" class="primary" onClick={merge}>
            Merge my changes
          </button>
        )}
        <button type="button" onClick={() => onResolve({ overwrites: overwriting(lostByKeeping) })}>
          Keep my value
        </button>
        {nowText !== undefined && (
          <button type="button" onClick={() => onResolve({ text: nowText })}>
            Discard my changes
          </button>
        )}
      </div>
    </section>
  );
}

/** The value of JSON text. Any other text is its own value. */
export function parsed(text: string | undefined): unknown {
  return text !== undefined && isJson(text) ? jsonAsWritten.parse(text) : text;
}
