import { err, ok, type Result } from "../../../src/core/base/result.ts";
import {
  type Caller,
  type Change,
  toRevision,
  type Watch,
} from "../../../src/core/service/service.ts";
import { type Problem, tooManyOpen } from "../../contract/problem.ts";
import type { RouteContext, Shutdown } from "../../http/context.ts";
import type { AppResponse } from "../../http/native-classes.ts";
import type { FlowControl } from "../../limits/flow-control.ts";
import { fail } from "../../operations/handler.ts";

export type WaitContext = RouteContext & Shutdown & Pick<FlowControl, "watches">;

/**
 * A wait of up to `waitMs` for a change of `key`, after the revision `after`, that satisfies
 * `isAwaited`.
 */
export type KeyWait = {
  readonly key: string;
  readonly after: number;
  readonly waitMs: number;
  readonly isAwaited: (change: Change) => boolean;
  /** Whether the wait fails with `no_leader` once this node is stale. */
  readonly whileCurrent: boolean;
};

type Waiter = { readonly caller: Caller; readonly response: AppResponse };

/**
 * Returns the first matching change, or null on timeout, disconnect or shutdown. The wait is a
 * watch, so it misses no change and counts toward the watch limits.
 */
export async function awaitChange(
  wait: KeyWait,
  { caller, response }: Waiter,
  context: WaitContext,
): Promise<Result<Change | null, Problem>> {
  const { service, ports, onClosing } = context;
  const slot = context.watches.tryAcquire(caller);
  if (!slot.ok) return err(tooManyOpen(slot.error));
  let wake = (): void => undefined;
  let isOver = context.closing() || response.destroyed;
  const end = (): void => {
    isOver = true;
    wake();
  };
  const stopTimer = ports.timers.after(wait.waitMs, end);
  onClosing.add(end);
  response.once("close", end);
  let watch: Watch | undefined;
  try {
    const targets = [{ kind: "config", key: wait.key }] as const;
    const from = toRevision(wait.after + 1);
    const opened = service.openWatch({
      caller,
      targets,
      from,
      onReady: () => wake(),
      whileCurrent: wait.whileCurrent,
    });
    if (!opened.ok) return fail(opened.error, context);
    watch = opened.value;
    for (;;) {
      const found = nextAwaited(watch, wait, context);
      if (!found.ok || found.value !== null || isOver) return found;
      await new Promise<void>((resolve) => {
        wake = resolve;
      });
    }
  } finally {
    watch?.close();
    response.off("close", end);
    onClosing.delete(end);
    stopTimer();
    slot.value();
  }
}

function nextAwaited(
  watch: Watch,
  { isAwaited }: KeyWait,
  context: WaitContext,
): Result<Change | null, Problem> {
  const { batchesPerPacketMax: batchesMax, packetBytesMax: bytesMax } = context.limits.watch;
  const next = watch.next({ batchesMax, bytesMax });
  return next.ok
    ? ok(next.value.flatMap(({ changes }) => changes).find(isAwaited) ?? null)
    : fail(next.error, context);
}
