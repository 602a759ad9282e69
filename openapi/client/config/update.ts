import type * as wire from "../../generated/types.ts";
import { pause } from "../base/signals.ts";
import { warnOnce } from "../base/warn-once.ts";
import type { Unsent } from "../connection/backlog.ts";
import { mutate, overrideHeader } from "../connection/calls.ts";
import { claimsOf } from "../connection/order.ts";
import type { Transport } from "../connection/transport.ts";
import type { Turn } from "../connection/turn.ts";
import { idleClock } from "../environment.ts";
import { type ProblemOf, withCause } from "../errors.ts";
import { callTimeoutMs, defined } from "../options.ts";
import { err, ok, type Result } from "../result.ts";
import { warnOfLoss } from "./json-loss.ts";
import {
  type GetError,
  type PlainGet,
  type Put,
  type PutError,
  type PutOptions,
  typed,
} from "./keys.ts";
import { RetryQueues } from "./retry-queues.ts";
import { checkValue, type InvalidValue, type StandardSchema } from "./schema.ts";
import { schemaEdits } from "./schema-edits.ts";
import { type Expectation, encodeExpectation, guardQuery } from "./transactions.ts";
import { type ConfigEntry, encodeComment, encodeValue } from "./value.ts";

/** Options of `config.update`. */
export type UpdateOptions = Omit<PutOptions, "expect" | "force" | "requestId"> & {
  /** The most read-compute-write attempts. Default: 16, or no limit if `timeoutMs` is given. */
  readonly roundsMax?: number;
};

export function createUpdate(transport: Transport, get: PlainGet, put: Put) {
  const queues = new RetryQueues(transport);
  return async (
    key: string,
    compute: (current: ConfigEntry | null) => unknown,
    options: UpdateOptions & { readonly schema?: StandardSchema } = {},
  ): Promise<Result<wire.ConfigWritten, GetError | PutError | InvalidValue>> => {
    const { schema, ...rest } = options;
    return retryOnConflict<GetError | PutError | InvalidValue>(
      { transport, queues, key, callsUser: true },
      options,
      async (callOptions, callUser) => {
        const read = await get(key, callOptions());
        if (!read.ok && read.error.code !== "key_not_found") return err(read.error);
        const current = read.ok ? read.value : null;
        const shown = schema === undefined || !read.ok ? read : await typed(read, schema);
        if (!shown.ok && shown.error.code === "invalid_value") return err(shown.error);
        const { json } = transport.settings;
        const edits = shown.ok ? schemaEdits(current?.value, shown.value.value, json) : undefined;
        const value = await callUser(() => compute(shown.ok ? shown.value : null));
        const checked = schema === undefined ? undefined : await checkValue(schema, value);
        if (checked?.ok === false) return checked;
        const written = await put(key, value, {
          ...keptOptions(current, value),
          ...defined(rest),
          ...callOptions(),
          expect: toExpectation(current),
        });
        if (written.ok && edits !== undefined) warnOfEdits(transport, key, edits(value));
        return written;
      },
    );
  };
}

const listedMax = 10;

function warnOfEdits({ settings }: Transport, key: string, paths: readonly string[]): void {
  if (paths.length === 0) return;
  const names = [...new Set(paths)].map((path) => (path ? JSON.stringify(path) : "the value"));
  const more = names.length > listedMax ? ` and ${names.length - listedMax} more` : "";
  const fields = names.slice(0, listedMax).join(", ") + more;
  warnOnce(
    settings.environment,
    fields,
    `config.update of ${JSON.stringify(String(key))} removed or changed ${fields}, because its function gets the schema's output. Use a schema that keeps unknown fields and converts nothing, such as z.looseObject, or use config.patch. Other keys may be affected too.`,
  );
}

/** The signature of `config.patch`. */
export type Patch = (
  key: string,
  patch: unknown,
  options?: Pick<
    UpdateOptions,
    "comment" | "guard" | "override" | "roundsMax" | "signal" | "timeoutMs"
  > & {
    /**
     * Patch only this version. The call fails with `revision_mismatch` if the key has a different
     * one.
     */
    readonly expect?: { readonly revision: number };
  },
) => Promise<Result<wire.ConfigWritten, GetError | ProblemOf<"patchConfig">>>;

