// Field codecs: one description of a field gives both its encoder and its decoder, with the same
// limits in both directions, so that nothing is written that could not be read. The limits are part
// of the log's meaning, because replicas skip an entry that violates them. Changing one requires a
// new cluster version.

import { assert } from "../../base/assert.ts";
import {
  type ByteReader,
  type ByteWriter,
  putByte,
  putBytes,
  putFlag,
  putIfPrintable,
  putInteger,
  putUtf8,
  takeByte,
  takeCount,
  takeFlag,
  takeInteger,
  takeRange,
  textBetween,
} from "../../bytes/cursor.ts";
import { isNodeId, type NodeId } from "../../raft/types.ts";
import type { Guard, Precondition } from "../command.ts";
import {
  commentBytesMax,
  identityNameBytesMax,
  labelBytesMax,
  leaseTtlMsMax,
  leaseTtlMsMin,
  nameBytesMax,
  valueBytesMax,
} from "../limits.ts";
import { hasControl, textError } from "../text.ts";
import { type LeaseId, leaseIdAt, parseLeaseId, type Revision, toRevision } from "../types.ts";

/**
 * The data is not a valid command. The message names the field and what was expected, never the
 * value.
 */
export class MalformedCommand extends Error {
  override readonly name = "MalformedCommand";
  /**
   * The path of the field, such as `body.lease.ttlMs`. Empty until an enclosing record has named
   * it.
   */
  field: string;
  readonly #expected: string;

  constructor(field: string, expected: string) {
    super(`${field} is not ${expected}`);
    this.field = field;
    this.#expected = expected;
  }

  /** Prepends the name of the enclosing field to the path. */
  within(name: string): this {
    this.field = this.field === "" ? name : `${name}.${this.field}`;
    this.message = `${this.field} is not ${this.#expected}`;
    return this;
  }
}

/**
 * Encodes and decodes one value. Both throw MalformedCommand for an invalid value; `read` also
 * throws MalformedBytes.
 */
export type Codec<Value> = {
  readonly write: (writer: ByteWriter, value: Value) => void;
  readonly read: (reader: ByteReader) => Value;
};

/** Encodes some fields of an object, and decodes them into an object that is under construction. */
export type Fields<Shape> = {
  readonly write: (writer: ByteWriter, source: Shape) => void;
  readonly readInto: (reader: ByteReader, target: Shape) => void;
};

type RequiredName<Shape> = {
  [Name in keyof Shape]-?: undefined extends Shape[Name] ? never : Name;
}[keyof Shape];

export type OptionalName<Shape> = Exclude<keyof Shape, RequiredName<Shape>>;

/**
 * A codec for each of the fields `Names`, except `kind`. The order of the properties is the order of
 * the bytes.
 */
type Layout<Shape, Names extends keyof Shape = keyof Shape> = {
  readonly [Name in Exclude<Names, "kind">]: Codec<Shape[Name]>;
};

/** The required fields of an object, one after the other. */
export function fields<Shape>(layout: NoInfer<Layout<Shape, RequiredName<Shape>>>): Fields<Shape> {
  return sequence(layout);
}

/** Optional fields that are written only if at least one of them is present. */
export type OptionalFields<Shape> = Fields<Shape> & {
  readonly arePresent: (source: Shape) => boolean;
};

/**
 * The optional fields of released commands, which are positional. New ones are `taggedFields`. A
 * field that decodes to undefined stays absent.
 */
export function optionalFields<Shape>(
  layout: NoInfer<{
    readonly [Name in OptionalName<Shape>]: { read(reader: ByteReader): Shape[Name] };
  }>,
): OptionalFields<Shape> {
  const names = Object.keys(layout) as (keyof Shape)[];
  return {
    ...sequence(layout),
    arePresent: (source) => names.some((name) => source[name] !== undefined),
  };
}

export type TaggedFields<Shape> = OptionalFields<Shape> & {
  readonly has: (name: string) => boolean;
  /** The first cluster version that knows all the fields that are present. */
  readonly sinceVersion: (source: Shape) => number;
};

type TaggedField<Value> = {
  /** Identifies the field within its command, from 1 on. Never change or reuse one. */
  readonly tag: number;
  readonly sinceVersion?: number;
  readonly codec: Codec<Value>;
};

