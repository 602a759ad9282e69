import { describe, expect, onTestFinished, test, vi } from "vitest";
import { toTerm } from "../../../../src/core/raft/types.ts";
import type {
  ChunkHeader,
  ChunkResponse,
} from "../../../../src/core/replica/snapshots/snapshot-transfer.ts";
import { eventually } from "../../../kit/until.ts";
import {
  answerLost,
  chunkLost,
  meta,
  n1,
  n2,
  n3,
  Peer,
  pair,
  type Step,
} from "./snapshot-peers.ts";

describe("a transfer", () => {
  test("delivers all chunks in order, and offers the snapshot once it is complete", async () => {
    const { sender, receiver } = pair([1, 2, 3, 0]);
    receiver.leaderId = n1;
    const open = vi.spyOn(sender.store, "openSnapshot");
    expect(await sender.send()).toBe(true);
    expect(open.mock.calls).toEqual([[{ meta, chunkBytesMax: 1 }]]);
    expect(receiver.pendingTimers.size).toBe(0);
    expect(receiver.store.received).toEqual([1, 2, 3, 0]);
    expect(receiver.received).toEqual([{ from: n1, term: 5, snapshot: meta }]);
    expect(sender.sequences).toEqual([0, 1, 2, 3]);
    expect(sender.store.openSources.size).toBe(0);
  });

  test("needs no listener for its events", async () => {
    const { sender, receiver } = pair([1, 0]);
    for (const peer of [sender, receiver]) peer.restart({ onEvent: undefined });
    expect([await sender.send(), receiver.store.received]).toEqual([true, [1, 0]]);
  });

  test("resends a lost chunk and continues from there", async () => {
    const { sender, receiver } = pair([1, 2, 3, 0], { 2: chunkLost });
    expect(await sender.send()).toBe(true);
    expect(sender.sequences).toEqual([0, 1, 2, 2, 3]);
    expect(receiver.store.received).toEqual([1, 2, 3, 0]);
  });

  test("stores a chunk once if its response was lost", async () => {
    const { sender, receiver } = pair([1, 2, 3, 0], { 1: answerLost });
    expect(await sender.send()).toBe(true);
    expect(sender.sequences).toEqual([0, 1, 1, 2, 3]);
    expect(receiver.store.received).toEqual([1, 2, 3, 0]);
  });

  test("succeeds, and is offered once, if the last response was lost", async () => {
    const { sender, receiver } = pair([1, 0], { 1: answerLost });
    expect(await sender.send()).toBe(true);
    expect(receiver.received).toHaveLength(1);
  });

  test("succeeds if the last response was lost and the snapshot is already installed", async () => {
    const { sender, receiver } = pair([1, 0], {
      1: async (deliver) => {
        await deliver();
        receiver.transfer.settle(true);
        receiver.store.received = undefined;
        throw new Error("connection reset");
      },
    });
    expect(await sender.send()).toBe(true);
    expect(receiver.received).toHaveLength(1);
    expect(receiver.store.received).toBe(undefined);
  });

  test("starts over if the receiver restarts", async () => {
    const { sender, receiver } = pair([1, 2, 3, 0], {
      2: (deliver) => {
        receiver.restart();
        return deliver();
      },
    });
    expect(await sender.send()).toBe(true);
    expect(sender.sequences).toEqual([0, 1, 2, 0, 1, 2, 3]);
    expect(sender.events.at(-1)).toMatchObject({ peer: n2, chunks: 4, bytes: 4 });
    expect(receiver.store.received).toEqual([1, 2, 3, 0]);
  });

  test("repeats a chunk that the receiver requests again, and counts it once", async () => {
    const { sender } = pair([1, 2, 0], {
      1: async () => ({ kind: "next", sequence: 1, complete: false }),
    });
    expect([await sender.send(), sender.sequences]).toEqual([true, [0, 1, 1, 2]]);
    expect(sender.events.at(-1)).toMatchObject({ chunks: 3, bytes: 3 });
  });

  test("fails if the receiver requests the same chunk three times", async () => {
    const again: Step = async () => ({ kind: "next", sequence: 1, complete: false });
    const { sender } = pair([1, 2, 0], { 1: again, 2: again, 3: again });
    expect([await sender.send(), sender.sequences]).toEqual([false, [0, 1, 1, 1]]);
  });

  test("fails after three restarts", async () => {
    const restart: Step = (deliver) => {
      receiver.restart();
      return deliver();
    };
    const { sender, receiver } = pair([1, 2, 0], { 1: restart, 3: restart, 5: restart });
    expect(await sender.send()).toBe(false);
    expect(sender.sequences).toEqual([0, 1, 0, 1, 0, 1]);
    expect(receiver.received).toEqual([]);
  });

  test("fails after three attempts if the receiver is unreachable", async () => {
    const { sender } = pair([1, 0], { 0: chunkLost, 1: chunkLost, 2: chunkLost });
    expect(await sender.send()).toBe(false);
    expect(sender.sequences).toEqual([0, 0, 0]);
    expect(sender.events.at(-1)).toEqual({
      kind: "sendingEnded",
      peer: n2,
      chunks: 0,
      bytes: 0,
      reason: "connection refused",
    });
  });

  test("counts attempts per chunk", async () => {
    const { sender } = pair([1, 2, 0], {
      0: chunkLost,
      1: chunkLost,
      3: chunkLost,
      4: chunkLost,
      6: chunkLost,
    });
    expect(await sender.send()).toBe(true);
    expect(sender.sequences).toEqual([0, 0, 0, 1, 1, 1, 2, 2]);
  });

  test("fails on a corrupt chunk, and the next transfer starts clean", async () => {
    const { sender, receiver } = pair([1, 2, 0], {
      1: (_deliver, header) => receiver.transfer.receiveChunk(n1, header, Uint8Array.of(255)),
    });
    expect(await sender.send()).toBe(false);
    expect(sender.events.at(-1)).toMatchObject({
      kind: "sendingEnded",
      reason: "refused: chunk 1 is damaged",
    });
    expect(receiver.events.at(-1)).toMatchObject({
      kind: "receivingEnded",
      reason: "chunk 1 is damaged",
    });
    expect(receiver.store.received).toBe(undefined);
    expect(await sender.send()).toBe(true);
    expect(receiver.store.received).toEqual([1, 2, 0]);
  });

  test("fails and closes its source if the sender's disk fails", async () => {
    const { sender } = pair([1, 2, 3, 0]);
    sender.store.fail.read = 2;
    expect(await sender.send()).toBe(false);
    expect(sender.events.at(-1)).toMatchObject({ reason: "row 7 is damaged on disk", chunks: 2 });
    expect(sender.store.openSources.size).toBe(0);
  });

  test("fails if the receiver's disk fails", async () => {
    const { sender, receiver } = pair([1, 2, 3, 0]);
    receiver.store.fail.write = 2;
    expect(await sender.send()).toBe(false);
    expect(sender.events.at(-1)).toMatchObject({ reason: "refused: no space left on device" });
    expect(receiver.store.received).toBe(undefined);
  });

  const nonsense: readonly { name: string; answer: ChunkResponse }[] = [
    { name: "far ahead", answer: { kind: "next", sequence: 1000, complete: false } },
    { name: "one beyond the next", answer: { kind: "next", sequence: 2, complete: false } },
  ];
  for (const { name, answer } of nonsense) {
    test(`ends when the receiver asks for a chunk ${name}`, async () => {
      const { sender } = pair([1, 2, 3, 0], { 0: async () => answer });
      expect(await sender.send()).toBe(false);
      expect(sender.store.openSources.size).toBe(0);
    });
  }

  test("fails if the receiver requests a chunk after the last", async () => {
    const { sender } = pair([1], {
      0: async () => ({ kind: "next", sequence: 1, complete: false }),
    });
    expect(await sender.send()).toBe(false);
    expect(sender.sequences).toEqual([0]);
  });
});

