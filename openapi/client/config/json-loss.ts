/** Finds the parts of a value that JSON silently turns into something else, such as a Set. */
import { warnOnce } from "../base/warn-once.ts";
import type { Settings } from "../options.ts";
import type { Body, JsonForm } from "./value.ts";

type Loss = { readonly path: readonly string[]; readonly what: string };

/** The text of every such part has one of these, so most values need no search. */
const traces = /\{\}|null|\{"0":/;

/** Warns once of each type that is lost. `text` is the encoded value, and `key` its key, if one. */
export function warnOfLoss(
  { json, environment }: Settings,
  value: unknown,
  text: Body["bytes"],
  key?: string,
): void {
  if (typeof value === "string" || typeof text !== "string" || !traces.test(text)) return;
  const loss = lossIn(value, json);
  if (loss === undefined) return;
  const whole = key === undefined ? "a request" : `the value for ${JSON.stringify(String(key))}`;
  const field = loss.path.length === 0 ? "" : `${JSON.stringify(loss.path.join("."))} in `;
  warnOnce(environment, loss.what, `${field}${whole} ${loss.what}. Convert it to a JSON value.`);
}

/** Returns the first part that `json` does not preserve. */
export function lossIn(value: unknown, json: JsonForm): Loss | undefined {
  try {
    return search(value, json, "value");
  } catch {
    // The user's serializer may accept what the search cannot follow, such as a cycle.
    return undefined;
  }
}

function search(part: unknown, json: JsonForm, name: string | number): Loss | undefined {
  if (typeof part === "number" || part instanceof Date)
    return Number.isFinite(Number(part)) || json.stringify(part) !== "null"
      ? undefined
      : { path: [], what: "is NaN, infinite or an invalid Date, which is written as null" };
  if (typeof part !== "object" || part === null || "toJSON" in part) return undefined;
  // The check of the arguments has warned of it.
  if (name === "value" && part instanceof Promise) return undefined;

  const tag = Object.prototype.toString.call(part);
  if (tag !== "[object Object]" && tag !== "[object Array]") {
    const text = json.stringify(part);
    if (text === "{}" || (ArrayBuffer.isView(part) && text.startsWith('{"0":'))) {
      const form = text === "{}" ? text : "an object with a field for each item";
      return { path: [], what: `has the type ${tag.slice(8, -1)}, which is written as ${form}` };
    }
  }
  for (const field of Array.isArray(part) ? part.keys() : Object.keys(part)) {
    const loss = search((part as Readonly<Record<string, unknown>>)[field], json, field);
    if (loss !== undefined) return { ...loss, path: [String(field), ...loss.path] };
  }
  return undefined;
}
