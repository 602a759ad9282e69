/**
 * The sequential specification of one versioned key: whether a recorded operation can take effect
 * in a state, and the resulting state. Operations are compiled to numbers first, because the
 * linearizability search evaluates them millions of times.
 */
import { assert, unreachable } from "../../../src/core/base/assert.ts";
import type { CommittedWrite, Expectation, KeyOperation } from "../clients/history.ts";

/**
 * `revisions` trusts the revisions in responses, which makes the search nearly linear. `values`
 * uses values only, so that a wrong revision cannot hide a bug. In that mode the log, if known,
 * gives the order of writes.
 */
export type RegisterMode = "revisions" | "values";

/**
 * The key's value and the revision of its last write or delete. The revision comes from responses,
 * or from the log in mode `values`.
 */
export type RegisterState = {
  readonly revision: number;
  readonly revisionKnown: boolean;
  readonly value: number;
};

/** No value. Every other value has a number > 0. */
export const ABSENT = 0;
/** A key that was never written. */
export const initialState: RegisterState = { revision: 0, revisionKnown: true, value: ABSENT };

type Guard =
  | { readonly kind: "none" | "absent" | "exists" }
  | { readonly kind: "matches"; readonly revision: number; readonly value: number };

type Rule =
  | { readonly kind: "read"; readonly value: number; readonly revision: number }
  /**
   * `revision` comes from the response and `order` from the log. Each is null if unknown. A delete
   * writes ABSENT and requires an existing value.
   */
  | {
      readonly kind: "write";
      readonly value: number;
      readonly guard: Guard;
      readonly revision: number | null;
      readonly order: number | null;
    }
  | { readonly kind: "mismatch"; readonly guard: Guard; readonly actual: number | null }
  | { readonly kind: "notFound" };

/**
 * An operation prepared for the search. `returnedAt` is Infinity for one that may never take
 * effect.
 */
export type CompiledOperation = {
  readonly source: KeyOperation;
  readonly rule: Rule;
  readonly calledAt: number;
  readonly returnedAt: number;
  /** It never changes the state. */
  readonly pure: boolean;
  /** It must appear in every order. An unknown write need not. */
  readonly required: boolean;
};

/**
 * Compiles one key's operations, and first resolves writes with an unknown outcome. With
 * `committed`, the list of all committed writes, an identifiable write is either dropped or given
 * its position. A read of its value also gives its revision, and the read's return is the latest
 * time at which the write can have taken effect.
 */
export function compileOperations(
  operations: readonly KeyOperation[],
  context: { readonly committed: readonly CommittedWrite[] | null },
): readonly CompiledOperation[] {
  const numbers = new Map<string, number>();
  const numberOf = (value: string | null): number => {
    if (value === null) return ABSENT;
    const known = numbers.get(value);
    if (known !== undefined) return known;
    numbers.set(value, numbers.size + 1);
    return numbers.size;
  };
  const revisionByValue = new Map<string, number>();
  const revisionByRequest = new Map<string, number>();
  for (const { value, revision, requestId } of context.committed ?? []) {
    if (value !== null) revisionByValue.set(value, revision);
    if (requestId !== undefined) revisionByRequest.set(requestId, revision);
  }
  const seenAt = new Map<string, number>();
  for (const { output, returnedAt } of operations) {
    if (output.kind !== "read" || output.value === null) continue;
    if (context.committed === null && !revisionByValue.has(output.value))
      revisionByValue.set(output.value, output.revision);
    seenAt.set(
      output.value,
      Math.min(seenAt.get(output.value) ?? Number.POSITIVE_INFINITY, returnedAt),
    );
  }
  const compiled: CompiledOperation[] = [];
  for (const operation of operations) {
    const order = orderOf(operation, { revisionByValue, revisionByRequest });
    const committed = context.committed !== null;
    if (operation.output.kind !== "unknown")
      compiled.push(compileKnown(operation, numberOf, committed ? order : null));
    else {
      const unknown = compileUnknown(operation, {
        numberOf,
        order,
        seenAt,
        committed,
      });
      if (unknown !== undefined) compiled.push(unknown);
    }
  }
  return compiled;
}

type NumberOf = (value: string | null) => number;

/** A write's revision according to the log or a reader, or null if neither has it. */
function orderOf(
  { input, requestId }: KeyOperation,
  found: {
    readonly revisionByValue: ReadonlyMap<string, number>;
    readonly revisionByRequest: ReadonlyMap<string, number>;
  },
): number | null {
  if (input.kind === "put") return found.revisionByValue.get(input.value) ?? null;
  return requestId === undefined ? null : (found.revisionByRequest.get(requestId) ?? null);
}

