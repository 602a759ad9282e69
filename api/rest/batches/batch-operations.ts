// Validates one operation of a batch, or one call on a socket.

import { socketOperations } from "../../../openapi/generated/operations.ts";
import { err, type Result } from "../../../src/core/base/result.ts";
import type { Contract, Schemas } from "../../contract/contract.ts";
import { keyError } from "../../contract/key-path.ts";
import { invalidRequest, type Problem, validationProblem } from "../../contract/problem.ts";

export type BatchOperation = Schemas["BatchOperation"];
export type AnyOperation = Schemas["SocketOperation"];

/** Validates one operation against the OpenAPI spec. */
export type OperationCheck<Operation = BatchOperation> = (
  operation: unknown,
) => Result<Operation, Problem>;

export const notUnicode = invalidRequest(
  "The operation contains an unpaired surrogate, which is not valid Unicode.",
  "body",
);

type Carried = { readonly batch: BatchOperation; readonly socket: AnyOperation };

/** The `operation` field selects the schema. */
export function compileOperationCheck<Carrier extends keyof Carried>(
  contract: Contract,
  carrier: Carrier,
): OperationCheck<Carried[Carrier]> {
  const checks = new Map(
    Object.entries(socketOperations)
      .filter(([, { isBatchable }]) => isBatchable || carrier === "socket")
      .map(([name, { schema }]) => [name, contract.part(schema)]),
  );
  const names = [...checks.keys()].join(", ");
  return (operation) => {
    const name =
      typeof operation === "object" && operation !== null && "operation" in operation
        ? operation.operation
        : undefined;
    const check = typeof name === "string" ? checks.get(name) : undefined;
    if (check === undefined)
      return err(invalidRequest(`\`operation\` must be one of ${names}.`, "body/operation"));
    const checked = check(operation);
    if (!checked.ok) return err(validationProblem(checked.error));
    const error = nameError(checked.value);
    return error === null
      ? (checked as Result<Carried[Carrier], never>)
      : err(invalidRequest(error, "body"));
  };
}

/** The spec limits the characters of a key or lock name, but the service limits its bytes. */
function nameError(operation: AnyOperation): string | null {
  const guardError = "guard" in operation ? keyError(operation.guard.lock) : null;
  if (guardError !== null) return guardError;
  if ("key" in operation) return keyError(operation.key);
  return "name" in operation ? keyError(operation.name) : null;
}

export function readsOnly({ operation }: AnyOperation): boolean {
  return socketOperations[operation].readsOnly;
}
