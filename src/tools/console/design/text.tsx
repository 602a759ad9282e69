import { invisible } from "../../../core/base/invisible.ts";

const parts = new RegExp(`(${invisible.source})`, "u");
/** Beyond this many, the labels of a text are plain text, which needs no element for each. */
const labelsMax = 2_000;

/**
 * Users' text, with a label on each character that cannot be seen or that reorders its neighbors.
 * The character stays inside its label, where it affects nothing else, so copied text is exact.
 */
export function Text({ text }: { readonly text: string }) {
  const pieces = text.split(parts);
  const rest = pieces.splice(2 * labelsMax + 1).join("");
  return (
    <>
      {pieces.map((piece, index) =>
        index % 2 === 0 ? (
          piece
        ) : (
          <span class="invisible" data-name={nameOf(piece)} key={index}>
            {piece}
          </span>
        ),
      )}
      {rest.replace(new RegExp(invisible, "gu"), (char) => `‹${nameOf(char)}›`)}
    </>
  );
}

function nameOf(char: string): string {
  if (char === "\r") return "CR";
  return `U+${char.codePointAt(0)?.toString(16).toUpperCase().padStart(4, "0")}`;
}
