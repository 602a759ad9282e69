/**
 * This file bounds what callers keep open on this node, watches and acquires that wait: for all of them together, and for each principal, so that
 * one of them leaves room for the others.
 */
import { err, ok, type Result } from "../../src/base/result.ts";
import type { Caller } from "../../src/service/service.ts";
import type { PlaceLimit } from "../contract/problem.ts";
import type { BodyStream } from "../http/reply.ts";

/** Gives a place back; to be called once. */
export type Leave = () => void;

/** Places for things that stay open. */
export class Places {
  readonly #all: PlaceLimit;
  readonly #each: PlaceLimit;
  #count = 0;
  /** By principal; those that have none are left out. */
  readonly #counts = new Map<string, number>();

  /** `each` is for one principal; 0 is no bound. Callers without a name share `all`. */
  constructor({ all, each }: { readonly all: PlaceLimit; readonly each: PlaceLimit }) {
    this.#all = all;
    this.#each = each;
  }

  /** Takes a place, or says which bound has none left. */
  enter(caller: Caller): Result<Leave, PlaceLimit> {
    if (this.#count >= this.#all.max) return err(this.#all);
    const name = caller.kind === "principal" ? caller.name : undefined;
    if (name !== undefined && this.#each.max > 0 && this.#countOf(name) >= this.#each.max) return err(this.#each);
    this.#add(name, 1);
    return ok(() => this.#add(name, -1));
  }

  #countOf(name: string): number {
    return this.#counts.get(name) ?? 0;
  }

  #add(name: string | undefined, change: 1 | -1): void {
    this.#count += change;
    if (name === undefined) return;
    const count = this.#countOf(name) + change;
    if (count === 0) this.#counts.delete(name);
    else this.#counts.set(name, count);
  }
}

/** A stream that has a place from before it is opened until it is closed. */
export async function openInPlace<Refusal>(
  { places, caller }: { readonly places: Places; readonly caller: Caller },
  open: () => Promise<Result<BodyStream, Refusal>>,
): Promise<Result<BodyStream, Refusal | PlaceLimit>> {
  const place = places.enter(caller);
  if (!place.ok) return place;
  let stream: BodyStream | undefined;
  try {
    const opened = await open();
    if (!opened.ok) return opened;
    stream = opened.value;
  } finally {
    if (stream === undefined) place.value();
  }
  return ok(inPlace(stream, place.value));
}

function inPlace(stream: BodyStream, leave: Leave): BodyStream {
  return {
    next: () => stream.next(),
    whenReady: (go) => stream.whenReady(go),
    close() {
      leave();
      stream.close();
    },
  };
}
