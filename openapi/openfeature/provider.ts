/**
 * Feature flags for the OpenFeature server SDK.
 *
 * @category Optional
 * @module
 */

import {
  ErrorCode,
  type EvaluationContext,
  type JsonValue,
  OpenFeatureEventEmitter,
  type Provider,
  ProviderEvents,
  type ResolutionDetails,
  StandardResolutionReasons,
} from "@openfeature/server-sdk";
import type { KeyholdClient } from "../client/client.ts";
import { isPlainObject } from "../client/config/references.ts";
import { hasLabels, isInPercent } from "../client/config/rollouts.ts";
import type { LiveCache } from "../client/live/cache.ts";
import {
  describeConflict,
  type Layered,
  Layers,
  type MergeRule,
  mergeChoices,
  originsOf,
} from "../client/live/layers.ts";
import {
  type AnyValues,
  findIn,
  type LiveConfig,
  type LiveEntry,
  type LiveStatus,
  prefixesOf,
} from "../client/live/live.ts";
import type { StoredValues } from "../client/live/table.ts";
import { frozen } from "../client/live/values.ts";
import { defined } from "../client/options.ts";
import type { Rollout } from "../generated/types.ts";

/** Options of `KeyholdProvider`. */
export type KeyholdProviderOptions = {
  /**
   * The flag `checkout` is the key `${prefix}checkout`, so the prefix must end with a separator.
   * Several prefixes are layers: a later one overrides an earlier one, and `flagMetadata.key` says
   * which key was used.
   */
  readonly prefix: string | readonly string[];
  /**
   * How layers combine object flags, as in `config.live`. With `deep`, each key's rollout selects
   * its value before the merge.
   */
  readonly merge?: MergeRule;
  /**
   * Saves the flags, so that the program can start while the cluster is unreachable. Use
   * `cacheFile(path)` from `@keyhold/client/node`, with a file of its own.
   */
  readonly cache?: LiveCache;
  /**
   * How long initialization waits for the cluster, in milliseconds. Default: the client's
   * `requestTimeoutMs`.
   */
  readonly timeoutMs?: number;
};

/** @internal */
type Flags = LiveConfig<AnyValues, undefined>;
/** @internal */
type StatusEvent = ProviderEvents.Ready | ProviderEvents.Stale | ProviderEvents.Error;

/**
 * A provider for the OpenFeature server SDK. It keeps the keys under a prefix in memory, so an
 * evaluation sends no request. A rollout selects by the context's `targetingKey`, and matches its
 * labels against the context's other attributes. Numbers and booleans are compared as text. A flag's
 * value is never converted to another type.
 *
 * The variant is `candidate` for a rollout's value, and otherwise `stable`. The reason is `STATIC`
 * without a rollout. With one, it is `TARGETING_MATCH` if the labels selected the variant, `SPLIT`
 * if the hash did, and `DEFAULT` without a `targetingKey`. It is `STALE` while the client has no
 * current node or may not read all flags, and for the last valid value of a rejected flag. A rejected
 * flag without such a value fails with `PARSE_ERROR`. `config.live` has the rules for rejected
 * values, and for references, which give the stable value of their key.
 *
 * If initialization fails, the provider keeps trying, and emits `Ready` once it has the flags.
 * Closing the provider leaves the client open.
 *
 * @example
 * ```ts
 * await OpenFeature.setProviderAndWait(new KeyholdProvider(client, { prefix: "flags/" }));
 * const flags = OpenFeature.getClient();
 * console.log(await flags.getBooleanValue("new-checkout", false, { targetingKey: "customer-17", ring: "canary" }));
 * ```
 */
export class KeyholdProvider implements Provider {
  readonly metadata = { name: "keyhold" } as const;
  readonly runsOn = "server";
  readonly events: OpenFeatureEventEmitter = new OpenFeatureEventEmitter();
  readonly #client: Pick<KeyholdClient, "config">;
  readonly #options: KeyholdProviderOptions;
  #flags: Flags | undefined;

  /** Throws TypeError if `prefix` is missing, does not end with a separator, or has a `*`. */
  constructor(client: Pick<KeyholdClient, "config">, options: KeyholdProviderOptions) {
    prefixesOf(options?.prefix, "KeyholdProvider");
    this.#client = client;
    this.#options = options;
  }

