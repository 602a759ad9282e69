// Node.js grows the buffers of a TLS connection to fit its largest read and its largest write, and
// keeps them for as long as the connection lasts.
import type { Duplex } from "node:stream";

type Done = (error?: Error | null) => void;
type Chunk = { readonly chunk: Buffer | string; readonly encoding: BufferEncoding };

/** With its record header, this fits the 16 KiB that a connection has from its handshake. */
const writeBytesMax = 15 * 1024;

/** Node.js starts with an input buffer of 1 KiB, and adds 16 KiB if that fills up. */
const helloPieceBytes = 1_000;

/**
 * Hands the bytes that `socket` has buffered to its TLS session piece by piece. A ClientHello with
 * a post-quantum key share has about 1,500 bytes.
 */
export function limitHelloPieces(socket: Duplex): void {
  socket.read = readPiece;
}

function readPiece(this: Duplex, size?: number): unknown {
  const isLong = size === undefined && this.readableLength > helloPieceBytes;
  return Object.getPrototypeOf(this).read.call(this, isLong ? helloPieceBytes : size);
}

/**
 * Makes a TLS socket encrypt large output, such as a snapshot page, piece by piece. Each piece takes
 * an event-loop iteration, so this lowers the connection's throughput.
 */
export function limitWriteSize(socket: Duplex): void {
  socket._write = writeOne;
  socket._writev = writeMany;
}

function writeOne(this: Duplex, chunk: Chunk["chunk"], encoding: BufferEncoding, done: Done): void {
  if (chunk.length > writeBytesMax) writeMany.call(this, [{ chunk, encoding }], done);
  else Object.getPrototypeOf(this)._write.call(this, chunk, encoding, done);
}

function writeMany(this: Duplex, chunks: readonly Chunk[], done: Done): void {
  const left = chunks.map(({ chunk, encoding }) =>
    typeof chunk === "string" ? Buffer.from(chunk, encoding) : chunk,
  );
  const writeNext: Done = (error) => {
    if (error || left.length === 0) return done(error);
    const piece = takeBytes(left, writeBytesMax).map((chunk) => ({ chunk, encoding: "buffer" }));
    Object.getPrototypeOf(this)._writev.call(this, piece, writeNext);
  };
  writeNext();
}

/** Removes up to `bytesMax` from the front of `buffers`, without copying. */
function takeBytes(buffers: Buffer[], bytesMax: number): readonly Buffer[] {
  const taken: Buffer[] = [];
  for (let space = bytesMax, [next] = buffers; next !== undefined && space > 0; [next] = buffers) {
    taken.push(next.subarray(0, space));
    if (next.length > space) buffers[0] = next.subarray(space);
    else buffers.shift();
    space -= next.length;
  }
  return taken;
}
