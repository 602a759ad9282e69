import { LogThrottle } from "../../src/flow/log-throttle.ts";
import type { NodeStatus } from "../../src/service/service.ts";
import type { Logger } from "../ports.ts";

const quietMs = 30_000;

export type QuotaWarningOptions = {
  readonly service: { readonly status: () => Pick<NodeStatus, "stateBytes" | "stateBytesMax"> };
  readonly logger: Pick<Logger, "warn">;
  /** Must be monotonic. */
  readonly nowMs: () => number;
};

/**
 * Returns a function to call for each write over the quota, so that operators learn of it. It logs at most every 30 seconds, with
 * a count.
 */
export function createQuotaWarning({ service, logger, nowMs }: QuotaWarningOptions): () => void {
  const logThrottle = new LogThrottle({ quietMs, keysMax: 1 });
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
