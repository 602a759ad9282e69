/**
 * OpenTelemetry tracing, with one span per SDK call:
 *   createClient({ endpoints, hooks: traced(trace.getTracer("shop")) })
 */
import { SpanKind, SpanStatusCode, type Tracer } from "@opentelemetry/api";
import type { ClientHooks } from "../client/index.ts";

/** A healthy replica gets these when another one has the tick, and before a job's first run. */
const routine = new Set(["startJob tick_taken", "getJob job_not_found"]);

/**
 * Returns hooks that report each call to `tracer`. Each span is a child of the caller's active
 * span.
 */
export function traced(tracer: Tracer): ClientHooks {
  return {
    call: ({ operation, name }) => {
      const span = tracer.startSpan(`keyhold ${operation}`, { kind: SpanKind.CLIENT });
      if (name !== undefined) span.setAttribute("keyhold.name", name);
      return ({ code, detail, retries }) => {
        span.setAttribute("keyhold.retries", retries);
        if (code !== null && !routine.has(`${operation} ${code}`))
          span.setStatus({ code: SpanStatusCode.ERROR, message: `${code}: ${detail}` });
        span.end();
      };
    },
  };
}
