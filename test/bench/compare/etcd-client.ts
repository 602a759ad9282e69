/**
 * A minimal etcd client that sends the same requests as the official one. It also uses the same
 * lock recipe: each contender creates a key under a lease, the oldest key holds the lock, and the
 * others wait for their predecessor's deletion.
 */
import { EtcdWatches } from "./etcd-watches.ts";
import { GrpcClient } from "./grpc-client.ts";
import { Decoded, encode } from "./protobuf.ts";

/** A held lock. The revision that created its key is its fencing token. */
export type EtcdHold = { readonly key: string; readonly revision: number };

const keyValue = {
  put: "/etcdserverpb.KV/Put",
  range: "/etcdserverpb.KV/Range",
  txn: "/etcdserverpb.KV/Txn",
} as const;
const targetCreate = 1;
const [byCreateRevision, ascending, descending] = [2, 1, 2];

/** One connection to one node. */
export class EtcdClient {
  readonly grpc: GrpcClient;
  readonly #watches: EtcdWatches;

  constructor(url: string) {
    this.grpc = new GrpcClient(url);
    this.#watches = new EtcdWatches(this.grpc);
  }

  close(): void {
    this.grpc.close();
  }

  /** Returns the write's revision. */
  async put(key: string, value: string): Promise<number> {
    const answer = await this.grpc.call(keyValue.put, encode([1, key], [2, value]));
    return revisionOf(answer);
  }

  /** The keys under `prefix` in order, as undecoded `KeyValue` messages. */
  async list(prefix: string): Promise<{ revision: number; entries: readonly Buffer[] }> {
    const answer = await this.grpc.call(keyValue.range, encode([1, prefix], [2, endOf(prefix)]));
    const decoded = new Decoded(answer);
    return { revision: decoded.message(1).number(3), entries: decoded.all(2) };
  }

  /** The responding member, and its current leader. */
  async status(): Promise<{ readonly memberId: string; readonly leaderId: string }> {
    const answer = new Decoded(await this.grpc.call("/etcdserverpb.Maintenance/Status", encode()));
    return { memberId: answer.message(1).id(2), leaderId: answer.id(4) };
  }

  /** The id of a new lease of `ttlSeconds`. */
  async grant(ttlSeconds: number): Promise<number> {
    // Chosen here to fit a JavaScript number. The server would pick IDs above 2^53.
    const id = Math.floor(Math.random() * Number.MAX_SAFE_INTEGER) + 1;
    await this.grpc.call("/etcdserverpb.Lease/LeaseGrant", encode([1, ttlSeconds], [2, id]));
    return id;
  }

  /** Resolves once this lease holds the lock. */
  async lock(name: string, leaseId: number): Promise<EtcdHold> {
    const prefix = `${name}/`;
    const key = `${prefix}${leaseId.toString(16)}`;
    const get = encode([1, encode([1, key])]);
    const owner = encode([
      1,
      encode([1, prefix], [2, endOf(prefix)], [3, 1], [5, ascending], [6, byCreateRevision]),
    ]);
    const put = encode([2, encode([1, key], [3, leaseId])]);
    const compare = encode([2, targetCreate], [3, key], [5, 0]);
    const request = encode([1, compare], [2, put], [2, owner], [3, get], [3, owner]);
    const answer = new Decoded(await this.grpc.call(keyValue.txn, request));
    const [first, second] = answer.all(3).map((response) => new Decoded(response));
    const mine =
      answer.number(2) === 1
        ? answer.message(1).number(3)
        : (first?.message(1).message(2).number(2) ?? 0);
    const oldest = second?.message(1).message(2).number(2) ?? 0;
    if (oldest !== 0 && oldest !== mine) await this.#untilNobodyBefore(prefix, mine);
    return { key, revision: mine };
  }

  /** Reports every later value under `prefix`. Resolves once the watch is established. */
  async watch(prefix: string, onValue: (value: string) => void): Promise<void> {
    await this.#watches.open({ key: prefix, rangeEnd: endOf(prefix) }, (events) => {
      for (const { value } of events) onValue(value);
    });
  }

  async #untilNobodyBefore(prefix: string, revision: number): Promise<void> {
    for (;;) {
      const range = encode(
        [1, prefix],
        [2, endOf(prefix)],
        [3, 1],
        [5, descending],
        [6, byCreateRevision],
        [13, revision - 1],
      );
      const answer = new Decoded(await this.grpc.call(keyValue.range, range));
      const before = answer.all(2)[0];
      if (before === undefined) return;
      await this.#untilDeleted(
        new Decoded(before).all(1)[0]?.toString() ?? "",
        answer.message(1).number(3),
      );
    }
  }

  /** Resolves when the key is deleted at `startRevision` or later. */
  async #untilDeleted(key: string, startRevision: number): Promise<void> {
    let seen = (): void => undefined;
    const gone = new Promise<void>((resolve) => {
      seen = resolve;
    });
    const end = await this.#watches.open({ key, startRevision }, (events) => {
      if (events.some((event) => event.deleted)) seen();
    });
    await gone;
    end();
  }
}

function revisionOf(answer: Buffer): number {
  return new Decoded(answer).message(1).number(3);
}

/** The first key after all keys with `prefix`, which must end in "/". */
export function endOf(prefix: string): string {
  return `${prefix.slice(0, -1)}0`;
}
