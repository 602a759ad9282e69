import type { ComponentChildren } from "preact";
import { useMemo, useState } from "preact/hooks";
import { isJson } from "../../../../openapi/client/config/value.ts";
import { Masked } from "../design/sensitive.tsx";
import { Text } from "../design/text.tsx";
import { count, counted } from "../words.ts";
import { type Content, textOf } from "./content.ts";
import { type Fold, folded, isShort, type Piece, piecesOf, type Row, rowsOf } from "./line-diff.ts";

/** An undefined side means that the key is not set. */
type Sides = {
  readonly before: Content | undefined;
  readonly after: (Content & { readonly key?: string }) | undefined;
  readonly labels: readonly [string, string];
  /** For each side, why its value is unknown, such as `was purged`. */
  readonly absences?: readonly [string | undefined, string | undefined];
};

const pageRows = 500;

/** Two values of the key `name` side by side. Names their content types if those differ. */
export function ContentDiff({ name, ...sides }: Sides & { readonly name: string }) {
  return (
    <Masked name={name} source={sides.after?.key}>
      <Diff {...sides} />
    </Masked>
  );
}

/** One change in a list. A short one stands in the line of its key. `children` follow the diff. */
export function KeyDiff(
  props: Sides & {
    readonly name: string;
    /** Replaces the key's name as the heading. */
    readonly title?: ComponentChildren;
    readonly children?: ComponentChildren;
  },
) {
  const { name, title, children, ...sides } = props;
  return (
    <div class="change">
      <h3>{title ?? <Text text={name} />}</h3>
      <Masked name={name} source={sides.after?.key}>
        <Diff {...sides} mayBeShort />
      </Masked>
      {children}
    </div>
  );
}

/** The caller masks it. */
export function Diff({
  before,
  after,
  labels,
  absences,
  mayBeShort,
}: Sides & { readonly mayBeShort?: boolean }) {
  const [old, next] = textsOf(before, after);
  const parts = useMemo(() => folded(rowsOf(old, next)), [old, next]);
  const isRetyped = before && after && before.contentType !== after.contentType;
  const unset = (side: number) => (absences?.[side] ? `value ${absences[side]}` : "not set");
  if (mayBeShort && !isRetyped && isShort(old, next)) {
    const pieces = old && next ? piecesOf(old, next) : undefined;
    const side = (text: string | undefined, index: 0 | 1, Tag: "del" | "ins") => (
      <>
        <span class="hidden">{labels[index]}: </span>
        {text === undefined ? (
          <em>{unset(index)}</em>
        ) : (
          <Tag title={labels[index]}>
            <Pieces pieces={pieces?.[index] ?? [{ text, isChanged: false }]} />
          </Tag>
        )}
      </>
    );
    return (
      <span class="short-diff">
        {side(old, 0, "del")} → {side(next, 1, "ins")}
      </span>
    );
  }
  return (
    <div class="diff">
      <div class="diff-row diff-head">
        {[before, after].map((content, side) => (
          <div key={side}>
            {labels[side]}
            {isRetyped && <mark>{content?.contentType}</mark>}
            {content === undefined && <em>{unset(side)}</em>}
          </div>
        ))}
      </div>
      {old === next && <p class="soft">The text is the same.</p>}
      <Rows parts={parts} />
    </div>
  );
}

/** Strings of several lines are compared without their JSON escapes, which would make one line. */
function textsOf(...sides: readonly (Content | undefined)[]): readonly (string | undefined)[] {
  const existing = sides.filter((side) => side !== undefined);
  const areLines =
    existing.every(({ value, contentType }) => isJson(contentType) && typeof value === "string") &&
    existing.some(({ value }) => String(value).includes("\n"));
  return sides.map((side) => side && (areLines ? String(side.value) : textOf(side)));
}

function Rows({ parts }: { readonly parts: readonly (Row | Fold)[] }) {
  const [shown, setShown] = useState(pageRows);
  const changed = parts.slice(shown).filter((part) => "isChanged" in part && part.isChanged).length;
  // A view that polls renders again every second.
  const rows = useMemo(
    () =>
      parts
        .slice(0, shown)
        .map((part, index) =>
          "rows" in part ? <Folded {...part} key={index} /> : <Pair {...part} key={index} />,
        ),
    [parts, shown],
  );
  return (
    <>
      {rows}
      {parts.length > shown && (
        <button
          type="button"
          class={changed > 0 ? "fold warn" : "fold"}
          onClick={() => setShown(shown + 4 * pageRows)}
        >
          Show more{changed > 0 && ` (${count(changed)} more changed)`}
        </button>
      )}
    </>
  );
}

function Folded({ rows }: Fold) {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <button type="button" class="fold" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
        {isOpen ? "Hide" : "Show"} {counted(rows.length, "unchanged line")}
      </button>
      {isOpen && <Rows parts={rows} />}
    </>
  );
}

function Pair({ isChanged, before, after }: Row) {
  const pieces = isChanged && before && after ? piecesOf(before.text, after.text) : undefined;
  return (
    <div class={isChanged ? "diff-row" : "diff-row same"}>
      {[before, after].map((line, side) => {
        const Tag = !isChanged || line === undefined ? "div" : side === 0 ? "del" : "ins";
        return (
          <Tag data-line={line?.number} key={side}>
            {line && <Pieces pieces={pieces?.[side] ?? [{ text: line.text, isChanged: false }]} />}
          </Tag>
        );
      })}
    </div>
  );
}

function Pieces({ pieces }: { readonly pieces: readonly Piece[] }) {
  return (
    <code>
      {pieces.map(({ text, isChanged }, index) =>
        isChanged ? (
          <mark key={index}>
            <Text text={text} />
          </mark>
        ) : (
          <Text text={text} key={index} />
        ),
      )}
    </code>
  );
}

const [leadLength, excerptLength] = [24, 120];

/** One side of a diff in one line, for a table. It starts just before the first difference. */
export function Excerpt(props: Omit<Sides, "labels"> & { readonly side: 0 | 1 }) {
  const { before, after, side } = props;
  const pieces = useMemo(() => {
    const [old = "", next = ""] = textsOf(before, after);
    let same = 0;
    while (same < old.length && old[same] === next[same]) same++;
    const start = old === next ? 0 : Math.max(0, same - leadLength);
    const excerpt = (text: string) =>
      (start > 0 ? "…" : "") +
      text.slice(start, start + excerptLength).replace(/\n */g, " ") +
      (text.length > start + excerptLength ? "…" : "");
    return piecesOf(excerpt(old), excerpt(next))[side];
  }, [before, after]);
  const Tag = side === 0 ? "del" : "ins";
  return (
    <Tag>
      <Pieces pieces={pieces} />
    </Tag>
  );
}
