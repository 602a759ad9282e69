// A JSON Patch that keeps every digit of a number, which libraries built on
// `JSON.parse` do not.

import { exactJson, jsonAsWritten } from "../../src/core/base/exact-json.ts";
import { isObject, isSame } from "../../src/core/base/merge-patch.ts";
import { own } from "../../src/core/base/objects.ts";
import type { Schemas } from "./contract.ts";
import { isDeeperThan, jsonDepthMax } from "./json-text.ts";
import { spelledBytesMax } from "./number-spelling.ts";

/**
 * Beyond this many operations, or this path length, a patch would be far larger than the two
 * values.
 */
const changesMax = 1_000;
const pathLengthMax = 1_024;

/**
 * Longer values are not compared in detail. This much blocks the event loop for some tens of
 * milliseconds.
 */
const comparedLengthMax = 256 * 1024;

/**
 * Returns the JSON Patch (RFC 6902) from `before` to `after`. All three are JSON text. Undefined
 * stands for a missing value.
 */
export function patchJson(before: string | undefined, after: string | undefined): string {
  if (before === after) return "[]";
  if (before === undefined) return `[{"op":"add","path":"","value":${after}}]`;
  if (after === undefined) return `[{"op":"remove","path":"","before":${before}}]`;
  const isDeep = (json: string) => isDeeperThan(Buffer.from(json), jsonDepthMax);
  if (before.length + after.length > comparedLengthMax || isDeep(before) || isDeep(after))
    return `[{"op":"replace","path":"","before":${before},"value":${after}}]`;
  const json =
    Buffer.byteLength(before) + Buffer.byteLength(after) <= spelledBytesMax
      ? jsonAsWritten
      : exactJson;
  return json.stringify(patchBetween(json.parse(before), json.parse(after)));
}

function patchBetween(before: unknown, after: unknown): readonly Schemas["ValueChange"][] {
  const changes: Schemas["ValueChange"][] = [];
  const compare = (path: string, old: unknown, value: unknown): void => {
    if (old === value || changes.length > changesMax) return;
    if (isObject(old) && isObject(value) && path.length < pathLengthMax) {
      for (const name of new Set([...Object.keys(old), ...Object.keys(value)]))
        compare(
          `${path}/${name.replaceAll("~", "~0").replaceAll("/", "~1")}`,
          own(old, name),
          own(value, name),
        );
    } else if (old === undefined) changes.push({ op: "add", path, value });
    else if (value === undefined) changes.push({ op: "remove", path, before: old });
    else if (!isSame(old, value)) changes.push({ op: "replace", path, before: old, value });
  };
  compare("", before, after);
  return changes.length > changesMax
    ? [{ op: "replace", path: "", before, value: after }]
    : changes;
}
