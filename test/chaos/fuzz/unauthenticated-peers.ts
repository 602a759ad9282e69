/**
 * Unauthenticated calls to a test node's peer port: no secret, a wrong secret or a malformed proof,
 * followed by mutated frames.
 */
import { Buffer } from "node:buffer";
import { connect } from "node:net";
import { encodeMessage } from "../../../src/node/transport/frame.ts";
import { streamPath } from "../../../src/node/transport/handshake.ts";
import { numbered, openRecorded } from "../../src/node/transport/http-harness.ts";
import { provenHeaders, rawHeaders } from "../../src/node/transport/raw-peer.ts";
import { mutated, seededRandom } from "./frames.ts";

/** The outcomes of the calls. `messagesReceived` must stay 0. */
export type UnauthenticatedCounts = { calls: number; answered: number; messagesReceived: number };

/** Makes `calls` sequential calls. A seed fixes all bytes except the challenges. */
export async function runUnauthenticatedPeers({
  calls,
  seed,
}: {
  readonly calls: number;
  readonly seed: number;
}): Promise<UnauthenticatedCounts> {
  const random = seededRandom(seed);
  const node = await openRecorded("n2");
  const counts: UnauthenticatedCounts = { calls: 0, answered: 0, messagesReceived: 0 };
  const wrong = { kind: "secret", secret: "a-secret-that-is-not-that-of-the-cluster" } as const;
  try {
    for (; counts.calls < calls; counts.calls += 1) {
      const call = { method: "POST", path: streamPath, headers: rawHeaders("n1", "n2") };
      const headers =
        random() < 0.3 ? await provenHeaders(node.address.peerUrl, call, wrong) : call.headers;
      const lines = Object.entries({ host: "127.0.0.1", "content-length": "999999", ...headers });
      let head: Buffer = Buffer.from(
        `POST ${streamPath} HTTP/1.1\r\n${lines.map(([name, value]) => `${name}: ${value}\r\n`).join("")}\r\n`,
      );
      if (random() < 0.5) head = mutated([head], random);
      const frame = mutated([encodeMessage(numbered("n1", "n2", counts.calls))], random);
      if ((await send(node.address.peerUrl, Buffer.concat([head, frame]))) > 0)
        counts.answered += 1;
    }
    counts.messagesReceived = node.received.length;
    return counts;
  } finally {
    await node.transport.close();
  }
}

/** Writes `bytes`, closes the connection, and returns the number of bytes received. */
function send(url: string, bytes: Buffer): Promise<number> {
  return new Promise((resolve) => {
    let answered = 0;
    const socket = connect({ host: "127.0.0.1", port: Number(new URL(url).port) });
    socket.on("data", (part) => {
      answered += part.byteLength;
    });
    socket.on("error", () => undefined);
    socket.on("close", () => resolve(answered));
    socket.end(bytes);
  });
}
