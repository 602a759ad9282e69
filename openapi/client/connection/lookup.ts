/**
 * Name lookups for connections that are retried. `getaddrinfo` cannot be cancelled, and Node.js
 * runs only two calls of it at a time. If each retry of an unreachable host started another, those
 * calls would keep every other name from resolving.
 */
import type { LookupAddress } from "node:dns";
import type { LookupFunction } from "node:net";

/** Resolves with at least one address, or rejects with an error as `dns.lookup` does. */
export type Query = (hostname: string) => Promise<readonly LookupAddress[]>;

type SetTimer = (delayMs: number, run: () => void) => () => void;

type Name = {
  /**
   * The addresses from the last query that found any, unless the name has ceased to exist since.
   */
  known?: readonly LookupAddress[] | undefined;
  /** Why the last query failed, if it did. */
  error?: unknown;
  /** The query in flight. `slow` resolves when it has ended, or has taken `slowMs`. */
  query?: { readonly ended: Promise<void>; readonly slow: Promise<void> } | undefined;
};

/**
 * How long a connection waits for a fresh answer if there is an earlier one. It is well below any
 * connection timeout.
 */
const slowMs = 100;
const namesMax = 1024;

/**
 * Runs one query per name at a time, and remembers the last outcome for as long as the resolver is
 * slow or down.
 */
export class Lookups {
  readonly #query: Query;
  readonly #setTimer: SetTimer;
  readonly #names = new Map<string, Name>();

  /** `setTimer` returns a function that cancels the timer. */
  constructor(query: Query, setTimer: SetTimer) {
    this.#setTimer = setTimer;
    this.#query = query;
  }

  /**
   * Where to connect. Every call queries the name or joins the query in flight, so a changed
   * address is found at once.
   */
  async addressesOf(hostname: string): Promise<readonly LookupAddress[]> {
    const { name, query } = this.#refresh(hostname);
    await (name.known === undefined && name.error === undefined ? query.ended : query.slow);
    if (name.known === undefined) throw name.error;
    return name.known;
  }

  /** Like `addressesOf`, but never returns the addresses of an earlier query. */
  async currentAddressesOf(hostname: string): Promise<readonly LookupAddress[]> {
    const { name, query } = this.#refresh(hostname);
    await (name.error === undefined ? query.ended : query.slow);
    if (name.error !== undefined || name.known === undefined) throw name.error;
    return name.known;
  }

  /**
   * `addressesOf` as the `lookup` option of a socket, a request or an agent. It ignores `family`
   * and `hints`.
   */
  readonly lookup: LookupFunction = (hostname, { all }, callback) => {
    this.addressesOf(hostname).then(
      (found) =>
        all === true
          ? callback(null, [...found])
          : callback(null, found[0]?.address ?? "", found[0]?.family),
      (error: NodeJS.ErrnoException) => callback(error, ""),
    );
  };

  #refresh(hostname: string): { readonly name: Name; readonly query: NonNullable<Name["query"]> } {
    const name = this.#names.get(hostname) ?? {};
    if (name.query !== undefined) return { name, query: name.query };
    // The map is in the order of use.
    this.#names.delete(hostname);
    const [oldest] = this.#names.keys();
    if (oldest !== undefined && this.#names.size >= namesMax) this.#names.delete(oldest);
    this.#names.set(hostname, name);

    const ended = this.#query(hostname).then(
      (known) => void Object.assign(name, { known, error: undefined, query: undefined }),
      // ENOTFOUND is an answer. Any other error means that the resolver gave none.
      (error: NodeJS.ErrnoException) =>
        void Object.assign(name, {
          known: error.code === "ENOTFOUND" ? undefined : name.known,
          error,
          query: undefined,
        }),
    );
    const slow = new Promise<void>((resolve) => {
      const cancelTimer = this.#setTimer(slowMs, resolve);
      void ended.then(resolve).then(cancelTimer);
    });
    name.query = { ended, slow };
    return { name, query: name.query };
  }
}

/**
 * Runs the queries of names whose last query failed one after the other, so that they leave a
 * thread for the other names.
 */
export function serializeFailingNames(query: Query): Query {
  const failing = new Set<string>();
  let last: Promise<unknown> = Promise.resolve();
  return (hostname) => {
    const isFailing = failing.delete(hostname);
    const result = isFailing ? last.then(() => query(hostname)) : query(hostname);
    const ended = result.catch(() => failing.size < namesMax && failing.add(hostname));
    if (isFailing) last = ended;
    return result;
  };
}