/** A tag and a codec for each optional field. */
export type TaggedLayout<Shape> = {
  readonly [Name in OptionalName<Shape>]: TaggedField<Exclude<Shape[Name], undefined>>;
};

/**
 * Optional fields as a list: the tag and the value of each one that is present, in the order of the
 * tags, and then 0. An absent field takes no bytes, so adding one changes no existing command.
 */
export function taggedFields<Shape>(layout: NoInfer<TaggedLayout<Shape>>): TaggedFields<Shape> {
  const members = Object.entries(layout as Record<string, TaggedField<unknown>>)
    .map(([name, { tag, sinceVersion = 1, codec }]) => ({
      name: name as keyof Shape,
      tag,
      sinceVersion,
      ...sequence<Shape>({ [name]: codec }),
    }))
    .sort((a, b) => a.tag - b.tag);
  assert(
    members.every(({ tag }, position) => tag > (members[position - 1]?.tag ?? 0)),
    "the tags of a command's fields must be unique and positive",
  );
  const presentIn = (source: Shape) => members.filter(({ name }) => source[name] !== undefined);
  return {
    has: (name) => name in layout,
    arePresent: (source) => members.some(({ name }) => source[name] !== undefined),
    sinceVersion: (source) => Math.max(1, ...presentIn(source).map((one) => one.sinceVersion)),
    write(writer, source) {
      for (const { tag, write } of presentIn(source)) {
        putInteger(writer, tag);
        write(writer, source);
      }
      putInteger(writer, 0);
    },
    readInto(reader, target) {
      let next = takeInteger(reader);
      for (const { tag, readInto } of members) {
        if (tag !== next) continue;
        readInto(reader, target);
        next = takeInteger(reader);
      }
      // Skipping an unknown field would apply another command than its proposer meant.
      if (next !== 0) throw new MalformedCommand("tags", "known and in ascending order");
    },
  };
}

function sequence<Shape>(layout: object): Fields<Shape> {
  const members = Object.entries(layout).map(([name, { write, read }]) => ({
    name: name as keyof Shape & string,
    write,
    read,
  }));
  return {
    write(writer, source) {
      for (const { name, write } of members) {
        try {
          write(writer, source[name]);
        } catch (error) {
          throw within(name, error);
        }
      }
    },
    readInto(reader, target) {
      for (const { name, read } of members) {
        try {
          const value = read(reader);
          if (value !== undefined) target[name] = value;
        } catch (error) {
          throw within(name, error);
        }
      }
    },
  };
}

/** Returns a caught error, with `name` prepended to its path if it is a MalformedCommand. */
export function within(name: string, error: unknown): unknown {
  return error instanceof MalformedCommand ? error.within(name) : error;
}

/** An object without a `kind`. */
export function record<Shape>(layout: NoInfer<Layout<Shape>>): Codec<Shape> {
  const { write, readInto } = sequence<Shape>(layout);
  return {
    write,
    read(reader) {
      const target = {} as Shape;
      readInto(reader, target);
      return target;
    },
  };
}

/** A union on `kind`. The position of a variant is its tag on disk: append only. */
export function union<Union extends { readonly kind: string }>(
  variants: NoInfer<{
    readonly [Kind in Union["kind"]]: Layout<Extract<Union, { readonly kind: Kind }>>;
  }>,
  firstTag = 0,
): Codec<Union> {
  const tag = oneOf(Object.keys(variants), "kind", firstTag);
  const byKind = new Map(
    Object.entries<object>(variants).map(([kind, layout]) => [kind, sequence<Union>(layout)]),
  );
  return {
    write(writer, value) {
      tag.write(writer, value.kind);
      byKind.get(value.kind)?.write(writer, value);
    },
    read(reader) {
      const target = { kind: tag.read(reader) } as Union;
      byKind.get(target.kind)?.readInto(reader, target);
      return target;
    },
  };
}

/** One of `values`, as its position in the list: append only. */
export function oneOf<const Value extends string>(
  values: readonly Value[],
  field = "",
  firstTag = 0,
): Codec<Value> {
  const invalid = () => new MalformedCommand(field, `one of ${values.join(", ")}`);
  return {
    write(writer, value) {
      if (!values.includes(value)) throw invalid();
      putByte(writer, firstTag + values.indexOf(value));
    },
    read(reader) {
      const value = values[takeByte(reader) - firstTag];
      if (value === undefined) throw invalid();
      return value;
    },
  };
}

