// Builds the WebSocket frames of Socket.IO events. A message for many sockets is encoded once, and
// so is its frame for all sockets that get the same bytes.

export const watchNamespace = "/watch";

/**
 * A frame up to this size is one buffer. A larger one shares its tail with frames that have other
 * heads.
 */
const joinedBytesMax = 16 * 1024;
/** Limits the frames that one tail keeps, because no cache accounts for their memory. */
const keptBytesMax = 12 * 1024;
const messageOverheadBytes = 256;

/**
 * The end of a message `["event",{"watchId":"...",...}]`, from the first field that all watches
 * with equal targets share.
 */
export class SharedTail {
  readonly #event: string;
  readonly #bytes: Buffer;
  readonly #fields: string;
  /** Clients number their watches alike, so a few ids cover most of them. */
  readonly #messages: SharedMessage[] = [];

  /** `bytes` must not change afterwards. */
  constructor(event: string, bytes: Buffer, fields = "") {
    this.#event = event;
    this.#bytes = bytes;
    this.#fields = fields;
  }

  /** The same bytes behind `fields`, which is JSON text that ends with a comma. */
  after(fields: string): SharedTail {
    return new SharedTail(this.#event, this.#bytes, fields);
  }

  /** Must not be changed. */
  get bytes(): Buffer {
    return this.#bytes;
  }

  get length(): number {
    return this.#bytes.length;
  }

  /** The whole message for one watch. A message with a `seq` shares only its tail. */
  messageFor(watchId: string, requestsAck: boolean, seq?: number): SharedMessage {
    if (seq === undefined)
      for (const known of this.#messages)
        if (known.watchId === watchId && known.requestsAck === requestsAck) return known;
    const made = new SharedMessage(watchId, {
      event: this.#event,
      requestsAck,
      seq,
      fields: this.#fields,
      tail: this.#bytes,
    });
    const keptMax = Math.max(2, keptBytesMax / (this.length + messageOverheadBytes));
    if (seq === undefined && this.#messages.length < keptMax) this.#messages.push(made);
    return made;
  }
}

type MessageParts = {
  readonly event: string;
  readonly requestsAck: boolean;
  readonly seq: number | undefined;
  readonly fields: string;
  readonly tail: Buffer;
};

/** The same bytes for every watch with this id. */
export class SharedMessage {
  readonly watchId: string;
  readonly event: string;
  readonly requestsAck: boolean;
  /** The start of the payload. `tail` is the rest of the packet. */
  readonly head: string;
  readonly tail: Buffer;
  #frame: readonly Buffer[] | null = null;

  constructor(watchId: string, rest: MessageParts) {
    this.watchId = watchId;
    this.event = rest.event;
    this.requestsAck = rest.requestsAck;
    const seq = rest.seq === undefined ? "" : `"seq":${rest.seq},`;
    this.head = `{"watchId":${JSON.stringify(watchId)},${seq}${rest.requestsAck ? '"ack":true,' : ""}${rest.fields}`;
    this.tail = rest.tail;
  }

  /** A copy of the Socket.IO packet, for sending through Engine.IO. */
  get packet(): string {
    return packetStart(this) + this.tail.toString();
  }

  /**
   * The finished websocket frame, in one part or two. The buffers are shared and must not be
   * changed.
   */
  get frame(): readonly Buffer[] {
    this.#frame ??= frameOf(this);
    return this.#frame;
  }
}

/** `2` is a Socket.IO event. */
function packetStart({ event, head }: SharedMessage): string {
  return `2${watchNamespace},[${JSON.stringify(event)},${head}`;
}

function frameOf(message: SharedMessage): readonly Buffer[] {
  const { tail } = message;
  // `4` is an Engine.IO message.
  const text = Buffer.from(`4${packetStart(message)}`);
  const header = frameWithHeader(text.length + tail.length, 0);
  return text.length + tail.length <= joinedBytesMax
    ? [Buffer.concat([header, text, tail])]
    : [Buffer.concat([header, text]), tail];
}

/** The frame of an event for one socket. */
export function eventFrame(event: string, json: string): Buffer {
  const text = `42${watchNamespace},["${event}",${json}]`;
  // The heartbeats of one tick are equal.
  if (text !== lastFrame.text) lastFrame = { text, frame: textFrame(text) };
  return lastFrame.frame;
}

let lastFrame: { text: string; frame: Buffer } = { text: "", frame: Buffer.alloc(0) };

export function textFrame(text: string): Buffer {
  const bytes = Buffer.byteLength(text);
  const frame = frameWithHeader(bytes, bytes);
  frame.write(text, frame.length - bytes);
  return frame;
}

/**
 * The header of an unmasked text frame in one piece (RFC 6455 section 5.2), followed by `roomBytes`
 * that the caller must fill.
 */
function frameWithHeader(payloadBytes: number, roomBytes: number): Buffer {
  const lengthBytes = payloadBytes <= 125 ? 0 : payloadBytes <= 0xffff ? 2 : 8;
  const frame = Buffer.allocUnsafe(2 + lengthBytes + roomBytes);
  frame[0] = 0x81;
  frame[1] = lengthBytes === 8 ? 127 : Math.min(payloadBytes, 126);
  if (lengthBytes === 2) frame.writeUInt16BE(payloadBytes, 2);
  if (lengthBytes === 8) frame.writeBigUInt64BE(BigInt(payloadBytes), 2);
  return frame;
}
