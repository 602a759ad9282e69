/**
 * The newest rows of one table, in no order. Each key has one slot, so the table never grows, and
 * keys that collide cost no more than a refusal.
 *
 * A Map would cost several times as much, because V8 interns each string that it looks up, and the
 * key of a lease or a deadline is a new string in every command.
 */

/** A power of two. It also limits the work of moving all rows to an ordered layer. */
const slotCount = 1_024;

type YoungRow<Value> = {
  readonly key: string;
  readonly slot: number;
  record: Value;
  position: number;
};

export class YoungRows<Value> {
  /** Most tables never get a row, so this array is allocated for the first one. */
  #slots: (YoungRow<Value> | undefined)[] = [];
  /** The same rows, each at its `position`. */
  readonly #rows: YoungRow<Value>[] = [];

  get size(): number {
    return this.#rows.length;
  }

  find(key: string): YoungRow<Value> | undefined {
    if (this.#rows.length === 0) return undefined;
    const row = this.#slots[slotOf(key)];
    return row !== undefined && row.key === key ? row : undefined;
  }

  /** Returns false if the key's slot is taken. */
  add(key: string, record: Value): boolean {
    if (this.#slots.length === 0) this.#slots = new Array(slotCount).fill(undefined);
    const slot = slotOf(key);
    if (this.#slots[slot] !== undefined) return false;
    const row = { key, slot, record, position: this.#rows.length };
    this.#slots[slot] = row;
    this.#rows.push(row);
    return true;
  }

  remove(row: YoungRow<Value>): void {
    this.#slots[row.slot] = undefined;
    const last = this.#rows.pop();
    if (last === undefined || last === row) return;
    last.position = row.position;
    this.#rows[row.position] = last;
  }

  /** Removes all rows and returns them. */
  take(): readonly YoungRow<Value>[] {
    for (const { slot } of this.#rows) this.#slots[slot] = undefined;
    return this.#rows.splice(0);
  }
}

/** Hashes only the end of a long key, which is where numbers and names differ most. */
function slotOf(key: string): number {
  let hash = 0;
  for (let i = Math.max(0, key.length - 16); i < key.length; i++)
    hash = (hash * 11 + key.charCodeAt(i)) | 0;
  return hash & (slotCount - 1);
}
