/**
 * Tells a rolling deploy from a loss. Programs that never close their client vanish in both, but in a
 * deploy a new client takes the place of each.
 */
import type { ConnectedClient } from "../../../../openapi/client/index.ts";

/** A deploy may start a new process this long before the old one ends. */
const overlapMsMax = 5 * 60_000;

/** Returns the clients that have vanished without closing, and whose place no other has taken. */
export function unreplaced(clients: readonly ConnectedClient[]): readonly ConnectedClient[] {
  // Those with the fewest possible successors choose first. A client that has closed takes its
  // successor too, which then cannot stand for a lost one.
  const left = new Set(
    clients
      .filter(({ departure }) => departure !== undefined)
      .sort((a, b) => newAfterMs(b) - newAfterMs(a)),
  );
  const free = new Set(clients.toSorted((a, b) => b.startedAtMs - a.startedAtMs));
  for (const needsSameName of [true, false])
    for (const old of left)
      for (const next of free) {
        // A client that still retries has not made way for another.
        if (old.departure?.retrying || next.startedAtMs <= newAfterMs(old)) break;
        // One that has closed in turn holds the place only through a successor of its own.
        if (next.departure?.closed && left.has(next)) continue;
        if ((needsSameName && next.name !== old.name) || !watchesAsMuch(next, old)) continue;
        left.delete(old);
        free.delete(next);
        break;
      }
  return [...left].filter(({ departure }) => departure?.closed === false);
}

/** A client that started nearer to the start of `old` than to its end is a replica beside it. */
function newAfterMs(old: ConnectedClient): number {
  const endMs = Math.max(old.startedAtMs, old.departure?.atMs ?? 0);
  return Math.max((old.startedAtMs + endMs) / 2, endMs - overlapMsMax);
}

/** The single keys of a live config are references, which change with the values. */
function watchesAsMuch(next: ConnectedClient, old: ConnectedClient): boolean {
  return old.prefixes.length > 0
    ? old.prefixes.every((prefix) => next.prefixes.includes(prefix))
    : old.keys.some((key) => next.keys.includes(key));
}
