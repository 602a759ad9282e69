// Streams the audit log as server-sent events, oldest first. Audit records have no revision and
// bypass the watch hub, so the stream polls this node's state. Each poll checks the caller's
// permissions, and that the node is current.
import { err, ok, type Result } from "../../../src/core/base/result.ts";
import type { AuditView, Caller, ServiceError } from "../../../src/core/service/service.ts";
import { isoTime } from "../../../src/core/wire/shapes.ts";
import type { Schemas } from "../../contract/contract.ts";
import { invalidRequest, type Problem } from "../../contract/problem.ts";
import type { BodyStream } from "../../contract/reply.ts";
import { endEvent } from "../../contract/watch.ts";
import type { Diagnostics, RouteContext, Shutdown } from "../../http/context.ts";
import { fail } from "../../operations/handler.ts";

type Context = RouteContext & Pick<Shutdown, "closing"> & Pick<Diagnostics, "onInternalError">;

const pollMs = 250;
const chunkSize = 128;
const allRecords = {
  kind: "auditList",
  principal: null,
  action: null,
  after: null,
  before: null,
} as const;

/**
 * `from` is the first record to send, by default the next new one. The stream ends after `waitMs`
 * without a record.
 */
export type AuditWatch = {
  readonly caller: Caller;
  readonly from: number | undefined;
  readonly waitMs: number | undefined;
  readonly timeoutMs: number;
};

/**
 * Opens a stream. It includes every retained record from `from` on that was committed before this
 * call.
 */
export async function openAuditStream(
  watch: AuditWatch,
  context: Context,
): Promise<Result<BodyStream, Problem>> {
  const { caller, timeoutMs, from } = watch;
  const newest = await context.service.read<"auditList">(
    { ...allRecords, limit: 1 },
    { caller, timeoutMs, consistency: "linearizable", minRevision: null },
  );
  if (!newest.ok) return fail(newest.error, context);
  const last = newest.value.items[0]?.number ?? 0;
  const after = from === undefined ? last : Math.max(0, from - 1);
  if (after > last)
    return err(
      invalidRequest(
        `The audit log ends at record ${last}. After a restore, record numbers start again at 1.`,
        "query/from",
      ),
    );
  return ok(new AuditStream({ ...watch, after }, context));
}

class AuditStream implements BodyStream {
  readonly #watch: AuditWatch;
  readonly #context: Context;
  /** The number of the last record that was read. */
  #after: number;
  #unsent: string;
  #isOver = false;
  #pauseMs = 0;
  #lastRecordAtMs: number;
  #sentAtMs = 0;
  #stopTimer: () => void = () => undefined;

  constructor(watch: AuditWatch & { readonly after: number }, context: Context) {
    this.#watch = watch;
    this.#context = context;
    this.#after = watch.after;
    // Lets a client resume if it disconnects before the first record. Some clients drop an id that
    // comes without data.
    this.#unsent = `id: ${watch.after}\nevent: progress\ndata: {"number":${watch.after}}\n\n`;
    this.#lastRecordAtMs = context.ports.clock.monotonicMs();
  }

  next(): Uint8Array | "" | null {
    const text = this.#unsent;
    if (text === "") return this.#isOver || this.#context.closing() ? null : "";
    this.#unsent = "";
    this.#sentAtMs = this.#context.ports.clock.monotonicMs();
    return Buffer.from(text);
  }

  whenReady(go: () => void): void {
    const failed = (error: unknown): void => {
      this.#isOver = true;
      this.#context.onInternalError(error);
    };
    this.#stopTimer = this.#context.ports.timers.after(
      this.#pauseMs,
      () => void this.#poll().catch(failed).then(go),
    );
  }

  close(): void {
    this.#isOver = true;
    this.#stopTimer();
  }

  async #poll(): Promise<void> {
    const { ports, limits } = this.#context;
    const found = await this.#readChunk();
    const nowMs = ports.clock.monotonicMs();
    this.#pauseMs = found.ok && found.value ? 0 : pollMs;
    if (!found.ok) this.#fail(found.error);
    else if (found.value) this.#lastRecordAtMs = nowMs;
    else if (nowMs - this.#lastRecordAtMs >= (this.#watch.waitMs ?? Number.POSITIVE_INFINITY))
      this.#isOver = true;
    else if (nowMs - this.#sentAtMs >= limits.watch.progressIntervalMs) this.#unsent = ":\n\n";
  }

  /**
   * Returns whether there were new records. The list is sorted newest first, so a chunk is selected
   * as a range of numbers.
   */
  async #readChunk(): Promise<Result<boolean, ServiceError>> {
    if (this.#context.service.currentForMs() <= 0) return err({ kind: "noLeader" });
    const newest = await this.#read({ before: null, limit: 1 });
    if (!newest.ok) return newest;
    const last = Math.min(newest.value.items[0]?.number ?? 0, this.#after + chunkSize);
    if (last <= this.#after) return ok(false);
    let events = "";
    for (let before: number | null = last + 1; before !== null;) {
      const page = await this.#read({ before, limit: chunkSize });
      if (!page.ok) return page;
      for (const record of page.value.items)
        events = `id: ${record.number}\nevent: audit\ndata: ${JSON.stringify(recordShape(record))}\n\n${events}`;
      before = page.value.next === null ? null : Number(page.value.next);
    }
    this.#unsent = events;
    this.#after = last;
    return ok(true);
  }

  #read(range: { readonly before: number | null; readonly limit: number }) {
    const { caller, timeoutMs } = this.#watch;
    return this.#context.service.read<"auditList">(
      { ...allRecords, after: this.#after, ...range },
      { caller, timeoutMs, consistency: "stale", minRevision: null },
    );
  }

  #fail(error: ServiceError): void {
    if (error.kind === "overloaded") return;
    this.#isOver = true;
    const { kind } = error;
    if (
      kind === "unauthenticated" ||
      kind === "permissionDenied" ||
      kind === "recovering" ||
      kind === "noLeader"
    )
      this.#unsent = endEvent(error);
  }
}

export function recordShape({
  number,
  wallTimeMs,
  added,
  removed,
  ...record
}: AuditView): Schemas["AuditRecord"] {
  const difference = added && removed && { added: [...added], removed: [...removed] };
  return { number, at: isoTime(wallTimeMs), ...record, about: [...record.about], ...difference };
}
