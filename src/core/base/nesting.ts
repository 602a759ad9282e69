import { isObject } from "./merge-patch.ts";

/** Whether `value` has more than `levels` levels of maps and lists. */
export function nestsBeyond(value: unknown, levels: number): boolean {
  if (value instanceof Uint8Array || !(Array.isArray(value) || isObject(value))) return false;
  return levels === 0 || Object.values(value).some((inner) => nestsBeyond(inner, levels - 1));
}
