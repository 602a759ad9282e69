import { at } from "../../src/core/base/assert.ts";
import { ok, type Result } from "../../src/core/base/result.ts";
import {
  bytesOfChange,
  type Change,
  type ChangeBatch,
  type QueryError,
  type SnapshotPage,
  type WatchSnapshot,
} from "../../src/core/service/service.ts";
import { leaseShape, lockShape } from "../../src/core/wire/shapes.ts";
import {
  batchJson,
  batchPieces,
  configFieldsPieces,
  joinPieces,
  separated,
} from "../contract/wire-format.ts";
import type { TargetSet } from "../limits/target-sets.ts";
import { SharedTail } from "./frames.ts";

/** `tail` is null for a page without items. */
export type SnapshotTail = { readonly tail: SharedTail | null; readonly done: boolean };

export type WatchEncoder = {
  /**
   * The tail of an events message with `batches`, which must be all that `targets` selected between
   * the first and the last.
   */
  eventsTail(targets: TargetSet, batches: readonly ChangeBatch[]): SharedTail;
  /**
   * Like `eventsTail`, but splits the last batch if it exceeds `bytesMax`. No earlier batch can
   * exceed it, because a read ends with the batch that reaches the limit.
   */
  fragmentTails(
    targets: TargetSet,
    batches: readonly ChangeBatch[],
    bytesMax: number,
  ): readonly SharedTail[];
  /** The next page of a snapshot of `targets`. */
  pageTail(
    targets: TargetSet,
    snapshot: WatchSnapshot,
    bytesMax: number,
  ): Result<SnapshotTail, QueryError>;
};

/**
 * Encodes events and snapshot pages once for all sockets with equal targets. It caches about
 * `bytesMax`, and drops the oldest first. Nothing cached in an earlier `epoch` is used.
 */
export function createWatchEncoder(bytesMax: number, epoch = () => 0): WatchEncoder {
  const batchTexts = new BytesCache<Buffer>(bytesMax / 4);
  const eventTails = new BytesCache<SharedTail>(bytesMax / 4);
  /** During a fan-out, consecutive calls pass the same array. */
  let last: {
    readonly batches: readonly ChangeBatch[];
    readonly targets: TargetSet;
    readonly tail: SharedTail;
  } | null = null;
  const pages = new BytesCache<SnapshotTail & { readonly nextCursor: string | null }>(bytesMax / 2);
  const batchText = (targets: TargetSet, batch: ChangeBatch): Buffer =>
    batchTexts.getOrMake(`${batch.revision} ${targets.id} ${epoch()}`, () => {
      const text = batchJson(batch);
      return { value: text, bytes: text };
    });
  return {
    eventsTail(targets, batches) {
      if (last?.batches === batches && last.targets === targets) return last.tail;
      const key = `${at(batches, 0).revision} ${at(batches, batches.length - 1).revision} ${targets.id} ${epoch()}`;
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
        eventTails.getOrMake(`${fragment.revision} #${number} ${targets.id} ${epoch()}`, () => {
          const bytes = joinPieces([
            '"batches":[',
            ...batchPieces(fragment, { hasMore: number < fragments.length - 1 }),
            "]}]",
          ]);
          return { value: new SharedTail("watch:events", bytes), bytes };
        }),
      );
      return batches.length === 1
        ? tails
        : [this.eventsTail(targets, batches.slice(0, -1)), ...tails];
    },
    pageTail(targets, snapshot, bytesMax) {
      const { cursor, revision } = snapshot;
      // Unrelated revisions pass between clients, so the revision is not part of the shared bytes.
      const atRevision = ({ tail, done }: SnapshotTail) =>
        ok({ tail: tail?.after(`"revision":${revision},`) ?? null, done });
      const key = `${snapshot.unchangedSince} ${targets.id} ${epoch()} ${cursor}`;
      const known = cursor === null ? undefined : pages.get(key);
      if (known !== undefined && known.nextCursor !== null) {
        snapshot.skip(known.nextCursor);
        return atRevision(known);
      }
      const page = snapshot.next({ bytesMax });
      if (!page.ok) return page;
      const tail = pageTail(page.value);
      const made = { tail, done: page.value.done, nextCursor: snapshot.cursor };
      if (cursor !== null) pages.set(key, made, tail?.bytes);
      return atRevision(made);
    },
  };
}

/** Splits a batch into parts of at most `bytesMax`, or of one change. */
function fragmentsOf(batch: ChangeBatch, bytesMax: number): readonly ChangeBatch[] {
  const parts: Change[][] = [];
  let bytesLeft = 0;
  for (const change of batch.changes) {
    const bytes = bytesOfChange(change);
    if (bytes > bytesLeft) {
      parts.push([]);
      bytesLeft = bytesMax;
    }
    at(parts, parts.length - 1).push(change);
    bytesLeft -= bytes;
  }
  return parts.map((changes) => ({ ...batch, changes }));
}

/**
 * The minimum cost of an entry. In a Map with tens of thousands, finding the oldest is slower than
 * encoding a message.
 */
const valueBytesMin = 4 * 1024;

class BytesCache<Value> {
  readonly #bytesMax: number;
  readonly #values = new Map<string, { readonly value: Value; readonly bytes: number }>();
  #bytes = 0;
  /** The backing store of the newest entry. */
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
    // A small buffer keeps its whole pool alive, so the first entry from each pool is charged for
    // it.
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

function pageTail({ config, locks, leases }: SnapshotPage): SharedTail | null {
  if (config.length + locks.length + leases.length === 0) return null;
  const bytes = joinPieces([
    '"config":[',
    ...separated(config.map((entry) => ["{", ...configFieldsPieces(entry), "}"])),
    '],"locks":[',
    ...separated(locks.map((lock) => [JSON.stringify(lockShape(lock))])),
    '],"leases":[',
    ...separated(leases.map((lease) => [JSON.stringify(leaseShape(lease))])),
    "]}]",
  ]);
  return new SharedTail("watch:snapshot", bytes);
}
