/**
 * This file holds values against schemas at once, for tests in which time is not real.
 */
import { Ajv2020, type ValidateFunction } from "ajv/dist/2020.js";
import { err, ok } from "../../src/base/result.ts";
import type { SchemaChecks } from "../../src/node/ports.ts";

/** Shared by all checks of a process: a new compiler takes as long as thousands of simulated events. It never lets go of a schema. */
let compiler = newCompiler();
const schemasMax = 2_000;

/** Checks that are made within the call. They know no formats, and a schema may take for ever. */
export function memorySchemaChecks(): SchemaChecks {
  return {
    async check(schema, values, isWanted = () => true) {
      if (!isWanted()) return err({ kind: "putOff", retryMs: 0 });
      try {
        const validate = validatorOf(schema);
        const faults = values.map((bytes) => {
          if (validate(parsed(bytes))) return null;
          const { instancePath = "", message = "" } = validate.errors?.[0] ?? {};
          return { path: instancePath, message };
        });
        return ok(faults);
      } catch (error) {
        return err({ kind: "unusable", why: String(error) });
      }
    },
  };
}

function newCompiler() {
  const ajv = new Ajv2020({ strict: false, strictSchema: true, addUsedSchema: false, logger: false });
  return { ajv, validators: new Map<string, ValidateFunction>() };
}

function validatorOf(schema: string): ValidateFunction {
  if (compiler.validators.size >= schemasMax) compiler = newCompiler();
  const validate = compiler.validators.get(schema) ?? compiler.ajv.compile(JSON.parse(schema));
  compiler.validators.set(schema, validate);
  return validate;
}

/** No JSON is what no schema takes. */
function parsed(bytes: Uint8Array): unknown {
  try {
    return JSON.parse(new TextDecoder().decode(bytes));
  } catch {
    return undefined;
  }
}
