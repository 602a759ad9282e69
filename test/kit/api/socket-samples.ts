/**
 * A sample of every Socket.IO message that a client may send, and ways to send one that Socket.IO's
 * client does not offer.
 */
import { Manager } from "socket.io-client";
import { document } from "../../../openapi/generated/document.ts";
import type { TestApi } from "./harness.ts";
import { ttlMs } from "./samples.ts";

/** A message from the OpenAPI spec, with a valid payload. */
export type SocketSample = {
  readonly event: string;
  readonly payload: object | string;
  /**
   * The message's `x-permission`, or, if its targets are authorized one by one, what the sample's
   * targets require.
   */
  readonly permission: string;
  readonly isAcknowledged: boolean;
};

const hold = { name: "over-a-socket", leaseId: "l1", fence: 1 };
const samples: Readonly<
  Record<string, { readonly payload: object | string; readonly targetsTake?: string }>
> = {
  "watch:open": {
    payload: { watchId: "w", targets: [{ kind: "config", key: "k" }], from: "now" },
    targetsTake: "read:config",
  },
  calls: { payload: '{"calls":[]}' },
  ping: { payload: {} },
  "watch:ack": { payload: { watchId: "w" } },
  "watch:confirm": { payload: { watchId: "w", leaseIds: ["l1"] } },
  "watch:report": { payload: { watchId: "w", report: { revision: 1 } } },
  "watch:close": { payload: { watchId: "w" } },
  "lease:keepalive": { payload: { leaseIds: ["l1"] } },
  "lock:acquire": { payload: { name: hold.name, ttlMs } },
  "lock:release": { payload: hold },
  "lock:proclaim": { payload: { ...hold, value: "v" } },
};

type Described = { readonly "x-permission"?: string; readonly ack?: object };
const { clientToServer } = document["x-socket-io"] as unknown as {
  readonly clientToServer: Record<string, Described>;
};

/** All messages in the spec. Importing this throws if one lacks a permission or a sample. */
export const socketSamples: readonly SocketSample[] = Object.entries(clientToServer).map(
  ([event, described]) => {
    const [permission, sample] = [described["x-permission"], samples[event]];
    if (permission === undefined) throw new Error(`the message ${event} has no x-permission`);
    if (sample === undefined) throw new Error(`there is no sample of the message ${event}`);
    const { payload, targetsTake = permission } = sample;
    const isAcknowledged = described.ack !== undefined;
    return {
      event,
      payload,
      permission: permission === "authenticated" ? targetsTake : permission,
      isAcknowledged,
    };
  },
);

/**
 * Presents `token` and sends the message regardless of the response. Resolves with all packets
 * received until the node closed the connection or a second packet arrived.
 */
export function sendAfterHandshake(
  api: TestApi,
  token: string | null,
  { event, payload }: SocketSample,
): Promise<readonly string[]> {
  const { engine } = new Manager(api.url, {
    path: "/v1/socket.io",
    transports: ["websocket"],
    reconnection: false,
  });
  const heard: string[] = [];
  engine.on("message", (packet) => {
    if (heard.push(String(packet)) === 1)
      engine.write(`2/watch,1${JSON.stringify([event, payload])}`);
    else engine.close();
  });
  engine.write(`0/watch,${JSON.stringify(token === null ? {} : { token })}`);
  return new Promise((closed) => engine.once("close", () => closed(heard)));
}
