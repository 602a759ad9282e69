/**
 * This file lets a Socket.IO packet carry JSON that is already written: no integer in it is rounded, and no key reordered.
 * Clients receive what Socket.IO's own encoder would have sent.
 */
import type { Server } from "socket.io";

/** JSON text that is sent as it is, in place of a packet's argument. */
export class Preencoded {
  readonly json: string;
  constructor(json: string) {
    this.json = json;
  }
}

/** The part of a packet that is used here. */
type Packet = { readonly type: number; readonly nsp?: string; readonly id?: number; readonly data?: unknown };

/** EVENT and ACK in the Socket.IO protocol, revision 5. */
const eventPacketType = 2;
const ackPacketType = 3;

/** Teaches `io` to send `[event, Preencoded]`, and to answer with a `Preencoded`. To be called before the first connection. */
export function allowPreencoded(io: Server): void {
  const encoder = io.encoder;
  const encode = encoder.encode.bind(encoder);
  encoder.encode = (packet) => encodePreencoded(packet) ?? encode(packet);
}

/** The one string of the packet `2/namespace,id["event",json]`, or `3/namespace,id[json]`; undefined when nothing in it is preencoded. */
function encodePreencoded(packet: Packet): string[] | undefined {
  if (!Array.isArray(packet.data)) return undefined;
  const [event, payload] = packet.data;
  const namespace = packet.nsp === undefined || packet.nsp === "/" ? "" : `${packet.nsp},`;
  if (packet.type === ackPacketType && event instanceof Preencoded)
    return [`${packet.type}${namespace}${packet.id ?? ""}[${event.json}]`];
  if (packet.type !== eventPacketType || !(payload instanceof Preencoded)) return undefined;
  return [`${packet.type}${namespace}${packet.id ?? ""}[${JSON.stringify(event)},${payload.json}]`];
}
