/** How a value of some content type is represented in JSON: as itself, as a string, or as base64. */
export type ValueKind = "json" | "text" | "bytes";

/** `contentType` without parameters, in lower case. */
export function mediaTypeOf(contentType: string): string {
  const end = contentType.indexOf(";");
  return (end === -1 ? contentType : contentType.slice(0, end)).trim().toLowerCase();
}

/**
 * Whether the body can be read as UTF-8. Supersets of ASCII pass, because some HTTP libraries label all text ISO-8859-1; the bytes
 * must still be valid UTF-8.
 */
export function isUtf8Charset(contentType: string): boolean {
  if (!contentType.includes(";")) return true;
  const parameters = contentType.split(";").slice(1);
  const charsets = parameters.filter((parameter) => /^\s*charset\s*=/i.test(parameter));
  return charsets.every((parameter) =>
    /^\s*charset\s*=\s*("?)(utf-?8|(us-)?ascii|iso-8859-\d+|latin-?1|windows-125\d)\1\s*$/i.test(parameter),
  );
}

export function valueKindOf(contentType: string): ValueKind {
  const mediaType = mediaTypeOf(contentType);
  if (mediaType === "application/json" || mediaType.endsWith("+json")) return "json";
  return mediaType.startsWith("text/") ? "text" : "bytes";
}
