// Keys contain slashes, and a URL may have them raw (`/v1/config/a/b`) or encoded
// (`/v1/config/a%2Fb`). They are normalized to the encoded form before routing. Keys with `.` or
// `..` segments are rejected, because a proxy or client would resolve them to other keys.

import { actionsByRoot } from "../../openapi/generated/operations.ts";
import { unreachable } from "../../src/core/base/assert.ts";
import { err, ok, type Result } from "../../src/core/base/result.ts";
import { nameBytesMax, nameTextError, type TextError } from "../../src/core/service/service.ts";

const roots = Object.entries(actionsByRoot);

/**
 * The fast path: segments of unreserved characters that do not start with a dot. Only the slashes
 * need encoding.
 */
const plainKey = /^[A-Za-z0-9_~-][A-Za-z0-9_.~-]*(\/[A-Za-z0-9_~-][A-Za-z0-9_.~-]*)*$/;

/**
 * Encodes the key in `url` as one path segment, or returns an error message. A URL without a key is
 * returned unchanged.
 */
export function normalizeKeyPath(method: string, url: string): Result<string, string> {
  if (!url.startsWith("/"))
    return err(
      `The request target ${JSON.stringify(url.slice(0, 80))} must be a path that starts with a slash.`,
    );
  const queryAt = url.indexOf("?");
  const pathEnd = queryAt === -1 ? url.length : queryAt;
  for (const [root, actions] of roots)
    if (url.startsWith(root))
      return rewrite(url, root, {
        keyEnd: nameEnd({ method, url, pathEnd }, { root, actions }),
        pathEnd,
      });
  return ok(url);
}

/** Returns an error message, or null if `key` is valid. */
export function keyError(key: string): string | null {
  const error = nameTextError(key);
  if (error !== null) return describeTextError(error);
  if (!dotSegment.test(key)) return null;
  return "A key or lock name must not contain a `.` or `..` segment, because clients and proxies resolve them.";
}

const dotSegment = /(?:^|\/)\.\.?(?:\/|$)/;

function describeTextError(error: TextError): string {
  switch (error.kind) {
    case "length":
      if (error.bytes === 0) return "A key or lock name must not be empty.";
      return `A key or lock name can have at most ${error.max} bytes of UTF-8, but this one has ${error.bytes}.`;
    case "control":
      return "A key or lock name must not contain control characters.";
    case "notUnicode":
      return "A key or lock name must not contain an unpaired surrogate.";
    default:
      return unreachable(error);
  }
}

function rewrite(
  url: string,
  root: string,
  ends: { readonly keyEnd: number; readonly pathEnd: number },
): Result<string, string> {
  const rawKey = url.slice(root.length, ends.keyEnd);
  if (rawKey.length <= nameBytesMax && plainKey.test(rawKey)) {
    return ok(
      rawKey.includes("/") ? root + rawKey.replaceAll("/", "%2F") + url.slice(ends.keyEnd) : url,
    );
  }
  let key: string;
  try {
    key = decodeURIComponent(rawKey);
  } catch {
    return err("The path is not valid percent-encoded UTF-8.");
  }
  const error = keyError(key);
  if (error !== null) return err(error);
  return ok(root + encodeURIComponent(key) + url.slice(ends.keyEnd));
}

/**
 * The index at which the name ends: before an action such as `/acquire`, or before `/holder` or
 * `/queue/{ticket}`.
 */
function nameEnd(
  {
    method,
    url,
    pathEnd,
  }: { readonly method: string; readonly url: string; readonly pathEnd: number },
  { root, actions }: { readonly root: string; readonly actions: readonly string[] },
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
  if (root === "/v1/jobs/" && method !== "POST") return pathEnd;
  // A GET of a lock succeeds for every name, so a GET of an action would look as if it had acted.
  if (root === "/v1/rollouts/" && (method === "GET" || method === "HEAD")) return pathEnd;
  return actions.includes(last) ? lastSlash : pathEnd;
}
