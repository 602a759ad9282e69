import type { WatchTarget } from "../../src/core/service/service.ts";

export type TargetSet = {
  /** Equal if and only if the targets are. */
  readonly id: number;
  readonly targets: readonly WatchTarget[];
};

type Entry = TargetSet & { readonly text: string; users: number };

/**
 * Interns the targets of open watches with reference counts. Equal targets share their memory and
 * their encoded messages.
 */
export class TargetSets {
  readonly #charactersMax: number;
  readonly #byText = new Map<string, Entry>();
  readonly #byId = new Map<number, Entry>();
  #characters = 0;
  #lastId = 0;

  /** `charactersMax` limits the JSON of all distinct sets. */
  constructor(charactersMax: number) {
    this.#charactersMax = charactersMax;
  }

  /** Returns undefined at the limit. Each returned set must be released once. */
  take(targets: readonly WatchTarget[]): TargetSet | undefined {
    const text = JSON.stringify(targets);
    const known = this.#byText.get(text);
    if (known !== undefined) {
      known.users++;
      return known;
    }
    if (this.#characters + text.length > this.#charactersMax) return undefined;
    const kept: Entry = { id: ++this.#lastId, targets, text, users: 1 };
    this.#byText.set(text, kept);
    this.#byId.set(kept.id, kept);
    this.#characters += text.length;
    return kept;
  }

  release({ id }: TargetSet): void {
    const kept = this.#byId.get(id);
    if (kept === undefined || --kept.users > 0) return;
    this.#byId.delete(id);
    this.#byText.delete(kept.text);
    this.#characters -= kept.text.length;
  }
}
