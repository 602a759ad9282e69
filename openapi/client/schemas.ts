import type * as wire from "../generated/types.ts";
import { read } from "./calls.ts";
import type { ClientError, ProblemOf } from "./errors.ts";
import type { Delete, Get, GetOptions, Keys, Put, PutOptions } from "./keys.ts";
import type { CallOptions } from "./options.ts";
import type { Result } from "./result.ts";
import { createRules, type ListRules, type SetRuleOptions } from "./rules.ts";
import type { Transport } from "./transport.ts";
import { encodeValue } from "./value.ts";

/** Options of `config.check`. */
export type CheckOptions = CallOptions & Pick<PutOptions, "contentType">;

/** The signature of `config.check`. */
export type Check = (
  key: string,
  value: unknown,
  options?: CheckOptions,
) => Promise<Result<wire.ConfigChecked, ProblemOf<"checkConfig"> | ClientError>>;

/** Options of `config.schemas.set`. `force` sets the schema even if existing values violate it. */
export type SetSchemaOptions = SetRuleOptions & Pick<PutOptions, "force">;

/** JSON Schemas for the keys under a prefix. They use draft 2020-12, though not all of that draft is supported. */
export type SchemaClient = {
  /**
   * Sets the schema that every later write under `prefix` must satisfy. Fails with `schema_violation`, naming the first
   * offenders, if existing values violate it.
   *
   * @example
   * ```ts
   * const schema = { type: "object", required: ["size"], properties: { size: { type: "integer", minimum: 1 } } };
   * const set = await client.config.schemas.set("pools/", schema);
   * if (!set.ok && set.error.code === "schema_violation") console.log(set.error.violations);
   * ```
   */
  readonly set: (prefix: string, schema: object, options?: SetSchemaOptions) => ReturnType<Put>;
  /**
   * Reads the schema for exactly this prefix, as a config entry. Schemas of shorter prefixes also apply to its keys. Fails with
   * `key_not_found` if there is none.
   *
   * @example
   * ```ts
   * const schema = await client.config.schemas.get("pools/");
   * console.log(schema.ok ? schema.value.value : schema.error.code);
   * ```
   */
  readonly get: (prefix: string, options?: GetOptions) => ReturnType<Get>;
  /**
   * Lists one page of the schemas whose prefix starts with `prefix`. Use `pagesOf` to read every page.
   *
   * @example
   * ```ts
   * const page = await client.config.schemas.list();
   * if (page.ok) console.log(page.value.items.map(({ prefix }) => prefix));
   * ```
   */
  readonly list: ListRules;
  /**
   * Deletes the schema for a prefix. Fails with `key_not_found` if there is none.
   *
   * @example
   * ```ts
   * await client.config.schemas.delete("pools/");
   * ```
   */
  readonly delete: (prefix: string, options?: Parameters<Delete>[1]) => ReturnType<Delete>;
  /**
   * Checks whether a schema could be set, without writing it. Fails with `schema_violation`, naming the values that violate it.
   *
   * @example
   * ```ts
   * const checked = await client.config.schemas.check("pools/", { type: "object", maxProperties: 3 });
   * if (!checked.ok) console.log(checked.error.detail);
   * ```
   */
  readonly check: (
    prefix: string,
    schema: object,
    options?: CallOptions,
  ) => Promise<Result<wire.ConfigChecked, ProblemOf<"checkConfig"> | ClientError>>;
};

export function createCheck(transport: Transport): Check {
  return async (key, value, options = {}) => {
    const { bytes, contentType } = encodeValue(value, options.contentType, transport.settings.json);
    return read(transport, options, {
      operation: "checkConfig",
      send: (target) =>
        transport.rest.POST("/v1/check/{key}", {
          ...target,
          params: { path: { key } },
          headers: { ...target.headers, "content-type": contentType },
          body: bytes,
          bodySerializer: () => bytes as string,
        }),
    });
  };
}

export function createSchemas(config: Keys, check: Check): SchemaClient {
  const root = "_schemas/";
  return {
    ...createRules(root, config),
    set: (prefix, schema, options) => config.put(root + prefix, schema, options),
    check: (prefix, schema, options) => check(root + prefix, schema, options),
  };
}
