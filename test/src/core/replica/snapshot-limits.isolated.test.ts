import { expect, onTestFinished, test, vi } from "vitest";
import { toTerm } from "../../../../src/core/raft/types.ts";
import type { ChunkHeader } from "../../../../src/core/replica/snapshots/snapshot-transfer.ts";
import { eventually } from "../../../kit/until.ts";
import { n1, n2, n3, Peer } from "./snapshot-peers.ts";

const none = async () => Promise.reject(new Error("not connected"));
const header = (transferId: string, sequence: number, term = 5): ChunkHeader => ({
  transferId,
  sequence,
  term: toTerm(term),
});
const one = Uint8Array.of(1);

test("a chunk is accepted only from the current leader, or from any node with a later term", async () => {
  const peer = new Peer(n2, none);
  peer.leaderId = n1;
  const refused = { kind: "refused", reason: "another node leads this term" };
  expect(await peer.transfer.receiveChunk(n3, header("a", 0), one)).toEqual(refused);
  peer.leaderId = n2;
  expect(await peer.transfer.receiveChunk(n3, header("a", 0), one)).toEqual(refused);
  expect(peer.store.received).toBe(undefined);
  expect(await peer.transfer.receiveChunk(n3, header("a", 0, 6), one)).toMatchObject({
    kind: "next",
    sequence: 1,
  });
  peer.leaderId = null;
  expect(await peer.transfer.receiveChunk(n1, header("b", 0, 6), one)).toMatchObject({
    kind: "next",
    sequence: 1,
  });
});

test("a chunk from another node or term cannot extend a transfer with the same ID", async () => {
  const { transfer, store } = new Peer(n2, none);
  await transfer.receiveChunk(n1, header("a", 0), one);
  const refused = { kind: "refused", reason: "the transfer belongs to another node or term" };
  expect(await transfer.receiveChunk(n3, header("a", 1), one)).toEqual(refused);
  expect(await transfer.receiveChunk(n1, header("a", 1, 6), one)).toEqual(refused);
  expect(store.received).toEqual([1]);
});

test("a partial snapshot is discarded when its term ends", async () => {
  const peer = new Peer(n2, none);
  await peer.transfer.receiveChunk(n1, header("a", 0), one);
  peer.term = toTerm(6);
  expect(await peer.transfer.receiveChunk(n1, header("a", 1), one)).toEqual({
    kind: "refused",
    reason: "the term is stale",
  });
  expect(peer.store.received).toBe(undefined);
  expect(peer.events.at(-1)).toMatchObject({ kind: "receivingEnded", reason: "the term is stale" });
});

test("a snapshot that exceeds the size limit is discarded", async () => {
  const { transfer, store } = new Peer(n2, none, { receivedBytesMax: 3 });
  for (const sequence of [0, 1, 2]) await transfer.receiveChunk(n1, header("a", sequence), one);
  expect(store.received).toEqual([1, 1, 1]);
  const answer = await transfer.receiveChunk(n1, header("a", 3), one);
  expect(answer).toEqual({ kind: "refused", reason: "the snapshot is larger than 3 bytes" });
  expect(store.received).toBe(undefined);
});

test("a transfer that only repeats a chunk times out", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const { transfer, store, events } = new Peer(n2, none, { idleMsMax: 100 });
  await transfer.receiveChunk(n1, header("a", 0), one);
  await vi.advanceTimersByTimeAsync(60);
  await transfer.receiveChunk(n1, header("a", 0), one);
  await vi.advanceTimersByTimeAsync(60);
  expect(store.received).toBe(undefined);
  expect(events.at(-1)).toMatchObject({ reason: "no chunk within 100 ms" });
});

test.each([
  ["the next chunk", header("a", 1), [1]],
  ["a chunk that is stored already", header("a", 0), undefined],
  ["another transfer", header("b", 1), undefined],
])("only bytes of the next chunk restart the idle timeout: %s", async (_, arriving, received) => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const { transfer, store } = new Peer(n2, none, { idleMsMax: 100 });
  await transfer.receiveChunk(n1, header("a", 0), one);
  for (let part = 0; part < 5; part++) {
    transfer.noteArriving(arriving);
    await vi.advanceTimersByTimeAsync(60);
  }
  expect(store.received).toEqual(received);
  await vi.advanceTimersByTimeAsync(60);
  expect(store.received).toBe(undefined);
});

const refuse = async () => ({ kind: "refused", reason: "no space left on device" }) as const;

