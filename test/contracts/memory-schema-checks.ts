import { err, ok } from "../../src/core/base/result.ts";
import type { SchemaChecks } from "../../src/core/service/writes/schema-checks.ts";
import { compileSchema } from "../../src/node/schemas/validator.ts";

/**
 * Validates within the call, for tests in virtual time. There is no limit on CPU time or memory.
 */
export function memorySchemaChecks(): SchemaChecks {
  return {
    async check(schema, values, isWanted = () => true) {
      if (!isWanted()) return err({ kind: "putOff", retryMs: 0 });
      try {
        return ok(values.map(compileSchema(schema, { isNew: values.length === 0 })));
      } catch (error) {
        return err({ kind: "unusable", why: (error as Error).message });
      }
    },
  };
}
