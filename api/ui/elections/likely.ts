// The cluster stores elections and groups as locks, and does not record what a lock is for. These rules pick the locks that
// look like one. Any other can be opened by its name.
import type { Lock } from "../../../openapi/client/index.ts";

/** Exclusive locks whose name has no slash after `prefix`. */
export function likelyElections(locks: readonly Lock[], prefix: string): readonly Lock[] {
  return locks.filter((lock) => isExclusive(lock) && !lock.name.includes("/", prefix.length));
}

/** Prefixes with at least two locks, all of them exclusive and without waiters. */
export function likelyGroups(locks: readonly Lock[]): readonly { readonly name: string; readonly members: readonly Lock[] }[] {
  const byGroup = new Map<string, Lock[]>();
  for (const lock of locks) {
    const name = lock.name.slice(0, Math.max(0, lock.name.lastIndexOf("/")));
    const members = byGroup.get(name) ?? [];
    members.push(lock);
    if (name !== "") byGroup.set(name, members);
  }
  return [...byGroup]
    .filter(([, members]) => members.length > 1 && members.every((lock) => isExclusive(lock) && lock.queueLength === 0))
    .map(([name, members]) => ({ name, members }));
}

function isExclusive({ holders }: Lock): boolean {
  return holders[0]?.limit === 1;
}
