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
import { createResolve, type Resolve } from "./references.ts";
import { ok, type Result } from "./result.ts";
import { createPast, type Diff, type Rollback, type RollbackPrefix } from "./rollbacks.ts";
import { createRollouts, type RolloutClient } from "./rollouts.ts";
import type { InputOf, InvalidValue, OutputOf, StandardSchema } from "./schema.ts";
import { type Check, createCheck, createSchemas, type SchemaClient } from "./schemas.ts";
import { createStaged, type StagedClient } from "./staged.ts";
import { createTransact, type Expectation, type Guard, guardQuery, sentExpectation, type Transact } from "./transactions.ts";
import type { Transport } from "./transport.ts";
import { createPatch, createUpdate, type Patch, typed } from "./update.ts";
import { type Body, type ConfigEntry, type ConfigItem, decodeEntry, encodeComment, encodeValue, jsonOf } from "./value.ts";

/** Options of `config.put`. */
export type PutOptions = WriteOptions & {
  readonly expect?: Expectation;
  /** The write counts only while this hold has its lock; else it is `not_holder`. */
  readonly guard?: Guard;
  /** Default `application/json`, or `application/octet-stream` for a Uint8Array. */
  readonly contentType?: string;
  /** The key is deleted when this lease ends. */
  readonly leaseId?: string;
  /** A comment for the history, at most 1,024 bytes. */
  readonly comment?: string;
  /** For a schema: set it whatever the values are that are there (`config.schemas`). */
  readonly force?: boolean;
};

/** Options of `config.update`. */
export type UpdateOptions = Omit<PutOptions, "expect" | "force" | "requestId"> & {
  /** How often it reads, computes and writes at most. Default 16. */
  readonly roundsMax?: number;
};

/** Options of `config.list`. */
export type ListOptions = ReadOptions & {
  readonly prefix?: string;
  /** Items of a page at most; default 100. */
  readonly limit?: number;
  /** The `cursor` of the page before. */
  readonly cursor?: string;
  readonly keysOnly?: boolean;
  /** The keys as they were at this revision; default the newest. */
  readonly revision?: number;
};

/**
 * One page of a list; all pages show the store at `revision`. A page before the last may have few items, or none: only `cursor`
 * says whether there are more, and is null on the last one.
 */
export type ConfigPage = { readonly items: readonly ConfigItem[]; readonly cursor: string | null; readonly revision: number };

/** Options of `config.get`: `revision` reads an old version. */
export type GetOptions = ReadOptions & { readonly revision?: number };

/** An entry whose value a schema has returned. */
export type TypedEntry<Value> = Omit<ConfigEntry, "value"> & { readonly value: Value };

/** Why a key was not read. */
export type GetError = ProblemOf<"getConfig"> | ClientError;
/** Why a key was not written. */
export type PutError = ProblemOf<"putConfig"> | ClientError;

/**
 * Versioned values with compare-and-set.
 */
