/**
 * Starts HTTP transports on loopback, and waits for their events.
 */

import { type Message, type NodeId, toNodeId } from "../../../../src/core/raft/types.ts";
import type { PeerAccess } from "../../../../src/node/transport/authentication.ts";
import type { Incarnation } from "../../../../src/node/transport/incarnation.ts";
import {
  HttpTransport,
  type HttpTransportOptions,
  type TransportEvent,
} from "../../../../src/node/transport/transport.ts";
import { awakeMsOf } from "../../../kit/stopwatch.ts";
import { until } from "../../../kit/until.ts";

/** A transport and everything that it reported. */
export type Recorded = {
  readonly transport: HttpTransport;
  readonly received: Message[];
  readonly unreachable: NodeId[];
  readonly events: TransportEvent[];
  readonly address: { readonly peerUrl: string; readonly apiUrl: string };
};

/** What all nodes of cluster "test" know. */
export const testAccess: PeerAccess = {
  kind: "secret",
  secret: "known-to-all-nodes-of-the-test-cluster",
};

/** What node `id` says of itself in tests. */
export function testClaim(id: string): Incarnation {
  return {
    instanceId: `folder-${id}`,
    incarnationNumber: 1,
    incarnationId: `${id}-1`,
    ancestors: [],
    forgotten: 0,
  };
}

/** A transport of cluster "test" on a free port, that remembers what it was told. */
export async function openRecorded(
  id: string,
  options: Partial<HttpTransportOptions> = {},
): Promise<Recorded> {
  const received: Message[] = [];
  const unreachable: NodeId[] = [];
  const events: TransportEvent[] = [];
  const transport = await HttpTransport.open({
    clusterId: "test",
    nodeId: toNodeId(id),
    self: testClaim(id),
    access: testAccess,
    listen: { host: "127.0.0.1", port: 0 },
    peerTimeoutMs: 1000,
    bufferBytesMax: 8 * 1024 * 1024,
    onMessage: (message) => {
      received.push(message);
      return null;
    },
    onUnreachable: (peer) => unreachable.push(peer),
    onEvent: (event) => events.push(event),
    ...options,
  });
  const { host, port } = transport.address;
  const scheme = options.credentials === undefined ? "http" : "https";
  return {
    transport,
    received,
    unreachable,
    events,
    address: { peerUrl: `${scheme}://${host}:${port}`, apiUrl: "" },
  };
}

/** Milliseconds until `condition` holds, without the pauses of this process. */
export function awakeMsUntil(condition: () => boolean): Promise<number> {
  return awakeMsOf(() => until(condition));
}

/** A message of a few bytes that carries a number. */
export function numbered(from: string, to: string, round: number): Message {
  const header = { from: toNodeId(from), to: toNodeId(to), term: 1 as Message["term"] };
  return { ...header, kind: "heartbeatResponse", round, promiseMs: 0 };
}

/** Lets `from` keep a stream to `peerUrl` under the name `to`, and waits until it stands. */
export async function connect(from: Recorded, to: string, peerUrl: string): Promise<void> {
  const peer = toNodeId(to);
  from.transport.setPeers(new Map([[peer, { peerUrl, apiUrl: "" }]]));
  await until(() => from.transport.stats().get(peer)?.connected === true);
}
