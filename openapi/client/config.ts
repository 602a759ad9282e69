/**
 * This file is the config part of the client: versioned values with compare-and-set.
 */

import type * as wire from "../generated/types.ts";
import { type OpenOperation, openOperation } from "./batches.ts";
import { mutate } from "./calls.ts";
import { type Add, createAdd } from "./counters.ts";
import type { ClientError, ProblemOf } from "./errors.ts";
import { createHistory, type ReadHistory } from "./history.ts";
import { createList } from "./lists.ts";
import { type AnyValues, type LiveConfig, type LiveOptions, openLive } from "./live.ts";
import { present, type ReadOptions, type WriteOptions } from "./options.ts";
import { createPolicies, type PolicyClient } from "./policies.ts";
import { createDeletePrefix, type DeletePrefix } from "./prefix-delete.ts";
import { createResolve, type Resolve } from "./references.ts";
import { ok, type Result } from "./result.ts";
import { createPast, type Diff, type Rollback, type RollbackPrefix } from "./rollbacks.ts";
import { createRollouts, type RolloutClient } from "./rollouts.ts";
import type { InputOf, InvalidValue, OutputOf, StandardSchema } from "./schema.ts";
import { type Check, createCheck, createSchemas, type SchemaClient } from "./schemas.ts";
import { createStaged, type StagedClient } from "./staged.ts";
import { createGetText, type GetText } from "./stored-text.ts";
import { createTransact, type Expectation, type Guard, guardQuery, sentExpectation, type Transact } from "./transactions.ts";
import type { Transport } from "./transport.ts";
import { createPatch, createUpdate, type Patch, typed } from "./update.ts";
import { type Body, type ConfigEntry, type ConfigItem, decodeEntry, encodeComment, encodeValue, jsonOf } from "./value.ts";

/** Options of `config.put`. */
export type PutOptions = WriteOptions & {
  readonly expect?: Expectation;
  /** Write only while this hold still has its lock. Otherwise the call fails with `not_holder`. */
  readonly guard?: Guard;
  /** The value's content type. Default: `application/json`, or `application/octet-stream` for a Uint8Array. */
  readonly contentType?: string;
  /** Delete the key when this lease expires or is revoked. */
  readonly leaseId?: string;
  /** A comment for the history, at most 1,024 bytes. */
  readonly comment?: string;
  /** When writing a schema, set it even if existing values violate it. See `config.schemas`. */
  readonly force?: boolean;
};

/** Options of `config.update`. */
export type UpdateOptions = Omit<PutOptions, "expect" | "force" | "requestId"> & {
  /** The maximum number of read-compute-write attempts. Default: 16. */
  readonly roundsMax?: number;
};

/** Options of `config.list`. */
export type ListOptions = ReadOptions & {
  readonly prefix?: string;
  /** The maximum number of items in a page. Default: 100. */
  readonly limit?: number;
  /** The `cursor` of the previous page. */
  readonly cursor?: string;
  readonly keysOnly?: boolean;
  /** List the keys as of this revision. Default: the latest. */
  readonly revision?: number;
};

/**
 * One page of keys. All pages of a list show the store at `revision`. A page can be short or empty even though more follow; only
 * a null `cursor` marks the last page.
 */
export type ConfigPage = { readonly items: readonly ConfigItem[]; readonly cursor: string | null; readonly revision: number };

/** Options of `config.get`. Set `revision` to read the key as of that revision. */
export type GetOptions = ReadOptions & { readonly revision?: number };

/** An entry whose value is the output of a schema. */
export type TypedEntry<Value> = Omit<ConfigEntry, "value"> & { readonly value: Value };

/** The errors of a read. */
export type GetError = ProblemOf<"getConfig"> | ClientError;
/** The errors of a write. */
export type PutError = ProblemOf<"putConfig"> | ClientError;

/**
 * Versioned values with compare-and-set.
 */
