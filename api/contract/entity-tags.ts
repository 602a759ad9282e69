/** One entity tag (RFC 9110 §8.8.3), without its quotes. */
type EntityTag = { readonly opaque: string; readonly isWeak: boolean };

/** The value of `If-Match` or `If-None-Match`. */
export type TagList = "*" | readonly EntityTag[];

/** Parses `*` or a comma-separated list of entity tags. A single revision may omit its quotes. Returns undefined if malformed. */
export function parseTagList(header: string): TagList | undefined {
  if (header === "*") return "*";
  if (/^[0-9]{1,16}$/.test(header)) return [{ opaque: header, isWeak: false }];
  // A tag may contain commas, so the list cannot be split first. Empty elements are allowed (§5.6.1.2).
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
export function revisionsIn(tags: readonly EntityTag[], comparison: "strong" | "weak"): readonly number[] {
  const usable = tags.filter(({ opaque, isWeak }) => (comparison === "weak" || !isWeak) && /^[0-9]{1,16}$/.test(opaque));
  return [...new Set(usable.map(({ opaque }) => Number(opaque)))].filter(Number.isSafeInteger);
}

/** Whether the list matches an existing key that was last modified at `revision`. */
export function matchesRevision(list: TagList, revision: number, comparison: "strong" | "weak"): boolean {
  return list === "*" || revisionsIn(list, comparison).includes(revision);
}
