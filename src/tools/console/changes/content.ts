import { encodeBase64 } from "../../../../openapi/client/base/base64.ts";
import { isJson, isSameValue } from "../../../../openapi/client/config/value.ts";
import type { ConfigItem } from "../../../../openapi/client/index.ts";
import { jsonAsWritten } from "../../../core/base/exact-json.ts";
import { textInBytes } from "../../../node/formats/text.ts";
import { pretty } from "../json-text.ts";

export type Content = Pick<ConfigItem, "value" | "contentType">;

/** The value as text. The API returns bytes for types such as `application/yaml`. */
export function textOf({ value, contentType }: Content): string {
  // The editor has no value while its text does not parse.
  if (value === undefined) return "";
  if (value instanceof Uint8Array) return textInBytes(value) ?? `base64: ${encodeBase64(value)}`;
  return isJson(contentType) ? pretty(jsonAsWritten.stringify(value)) : String(value);
}

/** Compares values as the console shows them, so the order of their properties counts. */
export function isSameAsShown(a: unknown, b: unknown): boolean {
  return isSameValue(a, b, jsonAsWritten);
}

export function isSame(a: Content, b: Content): boolean {
  return a.contentType === b.contentType && isSameAsShown(a.value, b.value);
}
