// What the node itself reads of a client's WebSocket frames (RFC 6455 section 5.2).

const [finalBit, controlBit, maskBytes] = [0x80, 0x08, 4];

/** Finds where messages end. It checks nothing, because `ws` closes a connection that is invalid. */
export class FrameBoundaries {
  /** What has arrived of the incomplete message. */
  unfinishedBytes = 0;
  /** The current frame up to its mask, and the bytes that it still lacks from there on. */
  #head: number[] = [];
  #bytesLeft = 0;

  get isBetweenMessages(): boolean {
    return this.#head.length + this.unfinishedBytes === 0;
  }

  follow(chunk: Buffer): void {
    for (let at = 0; at < chunk.length;) {
      if (this.#bytesLeft === 0) {
        this.#head.push(chunk[at++] ?? 0);
        this.#bytesLeft = bytesAfter(this.#head);
        continue;
      }
      const count = Math.min(this.#bytesLeft, chunk.length - at);
      const [first = 0] = this.#head;
      at += count;
      this.#bytesLeft -= count;
      if (this.#bytesLeft === 0) this.#head = [];
      // A control frame may come between the fragments of a message.
      if (first & controlBit) continue;
      const isEnd = this.#bytesLeft === 0 && first & finalBit;
      this.unfinishedBytes = isEnd ? 0 : this.unfinishedBytes + count;
    }
  }
}

/** The bytes of the mask and the payload, or 0 while `head` is incomplete. */
function bytesAfter(head: readonly number[]): number {
  const length = (head[1] ?? 0) & 0x7f;
  if (head.length < (length < 126 ? 2 : length === 126 ? 4 : 10)) return 0;
  return (
    maskBytes + (length < 126 ? length : head.slice(2).reduce((sum, byte) => 256 * sum + byte))
  );
}

/**
 * Copies the text of a frame to `target`, and returns its length. Returns 0 unless `chunk` is
 * exactly one final text frame that fits, and is ASCII.
 */
export function unmaskAsciiFrame(chunk: Buffer, target: Buffer): number {
  const start = (chunk[1] === 0xfe ? 4 : 2) + maskBytes;
  const length = chunk.length - start;
  if (chunk[0] !== 0x81 || length <= 0 || length > target.length) return 0;
  const isShort = length < 126 && chunk[1] === 0x80 + length;
  if (!isShort && (chunk[1] !== 0xfe || chunk.readUInt16BE(2) !== length)) return 0;
  let bits = 0;
  for (let i = 0; i < length; i++) {
    const byte = (chunk[start + i] ?? 0) ^ (chunk[start - maskBytes + (i & 3)] ?? 0);
    target[i] = byte;
    bits |= byte;
  }
  return bits < 0x80 ? length : 0;
}
