import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { Worker } from "node:worker_threads";
import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import { toNodeId } from "../../../../src/core/raft/types.ts";
import { identityHeaders } from "../../../../src/node/transport/handshake.ts";
import { SilenceTimer } from "../../../../src/node/transport/keepalive.ts";
import { Liveness } from "../../../../src/node/transport/liveness.ts";
import { until } from "../../../kit/until.ts";
import { credentialsOf } from "../security/tls/lab.ts";
import { connect, numbered, openRecorded, testAccess, testClaim } from "./http-harness.ts";
import { manualBeats } from "./manual-beats.ts";

const [n1, n2] = [toNodeId("n1"), toNodeId("n2")];
const closers = [];

afterEach(async () => {
  vi.restoreAllMocks();
  await Promise.all(closers.splice(0).map((close) => close()));
});

async function open(id, options = {}) {
  const signals = [];
  const node = await openRecorded(id, { onStalled: (peer) => signals.push(peer), ...options });
  closers.push(() => node.transport.close());
  return { ...node, signals };
}

const count = ({ events }, kind) => events.filter((event) => event.kind === kind).length;

/**
 * Blocks this thread until `receiver` has a signal. One block is enough, unless the machine is too
 * busy to run the worker.
 */
function blockUntilSignal(receiver) {
  receiver.signals.length = 0;
  let polls = 0;
  return until(() => {
    if (polls++ % 20 === 0) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 600);
    return receiver.signals.length > 0;
  });
}

/** A liveness client alone, without a Raft stream. */
function client(identity = {}) {
  const events = [];
  const liveness = new Liveness({
    identity: {
      clusterId: "test",
      nodeId: n1,
      self: testClaim("n1"),
      access: testAccess,
      ...identity,
    },
    intervalMs: 125,
    onEvent: (event) => events.push(event),
  });
  closers.push(() => liveness.close());
  const failsWith = async (reason) => {
    // Failures are reported on ticks. Those slow down with the polling, so that the handshake gets
    // the time that it needs on a busy machine.
    await until(async () => {
      liveness.tick();
      return events.some((event) => event.reason === reason);
    });
    expect(count({ events }, "livenessOpened")).toBe(0);
  };
  return { liveness, failsWith };
}

const byCertificate = async (id) => ({
  access: { kind: "closed" },
  credentials: await credentialsOf(id),
});

test.each([
  ["a secret", () => ({})],
  ["certificates", byCertificate],
])(
  "with %s, a node signals while its main thread is blocked, and the signal is no message",
  async (_, optionsOf) => {
    const [sender, receiver] = [
      await open("n1", await optionsOf("n1")),
      await open("n2", await optionsOf("n2")),
    ];
    await connect(sender, "n2", receiver.address.peerUrl);
    await until(() => count(sender, "livenessOpened") > 0);
    await blockUntilSignal(receiver);
    expect([receiver.signals[0], receiver.received]).toEqual(["n1", []]);
  },
);

test("a worker that dies is reported and replaced", async () => {
  const posted = vi.spyOn(Worker.prototype, "postMessage");
  const { peerTimeoutMs, pass } = manualBeats();
  const sender = await open("n1", { peerTimeoutMs });
  const receiver = await open("n2", { peerTimeoutMs, onStalled: undefined });
  await connect(sender, "n2", receiver.address.peerUrl);
  await until(() => count(sender, "livenessOpened") === 1);
  await posted.mock.contexts[0].terminate();
  pass(1);
  await until(() => count(sender, "livenessOpened") === 2);
  expect(sender.events).toContainEqual({
    kind: "livenessWorkerFailed",
    reason: "the thread exited",
  });
});

test("a new liveness connection presents the current certificate", async () => {
  const receiver = await open("n2", await byCertificate("n2"));
  const credentials = { current: (await credentialsOf("n3")).current };
  const { liveness, failsWith } = client({ access: { kind: "closed" }, credentials });
  liveness.connect(n2, receiver.address.peerUrl);
  await failsWith("refused with 403");
  credentials.current = (await credentialsOf("n1")).current;
  // Authenticated now, and rejected only for the lack of a Raft stream.
  await failsWith("refused with 409");
});

test("a liveness connection with the wrong secret is rejected", async () => {
  const receiver = await open("n2");
  const { liveness, failsWith } = client({
    access: { kind: "secret", secret: "another-secret-of-sufficient-length" },
  });
  liveness.connect(n2, receiver.address.peerUrl);
  await failsWith("refused with 401");
});

test("a liveness connection from another incarnation than the Raft stream's is rejected", async () => {
  const [sender, receiver] = [await open("n1"), await open("n2")];
  await connect(sender, "n2", receiver.address.peerUrl);
  const { liveness, failsWith } = client({ self: { ...testClaim("n1"), incarnationId: "copy" } });
  liveness.connect(n2, receiver.address.peerUrl);
  await failsWith("refused with 409");
});

test("a server without the secret gets no signals", async () => {
  const headers = identityHeaders({ clusterId: "test", nodeId: n2, self: testClaim("n2") });
  const server = createServer((_, response) => response.writeHead(200, headers).end()).listen(
    0,
    "127.0.0.1",
  );
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const { liveness, failsWith } = client();
  liveness.connect(n2, `http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  await failsWith("the response failed authentication");
});

test("signals keep a silent stream open for 2.5 s longer, and no more", () => {
  const intervalsUntilTimeout = (withSignals) => {
    const timer = new SilenceTimer(1000);
    let intervals = 1;
    for (; !timer.tick(); intervals++) if (withSignals) timer.excuse();
    return intervals;
  };
  expect([intervalsUntilTimeout(false), intervalsUntilTimeout(true)]).toEqual([11, 31]);
});

test.each(["handshake", "report"])(
  "messages wait, in order, until the record that a %s changed is durable",
  async (cause) => {
    let finishWrite: (value?: unknown) => void;
    const written = new Promise((resolve) => {
      finishWrite = resolve;
    });
    let known = new Map();
    let pending = cause === "handshake" ? written : undefined;
    const receive = () => {
      if (cause === "report" && pending === undefined) [known, pending] = [new Map(), written];
      return [];
    };
    const receiver = await open("n2", {
      peerTimeoutMs: 60_000,
      incarnations: { known: () => known, receive, pendingWrite: () => pending },
    });
    const [empty, none] = [new Map(), () => undefined];
    const sender = await open("n1", {
      incarnations: { known: () => empty, receive: () => [], pendingWrite: none },
    });
    await connect(sender, "n2", receiver.address.peerUrl);
    for (const round of [1, 2, 3]) sender.transport.send(numbered("n1", "n2", round));
    // The liveness handshake takes two round trips, so the messages have arrived by then.
    await until(() => count(sender, "livenessOpened") > 0);
    expect(receiver.received).toEqual([]);
    finishWrite();
    await until(() => receiver.received.length === 3);
    expect(receiver.received.map(({ round }) => round)).toEqual([1, 2, 3]);
  },
);
