/** Makes the connections of one process look like those of many machines, and counts them. */
import { subscribe } from "node:diagnostics_channel";
import type { ClientRequest } from "node:http";
import { Socket } from "node:net";
import tls from "node:tls";
import type { Tally } from "./tally.ts";

/** A node limits the connections of each address, and each address has only so many ports. */
const addresses = 250;

/**
 * Connections that one process sets up at a time. Applications in separate processes do not delay
 * each other. Here, a burst of handshakes would stall all others until they time out too.
 */
const connectingMax = 16;
/** A connection that a node has not answered by then lets the next one start. */
const connectingMsMax = 250;

/**
 * Spreads all later connections over loopback source addresses, and paces their handshakes. Returns
 * a function for the bytes that they have sent, before encryption.
 */
export function spreadConnections(tally: Tally): () => number {
  const open = new Set<Socket>();
  let closedBytes = 0;
  const { connect } = Socket.prototype;
  const waiting: { readonly socket: Socket; readonly begin: () => void }[] = [];
  let connecting = 0;
  // The newest goes first. The oldest would be the next to time out, halfway through its handshake.
  const beginNext = () => {
    while (connecting < connectingMax) {
      const next = waiting.pop();
      if (next === undefined) return;
      if (next.socket.destroyed) continue;
      const connected = next.socket instanceof tls.TLSSocket ? "secure" : "connect";
      const end = () => {
        clearTimeout(timer);
        next.socket.off(connected, end).off("close", end);
        connecting -= 1;
        setImmediate(beginNext);
      };
      const timer = setTimeout(end, connectingMsMax);
      next.socket.on(connected, end).on("close", end);
      connecting += 1;
      tally.count("connections");
      next.begin();
    }
  };
  let opened = 0;
  Socket.prototype.connect = function (this: Socket, ...args) {
    open.add(this);
    this.once("close", () => {
      open.delete(this);
      closedBytes += this.bytesWritten;
    });
    // `net.connect` passes its arguments in an array.
    const [options] = args.flat();
    const localAddress = `127.0.0.${2 + (opened++ % addresses)}`;
    // A socket counts as connecting while its address is looked up, and buffers its writes.
    const { host } = options;
    const lookup = (_host, _options, resolve) => {
      waiting.push({ socket: this, begin: () => resolve(null, host, 4) });
      setImmediate(beginNext);
    };
    // A copy, because an HTTP agent names its pool after the options.
    const paced = { ...options, localAddress, host: "paced", autoSelectFamily: false, lookup };
    return connect.call(this, paced, args.flat()[1] ?? undefined);
  };
  subscribe("http.client.request.start", (message) => {
    const { request } = message as { readonly request: ClientRequest };
    if (request.path === "/v1/watch") tally.count("eventStreams");
  });
  return () => [...open].reduce((sum, socket) => sum + socket.bytesWritten, closedBytes);
}

/**
 * Gives all later TLS connections one context, and skips the client's check of the certificate. A
 * node notices neither: sessions belong to an HTTP agent, and each application has its own.
 */
export function lightenTls(): void {
  const { connect } = tls;
  // The group that a node picks comes first, and only it gets a key share. The default list can add
  // one for P-384, which doubles the client's CPU time.
  const secureContext = tls.createSecureContext({ ca: [], ecdhCurve: "X25519MLKEM768:X25519" });
  tls.connect = (options) => connect({ ...options, secureContext, rejectUnauthorized: false });
}