export type ConfigClient = {
  /**
   * Reads the latest version of a key, or its version at `revision`. Fails with `key_not_found` if the key does not exist, and
   * with `compacted` if the revision is no longer available.
   *
   * With a `schema` (zod, valibot, arktype or another Standard Schema), the value is the schema's output. A value that does not
   * match fails with `invalid_value`.
   *
   * @example
   * ```ts
   * const pool = await client.config.get("payments/pool");
   * if (pool.ok) console.log(pool.value.value, "since revision", pool.value.modRevision);
   * else if (pool.error.code === "key_not_found") console.log("there is none");
   * ```
   */
  readonly get: {
    <Schema extends StandardSchema>(
      key: string,
      options: GetOptions & { readonly schema: Schema },
    ): Promise<Result<TypedEntry<OutputOf<Schema>>, GetError | InvalidValue>>;
    (key: string, options?: GetOptions): Promise<Result<ConfigEntry, GetError>>;
  };
  /**
   * Reads a JSON or text value exactly as it was written, without parsing it. For binary values, use `get`.
   *
   * @example
   * ```ts
   * const pool = await client.config.getText("payments/pool");
   * if (pool.ok) console.log(pool.value.text);
   * ```
   */
  readonly getText: GetText;
  /**
   * Writes a value: any JSON value, a string with a `text/*` content type, or a Uint8Array. Resolves once a quorum has it on
   * disk.
   *
   * Fails with `revision_mismatch` if `expect` does not hold, `schema_violation` if the value does not match the key's schema,
   * and `quota_exceeded` if the store is full. Throws TypeError if the value cannot be serialized as JSON.
   *
   * @example
   * ```ts
   * const written = await client.config.put("payments/pool", { size: 20 }, { expect: "absent", comment: "first try" });
   * if (!written.ok && written.error.code === "revision_mismatch") console.log("it exists, at", written.error.actual);
   * ```
   */
  readonly put: (key: string, value: unknown, options?: PutOptions) => Promise<Result<wire.ConfigWritten, PutError>>;
  /**
   * Reads a key and replaces each reference, such as `{ $ref: "keyhold:payments/host" }`, with that key's value. All keys are
   * read at one revision. Fails with `reference_broken` if a reference is dangling, cyclic or nested too deeply.
   *
   * @example
   * ```ts
   * await client.config.put("payments/app", { host: { $ref: "keyhold:payments/host" }, size: 20 });
   * const app = await client.config.resolve("payments/app");
   * console.log(app.ok ? app.value.value : app.error.detail);
   * ```
   */
  readonly resolve: Resolve;
  /**
   * Validates a value against the key's schemas, without writing it. Fails with `schema_violation`, which lists the errors.
   *
   * @example
   * ```ts
   * const checked = await client.config.check("payments/pool", { size: "many" });
   * if (!checked.ok && checked.error.code === "schema_violation") console.log(checked.error.violations);
   * ```
   */
  readonly check: Check;
  /** Manages the JSON Schemas that validate the values under a prefix. */
  readonly schemas: SchemaClient;
  /** Manages the policies that require preconditions or comments under a prefix, or limit its keys and bytes. */
  readonly policies: PolicyClient;
  /**
   * Deletes a key. Fails with `key_not_found` if it does not exist, and with `revision_mismatch` if `expect` does not hold.
   *
   * @example
   * ```ts
   * const entry = await client.config.get("payments/pool");
   * if (entry.ok) await client.config.delete("payments/pool", { expect: { revision: entry.value.modRevision } });
   * ```
   */
  readonly delete: (
    key: string,
    options?: WriteOptions & { readonly expect?: Exclude<Expectation, "absent">; readonly guard?: Guard },
  ) => Promise<Result<wire.ConfigDeleted, ProblemOf<"deleteConfig"> | ClientError>>;
  /**
   * Deletes all keys that start with `prefix` in one revision, or none. Succeeds with `deleted: 0` if there are none. Fails with
   * `too_large` if there are more than 1,000 keys, 128 KiB of key names or 8 MiB of values. Requires permission to delete the
   * whole prefix.
   *
   * @example
   * ```ts
   * const plan = await client.config.deletePrefix("previews/42/", { dryRun: true });
   * if (plan.ok) await client.config.deletePrefix("previews/42/", { unchangedSince: plan.value.revision });
   * ```
   */
  readonly deletePrefix: DeletePrefix;
  /**
   * Lists one page of the keys under a prefix, in order. Use `pagesOf` to read every page; all are at one revision. Fails with
   * `compacted` if the first page's revision is no longer available. Restart the list in that case.
   *
   * @example
   * ```ts
   * const page = await client.config.list({ prefix: "payments/", keysOnly: true, limit: 10 });
   * if (page.ok) console.log(page.value.items.map(({ key }) => key), page.value.cursor === null ? "" : "and more");
   * ```
   */
  readonly list: (options?: ListOptions) => Promise<Result<ConfigPage, ProblemOf<"listConfig"> | ClientError>>;
  /**
   * Lists one page of a key's retained versions, newest first. Each has its author, time and comment, and the `endRevision` that
   * replaced or deleted it. Use `pagesOf` to read every page.
   *
   * @example
   * ```ts
   * const page = await client.config.history("payments/pool", { limit: 10 });
   * if (page.ok) for (const { value, updatedAt, comment } of page.value.items) console.log(updatedAt, value, comment);
   * ```
   */
  readonly history: ReadHistory;
  /**
   * Compares a key at two revisions (`to` defaults to the latest). Returns a JSON Patch whose operations also have the previous
   * value. Fails with `key_not_found` if the key existed at neither revision.
   *
   * @example
   * ```ts
   * const diff = await client.config.diff("payments/pool", { from: 41 });
   * if (diff.ok) for (const { path, before, value } of diff.value.changes) console.log(path, before, value);
   * ```
   */
  readonly diff: Diff;
  /**
   * Applies a JSON merge patch (RFC 7396), in which null removes a member. Retries on conflict, like `update`. Fails with
   * `key_not_found` if the key does not exist.
   *
   * @example
   * ```ts
   * await client.config.patch("payments/pool", { size: 24, legacy: null }, { comment: "more load" });
   * ```
   */
  readonly patch: Patch;
  /**
   * Restores the value that a key had at `toRevision`, as a new version. Fails with `key_not_found` if the key did not exist
   * then.
   *
   * @example
   * ```ts
   * await client.config.rollback("payments/pool", { toRevision: 41, comment: "the new size was too small" });
   * ```
   */
  readonly rollback: Rollback;
  /**
   * Restores all keys under a prefix to `toRevision`, in one transaction. Keys with a lease are skipped. Fails with `too_large`
   * if more than 64 keys differ, and with `revision_mismatch` if one of them changes concurrently.
   *
   * @example
   * ```ts
   * const plan = await client.config.rollbackPrefix("payments/", { toRevision: 41, dryRun: true });
   * if (plan.ok) console.log("would restore", plan.value.restored, "and delete", plan.value.deleted);
   * ```
   */
  readonly rollbackPrefix: RollbackPrefix;
  /** Manages gradual rollouts, which give a new value to some clients first. */
  readonly rollouts: RolloutClient;
  /** Manages staged changes, which need approval by a second principal. */
  readonly staged: StagedClient;
  /**
   * Updates a key with compare-and-set. Reads the key, calls `compute` with its entry (or null), and writes the result only if
   * the key has not changed. On conflict, it backs off and starts again, so `compute` may run more than once. The key keeps its
   * content type and lease.
   *
   * Fails with `revision_mismatch` after `roundsMax` attempts. With a `schema`, both the old and the new value must match it, or
   * the call fails with `invalid_value` and writes nothing. An error thrown by `compute` is rethrown.
   *
   * @example
   * ```ts
   * const changed = await client.config.update("payments/pool", (current) => ({ ...(current?.value as object), size: 24 }));
   * console.log(changed.ok ? changed.value.modRevision : changed.error.code);
   * ```
   */
  readonly update: {
    <Schema extends StandardSchema>(
      key: string,
      compute: (current: TypedEntry<OutputOf<Schema>> | null) => InputOf<Schema>,
      options: UpdateOptions & { readonly schema: Schema },
    ): Promise<Result<wire.ConfigWritten, GetError | PutError | InvalidValue>>;
    (
      key: string,
      compute: (current: ConfigEntry | null) => unknown,
      options?: UpdateOptions,
    ): Promise<Result<wire.ConfigWritten, GetError | PutError>>;
  };
  /**
   * Atomically adds `by` (default 1) to a key's integer value, and returns the sum. A missing key is treated as 0. Concurrent
   * additions are never lost, and each gets its own sum. Fails with `out_of_range` if the sum would be below `min` or above
   * `max`.
   *
   * @example
   * ```ts
   * const taken = await client.config.add("tickets/left", -1, { min: 0 });
   * console.log(taken.ok ? `${taken.value.value} are left` : taken.error.code);
   * ```
   */
  readonly add: Add;
  /**
   * Runs a transaction at one revision: applies `writes` if all `conditions` hold, and `otherwise` if not. `unmet` is the index
   * of the first condition that did not hold. With a hold as a condition, a client that was paused and lost its lock changes
   * nothing.
   *
   * If one write is rejected, the whole transaction fails. Throws TypeError if a value cannot be serialized as JSON.
   *
   * @example
   * ```ts
   * await client.locks.using("orders/42", { ttlMs: 15_000 }, async (hold) => {
   *   const writes = [{ key: "orders/42/state", value: "shipped" }, { key: "orders/42/draft", delete: true }] as const;
   *   const done = await client.config.transact({ conditions: [{ lock: hold }], writes });
   *   if (done.ok && !done.value.succeeded) console.log("the lock was lost, and nothing was written");
   * });
   * ```
   */
  readonly transact: Transact;
  /**
   * Keeps an in-memory copy of the keys under `prefix` (such as `shop/`, with its slash) up to date. The copy is always readable,
   * can be typed by a schema, and reports changes. Close it when you no longer need it. Throws TypeError if the defaults do not
   * match the schema.
   *
   * @example
   * ```ts
   * const flags = client.config.live("flags/", { defaults: { checkout: "old" } });
   * await flags.ready({ timeoutMs: 2_000 });
   * if (flags.value["checkout"] === "new") console.log("the new checkout");
   * ```
   */
  readonly live: {
    <Schema extends StandardSchema = StandardSchema<AnyValues>>(
      prefix: string,
      options: LiveOptions<Schema> & { readonly defaults: InputOf<Schema> },
    ): LiveConfig<OutputOf<Schema>>;
    <Schema extends StandardSchema = StandardSchema<AnyValues>>(
      prefix: string,
      options?: LiveOptions<Schema>,
    ): LiveConfig<OutputOf<Schema>, undefined>;
  };
};

