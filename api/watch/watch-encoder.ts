/**
 * This file writes what the watch gateway sends, as bytes. The events of some revisions, or a page of a snapshot, for
 * one set of targets are written once and kept for a while: all sockets with these targets are sent the same buffer.
 */
import { at } from "../../src/base/at.ts";
import { ok, type Result } from "../../src/base/result.ts";
import {
  bytesOfChange,
  type Change,
  type ChangeBatch,
  type QueryRefusal,
  type SnapshotPage,
  type WatchSnapshot,
} from "../../src/service/service.ts";
import { batchJson, batchPieces, separated } from "../contract/change-json.ts";
import { configFieldsPieces, joinPieces, leaseShape, lockShape } from "../contract/wire-format.ts";
import { SharedTail } from "./shared-message.ts";
import type { TargetSet } from "./target-sets.ts";

/** A part of a snapshot: the tail of its message, or null when it has no items. */
export type SnapshotTail = { readonly tail: SharedTail | null; readonly done: boolean };

/** Writes the tail of each message. */
export type WatchEncoder = {
  /** The tail of an events message with `batches`, which must be all that `targets` selected between the first and the last. */
  eventsTail(targets: TargetSet, batches: readonly ChangeBatch[]): SharedTail;
  /** The same in several messages, when the last batch has more than `bytesMax`; no earlier one can. */
  fragmentTails(targets: TargetSet, batches: readonly ChangeBatch[], bytesMax: number): readonly SharedTail[];
  /** The next page of a snapshot of `targets`. */
  pageTail(targets: TargetSet, snapshot: WatchSnapshot, bytesMax: number): Result<SnapshotTail, QueryRefusal>;
};

/** Makes a encoder that keeps at most about `bytesMax`; the oldest tails are dropped first. */
export function createWatchEncoder(bytesMax: number): WatchEncoder {
  const batchTexts = new BytesCache<Buffer>(bytesMax / 4);
  const eventTails = new BytesCache<SharedTail>(bytesMax / 4);
  /** A thousand watches in a row are sent the very same batches. */
  let last: { readonly batches: readonly ChangeBatch[]; readonly targets: TargetSet; readonly tail: SharedTail } | null = null;
  const pages = new BytesCache<SnapshotTail & { readonly nextPlace: string | null }>(bytesMax / 2);
  const batchText = (targets: TargetSet, batch: ChangeBatch): Buffer =>
    batchTexts.getOrMake(`${batch.revision} ${targets.id}`, () => {
      const text = batchJson(batch);
      return { value: text, bytes: text };
    });
  return {
    eventsTail(targets, batches) {
      if (last?.batches === batches && last.targets === targets) return last.tail;
      const key = `${at(batches, 0).revision} ${at(batches, batches.length - 1).revision} ${targets.id}`;
      const tail = eventTails.getOrMake(key, () => {
        const texts = batches.map((batch) => [batchText(targets, batch)]);
        const bytes = joinPieces(['"batches":[', ...separated(texts), "]}]"]);
        return { value: new SharedTail("watch:events", bytes), bytes };
      });
      last = { batches, targets, tail };
      return tail;
    },
    fragmentTails(targets, batches, bytesMax) {
      const fragments = fragmentsOf(at(batches, batches.length - 1), bytesMax);
      if (fragments.length === 1) return [this.eventsTail(targets, batches)];
      const tails = fragments.map((fragment, number) =>
        eventTails.getOrMake(`${fragment.revision} #${number} ${targets.id}`, () => {
          const bytes = joinPieces(['"batches":[', ...batchPieces(fragment, { hasMore: number < fragments.length - 1 }), "]}]"]);
          return { value: new SharedTail("watch:events", bytes), bytes };
        }),
      );
      return batches.length === 1 ? tails : [this.eventsTail(targets, batches.slice(0, -1)), ...tails];
    },
    pageTail(targets, snapshot, bytesMax) {
      const { place } = snapshot;
      const key = `${snapshot.revision} ${targets.id} ${place}`;
      const known = place === null ? undefined : pages.get(key);
      if (known !== undefined && known.nextPlace !== null) {
        snapshot.skip(known.nextPlace);
        return ok(known);
      }
      const page = snapshot.next({ bytesMax });
      if (!page.ok) return page;
      const tail = pageTail(page.value, snapshot.revision);
      const made = { tail, done: page.value.done, nextPlace: snapshot.place };
      if (place !== null) pages.set(key, made, tail?.bytes);
      return ok(made);
    },
  };
}

/** A batch cut between its changes into parts of at most `bytesMax`, or of one change. */
function fragmentsOf(batch: ChangeBatch, bytesMax: number): readonly ChangeBatch[] {
  const parts: Change[][] = [];
  let room = 0;
  for (const change of batch.changes) {
    const bytes = bytesOfChange(change);
    if (bytes > room) {
      parts.push([]);
      room = bytesMax;
    }
    at(parts, parts.length - 1).push(change);
    room -= bytes;
  }
  return parts.map((changes) => ({ ...batch, changes }));
}

/** What a value counts for at least: in a Map of tens of thousands, to find the oldest one takes longer than to write a message. */
const valueBytesMin = 4 * 1024;

class BytesCache<Value> {
  readonly #bytesMax: number;
  readonly #values = new Map<string, { readonly value: Value; readonly bytes: number }>();
  #bytes = 0;
  /** What the bytes of the newest value are a part of. */
  #memory: ArrayBufferLike | undefined;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get(key: string): Value | undefined {
    return this.#values.get(key)?.value;
  }

  getOrMake(key: string, make: () => { readonly value: Value; readonly bytes: Buffer }): Value {
    const known = this.#values.get(key);
    if (known !== undefined) return known.value;
    const { value, bytes } = make();
    this.set(key, value, bytes);
    return value;
  }

  set(key: string, value: Value, bytes: Buffer | undefined): void {
    // A small buffer keeps the whole pool that it was cut from: the first value of each pool counts for it.
    const memory = bytes?.buffer;
    const added = memory === this.#memory ? 0 : (memory?.byteLength ?? 0);
    this.#memory = memory;
    const kept = { value, bytes: Math.max(valueBytesMin, key.length + added) };
    this.#values.set(key, kept);
    this.#bytes += kept.bytes;
    for (const [oldKey, old] of this.#values) {
      if (this.#bytes <= this.#bytesMax) break;
      this.#values.delete(oldKey);
      this.#bytes -= old.bytes;
    }
  }
}

/** The end of the message with a page; null for a page without items. */
function pageTail({ config, locks, leases }: SnapshotPage, revision: number): SharedTail | null {
  if (config.length + locks.length + leases.length === 0) return null;
  const bytes = joinPieces([
    `"revision":${revision},"config":[`,
    ...separated(config.map((entry) => ["{", ...configFieldsPieces(entry), "}"])),
    '],"locks":[',
    ...separated(locks.map((lock) => [JSON.stringify(lockShape(lock))])),
    '],"leases":[',
    ...separated(leases.map((lease) => [JSON.stringify(leaseShape(lease))])),
    "]}]",
  ]);
  return new SharedTail("watch:snapshot", bytes);
}
