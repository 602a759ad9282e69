/**
 * Applies the client's `json` option to users' values, and to nothing else. A parser may wrap
 * numbers or reject input, and the protocol's own fields must survive both.
 */
import { hasRoundedInteger } from "../config/rounding.ts";
import { deletionType, isJson, type JsonForm, policyRoot } from "../config/value.ts";

/** Stands in a message for a value that the parser has rejected. */
export class Unreadable {
  /** Until a value has been rejected, no message needs to be searched for one. */
  static hasOccurred = false;
  /** It may quote the value, so it must not be logged. */
  readonly reason: string;

  constructor(reason: string) {
    this.reason = reason;
    Unreadable.hasOccurred = true;
  }
}

type Fields = Readonly<Record<string, unknown>>;

const valueMembers: readonly string[] = ["value", "before"];
/** A rollout's labels may have any name, so they are not searched for values. */
const opaqueMembers: readonly string[] = [...valueMembers, "labels"];

/** The `JSON` for the messages of a client without the `json` option, which rounds no integer. */
export function defaultWireJson(): JsonForm {
  const reason =
    "has an integer that JavaScript would round, such as a 64-bit ID. Store it as a string, or give the client a lossless json option.";
  const unlessRounded: JsonForm = {
    parse: (text) => (hasRoundedInteger(text) ? new Unreadable(reason) : JSON.parse(text)),
    stringify: JSON.stringify,
  };
  // Only a number of 16 digits can be rounded. With `{16}`, the search would be 20 times slower.
  const longNumber = new RegExp("\\d".repeat(16));
  const parse = (text: string): unknown =>
    longNumber.test(text) ? parseWithValues(text, unlessRounded) : JSON.parse(text);
  return { parse, stringify: JSON.stringify };
}

/** Returns the `JSON` for whole requests, responses and messages. */
export function wireJsonOf(json: JsonForm): JsonForm {
  if (json === JSON) return json;
  return {
    parse: (text) => parseWithValues(text, json),
    stringify: (body) => stringify(body, json),
  };
}

/** Returns the `JSON` for objects in which only the members named `value` are the user's. */
export function wrapperJsonOf(json: JsonForm): JsonForm {
  if (json === JSON) return json;
  const parse = (text: string) => {
    const wrapper = parseWithValues(text, json, () => true);
    const unreadable = findUnreadable(wrapper);
    if (unreadable !== undefined) throw new Error(unreadable);
    return wrapper;
  };
  return { parse, stringify: (wrapper) => stringify(wrapper, json) };
}

/** Returns the first value in a parsed message that is `Unreadable`, with its key if it has one. */
export function findUnreadable(message: unknown, key = "the key"): string | undefined {
  if (!Unreadable.hasOccurred || typeof message !== "object" || message === null) return undefined;
  const own = "key" in message ? JSON.stringify(message.key) : key;
  for (const [name, member] of Object.entries(message)) {
    if (member instanceof Unreadable) return `The value of ${own} ${member.reason}`;
    const found = valueMembers.includes(name) ? undefined : findUnreadable(member, own);
    if (found !== undefined) return found;
  }
  return undefined;
}

/** `isUsers` says whether the value in an object is a user's JSON. */
export function parseWithValues(
  text: string,
  json: JsonForm,
  isUsers: (holder: Fields) => boolean = holdsJsonValue,
): unknown {
  const texts: string[] = [];
  const skeleton = withoutValues(text, texts);
  if (texts.length === 0) return JSON.parse(text);
  return JSON.parse(skeleton, function (this: Fields, name: string, member: unknown) {
    if (!opaqueMembers.includes(name)) return member;
    const own = texts[member as number] ?? "";
    if (name === "labels" || !isUsers(this)) return JSON.parse(own);
    try {
      return json.parse(own);
    } catch (error) {
      return new Unreadable(`is rejected by the client's json option: ${String(error)}`);
    }
  });
}

/**
 * An entry, a resolved key, a rollout or a change in a diff. A counter's sum is not, and neither is
 * a policy or a staged deletion, although they are stored as keys.
 */
function holdsJsonValue(holder: Fields): boolean {
  const { key, contentType, encoding } = holder;
  if (contentType === deletionType || String(key).startsWith(policyRoot)) return false;
  if (typeof contentType === "string") return encoding === undefined && isJson(contentType);
  return "references" in holder || "percent" in holder || "op" in holder;
}

/** Moves the text of each outermost value to `texts`, and leaves its index in its place. */
function withoutValues(text: string, texts: string[]): string {
  const colon = /\s*:/y;
  let skeleton = "";
  let copied = 0;
  for (let at = text.indexOf('"'); at >= 0; at = text.indexOf('"', at)) {
    const start = at;
    at = stringEnd(text, start);
    colon.lastIndex = at;
    if (at - start > 8 || !opaqueMembers.includes(text.slice(start + 1, at - 1))) continue;
    if (!colon.test(text)) continue;
    at = valueEnd(text, colon.lastIndex);
    skeleton += text.slice(copied, colon.lastIndex) + texts.length;
    texts.push(text.slice(colon.lastIndex, at));
    copied = at;
  }
  return skeleton + text.slice(copied);
}

function stringEnd(text: string, start: number): number {
  for (let at = text.indexOf('"', start + 1); at >= 0; at = text.indexOf('"', at + 1)) {
    let backslashes = 0;
    while (text[at - backslashes - 1] === "\\") backslashes += 1;
    if (backslashes % 2 === 0) return at + 1;
  }
  return text.length;
}

function valueEnd(text: string, start: number): number {
  let at = start;
  for (let depth = 0; at < text.length; at++) {
    const character = text[at];
    if (character === '"') at = stringEnd(text, at) - 1;
    else if (character === "[" || character === "{") depth += 1;
    else if (character === "," && depth === 0) break;
    else if ((character === "]" || character === "}") && depth-- === 0) break;
  }
  return at;
}

function stringify(part: unknown, json: JsonForm): string {
  if (Array.isArray(part)) return `[${part.map((item) => stringify(item, json)).join(",")}]`;
  if (typeof part !== "object" || part === null) return JSON.stringify(part) ?? "null";
  const { contentType = "application/json", encoding } = part as Fields;
  const isUsers = encoding === undefined && isJson(String(contentType));
  const members = Object.entries(part).flatMap(([name, member]) => {
    if (member === undefined) return [];
    const own = name === "labels" ? JSON : json;
    const text = name === "value" && isUsers ? json.stringify(member) : stringify(member, own);
    return text === undefined ? [] : `${JSON.stringify(name)}:${text}`;
  });
  return `{${members.join(",")}}`;
}
