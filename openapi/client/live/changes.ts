/** Decides whether the program's value has changed, and calls its listeners in order. */
import { callSafely } from "../base/listeners.ts";
import { isPlainObject } from "../config/references.ts";
import type { Clock } from "../environment.ts";

/** A name whose value changed. `before` or `after` is undefined if the name had no value. */
export type LiveDifference = {
  readonly name: string;
  readonly before: unknown;
  readonly after: unknown;
};

/** A change to a live config: the complete `value` as of `revision`, and the names that differ. */
export type LiveChange<Value> = {
  readonly value: Value;
  /** The names that differ from the listener's previous call. */
  readonly differences: readonly LiveDifference[];
  readonly revision: number;
  readonly storeId: string;
};

/** `readBefore` and `read` build the whole value, before and after the change. */
export type Change = Omit<LiveChange<unknown>, "value"> & {
  readonly readBefore: (() => unknown) | undefined;
  readonly read: () => unknown;
};

/**
 * Returns a function that passes changes to `listener`. While a call is unfinished, the changes add
 * up to one, which the listener gets afterwards if it `isWanted` by then.
 */
export function inOrder(
  clock: Clock,
  listener: (change: LiveChange<unknown>) => unknown,
  isWanted: () => boolean,
): (change: Change) => void {
  let isBusy = false;
  let waiting: Change | undefined;

  const call = (change: Change): void => {
    const returned = callSafely(clock, () => listener(shownOf(change)));
    if (typeof (returned as Partial<PromiseLike<unknown>> | undefined)?.then !== "function") return;
    isBusy = true;
    // A rejection stays unhandled, as that of any other async callback does.
    void Promise.resolve(returned).finally(() => {
      const next = waiting;
      [isBusy, waiting] = [false, undefined];
      if (next === undefined || !isWanted() || isEqual(next.readBefore?.(), next.read())) return;
      call(next);
    });
  };
  return (change) => {
    if (!isBusy) call(change);
    else waiting = waiting === undefined ? change : sumOf(waiting, change);
  };
}

function sumOf(first: Change, second: Change): Change {
  const byName = new Map(first.differences.map((one) => [one.name, one]));
  for (const { name, before, after } of second.differences) {
    const earlier = byName.get(name);
    if (earlier === undefined) byName.set(name, { name, before, after });
    else byName.set(name, { ...earlier, after });
    // Both are undefined in each change if the schema's output has the name elsewhere.
    const isVisible = before !== undefined || after !== undefined;
    if (earlier !== undefined && isVisible && isEqual(earlier.before, after)) byName.delete(name);
  }
  return { ...second, readBefore: first.readBefore, differences: [...byName.values()] };
}

/** `value` is a getter, so that a listener that needs only the differences does not pay for it. */
function shownOf({ read, differences, storeId, revision }: Change): LiveChange<unknown> {
  const change = {
    get value() {
      return read();
    },
    differences,
    storeId,
    revision,
  };
  // `console.log` would otherwise print "[Getter]".
  return Object.defineProperty(change, Symbol.for("nodejs.util.inspect.custom"), {
    value: () => ({ ...change }),
  });
}

/**
 * Compares two outputs of a schema, which may be of any type and have cycles. Two functions, or two
 * instances of another class, differ, because they can have state that cannot be read.
 */
export function isEqual(a: unknown, b: unknown, pairs = new Map<unknown, unknown>()): boolean {
  if (Object.is(a, b)) return true;
  const [left, right] = [partsOf(a), partsOf(b)];
  if (left === undefined || left.length !== right?.length) return false;
  if (pairs.get(a) === b) return true;
  pairs.set(a, b);
  return left.every((part, index) => isEqual(part, right[index], pairs));
}

/** The type of an object, followed by its content. */
function partsOf(value: unknown): readonly unknown[] | undefined {
  if (isPlainObject(value)) return ["Object", ...Object.keys(value), ...Object.values(value)];
  const type = Object.prototype.toString.call(value).slice(8, -1);
  if (type === "Date") return [type, Number(value)];
  if (type === "URL" || type === "RegExp") return [type, String(value)];
  const isList = ["Array", "Map", "Set", "Uint8Array"].includes(type);
  return isList ? [type, ...(value as Iterable<unknown>)] : undefined;
}
