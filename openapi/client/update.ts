/**
 * This file changes a value by a function of the caller: it reads, computes, and writes only over what it has read.
 */
import type * as wire from "../generated/types.ts";
import type { ConfigClient, GetError, PlainGet, PutError, PutOptions, UpdateOptions } from "./config.ts";
import { pause } from "./environment.ts";
import { callMsOf, present } from "./options.ts";
import { err, ok, type Result } from "./result.ts";
import { checkValue, type InvalidValue, type StandardSchema } from "./schema.ts";
import type { Expectation } from "./transactions.ts";
import type { Transport } from "./transport.ts";
import type { ConfigEntry } from "./value.ts";

/** The entry with the value that the schema returns for it. */
export async function typed(
  entry: Result<ConfigEntry, GetError>,
  schema: StandardSchema,
): Promise<Result<ConfigEntry, GetError | InvalidValue>> {
  if (!entry.ok) return entry;
  const checked = await checkValue(schema, entry.value.value);
  return checked.ok ? ok({ ...entry.value, value: checked.value }) : checked;
}

/** Makes `config.update`. */
export function createUpdate(transport: Transport, get: PlainGet, put: ConfigClient["put"]) {
  return async (
    key: string,
    compute: (current: ConfigEntry | null) => unknown,
    options: UpdateOptions & { readonly schema?: StandardSchema } = {},
  ): Promise<Result<wire.ConfigWritten, GetError | PutError | InvalidValue>> => {
    const { roundsMax = 16, schema, ...rest } = options;
    const { clock } = transport.settings.environment;
    const deadlineMs = clock.monotonicMs() + callMsOf(transport.settings, options.timeoutMs);
    // Computed for each call: the write has only the time that the read left.
    const callOptions = () => present({ signal: options.signal, timeoutMs: Math.max(1, deadlineMs - clock.monotonicMs()) });
    for (let round = 0; ; round++) {
      const read = await get(key, callOptions());
      if (!read.ok && read.error.code !== "key_not_found") return err(read.error);
      const current = read.ok ? read.value : null;
      const shown = schema === undefined || !read.ok ? read : await typed(read, schema);
      if (!shown.ok && shown.error.code === "invalid_value") return err(shown.error);
      const value = await compute(shown.ok ? shown.value : null);
      const checked = schema === undefined ? undefined : await checkValue(schema, value);
      if (checked?.ok === false) return checked;
      const written = await put(key, value, {
        ...keptOptions(current, value),
        ...rest,
        ...callOptions(),
        expect: toExpectation(current),
      });
      if (written.ok || written.error.code !== "revision_mismatch" || round + 1 >= roundsMax) return written;
      const pauseMs = transport.backoffMs(round);
      if (clock.monotonicMs() + pauseMs >= deadlineMs) return written;
      await pause(clock, pauseMs, options.signal, transport.closed);
    }
  };
}

function toExpectation(current: ConfigEntry | null): Expectation {
  return current === null ? "absent" : { revision: current.modRevision };
}

/** A key keeps its lease, and its content type as long as the new value fits it. */
function keptOptions(current: ConfigEntry | null, value: unknown): PutOptions {
  if (current === null) return {};
  const sameForm = typeof value === typeof current.value && value instanceof Uint8Array === current.value instanceof Uint8Array;
  return present({ leaseId: current.leaseId ?? undefined, contentType: sameForm ? current.contentType : undefined });
}