/** `config.get` without a schema. */
export type PlainGet = (key: string, options?: GetOptions) => Promise<Result<ConfigEntry, GetError>>;

/** Makes the config part of a client. */
export function createConfigClient(transport: Transport): ConfigClient {
  const { rest, settings } = transport;

  const get: PlainGet = async (key, options = {}) => {
    const query = present({ revision: options.revision, consistency: options.consistency, minRevision: options.minRevision });
    const reply = await transport.call({
      operation: "getConfig",
      send: (target) => rest.GET("/v1/config/{key}", { ...target, params: { path: { key }, query } }),
      // A read that waits for a revision would hold up the others.
      together: options.minRevision === undefined ? openOperation({ operation: "getConfig", key, ...query }) : undefined,
      lane: options.consistency === "stale" ? "stale" : undefined,
      mutates: false,
      timeoutMs: options.timeoutMs,
      signal: options.signal,
    });
    return reply.ok ? ok(decodeEntry(reply.value.data)) : reply;
  };

  const put: ConfigClient["put"] = async (key, value, options = {}) => {
    const { bytes, contentType } = encodeValue(value, options.contentType, settings.json);
    const header = present({
      "Keyhold-Comment": options.comment === undefined ? undefined : encodeComment(options.comment),
      ...conditionHeaders(options.expect),
    });
    const { guard } = options;
    const query = present({ lease: options.leaseId, force: options.force, ...guardQuery(guard) });
    return mutate(transport, options, {
      operation: "putConfig",
      send: (target) =>
        rest.PUT("/v1/config/{key}", {
          ...target,
          params: { path: { key }, query, header },
          headers: { ...target.headers, "content-type": contentType },
          body: bytes,
          bodySerializer: () => bytes as string,
        }),
      together: guard === undefined ? putOperation(key, { bytes, contentType }, options) : undefined,
      storeId: guard?.storeId,
    });
  };

  const remove = createDelete(transport);
  const live = (prefix: string, options: LiveOptions<StandardSchema> = {}) => openLive(transport, prefix, options);
  const list = createList(transport);
  const check = createCheck(transport);
  // A function cannot say of itself that its type depends on which options it gets.
  const typedGet = createGet(get) as ConfigClient["get"];
  return {
    get: typedGet,
    getText: createGetText(transport),
    put,
    check,
    schemas: createSchemas({ get: typedGet, put, delete: remove, list, check }),
    policies: createPolicies(transport, { get: typedGet, put, delete: remove, list }),
    delete: remove,
    deletePrefix: createDeletePrefix(transport),
    list,
    resolve: createResolve(transport),
    history: createHistory(transport),
    add: createAdd(transport),
    ...createPast(transport),
    rollouts: createRollouts(transport),
    staged: createStaged(transport, { put, delete: remove, list }),
    transact: createTransact(transport),
    update: createUpdate(transport, get, put) as ConfigClient["update"],
    patch: createPatch(transport, get),
    live: live as ConfigClient["live"],
  };
}