  /**
   * Called by OpenFeature. Rejects if neither the cluster nor the cache has supplied the flags
   * within `timeoutMs`, if a flag is rejected and the cache has no valid value for it, or if the
   * token may not read all flags.
   */
  async initialize(): Promise<void> {
    const { prefix, cache, merge, timeoutMs } = this.#options;
    this.#flags?.close();
    const flags = this.#client.config.live(prefix, {
      select: toFlag,
      wrapping,
      ...defined({ cache, merge }),
    });
    this.#flags = flags;
    const ready = await flags.ready(defined({ timeoutMs }));
    flags.onChange(({ differences }) =>
      this.events.emit(ProviderEvents.ConfigurationChanged, {
        flagsChanged: differences.map(({ name }) => name),
      }),
    );
    // OpenFeature emits Ready or Error itself when this promise settles, which would overwrite an
    // earlier Stale.
    setTimeout(
      () => this.#reportStatus(flags, ready.ok ? ProviderEvents.Ready : ProviderEvents.Error),
      0,
    );
    if (!ready.ok)
      throw new Error(`Cannot load the flags under "${prefix}": ${ready.error.detail}`);
  }

  /** Called by OpenFeature. Ends the watch, and waits until the cache is written. */
  async onClose(): Promise<void> {
    const flags = this.#flags;
    this.#flags = undefined;
    await flags?.[Symbol.asyncDispose]();
  }

  async resolveBooleanEvaluation(
    name: string,
    fallback: boolean,
    context: EvaluationContext,
  ): Promise<ResolutionDetails<boolean>> {
    return this.#resolve("boolean", name, fallback, context);
  }

  async resolveStringEvaluation(
    name: string,
    fallback: string,
    context: EvaluationContext,
  ): Promise<ResolutionDetails<string>> {
    return this.#resolve("string", name, fallback, context);
  }

  async resolveNumberEvaluation(
    name: string,
    fallback: number,
    context: EvaluationContext,
  ): Promise<ResolutionDetails<number>> {
    return this.#resolve("number", name, fallback, context);
  }

  /** Accepts objects and arrays. They are deeply frozen. */
  async resolveObjectEvaluation<Value extends JsonValue>(
    name: string,
    fallback: Value,
    context: EvaluationContext,
  ): Promise<ResolutionDetails<Value>> {
    return this.#resolve("object", name, fallback, context);
  }

  #resolve<Value>(
    type: FlagType,
    name: string,
    fallback: Value,
    context: EvaluationContext = {},
  ): ResolutionDetails<Value> {
    const { ERROR, STALE } = StandardResolutionReasons;
    const failure = (errorCode: ErrorCode, errorMessage: string) => ({
      value: fallback,
      reason: ERROR,
      errorCode,
      errorMessage,
    });
    const flags = this.#flags;
    if (flags === undefined || flags.status.source === "nothing") {
      const cause = flags === undefined ? "" : ` ${causeOf(flags.status)}`;
      return failure(ErrorCode.PROVIDER_NOT_READY, `The flags have not been loaded yet.${cause}`);
    }
    const { prefix } = this.#options;
    const { stored, rejected } = findIn(flags, name);
    const missing = rejected.find(({ isMissing }) => isMissing);
    if (missing !== undefined) return failure(ErrorCode.PARSE_ERROR, missing.detail);
    const found =
      stored && this.#evaluate(name, stored.key, stored.value as Flag | LayeredFlag, context);
    if (found === undefined) {
      const keys = [prefix].flat().map((each) => `"${each}${name}"`);
      return failure(ErrorCode.FLAG_NOT_FOUND, `The key ${keys.join(" or ")} does not exist.`);
    }
    if (typeof found === "string") return failure(ErrorCode.PARSE_ERROR, found);
    const { key, details } = found;
    if (typeof prefix !== "string") details.flagMetadata = { ...details.flagMetadata, key };
    if (type === "number") details.value = unwrappedNumber(details.value);
    const actual = typeOf(details.value);
    if (actual !== type)
      return failure(
        ErrorCode.TYPE_MISMATCH,
        `The value of "${key}" has the type ${actual}, not ${type}.`,
      );
    const isStale = rejected.length > 0 || eventFor(flags.status) !== ProviderEvents.Ready;
    return { ...details, value: details.value as Value, ...(isStale ? { reason: STALE } : {}) };
  }

  /**
   * The variant and the reason of a merged flag are those of the last rollout that is part of it.
   * Returns the reason if the selected values cannot be combined without the option `merge`.
   */
  #evaluate(
    name: string,
    key: string,
    flag: Flag | LayeredFlag,
    context: EvaluationContext,
  ): { readonly key: string; readonly details: ResolutionDetails<unknown> } | string | undefined {
    if (!("parts" in flag)) return { key, details: evaluate(key, flag, context) };
    const parts = new Map(flag.parts.map(([part, one]) => [part, evaluate(part, one, context)]));
    const { prefix, merge } = this.#options;
    const layers = new Layers([prefix].flat(), merge);
    const { names, conflicts } = layers.merge(parts, ({ value }) => value);
    if (conflicts[0] !== undefined) return `${describeConflict(conflicts[0])}; ${mergeChoices}`;
    const merged = names.get(name);
    if (merged === undefined) return undefined;
    const inside = [...names.values()].filter((one) => `${one.name}/`.startsWith(`${name}/`));
    const used = new Set(originsOf(inside).values());
    const [deciding = merged.key] =
      flag.parts.findLast(([part, { rollout }]) => rollout !== undefined && used.has(part)) ?? [];
    return { key: merged.key, details: { ...parts.get(deciding), value: frozen(merged.value) } };
  }

  #reportStatus(flags: Flags, initial: StatusEvent): void {
    let reported = initial;
    const report = (status: LiveStatus) => {
      const event = eventFor(status);
      if (flags !== this.#flags || event === reported) return;
      reported = event;
      this.events.emit(event, event === ProviderEvents.Ready ? {} : { message: causeOf(status) });
    };
    flags.onStatus(report);
    report(flags.status);
  }
}

