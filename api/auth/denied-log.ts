/**
 * This file logs who was refused for want of a token or a right. It is the local part of the audit trail: refusals change nothing, and whoever
 * causes them must fill neither the replicated state nor the log.
 */
import { Repeats } from "../../src/intake/repeats.ts";
import type { Caller, Origin } from "../../src/service/service.ts";
import type { Logger } from "../ports.ts";

/** Milliseconds until the same caller is logged again for the same. */
const quietMs = 10_000;
/** Callers, with what they asked for, within that time. Beyond them nothing more is logged. */
const keysMax = 1_024;

/** Who was refused what. */
export type DeniedRequest = Pick<Origin, "address"> & {
  /** 401 or 403. */
  readonly status: number;
  /** Undefined when it was not found out. */
  readonly caller: Caller | undefined;
  /** The template of the path, or the kind of message. */
  readonly route: string;
  readonly requestId: string | null;
};

/** Returns what is to be told of refusals. `nowMs` never falls. */
export function createDeniedLog(options: {
  readonly logger: Pick<Logger, "warn">;
  readonly nowMs: () => number;
}): (refused: DeniedRequest) => void {
  const { logger, nowMs } = options;
  const repeats = new Repeats({ quietMs, keysMax });
  return ({ status, caller, route, address, requestId }) => {
    const principal = caller?.kind === "principal" ? caller.name : null;
    // Only the last address is certain. By made-up ones before it, one caller could take the room of all others.
    const seen = address.split(", ").at(-1);
    const suppressed = repeats.note(JSON.stringify([status, principal, seen, route]), nowMs());
    if (suppressed === undefined) return;
    logger.warn({ status, principal, route, address, requestId, suppressed }, "access denied");
  };
}
