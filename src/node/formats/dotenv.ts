import { type Fields, FormatError } from "./reading.ts";

const quotes = ["'", '"', "`"];

/**
 * Parses a .env file by the rules of Node's `util.parseEnv`, which browsers lack and which silently
 * drops text that it does not understand. This function throws FormatError for such text.
 */
export function parseDotenv(text: string): Fields {
  const fields = new Map<string, string>();
  const lines = text.split("\n");
  for (let index = 0; index < lines.length; index++) {
    const line = (lines[index] ?? "").trimStart();
    if (line === "" || line.startsWith("#")) continue;
    const where = `line ${index + 1}`;
    const [start, name] = /^(?:export\s+)?([^\s=#"'`]+)\s*=\s*/.exec(line) ?? [];
    if (start === undefined || name === undefined)
      throw new FormatError(`has an invalid ${where}: expected NAME=value`);
    const rest = line.slice(start.length);
    const quote = rest.charAt(0);
    if (!quotes.includes(quote)) {
      // Node.js starts a comment at such a #. Shells, Docker Compose and python-dotenv keep it.
      if (/^[^#]*[^\s#]#/.test(line)) {
        throw new FormatError(
          `has a # in the value of ${name} in ${where}. Put the value in quotes, or a space before a comment`,
        );
      }
      fields.set(name, (rest.split("#", 1)[0] ?? "").trim());
      continue;
    }
    const parts = [rest.slice(1)];
    while (!parts.at(-1)?.includes(quote)) {
      const next = lines[++index];
      if (next === undefined)
        throw new FormatError(`has no closing ${quote} for the value of ${name} in ${where}`);
      parts.push(next);
    }
    const joined = parts.join("\n");
    const value = joined.slice(0, joined.indexOf(quote));
    if (!/^\s*(?:#|$)/.test(joined.slice(value.length + 1))) {
      throw new FormatError(
        `has text after the closing ${quote} of ${name} in line ${index + 1}. A quote cannot be escaped: enclose the value in another kind of quotes`,
      );
    }
    fields.set(name, quote === '"' ? value.replaceAll("\\n", "\n") : value);
  }
  return Object.fromEntries(fields);
}

/** Needs no quotes. zsh expands a `=` at the start of a value or after a colon. */
const plainValue = /^(?!=|.*:=)[\w./:@%+,=-]*$/;

/**
 * Returns the line that `parseDotenv` reads back as `value`, or undefined if the format cannot
 * express the value.
 */
export function dotenvLine(name: string, value: string): string | undefined {
  if (plainValue.test(value)) return `${name}=${value}\n`;
  const quote = quotes.find(
    (one) => !value.includes(one) && !(one === '"' && value.includes("\\n")),
  );
  return quote === undefined || value.includes("\r")
    ? undefined
    : `${name}=${quote}${value}${quote}\n`;
}

/**
 * Whether a POSIX shell reads the value of a `dotenvLine` as `parseDotenv` does. The format has no
 * escapes, so a value with an apostrophe needs quotes in which a shell expands variables and runs commands.
 */
export function isReadAlike(value: string): boolean {
  return !(value.includes("'") && /["$`\\]/.test(value));
}

export function isShellName(name: string): boolean {
  return /^[A-Za-z_]\w*$/.test(name);
}

/** Returns the command that sets a variable to exactly `value` in a POSIX shell. */
export function shellLine(name: string, value: string): string {
  return `export ${name}='${value.replaceAll("'", "'\\''")}'\n`;
}
