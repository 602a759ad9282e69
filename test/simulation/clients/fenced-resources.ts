/**
 * This file is the resources that the locks of a run guard: each remembers the highest fence that it saw, and refuses lower ones.
 */
import type { Records } from "./records.ts";

/** The highest fence that each resource saw, by the records of its run. */
const resources = new WeakMap<Records, Map<string, number>>();

/** Sends a write to the resource of a lock. What is returned lets it arrive, and records whether it was accepted. */
export function sendFenced(
  records: Records,
  write: { readonly client: number; readonly name: string; readonly fence: number },
): (atMs: number) => void {
  const highest = resources.get(records) ?? new Map<string, number>();
  resources.set(records, highest);
  return (atMs) => {
    if (resources.get(records) !== highest) return;
    const accepted = write.fence >= (highest.get(write.name) ?? 0);
    if (accepted) highest.set(write.name, write.fence);
    records.locks.push({ kind: "resourceWrite", ...write, atMs, accepted });
  };
}

/** Fences of two stores cannot be compared: a new store guards new resources, which no write that is still on its way reaches. */
export function replaceResources(records: Records): void {
  resources.delete(records);
}
