/**
 * This file reads what a connection begins with, and tells what its caller speaks: TLS, from its first whole record on, plain HTTP, or neither. Until
 * then no TLS exists for the connection, so callers that send half a handshake, or bytes that are none, cost next to nothing.
 */
import type { Socket } from "node:net";

/** What a caller speaks; `neither` with the reason. */
export type Protocol = { readonly kind: "tls" | "http" } | { readonly kind: "neither"; readonly why: string };

/** The type of a record of the handshake, the first byte of TLS; and that of the message in it that a client begins with. */
const handshakeRecord = 0x16;
const clientHello = 0x01;
/** Type, version and length come before what a record holds. */
const recordHeadBytes = 5;
/** The most that a record may hold (RFC 8446, 5.1). A client sends no more than one before it is answered. */
const recordBytesMax = 16 * 1024;

/** What is spoken by a caller that began with `begin`; undefined while more of it is needed. */
export function protocolOf(begin: Buffer): Protocol | undefined {
  if (begin[0] !== handshakeRecord) {
    return isHttp(begin) ? { kind: "http" } : { kind: "neither", why: "neither TLS nor HTTP" };
  }
  if (begin.length <= recordHeadBytes) return undefined;
  const length = begin.readUInt16BE(recordHeadBytes - 2);
  if (length > recordBytesMax || begin[recordHeadBytes] !== clientHello) {
    return { kind: "neither", why: "not a valid TLS ClientHello" };
  }
  return begin.length < recordHeadBytes + length ? undefined : { kind: "tls" };
}

/** Whether a method could begin so. */
function isHttp(begin: Buffer): boolean {
  return /^[A-Z]{1,16}( |$)/.test(begin.toString("latin1", 0, 17));
}

/**
 * Reads `socket` and calls `onSpoken` once. `giveBack`, to be called when somebody else is to read it, returns what was read. Until then a caller that
 * leaves, or sends more than a client may before it is answered, is disconnected: also while it waits for its turn.
 */
export function detectProtocol(socket: Socket, onSpoken: (spoken: Protocol, giveBack: () => Buffer) => void): void {
  let begin: Buffer = Buffer.alloc(0);
  let isTold = false;
  const read = () => {
    const more: Buffer | null = socket.read();
    if (more === null || begin.length > recordHeadBytes + recordBytesMax) {
      socket.destroy();
      return;
    }
    begin = begin.length === 0 ? more : Buffer.concat([begin, more]);
    const spoken = isTold ? undefined : protocolOf(begin);
    if (spoken === undefined) return;
    isTold = true;
    onSpoken(spoken, () => {
      socket.off("readable", read);
      return begin;
    });
  };
  socket.on("readable", read);
}
