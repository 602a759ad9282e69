/** Idempotency keys, and the store position that is sent with them. */

/**
 * Identifies one mutation across all its attempts. `since` is the store position that the client
 * had seen before the first attempt. It lets a node distinguish a new request from one that it may
 * have forgotten, so that none executes twice.
 */
export type IdempotencyKey = {
  readonly id: string;
  /** Set by the first attempt and then fixed. Null means that no position is sent. */
  since: string | null | undefined;
};

/** The highest store position in any response so far. */
export class SeenPosition {
  /** A URL path on which a node has responded: that of the latest GET, if there was one. */
  route: string | undefined;
  #seen: { readonly storeId: string; readonly index: number; readonly text: string } | undefined;
  readonly #onOtherStore: (from: string, to: string) => void;

  constructor(onOtherStore: (from: string, to: string) => void) {
    this.#onOtherStore = onOtherStore;
  }

  get storeId(): string | undefined {
    return this.#seen?.storeId;
  }

  /** The value for `Keyhold-Request-Since`, or undefined before the first response. */
  get text(): string | undefined {
    return this.#seen?.text;
  }

  /**
   * Whether the latest response came from a store other than `storeId`. False while either is
   * unknown.
   */
  isOther(storeId: string | undefined): boolean {
    return storeId !== undefined && this.#seen !== undefined && this.#seen.storeId !== storeId;
  }

  /** Records a response's `Keyhold-Position` header. A different store resets the position. */
  note(text: string | null): void {
    if (!text || text === this.#seen?.text) return;
    const position = parsePosition(text);
    if (position === undefined) return;
    const { storeId, index } = position;
    if (storeId === this.#seen?.storeId && index <= this.#seen.index) return;
    const before = this.storeId ?? storeId;
    this.#seen = { storeId, index, text };
    if (before !== storeId) this.#onOtherStore(before, storeId);
  }
}

/** Reads the value of a `Keyhold-Position` header. */
export function parsePosition(text: string): { storeId: string; index: number } | undefined {
  const dot = text.search(/\.[0-9]{1,15}$/);
  return dot < 1 ? undefined : { storeId: text.slice(0, dot), index: Number(text.slice(dot + 1)) };
}

export function idempotencyHeaders(
  idempotencyKey: IdempotencyKey | undefined,
): Readonly<Record<string, string>> {
  if (idempotencyKey === undefined) return {};
  const { id, since } = idempotencyKey;
  return {
    "Idempotency-Key": id,
    ...(typeof since === "string" ? { "Keyhold-Request-Since": since } : {}),
  };
}
