import { type Fields, FormatError, type Warn } from "./reading.ts";

type Section = Map<string, string | Section>;

/**
 * Parses INI into a map with one nested map for each section. All values are strings. INI has no
 * standard, so this function warns where dialects disagree. Throws FormatError.
 */
export function parseIni(text: string, warn: Warn): Fields {
  const root: Section = new Map();
  let section = root;
  let last: { readonly name: string; readonly indent: number } | undefined;
  let blankLines = 0;
  for (const [index, whole] of text.split("\n").entries()) {
    const line = whole.trim();
    if (line === "") blankLines += 1;
    if (/^(?:[;#]|$)/.test(line)) continue;
    const where = `line ${index + 1}`;
    const indent = whole.length - whole.trimStart().length;
    const title = /^\[([^\]]+)\]\s*(?:[;#].*)?$/.exec(line)?.[1]?.trim();
    const bareName = /^(\w[\w.-]*)(?:\s+[;#].*)?$/.exec(line)?.[1];
    if (last !== undefined && indent > last.indent) {
      if (title !== undefined || /[=:]/.test(line)) {
        warn(`has an indented ${where}, which was read as part of the value of ${last.name}`);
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
      warn(`has ${bareName} without a value in ${where}, which was read as "true"`);
      section.set(bareName, "true");
      last = undefined;
    } else if (/^!include(?:dir)?\s/.test(line)) {
      warn(`includes other files in ${where}, which were not read`);
      last = undefined;
    } else {
      const at = line.search(/[=:]/);
      if (at < 1 || line.startsWith("["))
        throw new FormatError(`has an invalid ${where}: expected [section] or name=value`);
      const name = line.slice(0, at).trim();
      if (section.has(name)) throw new FormatError(`repeats ${name} in ${where}`);
      const warnOfComment = () =>
        warn(
          `has a comment after the value of ${name} in ${where}. Put the value in quotes to keep it`,
        );
      section.set(name, iniValueOf(line.slice(at + 1), warnOfComment));
      last = { name, indent };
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

function iniValueOf(text: string, warnOfComment: () => void): string {
  const quoted = /^\s*(?:"([^"]*)"|'([^']*)')\s*(?:[;#].*)?$/.exec(text);
  if (quoted !== null) return quoted[1] ?? quoted[2] ?? "";
  // A value can start with #, as a color does.
  const comment = /\s;|\s#\s|#(?<=\S\s+#)/.exec(text);
  if (comment !== null) warnOfComment();
  return text.slice(0, comment?.index).trim();
}
