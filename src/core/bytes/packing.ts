/**
 * The binary encoding of plain data in the tables. An integer is a varint, as in `cursor.ts`. A
 * text is its length and then each UTF-16 unit as an integer. Any other value starts with a tag.
 * Readers trust the bytes, which a checksum has covered.
 */
import { at } from "../base/assert.ts";
import { integerBytesMax, takeByte, takeInteger, writeVarint } from "./cursor.ts";

/**
 * Frequent field names and texts, which take one byte. The position is what is stored. Do not add
 * one: a client's text may equal it, and an older member could then not read this node's snapshots.
 */
const words: readonly string[] = `
  kind key superseded valueBytes rowBytes reason expired name fence leaseId ttlMs ticket owner count
  configPut configDeleted lockGranted lockReleased lockUpdated lockQueued lockDequeued leaseGranted leaseEnded
  deleted released holdEnded waitEnded revoked ok value error created version createRevision modRevision revision
  granted queued position renewals unmet lockHeld holder grantedAtWallMs remainingMs queueLength wallTimeMs author
  application/json text/plain application/octet-stream`
  .trim()
  .split(/\s+/);

const tags = {
  absent: 0,
  null: 1,
  false: 2,
  true: 3,
  integer: 4,
  float: 5,
  text: 6,
  bytes: 7,
  list: 8,
  fields: 9,
  word: 16,
} as const;

/**
 * The tag of each word, in the slot that `slotOf` gives it or in the next free one. A Map would hash
 * and intern every key, name and lease id, only to find that it is no word.
 */
const wordSlots = new Uint8Array(1024);
for (const [position, word] of words.entries())
  wordSlots[wordSlots.indexOf(0, slotOf(word))] = tags.word + position;

function slotOf(text: string): number {
  const { length } = text;
  return (length * 67 + text.charCodeAt(0) * 13 + text.charCodeAt(length - 1)) & 511;
}

/** The tag of the word that equals `text`, or `tags.text`. */
function tagOfText(text: string): number {
  if (text === "") return tags.text;
  for (let slot = slotOf(text); ; slot++) {
    const tag = wordSlots[slot] ?? 0;
    if (tag === 0) return tags.text;
    if (words[tag - tags.word] === text) return tag;
  }
}

const float = new DataView(new ArrayBuffer(8));
const floatBytes = new Uint8Array(float.buffer);

/** Enough for a tag or an integer. */
const spareBytes = integerBytesMax;

/** Encodes one record at a time into a buffer that it reuses. */
export class Packer {
  #bytes = new Uint8Array(4096);
  /** The results of `take` by their length, because a view costs more than a small record. */
  readonly #views = new Array<Uint8Array | undefined>(512).fill(undefined);
  #length = 0;
  /** Up to this length, `spareBytes` are free. */
  #lengthMax = this.#bytes.length - spareBytes;

