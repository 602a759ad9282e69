/**
 * This file answers /v1/resolve/{key}: the value of a key, with the values of other keys in the places that refer to them, all at one revision. A
 * reference is an object with nothing but a `$ref`, which begins with `keyhold:`; the rest of it is the key.
 */
import { exactJson } from "../../../src/base/exact-json.ts";
import { err, ok, type Result } from "../../../src/base/result.ts";
import { nameBytesMax, nameFault, type ReadOptions, toRevision } from "../../../src/service/service.ts";
import type { RouteContext } from "../../context.ts";
import { parseParts } from "../../contract/json-text.ts";
import { type Problem, referenceBroken } from "../../contract/problem.ts";
import { spelledBytesMax } from "../../contract/spelling.ts";
import { valueKindOf } from "../../contract/wire-format.ts";
import type { FlowControl } from "../../limits/flow-control.ts";
import { type FewAtOnce, fewAtOnce } from "../few-at-once.ts";
import { jsonText, readHeaders, readOptionsOf, timeLeft } from "../handler.ts";
import type { Exchange, RouteResult, Router } from "../router.ts";
import { readEntry } from "./config-routes.ts";

type Context = RouteContext & Pick<FlowControl, "bulkTurns">;

/** References that are followed for one answer. */
const referencesMax = 256;
/** Keys on the way from the one that is asked for to the last one: a value nests deep enough by itself. */
const stepsMax = 8;
const scheme = "keyhold:";

/** Binds the operation. */
export function bindResolveRoute(router: Router, context: Context): void {
  const inTurn = fewAtOnce(context.ports);
  router.bind("resolveConfig", (exchange) => resolveConfig(exchange, inTurn, context), { backpressure: "beforeHandler" });
}

/** A short request may parse and write a MiB, so few are under way at once, and each step takes its turn with batches. */
async function resolveConfig(exchange: Exchange<"resolveConfig">, inTurn: FewAtOnce, context: Context): Promise<RouteResult> {
  const { path, query, response } = exchange;
  const leftMs = timeLeft(exchange.timeoutMs, context);
  const options = readOptionsOf(exchange);
  const newest = await readEntry({ key: path.key, revision: query.revision }, options, context);
  if (!newest.ok) return newest;
  // The node has what that read has shown, and more perhaps: from here on everything is read as it is now.
  const revision = query.revision ?? context.service.position().revision;
  return inTurn(leftMs(), async (timeoutMs) => {
    const resolution = new Resolution(revision, { ...options, consistency: "stale", minRevision: null, timeoutMs }, context);
    const value = await resolution.valueOf(path.key, []);
    if (!value.ok) return value;
    const turn = await context.bulkTurns({ bytes: resolution.bytes, timeoutMs: leftMs() });
    if (!turn.ok) return turn;
    const references = Object.fromEntries(resolution.references);
    if (query.revision === undefined) response.readRevision = toRevision(revision);
    const json = exactJson.stringify({ key: path.key, value: value.value, revision, references });
    return jsonText(json, { headers: readHeaders(options, context) });
  });
}

/** A place that refers to another key; what is there is to be put in its place. */
type Reference = { readonly holder: Record<string, unknown>; readonly name: string | number; readonly key: string };

/** One answer in the making. */
class Resolution {
  /** The modRevision of each key that was referred to. */
  readonly references = new Map<string, number>();
  readonly #revision: number;
  readonly #options: ReadOptions;
  readonly #context: Context;
  #followed = 0;
  #bytes = 0;

  constructor(revision: number, options: ReadOptions, context: Context) {
    this.#revision = revision;
    this.#options = options;
    this.#context = context;
  }

  /** Bytes of the values that were read so far. */
  get bytes(): number {
    return this.#bytes;
  }

  /** The value of a key without references; `way` are the keys that led to it. */
  async valueOf(key: string, way: readonly string[]): Promise<Result<unknown, Problem>> {
    const from = way.at(-1);
    const found = await readEntry({ key, revision: this.#revision }, this.#options, this.#context);
    if (!found.ok)
      return from !== undefined && found.error.code === "key_not_found" ? broken(from, key, "does not exist") : found;
    const { value, contentType, modRevision } = found.value.record;
    if (from !== undefined) this.references.set(key, modRevision);
    const { valueBytesMax } = this.#context.limits;
    this.#bytes += value.byteLength;
    if (this.#bytes > valueBytesMax)
      return broken(from ?? key, key, `makes the resolved value larger than ${valueBytesMax} bytes`);
    const bytes = Buffer.from(value.buffer, value.byteOffset, value.byteLength);
    const kind = valueKindOf(contentType);
    if (kind === "text") return ok(bytes.toString());
    if (kind === "bytes") return broken(from ?? key, key, "is neither JSON nor text");
    const turn = await this.#context.bulkTurns({ bytes: value.byteLength, timeoutMs: this.#options.timeoutMs });
    if (!turn.ok) return turn;
    const parsed = parseParts(bytes, 0, { keepsSpelling: this.#bytes <= spelledBytesMax });
    if (!parsed.ok) return broken(from ?? key, key, "is too deeply nested, or has too many items, to resolve");
    const top = { value: parsed.value.value };
    for (const reference of referencesIn(top)) {
      // Nothing can have such a name, and the state is not asked for it.
      if (nameFault(reference.key) !== null) return broken(key, reference.key.slice(0, nameBytesMax), "is not a valid key");
      const step = [...way, key];
      if (step.includes(reference.key)) return broken(key, reference.key, "creates a reference cycle");
      if (step.length > stepsMax) return broken(key, reference.key, `is more than ${stepsMax} references deep`);
      if (++this.#followed > referencesMax) return broken(key, reference.key, `exceeds the limit of ${referencesMax} references`);
      const inner = await this.valueOf(reference.key, step);
      if (!inner.ok) return inner;
      reference.holder[reference.name] = inner.value;
    }
    return ok(top.value);
  }
}

/** All references in a value, the top of which may be one itself. */
function referencesIn(top: Record<string, unknown>): readonly Reference[] {
  const found: Reference[] = [];
  const left: Record<string, unknown>[] = [top];
  for (let holder = left.pop(); holder !== undefined; holder = left.pop()) {
    // `Object.entries` of an array makes a string and a pair for each item: tenths of a second for a large value.
    for (const name of Array.isArray(holder) ? holder.keys() : Object.keys(holder)) {
      const inner = holder[name];
      if (typeof inner !== "object" || inner === null) continue;
      const fields = inner as Record<string, unknown>;
      const { $ref: target } = fields;
      const isReference = typeof target === "string" && target.startsWith(scheme) && Object.keys(fields).length === 1;
      if (isReference) found.push({ holder, name, key: target.slice(scheme.length) });
      else left.push(fields);
    }
  }
  return found;
}

function broken(...reference: Parameters<typeof referenceBroken>): Result<never, Problem> {
  return err(referenceBroken(...reference));
}
