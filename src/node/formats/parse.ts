import { err, ok, type Result } from "../../core/base/result.ts";
import { parseDotenv } from "./dotenv.ts";
import { parseIni } from "./ini.ts";
import { parseJson } from "./json.ts";
import { decodeProperties, parseProperties } from "./properties.ts";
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
  const isProperties = (options.syntax ?? extensionOf(options.name)) === "properties";
  const decode = isProperties ? decodeProperties : decodeText;
  const decoded = typeof content === "string" ? ok(content) : decode(content);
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

function extensionOf(path: string): string {
  return /\.([^.]+)$/.exec(nameOf(path))?.[1] ?? "";
}

function syntaxOf({ name: path, optionNames = flagNames }: ParseOptions, text: string): Syntax {
  const [name, extension] = [nameOf(path), extensionOf(path)];
  // An export can be saved under any name.
  if (exportHeading.test(text)) return "yaml";
  if (extension === "toml" || extension === "ini" || extension === "properties") return extension;
  const isJsonName = /^json[c5]?$/.test(extension);
  const isYamlName = /^ya?ml$/.test(extension);
  if (!isJsonName && !isYamlName && /^\.env|\.env(?:\.|$)/.test(name)) return "env";
  const firstLine = /^[ \t]*([^\s#;].*)/m.exec(text)?.[1] ?? "";
  const isSection = /^\[[A-Za-z_][^,\]]*\]/.test(firstLine);
  const isInclude = /^!include(?:dir)?\s/.test(firstLine);
  if ((isSection || isInclude) && /^(?:cfg|cnf|conf)$/.test(extension)) return "ini";
  if (!isJsonName && !isYamlName && (isSection || /^(?:export +)?[\w.-]+ *=/.test(firstLine))) {
    throw new FormatError(
      `has no file extension that tells its format. Set ${optionNames.format} to one of: ${syntaxes.join(", ")}`,
    );
  }
  if (!/^\s*(?:[[{]|\/[/*])/.test(text)) return "yaml";
  // YAML accepts {a: 1}, but it would take a JSON comment for part of a name, and a typo such as
  // `tru` for a string.
  if (
    attempt(() => parseJson(text)).ok ||
    /(?:^|[\s,{[])\/[/*]/.test(text.replace(/"(?:\\.|[^"\\\n])*"/g, '""'))
  )
    return "json";
  return !isYamlName && /^[\s[{]*"/.test(text) ? "json" : "yaml";
}
