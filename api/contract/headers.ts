// Parses the values of HTTP headers: content types, and the entity tags of conditional requests.

import { isJson } from "../../openapi/client/config/value.ts";

/**
 * How a value of some content type is represented in JSON: as itself, as a string, or as base64.
 */
export type ValueKind = "json" | "text" | "bytes";

/** `contentType` without parameters, in lower case. */
export function mediaTypeOf(contentType: string): string {
  const end = contentType.indexOf(";");
  return (end === -1 ? contentType : contentType.slice(0, end)).trim().toLowerCase();
}

/**
 * Whether the body can be read as UTF-8. Supersets of ASCII pass, because some HTTP libraries label
 * all text ISO-8859-1; the bytes must still be valid UTF-8.
 */
export function isUtf8Charset(contentType: string): boolean {
  if (!contentType.includes(";")) return true;
  const parameters = contentType.split(";").slice(1);
  const charsets = parameters.filter((parameter) => /^\s*charset\s*=/i.test(parameter));
  return charsets.every((parameter) =>
    /^\s*charset\s*=\s*("?)(utf-?8|(us-)?ascii|iso-8859-\d+|latin-?1|windows-125\d)\1\s*$/i.test(
      parameter,
    ),
  );
}

export function valueKindOf(contentType: string): ValueKind {
  if (isJson(contentType)) return "json";
  return mediaTypeOf(contentType).startsWith("text/") ? "text" : "bytes";
}

/** One entity tag (RFC 9110 §8.8.3), without its quotes. */
type EntityTag = { readonly opaque: string; readonly isWeak: boolean };

/** The value of `If-Match` or `If-None-Match`. */
export type TagList = "*" | readonly EntityTag[];

/**
 * Parses `*` or a comma-separated list of entity tags. A single revision may omit its quotes.
 * Returns undefined if malformed.
 */
export function parseTagList(header: string): TagList | undefined {
  if (header === "*") return "*";
  if (/^[0-9]{1,16}$/.test(header)) return [{ opaque: header, isWeak: false }];
  // A tag may contain commas, so the list cannot be split first. Empty elements are allowed
  // (§5.6.1.2).
  const element = /[ \t,]*(W\/)?"([\x21\x23-\x7e\x80-\xff]*)"[ \t]*(?:,[ \t,]*|$)/y;
  const tags: EntityTag[] = [];
  do {
    const found = element.exec(header);
    if (found === null) return undefined;
    tags.push({ opaque: found[2] ?? "", isWeak: found[1] !== undefined });
  } while (element.lastIndex < header.length);
  return tags;
}

/** The distinct revisions that the tags name. Strong comparison ignores weak tags (§8.8.3.2). */
export function revisionsIn(
  tags: readonly EntityTag[],
  comparison: "strong" | "weak",
): readonly number[] {
  const usable = tags.filter(
    ({ opaque, isWeak }) => (comparison === "weak" || !isWeak) && /^[0-9]{1,16}$/.test(opaque),
  );
  return [...new Set(usable.map(({ opaque }) => Number(opaque)))].filter(Number.isSafeInteger);
}

/** Whether the list matches an existing key that was last modified at `revision`. */
export function matchesRevision(
  list: TagList,
  revision: number,
  comparison: "strong" | "weak",
): boolean {
  return list === "*" || revisionsIn(list, comparison).includes(revision);
}
