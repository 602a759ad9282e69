import { err, ok } from "../../src/base/result.ts";
import { compileSchema } from "../../src/schemas/validator.ts";
import type { SchemaChecks } from "../../src/service/writes/schema-checks.ts";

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
