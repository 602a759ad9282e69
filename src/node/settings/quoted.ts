/** The same as the SDK's `maskedUrl`, which this layer must not import. */
export function maskedUrl(url: string): string {
  return url.replace(/^(\w+:\/\/)?.*@/s, "$1***@");
}

/** Quotes a value for an error, without the credentials of a URL. */
export function quoted(value: unknown): string {
  return JSON.stringify(value, (_, each: unknown) =>
    typeof each === "string" ? maskedUrl(each) : each,
  );
}

/** A password may contain a separator, so a list with credentials is masked as a whole. */
export function quotedPart(part: string, list: string): string {
  return quoted(list.includes("@") ? list : part);
}