function compileKnown(
  operation: KeyOperation,
  numberOf: NumberOf,
  order: number | null,
): CompiledOperation {
  const { input, output, calledAt, returnedAt } = operation;
  const common = { source: operation, calledAt, returnedAt, required: true };
  if (input.kind === "get") {
    assert(output.kind === "read", `a get answered ${output.kind}`);
    return {
      ...common,
      rule: { kind: "read", value: numberOf(output.value), revision: output.revision },
      pure: true,
    };
  }
  const guard = compileGuard(input.expectation, numberOf);
  switch (output.kind) {
    case "written":
      return {
        ...common,
        rule: {
          kind: "write",
          value: writtenValue(input, numberOf),
          guard,
          revision: output.revision,
          order,
        },
        pure: false,
      };
    case "mismatch":
      return { ...common, rule: { kind: "mismatch", guard, actual: output.actual }, pure: true };
    case "notFound":
      return { ...common, rule: { kind: "notFound" }, pure: true };
    case "read":
    case "unknown":
      throw new Error(`a ${input.kind} answered ${output.kind}`);
    default:
      return unreachable(output);
  }
}

function compileUnknown(
  operation: KeyOperation,
  context: {
    readonly numberOf: NumberOf;
    readonly order: number | null;
    readonly seenAt: ReadonlyMap<string, number>;
    readonly committed: boolean;
  },
): CompiledOperation | undefined {
  const { input, calledAt, requestId } = operation;
  if (input.kind === "get") return undefined;
  const guard = compileGuard(input.expectation, context.numberOf);
  const value = writtenValue(input, context.numberOf);
  const isNamed = input.kind === "put" || requestId !== undefined;
  const { order: revision } = context;
  const seenAt = input.kind === "put" ? (context.seenAt.get(input.value) ?? null) : null;
  // A write that is not in the log never happened. A read that still saw it will have no legal
  // position.
  if (isNamed && context.committed && revision === null) return undefined;
  return {
    source: operation,
    rule: { kind: "write", value, guard, revision, order: context.committed ? revision : null },
    calledAt,
    // A read may have returned the value before the write was called. That must be illegal too.
    returnedAt: seenAt === null ? Number.POSITIVE_INFINITY : Math.max(seenAt, calledAt),
    pure: false,
    // A committed write happened. If it were optional, the search would also try every order
    // without it.
    required: seenAt !== null || (context.committed && revision !== null),
  };
}

function writtenValue(
  input: Exclude<KeyOperation["input"], { readonly kind: "get" }>,
  numberOf: NumberOf,
): number {
  return input.kind === "put" ? numberOf(input.value) : ABSENT;
}

function compileGuard(expectation: Expectation, numberOf: NumberOf): Guard {
  if (expectation.kind !== "matches") return { kind: expectation.kind };
  return { kind: "matches", revision: expectation.revision, value: numberOf(expectation.value) };
}

/** The state after `operation` takes effect in `state`, or null if it cannot take effect there. */
export function stepRegister(
  state: RegisterState,
  operation: CompiledOperation,
  mode: RegisterMode,
): RegisterState | null {
  const { rule } = operation;
  switch (rule.kind) {
    case "read":
      if (rule.value !== state.value) return null;
      return rule.value === ABSENT || sameRevision(state, rule.revision, mode) ? state : null;
    case "write":
      return stepWrite(state, rule, mode);
    case "mismatch":
      if (!mayFail(state, rule.guard, mode)) return null;
      if (rule.actual === null) return state.value === ABSENT ? state : null;
      return state.value !== ABSENT && sameRevision(state, rule.actual, mode) ? state : null;
    case "notFound":
      return state.value === ABSENT ? state : null;
    default:
      return unreachable(rule);
  }
}

function stepWrite(
  state: RegisterState,
  rule: Extract<Rule, { readonly kind: "write" }>,
  mode: RegisterMode,
): RegisterState | null {
  if (!mayPass(state, rule.guard, mode)) return null;
  if (rule.value === ABSENT && state.value === ABSENT) return null;
  if (mode === "values") {
    if (rule.order !== null && rule.order <= state.revision) return null;
    return { revision: rule.order ?? state.revision, revisionKnown: true, value: rule.value };
  }
  if (rule.revision === null)
    return { revision: state.revision, revisionKnown: false, value: rule.value };
  return rule.revision > state.revision
    ? { revision: rule.revision, revisionKnown: true, value: rule.value }
    : null;
}

function mayPass(state: RegisterState, guard: Guard, mode: RegisterMode): boolean {
  switch (guard.kind) {
    case "none":
      return true;
    case "absent":
      return state.value === ABSENT;
    case "exists":
      return state.value !== ABSENT;
    case "matches":
      if (mode === "values") return state.value === guard.value;
      return state.value !== ABSENT && sameRevision(state, guard.revision, mode);
    default:
      return unreachable(guard);
  }
}

/** If the result depends on an unknown write's revision, both outcomes are possible. */
function mayFail(state: RegisterState, guard: Guard, mode: RegisterMode): boolean {
  if (guard.kind === "matches" && mode === "revisions" && !state.revisionKnown) return true;
  return !mayPass(state, guard, mode);
}

/** An unknown revision is only known to be newer than the previous one. */
function sameRevision(state: RegisterState, revision: number, mode: RegisterMode): boolean {
  if (mode === "values") return true;
  return state.revisionKnown ? state.revision === revision : revision > state.revision;
}