describe("the receiver", () => {
  const header = (transferId: string, sequence: number, term = 5): ChunkHeader => ({
    transferId,
    sequence,
    term: toTerm(term),
  });
  const none = async () => Promise.reject(new Error("not connected"));

  test("rejects a transfer with a stale term, even midway", async () => {
    const { sender, receiver } = pair([1, 2, 3, 0], {
      2: (deliver) => {
        receiver.term = toTerm(6);
        return deliver();
      },
    });
    expect(await sender.send()).toBe(false);
    expect(sender.events.at(-1)).toMatchObject({ reason: "refused: the term is stale", chunks: 2 });
    expect(receiver.received).toEqual([]);
  });

  test("switches to a newer term and rejects the older transfer", async () => {
    const receiver = new Peer(n2, none);
    const { transfer } = receiver;
    await transfer.receiveChunk(n1, header("a", 0), Uint8Array.of(1));
    expect(await transfer.receiveChunk(n3, header("b", 0, 6), Uint8Array.of(9))).toEqual({
      kind: "next",
      sequence: 1,
      complete: false,
    });
    expect(await transfer.receiveChunk(n1, header("a", 1), Uint8Array.of(2))).toEqual({
      kind: "refused",
      reason: "a transfer from a newer term is in progress",
    });
    expect(await transfer.receiveChunk(n3, header("b", 1, 6), Uint8Array.of(0))).toMatchObject({
      complete: true,
    });
    expect(receiver.store.received).toEqual([9, 0]);
    expect(receiver.received).toMatchObject([{ from: n3, term: 6 }]);
  });

  test("replaces a transfer with a newer one of the same term", async () => {
    const receiver = new Peer(n2, none);
    const { transfer } = receiver;
    await transfer.receiveChunk(n1, header("a", 0), Uint8Array.of(1));
    await transfer.receiveChunk(n1, header("b", 0), Uint8Array.of(7));
    expect(await transfer.receiveChunk(n1, header("a", 1), Uint8Array.of(2))).toEqual({
      kind: "next",
      sequence: 0,
      complete: false,
    });
    expect(receiver.store.received).toEqual([7]);
    expect(receiver.events).toMatchObject([
      { kind: "receivingStarted" },
      { kind: "receivingEnded", chunks: 1, reason: "superseded by another transfer" },
      { kind: "receivingStarted" },
    ]);
  });

  test("stores concurrent chunks one at a time", async () => {
    const receiver = new Peer(n2, none);
    const answers = await Promise.all([
      receiver.transfer.receiveChunk(n1, header("a", 0), Uint8Array.of(1)),
      receiver.transfer.receiveChunk(n1, header("a", 0), Uint8Array.of(1)),
      receiver.transfer.receiveChunk(n1, header("a", 1), Uint8Array.of(2)),
      receiver.transfer.receiveChunk(n1, header("a", 0), Uint8Array.of(1)),
    ]);
    expect(answers.map((answer) => answer.kind === "next" && answer.sequence)).toEqual([
      1, 1, 2, 2,
    ]);
    expect(receiver.store.received).toEqual([1, 2]);
  });

  test("rejects other transfers until the offered snapshot is installed", async () => {
    const { sender, receiver } = pair([1, 0]);
    expect(await sender.send()).toBe(true);
    const refused = await receiver.transfer.receiveChunk(n3, header("c", 0, 6), Uint8Array.of(1));
    expect(refused).toEqual({ kind: "refused", reason: "another snapshot is being installed" });
    expect(receiver.store.received).toEqual([1, 0]);
    receiver.transfer.settle(true);
    receiver.store.received = undefined;
    expect(
      await receiver.transfer.receiveChunk(n3, header("c", 0, 6), Uint8Array.of(1)),
    ).toMatchObject({ sequence: 1 });
  });

  test("discards a snapshot that the driver declines, and accepts the next", async () => {
    const { sender, receiver } = pair([1, 0]);
    await sender.send();
    receiver.transfer.settle(false);
    await new Promise(setImmediate);
    expect(receiver.store.received).toBe(undefined);
    expect(await sender.send()).toBe(true);
    expect(receiver.received).toHaveLength(2);
    expect(receiver.store.received).toEqual([1, 0]);
  });

  test("ignores a verdict before the snapshot is complete, and confirms its last chunk again", async () => {
    const { transfer } = new Peer(n2, none);
    await transfer.receiveChunk(n1, header("a", 0), Uint8Array.of(1));
    transfer.settle(false);
    const last = () => transfer.receiveChunk(n1, header("a", 1), Uint8Array.of(0));
    const complete = { kind: "next", sequence: 2, complete: true };
    expect([await last(), await last()]).toEqual([complete, complete]);
  });

  test("continues after the store fails to discard a snapshot", async () => {
    const { sender, receiver } = pair([1, 0]);
    await sender.send();
    const { discardSnapshot } = receiver.store;
    receiver.store.discardSnapshot = async () => {
      receiver.store.received = undefined;
      throw new Error("I/O error");
    };
    receiver.transfer.settle(false);
    expect(await sender.send()).toBe(true);
    receiver.store.discardSnapshot = discardSnapshot;
  });

  test("rejects a transfer that it cannot start", async () => {
    const { sender, receiver } = pair([1, 0]);
    receiver.store.beginSnapshot = () => {
      throw new Error("no space left on device");
    };
    expect(await sender.send()).toBe(false);
    expect(sender.events.at(-1)).toMatchObject({ reason: "refused: no space left on device" });
  });

  test("discards a transfer whose sender has gone silent", async () => {
    vi.useFakeTimers();
    try {
      const receiver = new Peer(n2, none, { idleMsMax: 60_000 });
      await receiver.transfer.receiveChunk(n1, header("a", 0), Uint8Array.of(1));
      await vi.advanceTimersByTimeAsync(59_999);
      await receiver.transfer.receiveChunk(n1, header("a", 1), Uint8Array.of(2));
      await vi.advanceTimersByTimeAsync(59_999);
      expect(receiver.store.received).toEqual([1, 2]);
      await vi.advanceTimersByTimeAsync(1);
      expect(receiver.store.received).toBe(undefined);
      expect(receiver.events.at(-1)).toMatchObject({
        kind: "receivingEnded",
        reason: "no chunk within 60000 ms",
      });
      expect(
        await receiver.transfer.receiveChunk(n1, header("a", 2), Uint8Array.of(0)),
      ).toMatchObject({ sequence: 0 });
    } finally {
      vi.useRealTimers();
    }
  });
});

