import { IncomingMessage, ServerResponse } from "node:http";
import { Socket } from "node:net";
import { expect, test, vi } from "vitest";
import { BodyWriter } from "../../../api/limits/body-writer.ts";
import { ok } from "../../../src/core/base/result.ts";
import { Scheduler } from "../../../src/core/flow/scheduler.ts";
import { testLimits } from "../../kit/api/limits.ts";

test("streams that become ready together are served one slice per iteration", () => {
  let nowMs = 0;
  const coming: (() => void)[] = [];
  const scheduler = new Scheduler({ nowMs: () => nowMs, soon: (task) => void coming.push(task) });
  const timers = { after: () => () => undefined, every: () => () => undefined };
  const bodyWriter = new BodyWriter(
    testLimits.responses,
    { warn: () => undefined },
    { timers, scheduler },
  );
  const ready: (() => void)[] = [];
  let served = 0;
  for (let i = 0; i < 10; i++) {
    let isWaiting = true;
    const next = () => {
      if (isWaiting) {
        isWaiting = false;
        return "" as const;
      }
      served++;
      nowMs += 3;
      return Buffer.alloc(1_000);
    };
    const response = new ServerResponse(new IncomingMessage(new Socket()));
    bodyWriter.writeStream(response, {
      next,
      whenReady: (go) => void ready.push(go),
      close: () => undefined,
    });
  }
  for (const go of ready) go();
  const servedAfterTurns: number[] = [];
  while (served < 10) {
    for (const task of coming.splice(0)) task();
    servedAfterTurns.push(served);
  }
  expect(servedAfterTurns).toEqual([3, 6, 9, 10]);
});

test("a large part of a dump counts in full while it is unread, and the connection of a client that reads nothing is reset", () => {
  const coming: (() => void)[] = [];
  const scheduler = new Scheduler({ nowMs: () => 0, soon: (task) => void coming.push(task) });
  const every = vi.fn((_periodMs: number, _look: () => void) => () => undefined);
  const limits = { ...testLimits.responses, slowReaderMs: 0 };
  const bodyWriter = new BodyWriter(
    limits,
    { warn: () => undefined },
    { timers: { after: every, every }, scheduler },
  );
  const response = new ServerResponse(new IncomingMessage(new Socket()));
  const reset = vi.spyOn(response.req.socket, "resetAndDestroy").mockReturnThis();
  const write = vi.spyOn(response, "write").mockReturnValue(false);
  bodyWriter.writeParts(response, "", {
    next: () => ok("x".repeat(1_000_000)),
    close: () => undefined,
  });
  (write.mock.lastCall?.[1] as unknown as (() => void) | undefined)?.();
  coming.shift()?.();
  expect(bodyWriter.status.bytes).toBe(1_000_000);
  every.mock.lastCall?.[1]();
  expect(reset).toHaveBeenCalled();
});