/** From `min` to `max` items, after their count. */
export function list<Item>(item: Codec<Item>, min: number, max: number): Codec<readonly Item[]> {
  const length = integer(min, max, "length");
  return {
    write(writer, items) {
      length.write(writer, items.length);
      for (const one of items) item.write(writer, one);
    },
    read: (reader) => Array.from({ length: length.read(reader) }, () => item.read(reader)),
  };
}

export function pair<Item>({ write, read }: Codec<Item>): Codec<readonly [Item, Item]> {
  return {
    write(writer, [first, second]) {
      write(writer, first);
      write(writer, second);
    },
    read: (reader) => [read(reader), read(reader)],
  };
}

/** A flag, and the value unless it is null. */
export function nullable<Value>({ write, read }: Codec<Value>): Codec<Value | null> {
  return {
    write(writer, value) {
      putFlag(writer, value !== null);
      if (value !== null) write(writer, value);
    },
    read: (reader) => (takeFlag(reader) ? read(reader) : null),
  };
}

/** A value that is absent instead of null. */
export function absentIfNull<Value>({
  write,
  read,
}: Codec<Value | null>): Codec<Value | undefined> {
  return {
    write: (writer, value) => write(writer, value ?? null),
    read: (reader) => read(reader) ?? undefined,
  };
}

/**
 * Narrows a codec to the values that pass `isValid`. `expected` completes the sentence "The field
 * is not ...".
 */
export function refined<Value>(
  { write, read }: Codec<Value>,
  isValid: (value: Value) => boolean,
  expected: string,
): Codec<Value> {
  const checked = (value: Value) => {
    if (!isValid(value)) throw new MalformedCommand("", expected);
    return value;
  };
  return {
    write(writer, value) {
      // `isValid` may rely on the checks of the inner codec.
      write(writer, value);
      checked(value);
    },
    read: (reader) => checked(read(reader)),
  };
}

/** A safe integer from `min` to `max`. */
export function integer<Value extends number = number>(
  min = 0,
  max = Number.MAX_SAFE_INTEGER,
  field = "",
): Codec<Value> {
  const checked = (value: number) => {
    if (Number.isSafeInteger(value) && value >= min && value <= max) return value as Value;
    throw new MalformedCommand(field, `an integer from ${min} to ${max}`);
  };
  return {
    write: (writer, value) => putInteger(writer, checked(value)),
    read: (reader) => checked(takeInteger(reader)),
  };
}

const magnitude = integer();

/** Any safe integer, as its sign and its magnitude. */
export const signedInteger: Codec<number> = {
  write(writer, value) {
    putFlag(writer, value < 0);
    magnitude.write(writer, Math.abs(value));
  },
  read(reader) {
    if (!takeFlag(reader)) return magnitude.read(reader);
    const value = magnitude.read(reader);
    if (value === 0) throw new MalformedCommand("", "0, which is not negative");
    return -value;
  },
};

/** Well-formed text of `min` to `max` UTF-8 bytes, after its length plus `lengthOffset`. */
export function text(
  min: number,
  max: number,
  { lengthOffset = 0, allowsControl = true } = {},
): Codec<string> {
  const invalid = () => new MalformedCommand("", `a string of ${min} to ${max} UTF-8 bytes`);
  const checked = (value: string) => {
    if (allowsControl || !hasControl(value)) return value;
    throw new MalformedCommand("", "free of control characters");
  };
  /**
   * The last printable text that was read. Content types, owners and store ids repeat, and their
   * records then share one string.
   */
  let last = "";
  return {
    write(writer, value) {
      if (typeof value !== "string") throw invalid();
      if (value.length >= min && value.length <= max && putIfPrintable(writer, value, lengthOffset))
        return;
      if (textError(value, { min, max }) !== null) throw invalid();
      putUtf8(writer, checked(value), lengthOffset);
    },
    read(reader) {
      const byteLength = takeInteger(reader) - lengthOffset;
      if (byteLength < min || byteLength > max) throw invalid();
      const { bytes } = reader;
      const start = takeRange(reader, byteLength);
      let end = start;
      if (byteLength === last.length)
        while (end < reader.offset && bytes[end] === last.charCodeAt(end - start)) end += 1;
      if (end === reader.offset && byteLength === last.length) return last;
      for (; end < reader.offset; end++) {
        const byte = bytes[end] ?? 0;
        if (byte < 0x20 || byte >= 0x7f) break;
      }
      if (end < reader.offset) return checked(textBetween(bytes, start, reader.offset));
      last = bytes.toString("latin1", start, end);
      return last;
    },
  };
}