describe("the sender", () => {
  test("aborts an older transfer to the same node when a newer one starts", async () => {
    let answer: ((answer: ChunkResponse) => void) | undefined;
    const sender = new Peer(
      n1,
      (_to, { transferId }) =>
        transferId === "n1-1"
          ? new Promise((resolve) => {
              answer = resolve;
            })
          : Promise.resolve({ kind: "next", sequence: 1, complete: true }),
      { chunks: [1, 0] },
    );
    const first = sender.send();
    const second = sender.send();
    expect(await Promise.all([first, second])).toEqual([false, true]);
    answer?.({ kind: "next", sequence: 1, complete: false });
    expect(sender.sent).toEqual([
      { sequence: 0, transferId: "n1-1" },
      { sequence: 0, transferId: "n1-2" },
    ]);
    expect(sender.store.openSources.size).toBe(0);
    expect(sender.events.filter(({ kind }) => kind === "sendingEnded")).toMatchObject([
      { reason: "superseded by a newer transfer" },
      { reason: null },
    ]);
  });

  test("never calls back synchronously", async () => {
    const { sender } = pair([]);
    let within = true;
    const done = new Promise<boolean>((resolve) =>
      sender.transfer.send({ to: n2, term: toTerm(5), meta }, (delivered) =>
        resolve(within || delivered),
      ),
    );
    within = false;
    expect(await done).toBe(false);
  });

  test("reports the progress of each transfer", async () => {
    // The sender would take an assertion that fails in a step for a lost chunk, and retry.
    const midway: unknown[] = [];
    const { sender, receiver } = pair([1, 2, 3, 0], {
      2: async (deliver) => {
        midway.push(sender.transfer.progress(), receiver.transfer.progress());
        return deliver();
      },
    });
    expect(await sender.send()).toBe(true);
    expect(midway).toEqual([
      { sending: [{ peer: n2, chunks: 2, bytes: 2 }], receiving: null },
      { sending: [], receiving: { peer: n1, chunks: 2, bytes: 2 } },
    ]);
    expect(sender.transfer.progress()).toEqual({ sending: [], receiving: null });
    expect(receiver.transfer.progress()).toEqual({ sending: [], receiving: null });
    expect(sender.events).toEqual([
      { kind: "sendingStarted", peer: n2 },
      { kind: "sendingEnded", peer: n2, chunks: 4, bytes: 4, reason: null },
    ]);
    expect(receiver.events).toEqual([
      { kind: "receivingStarted", peer: n1 },
      { kind: "receivingEnded", peer: n1, chunks: 4, bytes: 4, reason: null },
    ]);
  });
});

