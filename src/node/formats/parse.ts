import { err, ok, type Result } from "../../core/base/result.ts";
import { parseDotenv } from "./dotenv.ts";
import { parseIni } from "./ini.ts";
import { parseJson } from "./json.ts";
import { parseProperties } from "./properties.ts";
import { exportHeading, FormatError, flagNames, type OptionNames, type Warn } from "./reading.ts";
import { decodeText } from "./text.ts";
import { parseToml } from "./toml.ts";
import { parseYaml } from "./yaml.ts";

/** The file syntaxes that Keyhold reads. */
export const syntaxes = ["yaml", "json", "env", "toml", "ini", "properties"] as const;
export type Syntax = (typeof syntaxes)[number];

export type ParseOptions = {
  /** The file's name or path, which implies the syntax unless `syntax` is given. */
  readonly name: string;
  readonly syntax?: Syntax | undefined;
  /** Receives warnings. Like errors, they continue a sentence that starts with the file's name. */
  readonly warn: Warn;
  /** Default: the flags of the CLI. */
  readonly optionNames?: OptionNames | undefined;
};

const parsers: Readonly<Record<Syntax, (text: string, warn: Warn) => readonly unknown[]>> = {
  yaml: parseYaml,
  json: (text, warn) => [parseJson(text, warn)],
  env: (text) => [parseDotenv(text)],
  toml: (text) => [parseToml(text)],
  ini: (text, warn) => [parseIni(text, warn)],
  properties: (text) => [parseProperties(text)],
};

/** The non-empty documents of a file, as JSON values. Only YAML can have more than one. */
export type Parsed = { readonly syntax: Syntax; readonly documents: readonly unknown[] };

export function parseFile(
  content: Uint8Array | string,
  options: ParseOptions,
): Result<Parsed, string> {
  const decoded = typeof content === "string" ? ok(content) : decodeText(content);
  if (!decoded.ok) return decoded;
  const text = decoded.value.replace(/^\uFEFF/, "").replace(/\r+\n|\r/g, "\n");
  const parsed = attempt(() => {
    const conflict = /^<{7} .*\n/m.exec(text);
    if (conflict !== null && /^>{7} /m.test(text))
      throw new FormatError("has merge conflict markers. Resolve the conflict first");
    const syntax = options.syntax ?? syntaxOf(options, text);
    const documents = parsers[syntax](text, options.warn).filter((document) => document !== null);
    return { syntax, documents };
  });
  if (parsed.ok) return parsed;
  if (/^\s*```/.test(text))
    return err("starts with a Markdown code fence. Remove the lines with ```");
  // These come from text that was copied from a chat or a web page, and are easy to overlook.
  return /^ *\u00a0|^[^\s:="]+ ?[:=]\u00a0/m.test(text)
    ? err(`${parsed.error}. It has no-break spaces (U+00A0); replace them with plain spaces`)
    : parsed;
}

/** Runs `read`, and returns the message of a FormatError as the error. */
export function attempt<Value>(read: () => Value): Result<Value, string> {
  try {
    return ok(read());
  } catch (error) {
    if (error instanceof FormatError) return err(error.message);
    throw error;
  }
}

/** The file's name in lower case, without a suffix that marks a copy. */
function nameOf(path: string): string {
  return (path.split(/[/\\]/).at(-1) ?? "")
    .toLowerCase()
    .replace(/\.(?:example|sample|dist|template|bak|txt)$/, "");
}

const syntaxOfExtension = new Map<string, Syntax>([
  ["yaml", "yaml"],
  ["yml", "yaml"],
  ["json", "json"],
  ["jsonc", "json"],
  ["toml", "toml"],
  ["ini", "ini"],
  ["properties", "properties"],
]);

function syntaxOf({ name: path, optionNames = flagNames }: ParseOptions, text: string): Syntax {
  // An export can be saved under any name.
  if (exportHeading.test(text)) return "yaml";
  const name = nameOf(path);
  const named = syntaxOfExtension.get(/\.([^.]+)$/.exec(name)?.[1] ?? "");
  if (named !== undefined) return named;
  if (/^\.env|\.env(?:\.|$)/.test(name)) return "env";

  // YAML would take the lines of another format for one long string.
  const firstLine = /^[ \t]*([^\s#;].*)/m.exec(text)?.[1] ?? "";
  const isIni = /^\[[A-Za-z_][^,\]]*\]|^!include(?:dir)?\s/.test(firstLine);
  if (isIni && /\.(?:cfg|cnf|conf)$/.test(name)) return "ini";
  if (isIni || /^(?:export +)?[\w.-]+ *=/.test(firstLine)) {
    throw new FormatError(
      `has no file extension that tells its format. Set ${optionNames.format} to one of: ${syntaxes.join(", ")}`,
    );
  }
  return jsonOrYaml(text);
}

/** YAML can read JSON, but it would take a typo such as `tru` for a string. */
export function jsonOrYaml(text: string): Syntax {
  return /^\s*(?:\/[/*]|[[{][\s[{]*(?:"|\/[/*]))/.test(text) ? "json" : "yaml";
}
