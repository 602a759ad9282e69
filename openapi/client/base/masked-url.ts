/**
 * Hides the user name and password of a URL, for a message. The URL may be invalid, and its
 * password may contain any character, so all up to the last `@` is hidden, apart from the scheme.
 */
export function maskedUrl(url: string): string {
  return url.replace(/^(\w+:\/\/)?.*@/s, "$1***@");
}
