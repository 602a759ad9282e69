/**
 * This file makes one path segment out of a key: keys contain slashes, and may come raw (`/v1/config/a/b`) or encoded
 * (`/v1/config/a%2Fb`). Everything after it, Express included, sees the encoded form only. Keys that a proxy or a
 * client library would fold into another key (`..`, `.`) are refused here, before anything can act on them.
 */
import { unreachable } from "../../src/base/assert.ts";
import { err, ok, type Result } from "../../src/base/result.ts";
import { nameBytesMax, nameFault, type TextFault } from "../../src/service/service.ts";

/** Paths whose rest is a key. */
const keyRoots = ["config", "add", "history", "check", "resolve", "diff", "rollback", "approve", "barriers"].map(
  (name) => `/v1/${name}/`,
);
/** Paths in which one of these verbs may follow a name, which is everything before it. */
const verbsByRoot: ReadonlyMap<string, readonly string[]> = new Map([
  ["/v1/locks/", ["acquire", "release", "verify", "ask"]],
  ["/v1/elections/", ["campaign", "proclaim", "resign"]],
  ["/v1/groups/", ["join", "leave"]],
  ["/v1/rollouts/", ["start", "promote", "abort"]],
]);

/** A key in which only slashes need encoding: segments of unreserved characters that do not begin with a dot. */
const plainKey = /^[A-Za-z0-9_~-][A-Za-z0-9_.~-]*(\/[A-Za-z0-9_~-][A-Za-z0-9_.~-]*)*$/;

/**
 * Returns `url` (path and query) with its key as one encoded segment, or a sentence that says what is wrong with it. URLs
 * without a key come back as they are.
 */
export function normaliseKeyPath(method: string, url: string): Result<string, string> {
  if (!url.startsWith("/"))
    return err(`The request target ${JSON.stringify(url.slice(0, 80))} must be a path that starts with a slash.`);
  const queryAt = url.indexOf("?");
  const pathEnd = queryAt === -1 ? url.length : queryAt;
  for (const root of keyRoots) if (url.startsWith(root)) return rewrite(url, root, { keyEnd: pathEnd, pathEnd });
  for (const [root, verbs] of verbsByRoot)
    if (url.startsWith(root)) return rewrite(url, root, { keyEnd: nameEnd({ method, url, pathEnd }, { root, verbs }), pathEnd });
  return ok(url);
}

/** What is wrong with `key`, as a sentence; null when it is a key. */
export function keyError(key: string): string | null {
  const fault = nameFault(key);
  if (fault !== null) return sentenceOf(fault);
  for (const segment of key.split("/")) {
    if (segment === "." || segment === "..")
      return "A key or lock name must not contain a `.` or `..` segment, because clients and proxies resolve them.";
  }
  return null;
}

function sentenceOf(fault: TextFault): string {
  switch (fault.kind) {
    case "length":
      if (fault.bytes === 0) return "A key or lock name must not be empty.";
      return `A key or lock name can have at most ${fault.max} bytes of UTF-8, but this one has ${fault.bytes}.`;
    case "control":
      return "A key or lock name must not contain control characters.";
    case "notUnicode":
      return "A key or lock name must not contain an unpaired surrogate.";
    default:
      return unreachable(fault);
  }
}

function rewrite(url: string, root: string, ends: { readonly keyEnd: number; readonly pathEnd: number }): Result<string, string> {
  const rawKey = url.slice(root.length, ends.keyEnd);
  if (rawKey.length <= nameBytesMax && plainKey.test(rawKey)) {
    return ok(rawKey.includes("/") ? root + rawKey.replaceAll("/", "%2F") + url.slice(ends.keyEnd) : url);
  }
  let key: string;
  try {
    key = decodeURIComponent(rawKey);
  } catch {
    return err("The path is not valid percent-encoded UTF-8.");
  }
  const fault = keyError(key);
  if (fault !== null) return err(fault);
  return ok(root + encodeURIComponent(key) + url.slice(ends.keyEnd));
}

/** Where the name ends in `/v1/locks/{name}`: before `/acquire` and its like, `/holder`, or `/queue/{ticket}`. */
function nameEnd(
  { method, url, pathEnd }: { readonly method: string; readonly url: string; readonly pathEnd: number },
  { root, verbs }: { readonly root: string; readonly verbs: readonly string[] },
): number {
  const lastSlash = url.lastIndexOf("/", pathEnd - 1);
  const last = url.slice(lastSlash + 1, pathEnd);
  if (lastSlash < root.length) return pathEnd;
  if (method === "DELETE" && root === "/v1/locks/") {
    if (last === "holder") return lastSlash;
    const queue = "/queue";
    const queueAt = lastSlash - queue.length;
    if (url.slice(queueAt, lastSlash) === queue && queueAt >= root.length) return queueAt;
    return pathEnd;
  }
  if (method === "GET" || method === "HEAD") return pathEnd;
  return verbs.includes(last) ? lastSlash : pathEnd;
}
