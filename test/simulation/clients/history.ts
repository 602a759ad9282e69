/**
 * The clients' history of config operations: the call time, return time and result of each. The
 * history checkers use nothing else.
 */
import { unreachable } from "../../../src/core/base/assert.ts";

/**
 * A write's precondition. `value` is what the client saw at `revision`, for the checks that do not
 * trust revisions.
 */
export type Expectation =
  | { readonly kind: "none" }
  | { readonly kind: "absent" }
  | { readonly kind: "exists" }
  | { readonly kind: "matches"; readonly revision: number; readonly value: string };

/** Written values are unique in a history, so that a value identifies its write. */
export type KeyInput =
  | { readonly kind: "get" }
  | { readonly kind: "put"; readonly value: string; readonly expectation: Expectation }
  | { readonly kind: "delete"; readonly expectation: Expectation };

/** The result of one operation on a key. */
export type KeyOutput =
  /** If `value` is null, the key did not exist and `revision` is meaningless. */
  | { readonly kind: "read"; readonly value: string | null; readonly revision: number }
  | { readonly kind: "written"; readonly revision: number }
  /** The precondition failed. `actual` is the key's revision, or null if it did not exist. */
  | { readonly kind: "mismatch"; readonly actual: number | null }
  /** A delete found no key. */
  | { readonly kind: "notFound" }
  /** The write may take effect at any time after its call, or never. */
  | { readonly kind: "unknown" };

/**
 * One call. All times come from one clock, and operations that touch at equal times are concurrent.
 * Operations that certainly had no effect, and reads without a response, are not recorded.
 */
export type KeyOperation = {
  readonly client: number;
  readonly key: string;
  readonly input: KeyInput;
  readonly calledAt: number;
  readonly output: KeyOutput;
  /** Infinity when the output is unknown. */
  readonly returnedAt: number;
  /** Set if the request had an id. */
  readonly requestId?: string;
};

/** One committed write of a config key. A null `value` is a delete. */
export type CommittedWrite = {
  readonly revision: number;
  readonly key: string;
  readonly value: string | null;
  /** Set if the request had an id. */
  readonly requestId?: string;
};

export function describeOperation(operation: KeyOperation): string {
  const { input, output } = operation;
  const what =
    input.kind === "get"
      ? "get"
      : `${input.kind}${input.kind === "put" ? ` ${input.value}` : ""}${describeExpectation(input.expectation)}`;
  return `[${operation.calledAt}, ${operation.returnedAt}] client ${operation.client} ${operation.key}: ${what} -> ${describeOutput(output)}`;
}

function describeExpectation(expectation: Expectation): string {
  if (expectation.kind === "none") return "";
  return expectation.kind === "matches"
    ? ` if ${expectation.value}@${expectation.revision}`
    : ` if ${expectation.kind}`;
}

function describeOutput(output: KeyOutput): string {
  switch (output.kind) {
    case "read":
      return output.value === null ? "nothing" : `${output.value}@${output.revision}`;
    case "written":
      return `@${output.revision}`;
    case "mismatch":
      return `mismatch, actual ${output.actual === null ? "nothing" : `@${output.actual}`}`;
    case "notFound":
    case "unknown":
      return output.kind;
    default:
      return unreachable(output);
  }
}