/** Null as a single zero byte, for a codec that never starts with one. */
function zeroIfNull<Value>({ write, read }: Codec<Value>): Codec<Value | null> {
  return {
    write: (writer, value) => (value === null ? putByte(writer, 0) : write(writer, value)),
    read(reader) {
      if (reader.bytes[reader.offset] !== 0) return read(reader);
      reader.offset += 1;
      return null;
    },
  };
}

export function textOrNull(min: number, max: number): Codec<string | null> {
  return zeroIfNull(text(min, max, { lengthOffset: 1 }));
}

/** Text that is not empty and has no control characters, which separate the parts of table keys. */
export function identifier(bytesMax: number): Codec<string> {
  return text(1, bytesMax, { allowsControl: false });
}

/**
 * At most `bytesMax` bytes. The state keeps them, so they are copied unless they fill most of the
 * buffer that they are in.
 */
export function bytes(bytesMax: number): Codec<Uint8Array> {
  const invalid = () => new MalformedCommand("", `at most ${bytesMax} bytes`);
  return {
    write(writer, value) {
      if (!(value instanceof Uint8Array) || value.byteLength > bytesMax) throw invalid();
      // The writer has capacity for the largest command, and more.
      if (writer.offset + value.byteLength > commandBytesMax)
        throw new MalformedCommand("", `within the ${commandBytesMax} bytes of a command`);
      putBytes(writer, value);
    },
    read(reader) {
      const byteLength = takeCount(reader, 1);
      if (byteLength > bytesMax) throw invalid();
      const { buffer, byteOffset } = reader.bytes;
      const view = new Uint8Array(buffer, byteOffset + takeRange(reader, byteLength), byteLength);
      return 2 * byteLength > buffer.byteLength ? view : new Uint8Array(view);
    },
  };
}

/** The size of an encoded command: the largest value, and 64 KiB for the other fields. */
export const commandBytesMax = valueBytesMax + 64 * 1024;

/** A config key or a lock name. */
export const name = identifier(nameBytesMax);
/** The name of a role or a principal, or the id of a token. */
export const identityName = identifier(identityNameBytesMax);
/** SHA-256 as base64url. */
export const digest = text(43, 43);
export const value = bytes(valueBytesMax);
export const contentType = text(1, labelBytesMax);
export const label = textOrNull(0, labelBytesMax);
export const comment = textOrNull(0, commentBytesMax);
export const revision = integer<Revision>();
export const flag: Codec<boolean> = { write: putFlag, read: takeFlag };
/** A tagged field whose presence is its value. */
export const present: Codec<true> = { write: () => undefined, read: () => true };
/** A field that only the proposing node knows. It takes no bytes, and is absent after decoding. */
export const omitted = { write: () => undefined, read: () => undefined };
export const ttlMs = integer(leaseTtlMsMin, leaseTtlMsMax);
export const nodeId = refined(name, isNodeId, "a node id") as unknown as Codec<NodeId>;
export const guard = record<Guard>({ name, fence: integer() });
export const precondition = union<Precondition>({
  none: {},
  absent: {},
  exists: {},
  modRevision: { revision },
});

/** A lease id such as `l42`, as its number. No lease has the number 0. */
export const leaseId: Codec<LeaseId> = {
  write(writer, id) {
    if (typeof id !== "string" || parseLeaseId(id) === undefined)
      throw new MalformedCommand("", "a lease id");
    putInteger(writer, Number(id.slice(1)));
  },
  read(reader) {
    const number = takeInteger(reader);
    if (number === 0) throw new MalformedCommand("", "a lease id");
    return leaseIdAt(toRevision(number));
  },
};
export const leaseIdOrNull = zeroIfNull(leaseId);
