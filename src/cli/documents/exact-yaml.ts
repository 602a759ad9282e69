/**
 * This file reads and writes YAML with every digit of its numbers. It is loaded only when YAML is asked for, because the package for it takes
 * longer than a simple verb.
 */
import * as yaml from "yaml";
import { ExactNumber, exactJson } from "../../base/exact-json.ts";

/** To be used in place of `yaml`, for values of others. `parse` throws for what is no YAML. */
export const exactYaml = {
  parse: (text: string): unknown => yaml.parse(text, { customTags }),
  stringify: (value: unknown): string => yaml.stringify(value, { customTags }),
  /** The same data in YAML. */
  fromJson: (json: string): string => exactYaml.stringify(exactJson.parse(json)),
};

/** Decimal numbers, and whole ones to the bases of 8 and 16. */
const number: yaml.ScalarTag = {
  tag: "tag:yaml.org,2002:float",
  default: true,
  test: /^(?:[-+]?(?:\d+\.?\d*|\.\d+)(?:[eE][-+]?\d+)?|0o[0-7]+|0x[\da-fA-F]+)$/,
  identify: (value) => value instanceof ExactNumber,
  resolve: (text) => exactJson.parse(/^0[ox]/.test(text) ? String(BigInt(text)) : jsonNumberOf(text)),
  stringify: ({ value }) => String(value),
};

/** JSON would have null in their place. */
const noNumber: yaml.ScalarTag = {
  tag: "tag:yaml.org,2002:float",
  default: true,
  test: /^(?:[-+]?\.(?:inf|Inf|INF)|\.(?:nan|NaN|NAN))$/,
  resolve: (text, refuse) => refuse(`${text} cannot be represented in JSON`),
};

function customTags(tags: yaml.Tags): yaml.Tags {
  return [number, noNumber, ...tags];
}

/** `+007.` is 7 in YAML, and nothing in JSON. */
function jsonNumberOf(text: string): string {
  const [, sign = "", whole = "", fraction = "", power = ""] = /^\+?(-?)0*(\d*)\.?(\d*)(.*)$/.exec(text) ?? [];
  return `${sign}${whole || "0"}${fraction === "" ? "" : `.${fraction}`}${power}`;
}
