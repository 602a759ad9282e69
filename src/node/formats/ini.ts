import { type Fields, FormatError, type Warn } from "./reading.ts";

type Section = Map<string, string | Section>;

/**
 * Parses INI into a map with one nested map for each section. All values are strings. INI has no
 * standard, so this function throws FormatError where dialects disagree and text could be lost.
 */
export function parseIni(text: string, warn: Warn): Fields {
  const root: Section = new Map();
  let section = root;
  let last:
    | { readonly name: string; readonly indent: number; readonly isList: boolean }
    | undefined;
  let blankLines = 0;
  const lines = text.split("\n");
  const markers = commentMarkersOf(lines);
  for (const [index, whole] of lines.entries()) {
    const line = whole.trim();
    if (line === "") blankLines += 1;
    if (/^(?:[;#]|$)/.test(line)) continue;
    const where = `line ${index + 1}`;
    const indent = whole.length - whole.trimStart().length;
    const title = /^\[([^\]]+)\]\s*(?:[;#].*)?$/.exec(line)?.[1]?.trim();
    const bareName = /^(\w[\w.-]*)(?:\s+[;#].*)?$/.exec(line)?.[1];
    if (last !== undefined && indent > last.indent) {
      // Python continues the value here, whereas Git, PHP and MySQL start an option or a section.
      const isAmbiguous = !last.isList && (title !== undefined || /^[\w.-]+\s*=(?!=)/.test(line));
      if (isAmbiguous && !endsInOpenList(String(section.get(last.name)))) {
        throw new FormatError(
          `has an indented ${where}, which may continue the value of ${last.name}. Remove the indentation, or start that value on a line of its own`,
        );
      }
      section.set(last.name, `${section.get(last.name)}${"\n".repeat(blankLines + 1)}${line}`);
    } else if (title !== undefined) {
      if (title === "DEFAULT")
        warn(`has [DEFAULT] in ${where}, whose values were not copied into the other sections`);
      const known = root.get(title) ?? new Map();
      if (typeof known === "string")
        throw new FormatError(`uses ${title} for both a value and a section in ${where}`);
      root.set(title, known);
      [section, last] = [known, undefined];
    } else if (bareName !== undefined) {
      if ((section.get(bareName) ?? "true") !== "true")
        throw new FormatError(`repeats ${bareName} in ${where}`);
      section.set(bareName, "true");
      last = undefined;
    } else if (/^!include(?:dir)?\s/.test(line)) {
      throw new FormatError(
        `includes other files in ${where}. Remove the line, and import each of those files too`,
      );
    } else {
      const at = line.search(/[=:]/);
      if (at < 1 || line.startsWith("["))
        throw new FormatError(`has an invalid ${where}: expected [section] or name=value`);
      const name = line.slice(0, at).trim();
      if (section.has(name)) throw new FormatError(`repeats ${name} in ${where}`);
      const value = iniValueOf(line.slice(at + 1), markers);
      if (value === undefined) {
        throw new FormatError(
          `has a ; or # in the value of ${name} in ${where}. Put the value in quotes, or the comment on a line of its own`,
        );
      }
      section.set(name, value);
      last = { name, indent, isList: value === "" };
    }
    if (last !== undefined && /%\([\w.-]+\)s|\$\{[\w.:-]+\}/.test(line)) {
      warn(`has a reference in the value of ${last.name} in ${where}, which was not expanded`);
    }
    blankLines = 0;
  }
  return Object.fromEntries(
    [...root].map(([name, value]) => [
      name,
      typeof value === "string" ? value : Object.fromEntries(value),
    ]),
  );
}

/** Whether a value stops after a comma inside brackets, so that the next line must continue it. */
function endsInOpenList(value: string): boolean {
  return value.endsWith(",") && value.lastIndexOf("[") > value.lastIndexOf("]");
}

const quotedValue = /^\s*(?:"([^"]*)"|'([^']*)')\s*(?:[;#].*)?$/;

/** Splits an unquoted value at the first `;` or `#` that could start a comment. */
function splitAtMarker(text: string) {
  // A value can start with #, as a color does.
  const found = /(?<=\s);|(?<=\s)#\s|#(?<=\S\s+#)/.exec(text);
  if (found === null) return undefined;
  const before = text.slice(0, found.index);
  return {
    value: before.trim(),
    marker: text.charAt(found.index),
    hasSpaceAfter: /\s/.test(text.charAt(found.index + 1)),
    isAligned: /^(?:\s\s|.?\t)$/.test(before.slice(-2)),
  };
}

/**
 * The characters that start a comment after a value in this file. Only a comment is set off by two
 * spaces or a tab, so one such line shows what the file's own reader does with the others.
 */
function commentMarkersOf(lines: readonly string[]): ReadonlySet<string> {
  return new Set(
    lines.flatMap((line) => {
      const text = /^[^\s;#[=:][^=:]*[=:](.*)/.exec(line.trimEnd())?.[1];
      const split = text === undefined || quotedValue.test(text) ? undefined : splitAtMarker(text);
      return split?.isAligned && split.hasSpaceAfter ? [split.marker] : [];
    }),
  );
}

/**
 * Returns undefined if a `;` or `#` may be part of the value, as it is for Python, or start a
 * comment, as it does for most other readers.
 */
function iniValueOf(text: string, commentMarkers: ReadonlySet<string>): string | undefined {
  const quoted = quotedValue.exec(text);
  if (quoted !== null) return quoted[1] ?? quoted[2] ?? "";
  const split = splitAtMarker(text);
  if (split === undefined) return text.trim();
  const isComment = split.hasSpaceAfter && (split.isAligned || commentMarkers.has(split.marker));
  return isComment ? split.value : undefined;
}
