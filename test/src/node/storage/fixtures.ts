import { toNodeId } from "../../../../src/core/raft/types.ts";
import { emptyHistory } from "../../../../src/node/storage/incarnation-history.ts";
import { baseAt, membership } from "../../../contracts/entries.ts";

export const newcomer: IdentityRecord = {
  nodeId: toNodeId("a"),
  instanceId: "next",
  history: emptyHistory,
  leasePromiseMs: 0,
  standing: { kind: "new" },
};

export const member: IdentityRecord = {
  ...newcomer,
  instanceId: "former",
  standing: { kind: "established", clusterId: "c", genesis: membership, first: {} },
};

/** Leaves a complete snapshot to install in a storage that has applied no entry. */
export async function receiveOwnSnapshot(storage: LmdbStorage): Promise<void> {
  const source = storage.openSnapshot({ meta: baseAt(0, 0), chunkBytesMax: 100_000 });
  const sink = storage.beginSnapshot();
  while (!sink.complete) await sink.write(source.read(sink.nextSequence));
  source.close();
}

/** Three lists, with `bad` as the first, the middle and the last item. */
export function atEachPosition<T>(bad: T, good: T): T[][] {
  return [0, 1, 2].map((position) => [good, good, good].with(position, bad));
}

/** A copy of `value` for each of its parts, in which that part has a type that no field has. */
export function* withEachPartWrong(value: unknown): Generator<unknown> {
  yield null;
  yield 0.5;
  if (typeof value !== "object" || value instanceof Uint8Array) return;
  for (const [key, part] of Object.entries(value))
    for (const wrong of withEachPartWrong(part))
      yield Array.isArray(value) ? value.with(Number(key), wrong) : { ...value, [key]: wrong };
}
