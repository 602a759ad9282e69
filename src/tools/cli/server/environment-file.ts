/** Reads the file that a systemd unit names in `EnvironmentFile=`. */

import { readFileSync, statSync } from "node:fs";
import { utf8Of } from "../../../node/formats/text.ts";

/**
 * This process's environment, overridden by a systemd environment file, because the service never
 * saw the variables of this shell. Undefined for any other file, also an unreadable one, which the
 * loader of settings files reports.
 */
export function environmentFrom(path: unknown): NodeJS.ProcessEnv | undefined {
  let text: string;
  try {
    // A pipe can be read only once.
    if (typeof path !== "string" || !statSync(path).isFile()) return undefined;
    // systemd reads only UTF-8.
    text = utf8Of(readFileSync(path)) ?? "";
  } catch {
    return undefined;
  }
  if (!isEnvironmentFile(text)) return undefined;
  return { ...process.env, KEYHOLD_CONFIG: undefined, ...parseEnvironmentFile(text) };
}

/** Setting names in YAML, JSON and TOML files are never in upper case. */
export function isEnvironmentFile(text: string): boolean {
  return /^\s*(?:export\s+)?KEYHOLD_\w+\s*=/m.test(text);
}

const quoted = /'([^']*)'?|"((?:\\.|[^"\\])*)"?/s;
/** A comment, or a name and its value: any quoted parts, then plain text to the end of the line. */
const statement = new RegExp(
  String.raw`[#;][^\r\n]*|(?<name>[^\s=][^\r\n=]*)(?:=[ \t]*` +
    String.raw`(?<parts>(?:(?:${quoted.source})[ \t]*)*)(?<plain>(?:\\.|[^\\\r\n])*))?`,
  "gs",
);

/**
 * Follows systemd.exec(5), so that the values are those that the service got. A .env parser would
 * differ: here `;` starts a comment too, `#` inside a line does not, and a backslash escapes.
 * Unlike systemd, it accepts `export` before a name, for a file that a start script sources.
 */
export function parseEnvironmentFile(text: string): Record<string, string> {
  const variables = new Map<string, string>();
  for (const { groups = {} } of text.matchAll(statement)) {
    const { name = "", parts = "", plain } = groups;
    const variable = /^(?:export[ \t]+)?([A-Za-z_]\w*)[ \t]*$/.exec(name)?.[1];
    if (plain === undefined || variable === undefined) continue;

    const values = [...parts.matchAll(new RegExp(quoted, "gs"))].map(
      ([, single, double = ""]) => single ?? double.replace(/\\(?:\n|(["\\`$]))/g, "$1"),
    );
    const rest = plain.replace(/\\(?:[\r\n]|(.))|[ \t]+$/gs, "$1");
    variables.set(variable, values.join("") + rest);
  }
  return Object.fromEntries(variables);
}