describe("a failing transfer", () => {
  test("is reported with exponential backoff, which a success resets", async () => {
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    const options = { chunks: [1, 0], attemptsMax: 1, retryDelayMs: 20, failureDelayMsMax: 80 };
    const channel = vi.fn().mockRejectedValue(new Error("down"));
    const sender = new Peer(n1, channel, options);
    const delays: number[] = [];
    for (const succeeds of [false, false, false, false, true, false]) {
      if (succeeds) channel.mockResolvedValueOnce({ kind: "next", sequence: 1, complete: true });
      const startedAt = performance.now();
      const sent = sender.send().finally(() => delays.push(performance.now() - startedAt));
      await vi.advanceTimersByTimeAsync(1_000);
      expect(await sent).toBe(succeeds);
    }
    expect(delays).toEqual([20, 40, 80, 80, 0, 20]);
  });
});

describe("closing", () => {
  test("aborts a transfer that waits for a response, and closes its source", async () => {
    const sender = new Peer(n1, () => new Promise(() => undefined), {
      chunks: [1, 0],
      chunkTimeoutMs: 60_000,
    });
    const sent = sender.send();
    await sender.transfer.close();
    expect(sender.store.openSources.size).toBe(0);
    expect(await sent).toBe(false);
    expect(sender.events.at(-1)).toMatchObject({ kind: "sendingEnded", reason: "shutting down" });
  });

  test("aborts a transfer that waits to retry", async () => {
    const sender = new Peer(n1, () => Promise.reject(new Error("down")), {
      chunks: [1, 0],
      retryDelayMs: 60_000,
    });
    const sent = sender.send();
    await eventually(() => expect(sender.sent).toHaveLength(1));
    await sender.transfer.close();
    expect(await sent).toBe(false);
  });

  test("waits for the chunk being written, and accepts no more", async () => {
    const receiver = new Peer(n2, () => Promise.reject(new Error("not connected")));
    let open: () => void = () => undefined;
    receiver.store.gate = new Promise((resolve) => {
      open = resolve;
    });
    const term = toTerm(5);
    const first = receiver.transfer.receiveChunk(
      n1,
      { transferId: "a", sequence: 0, term },
      Uint8Array.of(1),
    );
    await eventually(() => expect(receiver.store.received).toEqual([]));
    const closed = receiver.transfer.close();
    let isClosed = false;
    void closed.then(() => {
      isClosed = true;
    });
    const second = receiver.transfer.receiveChunk(
      n1,
      { transferId: "a", sequence: 1, term },
      Uint8Array.of(2),
    );
    await new Promise((resolve) => setImmediate(resolve));
    expect(isClosed).toBe(false);
    open();
    await closed;
    expect(await first).toMatchObject({ kind: "next", sequence: 1 });
    expect(await second).toEqual({ kind: "refused", reason: "shutting down" });
    expect(receiver.store.received).toEqual([1]);
  });

  test("cancels the idle timeout of a partial snapshot", async () => {
    const { receiver } = pair([]);
    const header = { transferId: "a", sequence: 0, term: receiver.term };
    await receiver.transfer.receiveChunk(n1, header, Uint8Array.of(1));
    await receiver.transfer.close();
    expect(receiver.pendingTimers.size).toBe(0);
  });

  test("fails a transfer that starts afterwards", async () => {
    const { sender } = pair([1, 0]);
    await sender.transfer.close();
    expect(await sender.send()).toBe(false);
    expect(sender.sent).toEqual([]);
  });
});
