/**
 * This file says when a refused request may be tried again: in the JSON of its problem, and as `Retry-After`.
 */
import type { Description } from "./access-problem.ts";

/** Both. */
export function retry(retryMs: number): Pick<Description, "extensions" | "headers"> {
  return { extensions: retryExtension(retryMs), headers: retryHeaders(retryMs) };
}
/** The field of the problem, in ms. */
export function retryExtension(retryMs: number): { readonly retryAfterMs: number } {
  return { retryAfterMs: retryMs };
}
/** The header, in whole seconds. */
export function retryHeaders(retryMs: number): readonly string[] {
  return ["Retry-After", String(Math.max(1, Math.ceil(retryMs / 1000)))];
}
