// Parses a `calls` message. Its calls are validated one by one, so that a malformed one does not
// fail the others.
import { err, ok, type Result } from "../../src/core/base/result.ts";
import { type Contract, hasLoneSurrogate, type Schemas } from "../contract/contract.ts";
import {
  emptyDeeperThan,
  isDeeperThan,
  jsonDepthMax,
  mayBeDeeperThan,
  parseParts,
  parseShallow,
} from "../contract/json-text.ts";
import { noteSpelling } from "../contract/number-spelling.ts";
import { invalidRequest, type Problem, validationProblem } from "../contract/problem.ts";
import { compileOperationCheck, notUnicode } from "../rest/batches/batch-operations.ts";

export type Call = Schemas["SocketCall"];

type CallMessage = {
  readonly token: string | undefined;
  readonly calls: readonly (Fields & { readonly id: number })[];
  readonly check: (call: Fields) => Result<Call, Problem>;
  readonly cancel: readonly number[];
};

type Fields = Readonly<Record<string, unknown>>;

/** More valid calls than fit into a message. It limits the answers to tiny invalid ones. */
const callsMax = 1_024;
/** The levels of JSON around each value. They do not count toward the value's depth limit. */
const nesting = { outsideOperation: 3, inOperation: 1, inTransaction: 3 };
const nestingMax = nesting.outsideOperation + nesting.inTransaction;

/** The parser returns undefined if some call cannot be answered, because its id cannot be read. */
export function compileCallParser(contract: Contract): (text: unknown) => CallMessage | undefined {
  const checkMessage = contract.envelope("SocketCalls", "calls");
  const checkCall = contract.envelope("SocketCall", "operation");
  const checkOperation = compileOperationCheck(contract, "socket");
  const callOf = (unchecked: unknown, hasDeepValue: boolean): Result<Call, Problem> => {
    const call = checkCall(unchecked);
    if (!call.ok) return err(validationProblem(call.error));
    const checked = checkOperation(call.value.operation);
    if (!checked.ok) return checked;
    const { operation } = checked.value;
    if (call.value.holdMs !== undefined && !operation.startsWith("acquireLock"))
      return err(cannotPoll);
    const levels = operation === "runTransaction" ? nesting.inTransaction : nesting.inOperation;
    const isTooDeep = hasDeepValue && exceedsDepth(checked.value, jsonDepthMax + levels);
    return isTooDeep ? err(tooDeep) : ok(unchecked as Call);
  };

  return (text) => {
    if (typeof text !== "string" || !text.isWellFormed()) return undefined;
    const emptied = withoutDeepValues(text);
    const parsed = emptied === undefined ? parseShallow(text) : parseParts(emptied, nestingMax + 1);
    if (!parsed.ok) return undefined;
    const { value: body, isUnicode } = parsed.value;
    const calls = isObject(body) ? body["calls"] : undefined;
    if (!Array.isArray(calls) || calls.length > callsMax || !calls.every(hasId)) return undefined;

    const message = checkMessage(body);
    const { token, cancel = [] } = message.ok ? message.value : {};
    const check = (call: Fields): Result<Call, Problem> => {
      if (!message.ok) return err(validationProblem(message.error));
      if (!isUnicode && hasLoneSurrogate(call)) return err(notUnicode);
      return callOf(call, emptied !== undefined);
    };
    if (calls.some(hasValues)) noteSpelling(body, emptied ?? text, nestingMax);
    return { token, cancel, calls, check };
  };
}

const cannotPoll = invalidRequest(
  "`holdMs` applies only to acquireLock and acquireLocks.",
  "body/holdMs",
);
const tooDeep = invalidRequest(
  `\`operation\` has a value that is nested more than ${jsonDepthMax} levels deep.`,
  "body/operation",
);

/** Returns undefined if no value can be too deep. */
function withoutDeepValues(text: string): Buffer | undefined {
  const depthMax = jsonDepthMax + nesting.outsideOperation + nesting.inOperation;
  if (!mayBeDeeperThan(text, depthMax)) return undefined;
  const bytes = Buffer.from(text);
  if (!isDeeperThan(bytes, depthMax)) return undefined;
  emptyDeeperThan(bytes, jsonDepthMax + nestingMax);
  return bytes;
}

function exceedsDepth(value: unknown, levels: number): boolean {
  if (!isObject(value)) return false;
  return levels === 0 || Object.values(value).some((inner) => exceedsDepth(inner, levels - 1));
}

function isObject(value: unknown): value is Fields {
  return typeof value === "object" && value !== null;
}

/** The call is not validated yet. */
function hasValues({ operation }: Fields): boolean {
  return isObject(operation) && storesValues(operation["operation"]);
}

export function storesValues(operation: unknown): boolean {
  return operation === "putConfig" || operation === "runTransaction";
}

function hasId(call: unknown): call is Fields & { readonly id: number } {
  return isObject(call) && Number.isSafeInteger(call["id"]) && Number(call["id"]) >= 0;
}
