// What a node remembers of the reporting clients that have left it, for `GET /v1/clients`.
import type { WatchTarget } from "../../src/core/service/service.ts";
import type { WatchReports } from "./watch-reports.ts";

/** Long enough to cover a link that breaks just before a deployment writes its change. */
const departureKeptMs = 60_000;
/** For closed connections, and again for lost ones, so that the former displace no lost client. */
const departuresMax = 1_000;
/** The prefixes and keys that are kept for one connection. */
const charactersMax = 8_192;

/** `reports` is null unless the watch was opened with `reports`. */
export type ListedWatch = {
  readonly targets: readonly WatchTarget[];
  readonly reports: WatchReports | null;
};

/** How a connection ended. */
export type Ending = { readonly targets: readonly WatchTarget[]; readonly closed: boolean };

/** The targets that one connection has reported on, also those of watches that have ended. */
export class ReportedTargets {
  readonly #byName = new Map<string, { readonly target: WatchTarget; isClosed: boolean }>();
  #characters = 0;
  #open: readonly ListedWatch[] = [];

  /** Call it after a watch has opened, and before the client closes one. */
  noteOpen(watches: readonly ListedWatch[]): void {
    this.#note(without(watches, this.#open), false);
    this.#open = watches;
  }

  /** The client has closed a watch, and `watches` remain. */
  noteClosed(watches: readonly ListedWatch[]): void {
    this.#note(without(this.#open, watches), true);
    this.#open = watches;
  }

  /** These targets have a departure of their own, which the end of the connection must not replace. */
  forget(targets: readonly WatchTarget[]): void {
    for (const target of targets)
      if (target.kind === "config" && this.#byName.delete(nameOf(target)))
        this.#characters -= costOf(nameOf(target));
  }

  /**
   * A client has closed if it said so, or had closed all its reporting watches. A watch that the node
   * ended, such as that of a slow consumer, was not closed.
   */
  atEnd(hasSaidSo: boolean): Ending {
    this.#note(without(this.#open, []), false);
    const all = [...this.#byName.values()];
    const lost = hasSaidSo ? [] : all.filter(({ isClosed }) => !isClosed);
    const closed = lost.length === 0;
    return { targets: (closed ? all : lost).map(({ target }) => target), closed };
  }

  #note(watches: readonly ListedWatch[], isClosed: boolean): void {
    // The first targets of a watch are its own, and references follow. So the first are kept longest.
    for (const target of watches.flatMap(({ targets }) => targets).reverse()) {
      if (target.kind !== "config") continue;
      const name = nameOf(target);
      if (!this.#byName.delete(name)) this.#characters += costOf(name);
      this.#byName.set(name, { target, isClosed });
    }
    for (const name of this.#byName.keys()) {
      if (this.#characters <= charactersMax) break;
      this.#byName.delete(name);
      this.#characters -= costOf(name);
    }
  }
}

function nameOf(target: WatchTarget): string {
  return "key" in target ? `=${target.key}` : `*${"prefix" in target ? target.prefix : ""}`;
}

/** Even a short name occupies an entry. */
function costOf(name: string): number {
  return name.length + 32;
}

/** The reporting watches that `others` lacks. */
function without(
  watches: readonly ListedWatch[],
  others: readonly ListedWatch[],
): readonly ListedWatch[] {
  const known = new Set(others.map(({ reports }) => reports));
  return watches.filter(({ reports }) => reports !== null && !known.has(reports));
}

/** The latest departures. The oldest one gives way at the limit. */
export class Departures<Listed> {
  readonly #monotonicMs: () => number;
  /** Each with the time at which it expires, in that order. */
  readonly #closed = new Map<Listed, number>();
  readonly #lost = new Map<Listed, number>();

  constructor(monotonicMs: () => number) {
    this.#monotonicMs = monotonicMs;
  }

  get all(): readonly Listed[] {
    this.#trim();
    return [...this.#closed.keys(), ...this.#lost.keys()];
  }

  add(listed: Listed, closed: boolean): void {
    const kept = closed ? this.#closed : this.#lost;
    kept.set(listed, this.#monotonicMs() + departureKeptMs);
    this.#trim();
  }

  /** Keeps the lost clients that match for the whole time again, and returns them. */
  renew(matches: (listed: Listed) => boolean): readonly Listed[] {
    this.#trim();
    const renewed = [...this.#lost.keys()].filter(matches);
    for (const listed of renewed) if (this.#lost.delete(listed)) this.add(listed, false);
    return renewed;
  }

  #trim(): void {
    const nowMs = this.#monotonicMs();
    for (const kept of [this.#closed, this.#lost])
      for (const [listed, untilMs] of kept) {
        if (untilMs > nowMs && kept.size <= departuresMax) break;
        kept.delete(listed);
      }
  }
}
