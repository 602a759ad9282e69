/**
 * Hides the user name and password of a URL, for a message. The URL may be invalid, and its
 * password may contain any character, so all up to the last `@` is hidden, apart from the scheme.
 */
export function maskedUrl(url: string): string {
  return url.replace(/^(\w+:\/\/)?.*@/s, "$1***@");
}

/**
 * The text from `://` to the last `@` of a URL's user name and password. A password that is not
 * percent-encoded may contain `/`, `?` or `#`, so after `user:` the match continues over those, up to
 * the next URL. A port is no password: `https://registry:8443/@scope/name` has no credentials.
 */
const credentials = /:\/\/(?:[^\s"/?#:[]*:(?!\/\/|\d+[/?#])(?:(?!:\/\/)[^\s"])*|[^\s"/?#]*)@/g;

/** Hides the user name and password of every URL in a text, such as an error's message. */
export function maskedUrlsIn(text: string): string {
  return text.replace(credentials, "://***@");
}
