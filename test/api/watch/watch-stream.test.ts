import { expect, test } from "vitest";
import { SharedTail } from "../../../api/watch/frames.ts";
import { WatchStream } from "../../../api/watch/watch-stream.ts";
import { ok } from "../../../src/core/base/result.ts";
import { testLimits } from "../../kit/api/limits.ts";

/** A stream with heartbeats, synced at time 0. Each step reads one revision. */
function synced(limits = {}) {
  const sent: string[] = [];
  const node = { revision: 0 };
  const watch = {
    revision: 0,
    next: () => ok(watch.revision < node.revision ? [++watch.revision] : []),
    close() {},
  };
  const writer = {
    idle: true,
    send: (event: string) => sent.push(event),
    sendShared: () => sent.push("watch:events"),
  };
  const options = {
    watchId: "w",
    watch,
    writer,
    snapshot: null,
    watchCount: () => 1,
    encoder: { eventsTail: () => new SharedTail("watch:events", Buffer.alloc(1)) },
    limits: { ...testLimits.watch, ...limits },
    currentRevision: () => node.revision,
    currentForMs: () => 3_000,
    openedAtMs: null,
    onEnd() {},
  };
  const stream = new WatchStream(options, 0);
  stream.step(0);
  expect(sent.splice(0)).toEqual(["watch:synced"]);
  return { stream, node, writer, sent };
}

test("a stream that never catches up sends a heartbeat once it has reached that one's revision", () => {
  const { stream, node, sent } = synced();
  node.revision = 2;
  stream.reportProgress(0);
  node.revision = 9;
  for (let i = 0; i < 3; i++) stream.step(0);
  expect(sent).toEqual(["watch:events", "watch:events", "watch:progress", "watch:events"]);
});

test("a stream adds no heartbeat to unread output", () => {
  const { stream, writer, sent } = synced();
  writer.idle = false;
  stream.reportProgress(0);
  expect(sent).toEqual([]);
  writer.idle = true;
  stream.reportProgress(0);
  expect(sent).toEqual(["watch:progress"]);
});

test("a stream counts its client's silence from the last acknowledgement, while one is owed", () => {
  const { stream, node } = synced({ windowPackets: 2 });
  node.revision = 2;
  for (let i = 0; i < 2; i++) stream.step(0);
  stream.acknowledge(undefined, 50);
  expect([stream.silentFor(100, 149), stream.silentFor(100, 150)]).toEqual([false, true]);
  stream.acknowledge(undefined, 150);
  expect(stream.silentFor(100, 999)).toBe(false);
});

test("a stream sends nothing after its error", () => {
  const { stream, node, sent } = synced();
  node.revision = 1;
  for (const code of ["permission_denied", "shutting_down"]) stream.fail({ code, detail: "" });
  stream.step(0);
  stream.renewed("", 0);
  expect(sent).toEqual(["watch:error"]);
});
