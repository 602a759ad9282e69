/**
 * This file tests that a change which thousands listen to does not keep a node from its peers: each stream gets it in its turn.
 */

import { IncomingMessage, ServerResponse } from "node:http";
import { Socket } from "node:net";
import { expect, test, vi } from "vitest";
import { Slices } from "../../api/limits/slices.ts";
import { Answers } from "../../api/rest/answers.ts";
import { ok } from "../../src/base/result.ts";
import { testLimits } from "./limits.ts";

test("streams that are ready together are served for one slice, and then after what has arrived", () => {
  let nowMs = 0;
  const coming: (() => void)[] = [];
  const slices = new Slices({ sliceMs: 4, nowMs: () => nowMs, soon: (task) => void coming.push(task) });
  const timers = { after: () => () => undefined, every: () => () => undefined };
  const answers = new Answers(testLimits.answers, { warn: () => undefined }, { timers, slices });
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
    answers.writeStream(response, { next, whenReady: (go) => void ready.push(go), close: () => undefined });
  }
  for (const go of ready) go();
  const servedAfterTurns: number[] = [];
  for (let turn = coming.shift(); turn !== undefined; turn = coming.shift()) {
    turn();
    servedAfterTurns.push(served);
  }
  expect(servedAfterTurns).toEqual([3, 6, 9, 10]);
});

test("a large part of a dump counts in full while it is unread, and the connection of a client that reads nothing is reset", () => {
  const slices = new Slices({ sliceMs: 4, nowMs: () => 0, soon: (task) => task() });
  const every = vi.fn((_periodMs: number, _look: () => void) => () => undefined);
  const limits = { ...testLimits.answers, slowReaderMs: 0 };
  const answers = new Answers(limits, { warn: () => undefined }, { timers: { after: every, every }, slices });
  const response = new ServerResponse(new IncomingMessage(new Socket()));
  const reset = vi.spyOn(response.req.socket, "resetAndDestroy").mockReturnThis();
  const write = vi.spyOn(response, "write").mockReturnValue(false);
  answers.writeParts(response, "", { next: () => ok("x".repeat(1_000_000)), close: () => undefined });
  (write.mock.lastCall?.[1] as unknown as (() => void) | undefined)?.();
  expect(answers.status.bytes).toBe(1_000_000);
  every.mock.lastCall?.[1]();
  expect(reset).toHaveBeenCalled();
});