test("closing does not wait for the backoff of a failed transfer", async () => {
  const sender = new Peer(n1, refuse, {
    chunks: [1, 0],
    retryDelayMs: 60_000,
    failureDelayMsMax: 60_000,
  });
  const sent = sender.send();
  await eventually(() => expect(sender.events.at(-1)).toMatchObject({ kind: "sendingEnded" }));
  expect(sender.transfer.progress().sending).toEqual([]);
  await sender.transfer.close();
  expect(await sent).toBe(false);
});

test("a newer transfer cancels the previous backoff, and being superseded is not a failure", async () => {
  vi.useFakeTimers();
  try {
    let answers = false;
    const send = async () => (answers ? refuse() : new Promise<never>(() => undefined));
    const sender = new Peer(n1, send, {
      chunks: [1, 0],
      retryDelayMs: 100,
      failureDelayMsMax: 10_000,
    });
    const replaced = [sender.send(), sender.send(), sender.send()];
    answers = true;
    const failed = sender.send();
    expect(await Promise.all(replaced)).toEqual([false, false, false]);
    await vi.advanceTimersByTimeAsync(100);
    expect(await failed).toBe(false);
    const delayed = sender.send();
    await vi.advanceTimersByTimeAsync(0);
    answers = false;
    const newer = sender.send();
    expect(await delayed).toBe(false);
    await sender.transfer.close();
    expect(await newer).toBe(false);
    expect(sender.pendingTimers.size).toBe(0);
  } finally {
    vi.useRealTimers();
  }
});

test("a chunk written during shutdown leaves no timer behind", async () => {
  vi.useFakeTimers();
  try {
    for (const chunks of [1, 2]) {
      const { transfer, store, pendingTimers } = new Peer(n2, none);
      if (chunks === 2) await transfer.receiveChunk(n1, header("a", 0), one);
      expect(pendingTimers.size).toBe(chunks - 1);
      let open: () => void = () => undefined;
      store.gate = new Promise((resolve) => {
        open = resolve;
      });
      const answer = transfer.receiveChunk(n1, header("a", chunks - 1), one);
      await vi.advanceTimersByTimeAsync(0);
      const closed = transfer.close();
      open();
      await closed;
      expect(await answer).toMatchObject({ kind: "next", sequence: chunks });
      expect(pendingTimers.size).toBe(0);
    }
  } finally {
    vi.useRealTimers();
  }
});

test.each(["the idle timeout", "a shutdown"])(
  "a last chunk that is being written during %s completes the snapshot",
  async (event) => {
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    const { transfer, store, pendingTimers } = new Peer(n2, none, { idleMsMax: 100 });
    await transfer.receiveChunk(n1, header("a", 0), one);
    store.gate = new Promise((resolve) => setTimeout(resolve, 150));
    const response = transfer.receiveChunk(n1, header("a", 1), Uint8Array.of(0));
    await vi.advanceTimersByTimeAsync(0);
    if (event === "a shutdown") void transfer.close();
    await vi.advanceTimersByTimeAsync(200);
    expect(await response).toEqual({ kind: "next", sequence: 2, complete: true });
    expect([store.received, pendingTimers.size]).toEqual([[1, 0], 0]);
  },
);

test("the idle timeout of a transfer does not end the one that replaces it", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const { transfer, store } = new Peer(n2, none, { idleMsMax: 100 });
  store.gate = new Promise((resolve) => setTimeout(resolve, 150));
  void transfer.receiveChunk(n1, header("a", 0), one);
  void transfer.receiveChunk(n1, header("b", 0), Uint8Array.of(7));
  await vi.advanceTimersByTimeAsync(200);
  expect(store.received).toEqual([7]);
});

test("a transfer that makes progress may take hours", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const { transfer } = new Peer(n2, none, { idleMsMax: 100_000 });
  const distant = async (_: unknown, sent: ChunkHeader, chunk: Uint8Array) => {
    await new Promise((resolve) => setTimeout(resolve, 60_000));
    return transfer.receiveChunk(n1, sent, chunk);
  };
  const sent = new Peer(n1, distant, { chunks: [...Array(200).fill(1), 0] }).send();
  await vi.advanceTimersByTimeAsync(4 * 3_600_000);
  expect(await sent).toBe(true);
});

test("the first failed attempt at a chunk is reported at once, and then the failed transfer", async () => {
  const sender = new Peer(n1, none, { chunks: [1, 0], attemptsMax: 3 });
  expect(await sender.send()).toBe(false);
  expect(sender.events).toMatchObject([
    { kind: "sendingStarted" },
    { kind: "sendingInterrupted", peer: n2, reason: "not connected" },
    { kind: "sendingEnded", reason: "not connected" },
  ]);
});