function eventFor({ state, source, watchFailure }: LiveStatus): StatusEvent {
  if (state === "closed" || source === "nothing" || watchFailure?.code === "permission_denied")
    return ProviderEvents.Error;
  return source === "cluster" && state !== "away" ? ProviderEvents.Ready : ProviderEvents.Stale;
}

function causeOf({ state, rejected, watchFailure, lastError }: LiveStatus): string {
  if (state === "closed") return "The Keyhold client was closed.";
  return (
    watchFailure?.detail ?? lastError ?? rejected[0]?.detail ?? "No Keyhold node is connected."
  );
}

/** The part of a key that evaluation needs. It is cached as JSON, so a binary value is omitted. */
type Flag = {
  readonly value?: unknown;
  readonly rollout?: Rollout | undefined;
  readonly modRevision: number;
};

type FlagType = "boolean" | "string" | "number" | "object";

function toFlag({ value, rollout, modRevision }: LiveEntry): Flag {
  return { value: value instanceof Uint8Array ? undefined : value, rollout, modRevision };
}

/** A flag that is merged from keys of which one has a rollout, and so for each evaluation. */
type LayeredFlag = { readonly parts: readonly (readonly [key: string, flag: Flag])[] };

const wrapping = {
  unwrap: (flag: unknown): unknown => (flag as Flag).value,
  wrap({ key, value, keys = [] }: Layered, stored: StoredValues): Flag | LayeredFlag {
    const flag = stored.get(key) as Flag;
    if (keys.length < 2) return flag;
    const parts = keys.map((part) => [part, stored.get(part) as Flag] as const);
    return parts.some(([, { rollout }]) => rollout !== undefined) ? { parts } : { ...flag, value };
  },
};

/** The client's `json` option may parse a number as a bigint, or as an object that prints it. */
function unwrappedNumber(value: unknown): unknown {
  const isInstance = value instanceof Object && !Array.isArray(value) && !isPlainObject(value);
  const number = isInstance || typeof value === "bigint" ? Number(String(value)) : Number.NaN;
  return Number.isNaN(number) ? value : number;
}

function typeOf(value: unknown): string {
  if (value === undefined) return "binary";
  return value === null ? "null" : typeof value;
}

/** Selects the same value as `valueFor`, and says why. */
function evaluate(
  key: string,
  { value, rollout, modRevision }: Flag,
  context: EvaluationContext,
): ResolutionDetails<unknown> {
  const { STATIC, TARGETING_MATCH, SPLIT, DEFAULT } = StandardResolutionReasons;
  if (rollout === undefined)
    return { value, variant: "stable", reason: STATIC, flagMetadata: { modRevision } };
  const flagMetadata = { modRevision, rolloutPercent: rollout.percent };
  const stable = { value, variant: "stable", flagMetadata };
  const candidate = { value: rollout.value, variant: "candidate", flagMetadata };
  if (hasLabels(rollout, (name) => labelOf(context[name])))
    return { ...candidate, reason: TARGETING_MATCH };
  const id = labelOf(context.targetingKey);
  // TARGETING_KEY_MISSING would switch these callers to their default value whenever a rollout
  // starts.
  if (id === undefined || id === "") return { ...stable, reason: DEFAULT };
  return { ...(isInPercent(rollout, key, id) ? candidate : stable), reason: SPLIT };
}

function labelOf(attribute: unknown): string | undefined {
  return ["string", "number", "boolean"].includes(typeof attribute) ? String(attribute) : undefined;
}
