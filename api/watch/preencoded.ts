import type { Server } from "socket.io";

/** JSON text that replaces a packet's argument verbatim, so that no integer is rounded and no key is reordered. */
export class Preencoded {
  readonly json: string;
  constructor(json: string) {
    this.json = json;
  }
}

type Packet = { readonly type: number; readonly nsp?: string; readonly id?: number; readonly data?: unknown };

/** EVENT and ACK in the Socket.IO protocol, revision 5. */
const eventPacketType = 2;
const ackPacketType = 3;

/** Lets `io` send a `Preencoded` as an event argument or a reply. Call it before the first connection. */
export function allowPreencoded(io: Server): void {
  const encoder = io.encoder;
  const encode = encoder.encode.bind(encoder);
  encoder.encode = (packet) => encodePreencoded(packet) ?? encode(packet);
}

/** Returns `2/namespace,id["event",json]` or `3/namespace,id[json]`, or undefined if the packet holds nothing preencoded. */
function encodePreencoded(packet: Packet): string[] | undefined {
  if (!Array.isArray(packet.data)) return undefined;
  const [event, payload] = packet.data;
  const namespace = packet.nsp === undefined || packet.nsp === "/" ? "" : `${packet.nsp},`;
  if (packet.type === ackPacketType && event instanceof Preencoded)
    return [`${packet.type}${namespace}${packet.id ?? ""}[${event.json}]`];
  if (packet.type !== eventPacketType || !(payload instanceof Preencoded)) return undefined;
  return [`${packet.type}${namespace}${packet.id ?? ""}[${JSON.stringify(event)},${payload.json}]`];
}
