/**
 * Writes YAML with each number as it was written. It is loaded only on demand, because the package
 * is slow to load.
 */
import { Document, isScalar, type ScalarTag, visit } from "yaml";
import { ExactNumber, jsonAsWritten } from "../../base/exact-json.ts";

/** Replaces `yaml.stringify` for stored values. */
export const exactYaml = {
  stringify,
  /** Converts JSON text to YAML. */
  fromJson: (json: string): string => stringify(jsonAsWritten.parse(json)),
};

const exactNumber: ScalarTag = {
  tag: "tag:yaml.org,2002:float",
  default: true,
  identify: (value) => value instanceof ExactNumber,
  resolve: (text) => new ExactNumber(text),
  stringify: ({ value }) => String(value),
};

function stringify(value: unknown): string {
  // `compat` quotes the strings that YAML 1.1 readers would take for another type, such as no,
  // 12:30 and 2024-01-02.
  const document = new Document(value, {
    compat: "yaml-1.1",
    customTags: (tags) => [exactNumber, ...tags],
  });
  visit(document, {
    Pair(_, { key }) {
      // Without quotes, it would be read back as a merge.
      if (isScalar(key) && key.value === "<<") key.type = "QUOTE_DOUBLE";
    },
  });
  return document.toString();
}