/** The node applies the patch, so large numbers keep all their digits. */
export function createPatch(transport: Transport, get: PlainGet): Patch {
  const queues = new RetryQueues(transport);
  return async (key, patch, options = {}) => {
    const { bytes, contentType } = encodeValue(
      patch,
      "application/merge-patch+json",
      transport.settings.json,
    );
    if (hasNonFinite(patch))
      throw new TypeError(
        "a patch must not contain NaN or Infinity: JSON encodes them as null, which would remove the member",
      );
    warnOfLoss(transport.settings, patch, bytes, key);
    const comment = defined({
      "Keyhold-Comment":
        typeof options.comment === "string" ? encodeComment(options.comment) : undefined,
    });
    const expect = encodeExpectation<"absent" | "exists" | undefined>(options.expect);
    if (expect === "absent")
      throw new TypeError('expect cannot be "absent": a patch needs an existing key');
    const query = guardQuery(options.guard);
    const isPinned = typeof expect === "number";
    const rounds = isPinned ? { ...options, roundsMax: 1 } : options;
    return retryOnConflict<GetError | ProblemOf<"patchConfig">>(
      { transport, queues, key, callsUser: false },
      rounds,
      async (callOptions, _, partOf) => {
        // A patch can be retried after a lost response only if it names a version.
        const read = isPinned ? ok({ modRevision: expect }) : await get(key, callOptions());
        if (!read.ok) return read;
        const params = {
          path: { key },
          query,
          header: {
            "If-Match": `"${read.value.modRevision}"`,
            ...comment,
            ...overrideHeader(options),
          },
        };
        return mutate(transport, callOptions(), {
          operation: "patchConfig",
          // All rounds share one turn.
          footprint: { partOf },
          name: key,
          storeId: options.guard?.storeId,
          send: (target) => {
            const headers = { ...target.headers, "content-type": contentType };
            return transport.rest.PATCH("/v1/config/{key}", {
              ...target,
              params,
              headers,
              body: {},
              bodySerializer: () => bytes,
            });
          },
        });
      },
    );
  };
}

function hasNonFinite(value: unknown): boolean {
  if (typeof value === "number") return !Number.isFinite(value);
  return typeof value === "object" && value !== null && Object.values(value).some(hasNonFinite);
}

type Limits = Pick<UpdateOptions, "signal" | "timeoutMs">;
type Target = {
  readonly transport: Transport;
  readonly queues: RetryQueues;
  readonly key: string;
  /** The user's function may write the key itself, so later writes must not wait for it. */
  readonly callsUser: boolean;
};

/** Retries `readAndWrite` on a conflict, up to `roundsMax` times and within the timeout. */
async function retryOnConflict<Failure extends { readonly code: string; readonly detail: string }>(
  { transport, queues, key, callsUser }: Target,
  {
    roundsMax: given,
    signal,
    timeoutMs,
    guard,
    leaseId,
  }: Limits & Pick<UpdateOptions, "roundsMax" | "guard" | "leaseId">,
  readAndWrite: (
    callOptions: () => Limits,
    callUser: (compute: () => unknown) => unknown,
    turn: Turn | undefined,
  ) => Promise<Result<wire.ConfigWritten, Failure>>,
): Promise<Result<wire.ConfigWritten, Failure | Unsent>> {
  const { clock } = transport.settings.environment;
  const roundsMax = given ?? (timeoutMs === undefined ? 16 : Number.POSITIVE_INFINITY);
  const deadlineMs = clock.monotonicMs() + callTimeoutMs(transport.settings, timeoutMs);
  // Computed for each call: the write has only the time that the read left.
  const leftMs = () => Math.max(1, deadlineMs - clock.monotonicMs());
  const callOptions = () => defined({ signal, timeoutMs: leftMs() });
  // The end of its guard or its lease must not overtake any round.
  const { order } = transport;
  const needs = claimsOf(guard, leaseId);
  const guarded = order.enter({ needs });
  const callUser = (compute: () => unknown): unknown => {
    if (needs.length === 0) return compute();
    // A released hold is renewed for this call, which must end even if the function hangs.
    const cancel = idleClock(clock).setTimer(leftMs(), () => guarded.leave());
    return order.updates.run({ needs, turn: guarded }, compute).finally(cancel);
  };
  const footprint = { keys: [String(key)] };
  const turn = callsUser ? undefined : order.enter(footprint);
  const start = (onReady: () => void) =>
    turn === undefined ? order.after(footprint, onReady) : turn.whenReady(onReady);
  let leave: (() => void) | undefined;
  let conflict: string | undefined;
  try {
    const unsent = await transport.awaitTurn({ start, timeoutMs: leftMs(), signal });
    if (unsent !== undefined) return err(unsent);
    for (let round = 0; ; round++) {
      const written = await readAndWrite(callOptions, callUser, turn);
      if (written.ok) return written;
      const { code, detail } = written.error;
      if (code === "aborted") return err({ ...written.error, detail: withCause(detail, conflict) });
      if (code !== "revision_mismatch" || round + 1 >= roundsMax) return written;
      conflict = detail;
      const pauseMs = transport.backoffMs(round);
      if (clock.monotonicMs() + pauseMs >= deadlineMs) return written;
      await pause(clock, pauseMs, signal, transport.stopped);
      if (leave !== undefined) continue;

      leave = await queues.join(key, Math.max(0, deadlineMs - clock.monotonicMs()), signal);
      // A timer may fire a millisecond early.
      if (clock.monotonicMs() + 2 >= deadlineMs) return written;
    }
  } finally {
    leave?.();
    turn?.leave();
    guarded.leave();
  }
}

function toExpectation(current: ConfigEntry | null): Expectation {
  return current === null ? "absent" : { revision: current.modRevision };
}

/** A key keeps its lease, and its content type as long as the new value fits it. */
function keptOptions(current: ConfigEntry | null, value: unknown): PutOptions {
  if (current === null) return {};
  const sameForm =
    typeof value === typeof current.value &&
    value instanceof Uint8Array === current.value instanceof Uint8Array;
  return defined({
    leaseId: current.leaseId ?? undefined,
    contentType: sameForm ? current.contentType : undefined,
  });
}
