/**
 * A bug. The node that throws it stops, because a restart is safer than continuing with corrupt
 * state. Never catch it to continue.
 */
export class InvariantViolation extends Error {
  override readonly name = "InvariantViolation";
}

/** Always enabled. Put the relevant values into `message`. */
export function assert(condition: boolean, message: string): asserts condition {
  if (!condition) throw new InvariantViolation(message);
}

/**
 * For hot paths, where `assert` would build its message every time:
 * `if (!condition) violated(message)`.
 */
export function violated(message: string): never {
  throw new InvariantViolation(message);
}

/** Makes a switch over a union exhaustive: tsc rejects the call if a case is missing. */
export function unreachable(value: never): never {
  throw new InvariantViolation(`unreachable case: ${JSON.stringify(value)}`);
}

/** Throws InvariantViolation if there is no element at `index`. */
export function at<T>(items: readonly T[], index: number): T {
  const item = items[index];
  if (item === undefined) throw new InvariantViolation(`no item at ${index} of ${items.length}`);
  return item;
}

/** The message of a caught value, which need not be an Error. */
export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
