/**
 * Detects TLS or plain HTTP from a connection's first bytes. TLS is reported only after a complete
 * first record, so that a client that sends garbage or half a handshake never costs a TLS session.
 */
import type { Socket } from "node:net";

export type Protocol =
  { readonly kind: "tls" | "http" } | { readonly kind: "neither"; readonly why: string };

/**
 * The record type, which is the first byte of a TLS connection, and the type of the first handshake
 * message.
 */
const handshakeRecord = 0x16;
const clientHello = 0x01;
/** Type, version and length. */
const recordHeadBytes = 5;
/** RFC 8446 §5.1. A client sends at most one record before the server responds. */
const recordBytesMax = 16 * 1024;

/** Undefined until `prefix` has enough bytes to decide. */
export function protocolOf(prefix: Buffer): Protocol | undefined {
  if (prefix[0] !== handshakeRecord) {
    return isHttp(prefix) ? { kind: "http" } : { kind: "neither", why: "neither TLS nor HTTP" };
  }
  if (prefix.length <= recordHeadBytes) return undefined;
  const length = prefix.readUInt16BE(recordHeadBytes - 2);
  if (length > recordBytesMax || prefix[recordHeadBytes] !== clientHello) {
    return { kind: "neither", why: "not a valid TLS ClientHello" };
  }
  return prefix.length < recordHeadBytes + length ? undefined : { kind: "tls" };
}

/** Whether the bytes could start an HTTP method. */
function isHttp(prefix: Buffer): boolean {
  return /^[A-Z]{1,16}( |$)/.test(prefix.toString("latin1", 0, 17));
}

/**
 * Reads `socket` and calls `onDetected` once. `release` stops reading and returns the consumed
 * bytes, for the next reader. Until then, the socket is destroyed if the client closes it or sends
 * more than one record, even while its handshake is queued.
 */
export function detectProtocol(
  socket: Socket,
  onDetected: (protocol: Protocol, release: () => Buffer) => void,
): void {
  let prefix: Buffer = Buffer.alloc(0);
  let isDetected = false;
  const read = () => {
    const more: Buffer | null = socket.read();
    if (more !== null) prefix = prefix.length === 0 ? more : Buffer.concat([prefix, more]);
    const isTooLong =
      prefix[0] === handshakeRecord && prefix.length > recordHeadBytes + recordBytesMax;
    if (more === null || isTooLong) {
      socket.destroy();
      return;
    }
    const protocol = isDetected ? undefined : protocolOf(prefix);
    if (protocol === undefined) return;
    isDetected = true;
    onDetected(protocol, () => {
      socket.off("readable", read);
      return prefix;
    });
  };
  socket.on("readable", read);
}
