/**
 * This file describes the errors of writes that the rules of a prefix refuse: its schema and its policy; and those of counters and rollouts.
 */
import { unreachable } from "../../src/base/assert.ts";
import type { SchemaViolation, ServiceError } from "../../src/service/service.ts";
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
      const wanted = "Send If-Match with the ETag of the version that you read, or If-None-Match: * to create a key.";
      return { detail: `The policy for ${JSON.stringify(error.prefix)} requires a precondition on every write. ${wanted}` };
    }
    case "commentRequired": {
      const detail = `The policy for ${JSON.stringify(error.prefix)} requires a comment on every write. Send one in Keyhold-Comment.`;
      return { detail, extensions: { errors: [{ path: "header/Keyhold-Comment", message: detail }] } };
    }
    case "prefixFull": {
      const { prefix, unit, used, limit } = error;
      const detail = `The keys under ${JSON.stringify(prefix)} use ${used} of the ${limit} ${unit} that its policy allows. Delete keys to free space.`;
      return { detail, extensions: { prefix, unit, used, limit } };
    }
    case "approvalRequired": {
      const { prefix } = error;
      const way =
        "Stage it at _staged/{key} (keyhold staged put), then have a different principal approve it (POST /v1/approve/{key}).";
      return {
        detail: `The policy for ${JSON.stringify(prefix)} requires approval for every change. ${way}`,
        extensions: { prefix },
      };
    }
    case "rolloutNotFound":
      return { detail: "This key has no active rollout. Its history shows how the last one ended." };
    case "rolloutUnhealthy": {
      const { healthKey } = error;
      return {
        detail: `The health key ${JSON.stringify(healthKey)} must have the value true. Otherwise the rollout would be aborted immediately.`,
        extensions: { healthKey },
      };
    }
    case "notANumber": {
      const detail = "Cannot add to this key: its value is not an integer within ±(2^53 - 1).";
      return { detail, extensions: { errors: [{ path: "path/key", message: detail }] } };
    }
    case "outOfRange": {
      const { value, min, max } = error;
      return {
        detail: `The key's value is ${value}, and the sum would be outside the range ${min} to ${max}.`,
        extensions: { value, min, max },
      };
    }
    default:
      return unreachable(error);
  }
}

/** One sentence for each of the first violations. */
function violationsText(violations: readonly SchemaViolation[]): string {
  if (violations.length === 0)
    return "An earlier attempt of this request failed schema validation. Use a new Idempotency-Key to try again.";
  const sentences = violations.slice(0, 3).map(({ key, prefix, path, message }) => {
    const place = path === "" ? "" : ` at ${path}`;
    return `${JSON.stringify(key)}${place} ${message} (schema for ${JSON.stringify(prefix)}).`;
  });
  return sentences.join(" ");
}
