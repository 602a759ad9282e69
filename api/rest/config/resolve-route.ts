// Reads a value and replaces its references with the values that they name, all at one revision.

import { resolveReferences } from "../../../openapi/client/config/references.ts";
import { exactJson } from "../../../src/core/base/exact-json.ts";
import { err, ok, type Result } from "../../../src/core/base/result.ts";
import {
  nameBytesMax,
  nameTextError,
  type ReadOptions,
  toRevision,
} from "../../../src/core/service/service.ts";
import { valueKindOf } from "../../contract/headers.ts";
import { parseParts } from "../../contract/json-text.ts";
import { spelledBytesMax } from "../../contract/number-spelling.ts";
import { type Problem, referenceBroken } from "../../contract/problem.ts";
import type { RouteContext } from "../../http/context.ts";
import type { FlowControl } from "../../limits/flow-control.ts";
import { createHeavyRequestLimiter, type HeavyRequestLimiter } from "../../limits/work-queues.ts";
import {
  type RouteResult,
  readHeaders,
  readOptionsOf,
  splicedJson,
  timeLeft,
} from "../../operations/handler.ts";
import type { Exchange, Router } from "../router.ts";
import { readEntry } from "./config-routes.ts";

type Context = RouteContext & Pick<FlowControl, "bulkQueue">;

export function bindResolveRoute(router: Router, context: Context): void {
  const limited = createHeavyRequestLimiter(context.ports);
  router.bind("resolveConfig", (exchange) => resolveConfig(exchange, limited, context), {
    backpressure: "beforeHandler",
  });
}

/**
 * A small request can parse and serialize a MiB, so concurrency is limited and each step is
 * scheduled as bulk work.
 */
async function resolveConfig(
  exchange: Exchange<"resolveConfig">,
  limited: HeavyRequestLimiter,
  context: Context,
): Promise<RouteResult<"resolveConfig">> {
  const { path, query, response } = exchange;
  const leftMs = timeLeft(exchange.timeoutMs, context);
  const options = readOptionsOf(exchange);
  const newest = await readEntry({ key: path.key, revision: query.revision }, options, context);
  if (!newest.ok) return newest;
  // That read established the requested consistency. All further reads are local, at one revision.
  const revision = query.revision ?? context.service.position().revision;
  return limited({ leftMs }, async (timeoutMs) => {
    const resolution = new Resolution(
      revision,
      { ...options, consistency: "stale", minRevision: null, timeoutMs },
      context,
    );
    const value = await resolution.resolve(path.key);
    if (!value.ok) return value;
    const scheduled = await context.bulkQueue(resolution.bytes, { leftMs });
    if (!scheduled.ok) return scheduled;
    const references = Object.fromEntries(resolution.references);
    if (query.revision === undefined) response.readRevision = toRevision(revision);
    const resolved = () => exactJson.stringify(value.value);
    return splicedJson(
      { key: path.key, value: resolved, revision, references },
      { headers: readHeaders(options, context) },
    );
  });
}

/** The state of one request. */
class Resolution {
  /** The modRevision of each referenced key. */
  readonly references = new Map<string, number>();
  readonly #revision: number;
  readonly #options: ReadOptions;
  readonly #context: Context;
  #bytes = 0;

  constructor(revision: number, options: ReadOptions, context: Context) {
    this.#revision = revision;
    this.#options = options;
    this.#context = context;
  }

  /** The total size of the values read so far. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Returns the resolved value of `root`. */
  async resolve(root: string): Promise<Result<unknown, Problem>> {
    let stored = await this.#read(root);
    if (!stored.ok) return stored;
    const resolution = resolveReferences(root, stored.value);
    for (let step = resolution.next(); ; step = resolution.next(stored.value)) {
      if (step.done === true) return ok(step.value);
      const { from, key, whyBroken } = step.value;
      // An invalid name must not reach the state machine.
      if (nameTextError(key) !== null)
        return broken(from, key.slice(0, nameBytesMax), "is not a valid key");
      if (whyBroken !== undefined) return broken(from, key, whyBroken);
      stored = await this.#read(key, from);
      if (!stored.ok) return stored;
    }
  }

  /** Returns the stored value of `key`, to which `from` refers. */
  async #read(key: string, from?: string): Promise<Result<unknown, Problem>> {
    const found = await readEntry({ key, revision: this.#revision }, this.#options, this.#context);
    if (!found.ok)
      return from !== undefined && found.error.code === "key_not_found"
        ? broken(from, key, "does not exist")
        : found;
    const { value, contentType, modRevision } = found.value.record;
    if (from !== undefined) this.references.set(key, modRevision);
    const { valueBytesMax } = this.#context.limits;
    this.#bytes += value.byteLength;
    if (this.#bytes > valueBytesMax)
      return broken(
        from ?? key,
        key,
        `makes the resolved value larger than ${valueBytesMax} bytes`,
      );
    const bytes = Buffer.from(value.buffer, value.byteOffset, value.byteLength);
    const kind = valueKindOf(contentType);
    if (kind === "text") return ok(bytes.toString());
    if (kind === "bytes") return broken(from ?? key, key, "is neither JSON nor text");
    const scheduled = await this.#context.bulkQueue(value.byteLength, {
      leftMs: timeLeft(this.#options.timeoutMs, this.#context),
    });
    if (!scheduled.ok) return scheduled;
    const parsed = parseParts(bytes, 0, { keepsSpelling: this.#bytes <= spelledBytesMax });
    if (!parsed.ok)
      return broken(from ?? key, key, "is too deeply nested, or has too many items, to resolve");
    return ok(parsed.value.value);
  }
}

function broken(...reference: Parameters<typeof referenceBroken>): Result<never, Problem> {
  return err(referenceBroken(...reference));
}
