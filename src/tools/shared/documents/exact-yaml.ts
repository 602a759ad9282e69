/**
 * Writes YAML with each number as it was written. It is loaded only on demand, because the package
 * is slow to load.
 */
import { Document, type ScalarTag, visit } from "yaml";
import { DeepJson, ExactNumber, jsonAsWritten } from "../../../core/base/exact-json.ts";
import { misplacedNoBreakSpace } from "../../../node/formats/reading.ts";

/** Replaces `yaml.stringify` for stored values. */
export const exactYaml = {
  stringify,
  /** Converts JSON text to YAML. */
  fromJson: (json: string): string => stringify(jsonAsWritten.parse(json)),
};

/** A scalar in YAML's syntax, which is written as it is. */
class Spelled {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

const verbatim: ScalarTag = {
  tag: "tag:yaml.org,2002:float",
  default: true,
  identify: (value) => value instanceof ExactNumber || value instanceof Spelled,
  resolve: (text) => new ExactNumber(text),
  stringify: ({ value }) => (value as ExactNumber | Spelled).text,
};

/** YAML 1.1 takes these characters for line breaks, or forbids them. */
const needsEscape = /[\x7f-\x9f\u2028\u2029\ufeff\ufffe\uffff]/g;
/** The strings that the library leaves without quotes, although a reader would misread them. */
const needQuotes = [
  /^(?:<<|=)$/, // The merge key and the default key
  /^\d{4}-\d\d?-\d\d?(?:[Tt]| +)\d\d?:[-+\d:. Z]*$/, // A timestamp
  /^[^\n\t]*\t[^\n]*$/, // A plain scalar with a tab
  /^\n*[ \t]/, // A block whose first line is indented
  misplacedNoBreakSpace,
];

/** Returns a spelling that YAML 1.1 and 1.2 read alike, if the library's would not be. */
function spellingOf(value: unknown): string | undefined {
  if (value instanceof DeepJson) return escaped(value.text);
  if (typeof value === "number" || value instanceof ExactNumber) {
    // An exponent needs a dot and a sign there. Adding them would change the number on `apply`.
    const text = String(value);
    return /e/i.test(text) && !/\.\d+e[-+]/i.test(text) ? `!!float ${text}` : undefined;
  }
  if (typeof value !== "string") return undefined;
  if (value.search(needsEscape) < 0 && !needQuotes.some((form) => form.test(value)))
    return undefined;
  return escaped(JSON.stringify(value));
}

function escaped(json: string): string {
  return json.replace(
    needsEscape,
    (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}

function stringify(value: unknown): string {
  // `compat` quotes the strings that YAML 1.1 readers would take for another type, such as no,
  // 12:30 and 2024-01-02.
  const document = new Document(value, {
    compat: "yaml-1.1",
    customTags: (tags) => [verbatim, ...tags],
  });
  visit(document, {
    Scalar(_, scalar) {
      const text = spellingOf(scalar.value);
      if (text !== undefined) scalar.value = new Spelled(text);
    },
  });
  return document.toString();
}
