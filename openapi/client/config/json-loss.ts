/** Finds the parts of a value that JSON would silently turn into something else, such as a Set. */
import { isPlainObject } from "./references.ts";

type JsonForm = { readonly stringify: (value: unknown) => string };
type Loss = { readonly path: readonly string[]; readonly what: string };

/** Throws TypeError if `json` would alter a part of `value`. The message never quotes a value. */
export function refuseLoss(value: unknown, json: JsonForm): void {
  const loss = lossIn(value, json);
  if (loss === undefined) return;
  const field = loss.path.length === 0 ? "" : `${JSON.stringify(loss.path.join("."))} in `;
  throw new TypeError(
    `${field}the value is ${loss.what}, which JSON cannot represent. Convert it to a JSON value.`,
  );
}

/** Returns the first part that `json` does not preserve. */
export function lossIn(value: unknown, json: JsonForm): Loss | undefined {
  try {
    return search(value, json);
  } catch {
    // The user's serializer may accept what the search cannot follow, such as a cycle.
    return undefined;
  }
}

function search(part: unknown, json: JsonForm): Loss | undefined {
  if (part === null || typeof part === "string" || typeof part === "boolean") return undefined;
  if (typeof part === "bigint" || Number.isFinite(part)) return undefined;
  if (typeof part !== "object" || part instanceof Date) {
    if (json.stringify([part]) !== "[null]") return undefined;
    const what = part instanceof Date ? "an invalid Date" : `a ${typeof part}`;
    return { path: [], what: typeof part === "number" || part === undefined ? String(part) : what };
  }
  if ("toJSON" in part && typeof part.toJSON === "function") return undefined;

  const isArray = Array.isArray(part);
  const type = isArray ? "Object" : Object.prototype.toString.call(part).slice(8, -1);
  if (type !== "Object") {
    // These keep their content elsewhere, even if they have fields too, as the `code` of an Error.
    const bare = /^(Error|Map|Set|Promise|.+Array)$/.test(type) ? { ...part } : {};
    if (json.stringify(part) === JSON.stringify(bare))
      return { path: [], what: `of the type ${type}` };
  }
  for (const name of isArray ? part.keys() : Object.keys(part)) {
    const field = (part as Readonly<Record<string, unknown>>)[name];
    // An undefined field is an absent one, and a function of an instance is one of its methods.
    if (!isArray && (field === undefined || (typeof field === "function" && !isPlainObject(part))))
      continue;
    const loss = search(field, json);
    if (loss !== undefined) return { ...loss, path: [String(name), ...loss.path] };
  }
  return undefined;
}