export type ConfigClient = {
  /**
   * The newest version of a key, or the one at `revision`. A missing key is `key_not_found`, a revision that is no longer kept `compacted`.
   * With a `schema` (zod, valibot, arktype, ...) the value is what that returns, or the result is `invalid_value`.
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
   * Writes a value: anything that JSON can say, text with a `contentType` of text, or bytes. Settles once it is on the disks of a majority,
   * or with the reason why it is not: `revision_mismatch` says that `expect` was not so, `schema_violation` that the value is not what its
   * schema takes, `quota_exceeded` that the store is full. Throws TypeError for a value that has no JSON form.
   *
   * @example
   * ```ts
   * const written = await client.config.put("payments/pool", { size: 20 }, { expect: "absent", comment: "first try" });
   * if (!written.ok && written.error.code === "revision_mismatch") console.log("it exists, at", written.error.actual);
   * ```
   */
  readonly put: (key: string, value: unknown, options?: PutOptions) => Promise<Result<wire.ConfigWritten, PutError>>;
  /**
   * The value of a key, with the values of other keys in the places that refer to them: `{ $ref: "keyhold:payments/host" }`. All are as they were at
   * one revision. `reference_broken` names a reference that leads nowhere, in a circle, or too far.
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
   * Whether a value is what the schemas of its key take; `schema_violation` says what is wrong with it. Nothing is written.
   *
   * @example
   * ```ts
   * const checked = await client.config.check("payments/pool", { size: "many" });
   * if (!checked.ok && checked.error.code === "schema_violation") console.log(checked.error.violations);
   * ```
   */
  readonly check: Check;
  /** JSON Schemas for all keys that begin alike: values that break them are refused. */
  readonly schemas: SchemaClient;
  /** Policies for all keys that begin alike: writes without a condition or a comment, or beyond a number of keys or bytes, are refused. */
  readonly policies: PolicyClient;
  /**
   * Deletes a key. `key_not_found` when there is none, `revision_mismatch` when it is not the one that `expect` names.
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
   * One page of the keys under a prefix, in their order, all at one revision; `pagesOf` reads them all. `compacted` when the revision of
   * the first page is no longer kept: begin again.
   *
   * @example
   * ```ts
   * const page = await client.config.list({ prefix: "payments/", keysOnly: true, limit: 10 });
   * if (page.ok) console.log(page.value.items.map(({ key }) => key), page.value.cursor === null ? "" : "and more");
   * ```
   */
  readonly list: (options?: ListOptions) => Promise<Result<ConfigPage, ProblemOf<"listConfig"> | ClientError>>;
  /**
   * One page of the versions that a key had, the newest first, as far back as they are kept: who wrote each, when and why, and the
   * `endRevision` that replaced or deleted it. `pagesOf` reads them all.
   *
   * @example
   * ```ts
   * const page = await client.config.history("payments/pool", { limit: 10 });
   * if (page.ok) for (const { value, updatedAt, comment } of page.value.items) console.log(updatedAt, value, comment);
   * ```
   */
  readonly history: ReadHistory;
  /**
   * What changed in a key from one revision to another (default: the newest), as a JSON Patch that also says what was there before.
   *
   * @example
   * ```ts
   * const diff = await client.config.diff("payments/pool", { from: 41 });
   * if (diff.ok) for (const { path, before, value } of diff.value.changes) console.log(path, before, value);
   * ```
   */
  readonly diff: Diff;
  /**
   * Changes parts of a JSON value by a merge patch (RFC 7396), in which null removes a member; repeats as `update` does. `key_not_found` without a value.
   *
   * @example
   * ```ts
   * await client.config.patch("payments/pool", { size: 24, legacy: null }, { comment: "more load" });
   * ```
   */
  readonly patch: Patch;
  /**
   * Writes the value that a key had at a revision once more, as a new version. `key_not_found` when it had none.
   *
   * @example
   * ```ts
   * await client.config.rollback("payments/pool", { toRevision: 41, comment: "the new size was too small" });
   * ```
   */
  readonly rollback: Rollback;
  /**
   * Brings all keys under a prefix back to a revision, in one transaction; those on leases are left alone. `too_large` when more than 64 differ,
   * `revision_mismatch` when one of them changes meanwhile.
   *
   * @example
   * ```ts
   * const plan = await client.config.rollbackPrefix("payments/", { toRevision: 41, dryRun: true });
   * if (plan.ok) console.log("would restore", plan.value.restored, "and delete", plan.value.deleted);
   * ```
   */
  readonly rollbackPrefix: RollbackPrefix;
  /** New values that reach some clients first. */
  readonly rollouts: RolloutClient;
  /** Changes that wait for the approval of a second principal. */
  readonly staged: StagedClient;
  /**
   * Reads the key, calls `compute` for the new value (with null if the key does not exist) and writes it only if nobody else wrote
   * meanwhile; otherwise it begins again, after a pause. The content type and the lease of the key are kept. `revision_mismatch` is
   * returned after `roundsMax` rounds. An error of `compute` is thrown. With a `schema` both values must be what it takes, and nothing is
   * written that could not be read again: else the result is `invalid_value`.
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
   * Adds `by` (default 1) to the whole number that a key has, 0 when there is none, and returns the sum. However many add at once, none is lost, and
   * each has a sum of its own. `out_of_range` when it would be below `min` or above `max`.
   *
   * @example
   * ```ts
   * const taken = await client.config.add("tickets/left", -1, { min: 0 });
   * console.log(taken.ok ? `${taken.value.value} are left` : taken.error.code);
   * ```
   */
  readonly add: Add;
  /**
   * Writes several keys at one revision if all `conditions` hold, and `otherwise` if one does not; `unmet` is the first that did not. With a
   * hold among the conditions, the writes count only while it still has its lock: whoever was paused, and lost it, changes nothing. A write
   * that is refused refuses them all. Throws TypeError for a value that has no JSON form.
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
   * A copy of everything under `prefix` (such as `shop/`, with its slash), in memory, which follows the cluster from now on: always
   * readable, typed by a schema, with events for what changes. Close it when it is no longer needed. Throws TypeError when the schema
   * refuses the defaults.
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
    put,
    check,
    schemas: createSchemas({ get: typedGet, put, delete: remove, list, check }),
    policies: createPolicies(transport, { get: typedGet, put, delete: remove, list }),
    delete: remove,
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