function createDelete(transport: Transport): ConfigClient["delete"] {
  return async (key, options = {}) => {
    const header = conditionHeaders(options.expect);
    const { guard } = options;
    const query = guardQuery(guard);
    const expect = sentExpectation(options.expect);
    return mutate(transport, options, {
      operation: "deleteConfig",
      send: (target) => transport.rest.DELETE("/v1/config/{key}", { ...target, params: { path: { key }, query, header } }),
      together: guard === undefined ? openOperation({ operation: "deleteConfig", key, ...present({ expect }) }) : undefined,
      storeId: guard?.storeId,
    });
  };
}

function createGet(get: PlainGet) {
  return async (key: string, options: GetOptions & { readonly schema?: StandardSchema } = {}) => {
    const entry = await get(key, options);
    return options.schema === undefined ? entry : typed(entry, options.schema);
  };
}

/** The put as an operation of a batch; undefined when it goes alone. */
function putOperation(key: string, body: Body, options: PutOptions): OpenOperation | undefined {
  const json = jsonOf(body);
  if (json === undefined || options.force === true) return undefined;
  const { leaseId, comment } = options;
  const type = body.contentType === "application/json" ? undefined : body.contentType;
  return openOperation(
    { operation: "putConfig", key, ...present({ expect: sentExpectation(options.expect), leaseId, comment, contentType: type }) },
    json,
  );
}

function conditionHeaders(expect: Expectation | undefined): { readonly "If-Match"?: string; readonly "If-None-Match"?: "*" } {
  const sent = sentExpectation(expect);
  if (sent === undefined) return {};
  if (sent === "absent") return { "If-None-Match": "*" };
  return { "If-Match": sent === "exists" ? "*" : `"${sent}"` };
}
