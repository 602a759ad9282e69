// The warnings about requests that fail, are slow, are denied or exceed the storage quota. All of
// them are rate limited, so that no client can fill the disk.

import type { Logger } from "../../src/core/base/logger.ts";
import { LogThrottle } from "../../src/core/flow/log-throttle.ts";
import type { Caller, NodeStatus, Origin } from "../../src/core/service/service.ts";
import type { Reply } from "../contract/reply.ts";

export type AccessLogEntry = {
  readonly method: string;
  readonly route: string;
  readonly status: number;
  readonly ms: number;
  readonly requestId?: string;
  readonly traceId?: string | undefined;
  readonly principal?: string | null;
  /** The identity in the client certificate. */
  readonly client?: string | null;
};

export const slowMs = 1_000;
const throttle = { quietMs: 10_000, keysMax: 100 };

/** Routes on which a client asks to wait. */
const longPollRoute = /\/(acquire|campaign|lock)$|^\/v1\/(watch|barriers)/;

/**
 * Returns a function that logs a request as a warning if it failed with a 5xx status or was slow.
 * An outage fails every request, so the lines are rate limited: one for each trace, and for
 * requests without a trace ID, one for each route and status.
 */
export function createTroubleLog(options: {
  readonly logger: Pick<Logger, "warn">;
  readonly nowMs: () => number;
}): (entry: AccessLogEntry, reply: Reply, url: string | undefined) => void {
  // Separate limits, so that traced requests cannot displace the others.
  const [traced, untraced] = [new LogThrottle(throttle), new LogThrottle(throttle)];
  return (entry, reply, url) => {
    const { route, status, ms, traceId } = entry;
    const hasFailed = status >= 500;
    if (!hasFailed && (ms < slowMs || longPollRoute.test(route) || /[?&]waitMs=/.test(url ?? "")))
      return;
    // A failed probe is a normal result while a node starts or stops. An exceeded quota has a log
    // line of its own.
    if (route === "/readyz" || status === 507) return;
    const suppressed = (traceId === undefined ? untraced : traced).note(
      `${status} ${route} ${traceId}`,
      options.nowMs(),
    );
    if (suppressed === undefined) return;
    const code = hasFailed ? /"code":"(\w+)"/.exec(String(reply.body))?.[1] : undefined;
    options.logger.warn(
      { ...entry, ms: Math.round(ms), code, suppressed },
      hasFailed ? "request not served" : "slow request",
    );
  };
}

/** The same denial of the same caller is logged at most once in this time. */
const quietMs = 10_000;
/** The number of distinct denials that are logged in that time. */
const keysMax = 1_024;
/** Blocked origins have a limit of their own, because a client can invent any number of them. */
const originsMax = 16;
const originLengthMax = 300;
const originHint =
  "the origin is not allowed; if the page is yours, add its host and port to KEYHOLD_ALLOWED_HOSTS";

export type DeniedRequest = Pick<Origin, "address"> & {
  /** 401 or 403. */
  readonly status: number;
  /** Undefined if authentication failed. */
  readonly caller: Caller | undefined;
  /** The path template, or the name of the Socket.IO message. */
  readonly route: string;
  readonly requestId: string | null;
  readonly traceId?: string | undefined;
  /** The `Origin` header, if that is why the request was denied. */
  readonly blockedOrigin?: string | undefined;
};

/**
 * Returns a function that logs an authentication or authorization failure. These stay out of the
 * replicated audit log, so that an unauthenticated client cannot fill the store. `nowMs` must be
 * monotonic.
 */
export function createDeniedLog(options: {
  readonly logger: Pick<Logger, "warn">;
  readonly nowMs: () => number;
}): (denied: DeniedRequest) => void {
  const { logger, nowMs } = options;
  const logThrottle = new LogThrottle({ quietMs, keysMax });
  const originThrottle = new LogThrottle({ quietMs, keysMax: originsMax });
  return ({ status, caller, route, address, requestId, traceId, blockedOrigin }) => {
    const origin = blockedOrigin?.slice(0, originLengthMax).replaceAll(/[^\x20-\x7e]/g, "?");
    const principal = caller?.kind === "principal" ? caller.name : null;
    // Only the last address is verified. By forging earlier ones, a single client could use up all
    // keys.
    const seen = address.split(", ").at(-1);
    const suppressed =
      origin === undefined
        ? logThrottle.note(JSON.stringify([status, principal, seen, route]), nowMs())
        : originThrottle.note(origin, nowMs());
    if (suppressed === undefined) return;
    const cause = origin === undefined ? {} : { origin, hint: originHint };
    logger.warn(
      { status, principal, route, address, requestId, traceId, ...cause, suppressed },
      "access denied",
    );
  };
}

const quotaQuietMs = 30_000;

export type QuotaWarningOptions = {
  readonly service: { readonly status: () => Pick<NodeStatus, "stateBytes" | "stateBytesMax"> };
  readonly logger: Pick<Logger, "warn">;
  /** Must be monotonic. */
  readonly nowMs: () => number;
};

/**
 * Returns a function to call for each write over the quota, so that operators learn of it. It logs
 * at most every 30 seconds, with a count.
 */
export function createQuotaWarning({ service, logger, nowMs }: QuotaWarningOptions): () => void {
  const logThrottle = new LogThrottle({ quietMs: quotaQuietMs, keysMax: 1 });
  return () => {
    const suppressed = logThrottle.note("full", nowMs());
    if (suppressed === undefined) return;
    const { stateBytes: used, stateBytesMax: limit } = service.status();
    logger.warn(
      { code: "quota_exceeded", used, limit, suppressed },
      "storage quota exceeded, writes are rejected with 507: delete keys or raise the quota",
    );
  };
}
