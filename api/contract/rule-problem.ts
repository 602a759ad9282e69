/**
 * This file describes the errors of writes that the rules of a prefix refuse: its schema and its policy; and those of counters and rollouts.
 */
import { unreachable } from "../../src/base/assert.ts";
import type { SchemaViolation, ServiceError } from "../../src/node/service.ts";
import type { Description } from "./access-problem.ts";

/** The errors that are described here. */
export type RuleError = Extract<
  ServiceError,
  {
    readonly kind:
      | "schemaViolation"
      | "preconditionRequired"
      | "commentRequired"
      | "prefixFull"
      | "approvalRequired"
      | "notANumber"
      | "outOfRange"
      | `rollout${string}`;
  }
>;

/** What is said of a refused write. */
export function describeRule(error: RuleError): Description {
  switch (error.kind) {
    case "schemaViolation":
      return { detail: violationsText(error.violations), extensions: { violations: error.violations } };
    case "preconditionRequired": {
      const wanted = "Send If-Match with the ETag of the version that you have read, or If-None-Match: * for a new key.";
      return { detail: `The policy of ${JSON.stringify(error.prefix)} refuses writes without a condition. ${wanted}` };
    }
    case "commentRequired": {
      const detail = `The policy of ${JSON.stringify(error.prefix)} asks each write for a comment (Keyhold-Comment).`;
      return { detail, extensions: { errors: [{ path: "header/Keyhold-Comment", message: detail }] } };
    }
    case "prefixFull": {
      const { prefix, unit, used, limit } = error;
      const detail = `The keys under ${JSON.stringify(prefix)} take ${used} ${unit} of ${limit}; deleting makes room.`;
      return { detail, extensions: { prefix, unit, used, limit } };
    }
    case "approvalRequired": {
      const { prefix } = error;
      const way =
        "One writes it to _staged/{key} (keyhold staged put), and another one approves that (POST /v1/approve/{key}); nobody approves their own.";
      return {
        detail: `The policy of ${JSON.stringify(prefix)} asks two principals for each change. ${way}`,
        extensions: { prefix },
      };
    }
    case "rolloutNotFound":
      return { detail: "No rollout of this key is under way; its history says how the last one ended." };
    case "rolloutUnhealthy": {
      const { healthKey } = error;
      return {
        detail: `The rollout would be aborted at once: ${JSON.stringify(healthKey)} must have the value true.`,
        extensions: { healthKey },
      };
    }
    case "notANumber": {
      const detail = "The value of the key is not a whole number of at most 2^53 - 1, so nothing can be added to it.";
      return { detail, extensions: { errors: [{ path: "path/key", message: detail }] } };
    }
    case "outOfRange": {
      const { value, min, max } = error;
      return { detail: `The key has ${value}, and the sum would not be from ${min} to ${max}.`, extensions: { value, min, max } };
    }
    default:
      return unreachable(error);
  }
}

/** One sentence for each of the first violations. */
function violationsText(violations: readonly SchemaViolation[]): string {
  if (violations.length === 0) return "This request was refused before. Use a new Idempotency-Key for another attempt.";
  const sentences = violations.slice(0, 3).map(({ key, prefix, path, message }) => {
    const place = path === "" ? "" : ` at ${path}`;
    return `${JSON.stringify(key)}${place} ${message} (schema of ${JSON.stringify(prefix)}).`;
  });
  return sentences.join(" ");
}
