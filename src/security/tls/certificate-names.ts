/**
 * This file is how certificates name whom they belong to: by a URI among the alternative names, never by the subject, which proxies and
 * tools fill as they like.
 */

/** The name of a node in its certificate. */
export function nodeUri(nodeId: string): string {
  return nodePrefix + nodeId;
}

const nodePrefix = "keyhold:node/";

/** The name of a principal in the certificate of a client. */
export function clientUri(principal: string): string {
  return clientPrefix + principal;
}

const clientPrefix = "keyhold:client/";

/** The principal that a URI names; undefined when it names something else. */
export function clientIn(uri: string): string | undefined {
  return uri.startsWith(clientPrefix) ? uri.slice(clientPrefix.length) : undefined;
}

/** One alternative name as Node.js prints it, with what ends it. It puts a name with a comma or a quote in it between quotes. */
const alternativeName = /([^:",]+):("(?:[^"\\]|\\.)*"|[^",]*)(?:, |$)/y;

/**
 * The URIs among the alternative names of a certificate, as Node.js prints them (`subjectAltName`). None when any of the names cannot be
 * read: part of it may have been made to look like another name.
 */
export function urisIn(subjectAltName: string | undefined): readonly string[] {
  const text = subjectAltName ?? "";
  const uris: string[] = [];
  alternativeName.lastIndex = 0;
  while (alternativeName.lastIndex < text.length) {
    const [, kind, name = ""] = alternativeName.exec(text) ?? [];
    if (kind === undefined) return [];
    if (kind === "URI") uris.push(name);
  }
  return uris;
}

/** The id of the node that these URIs name; undefined when they name none, or several. */
export function nodeIn(uris: readonly string[]): string | undefined {
  const ids = uris.filter((uri) => uri.startsWith(nodePrefix)).map((uri) => uri.slice(nodePrefix.length));
  return ids.length === 1 ? ids[0] : undefined;
}