  /** Returns what was written and starts over. The bytes are valid until the next write. */
  take(): Uint8Array {
    const length = this.#length;
    this.#length = 0;
    const written = this.#views[length] ?? this.#bytes.subarray(0, length);
    if (length < this.#views.length) this.#views[length] = written;
    return written;
  }

  /** Takes a safe integer >= 0. */
  integer(value: number): void {
    if (this.#length > this.#lengthMax) this.#grow(0);
    this.#length = writeVarint(this.#bytes, this.#length, value);
  }

  text(text: string): void {
    const units = text.length;
    if (this.#length + 3 * units > this.#lengthMax) this.#grow(3 * units);
    const bytes = this.#bytes;
    let length = writeVarint(bytes, this.#length, units);
    for (let i = 0; i < units; i++) {
      const unit = text.charCodeAt(i);
      if (unit < 0x80) bytes[length++] = unit;
      else length = writeVarint(bytes, length, unit);
    }
    this.#length = length;
  }

  /**
   * Takes what JSON can hold, bytes and undefined. As in JSON, a field that is undefined is left
   * out.
   */
  value(value: unknown): void {
    if (this.#length > this.#lengthMax) this.#grow(0);
    const bytes = this.#bytes;
    const tagAt = this.#length++;
    if (typeof value === "string") {
      const tag = tagOfText(value);
      bytes[tagAt] = tag;
      if (tag === tags.text) this.text(value);
    } else if (typeof value === "number") {
      const isInteger = Number.isSafeInteger(value) && value >= 0;
      bytes[tagAt] = isInteger ? tags.integer : tags.float;
      if (isInteger) this.integer(value);
      else this.#float(value);
    } else if (typeof value === "boolean") bytes[tagAt] = value ? tags.true : tags.false;
    else if (value === undefined) bytes[tagAt] = tags.absent;
    else if (value === null) bytes[tagAt] = tags.null;
    else if (Array.isArray(value)) {
      bytes[tagAt] = tags.list;
      this.integer(value.length);
      for (const item of value) this.value(item);
    } else if (value instanceof Uint8Array) {
      bytes[tagAt] = tags.bytes;
      this.integer(value.length);
      this.#copy(value);
    } else {
      bytes[tagAt] = tags.fields;
      this.#fields(value as Record<string, unknown>);
    }
  }

  #fields(fields: Record<string, unknown>): void {
    for (const name in fields) {
      const field = fields[name];
      if (field === undefined) continue;
      const tag = tagOfText(name);
      if (tag === tags.text || this.#length > this.#lengthMax) this.value(name);
      else this.#bytes[this.#length++] = tag;
      this.value(field);
    }
    this.value(undefined);
  }

  #float(value: number): void {
    float.setFloat64(0, value);
    this.#copy(floatBytes);
  }

  #copy(bytes: Uint8Array): void {
    if (this.#length + bytes.length > this.#lengthMax) this.#grow(bytes.length);
    this.#bytes.set(bytes, this.#length);
    this.#length += bytes.length;
  }

  #grow(count: number): void {
    const larger = new Uint8Array(2 * (this.#length + count + spareBytes));
    larger.set(this.#bytes);
    this.#bytes = larger;
    this.#views.fill(undefined);
    this.#lengthMax = larger.length - spareBytes;
  }
}

/** Decodes what a `Packer` wrote. Decoded bytes are views of `bytes`. */
export class Unpacker {
  readonly bytes: Uint8Array;
  offset = 0;
  /** Where the record ends. */
  end: number;

  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
    this.end = bytes.length;
  }

  integer(): number {
    return takeInteger(this);
  }

  text(): string {
    const units = new Array<number>(this.integer());
    for (let i = 0; i < units.length; i++) units[i] = this.integer();
    return String.fromCharCode.apply(null, units);
  }

  /** The caller knows the type from the layout. */
  value<Value>(): Value {
    return this.#tagged(takeByte(this)) as Value;
  }

  /** Reads a list of objects, and decodes only their field `name`, where they have it. */
  pluck<Value>(name: string): Value[] {
    const found: Value[] = [];
    takeByte(this);
    for (let left = this.integer(); left > 0; left--) {
      takeByte(this);
      for (let field = this.value(); field !== undefined; field = this.value())
        if (field === name) found.push(this.value());
        else this.#skip();
    }
    return found;
  }

  /** Passes a value without building a text or an object. */
  #skip(): void {
    const tag = takeByte(this);
    if (tag === tags.text) for (let left = this.integer(); left > 0; left--) this.integer();
    else if (tag === tags.fields) while (this.value() !== undefined) this.#skip();
    else this.#tagged(tag);
  }

  #tagged(tag: number): unknown {
    switch (tag) {
      case tags.absent:
        return undefined;
      case tags.null:
        return null;
      case tags.false:
      case tags.true:
        return tag === tags.true;
      case tags.integer:
        return this.integer();
      case tags.float:
        floatBytes.set(this.#view(8));
        return float.getFloat64(0);
      case tags.text:
        return this.text();
      case tags.bytes:
        return this.#view(this.integer());
      case tags.list: {
        const items: unknown[] = [];
        for (let left = this.integer(); left > 0; left--) items.push(this.value());
        return items;
      }
      case tags.fields:
        return this.#fields();
      default:
        return at(words, tag - tags.word);
    }
  }

  #fields(): object {
    const fields: Record<string, unknown> = {};
    for (let name = this.value<string | undefined>(); name !== undefined; name = this.value())
      fields[name] = this.value();
    return fields;
  }

  #view(length: number): Uint8Array {
    this.offset += length;
    return this.bytes.subarray(this.offset - length, this.offset);
  }
}
