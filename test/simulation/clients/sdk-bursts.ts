/**
 * Programs that start many calls without awaiting them. They fill the client's queues, and put the
 * order of its writes to the test. Each burst has keys of its own.
 */
import type { Hold } from "../../../openapi/client/index.ts";
import { defined } from "../../../openapi/client/options.ts";
import type { SdkHarness } from "./sdk-harness.ts";

type Burst = {
  readonly harness: SdkHarness;
  readonly prefix: string;
  /** The keys and the prefix that were deleted. A second delete would have the same mark. */
  readonly deleted: Set<string>;
  /** The revision of the key `a` before the burst, if it has one. */
  readonly revision: number | undefined;
  readonly hold: Hold | undefined;
};

/** Starts writes to a few keys, mostly in one tick. */
export async function writeWithoutAwaiting(harness: SdkHarness): Promise<void> {
  const { random, process } = harness;
  const empty = newBurst(harness, undefined);
  const first = random.chance(0.3) ? await put(empty, "a") : undefined;
  const burst = { ...empty, revision: first?.ok ? first.value.modRevision : undefined };
  const writes: Promise<unknown>[] = [];
  for (let left = random.integer(2, 8); left > 0; left--) {
    writes.push(startWrite(burst));
    if (random.chance(0.2)) await process.sleep(random.magnitude(1, 100));
  }
  await Promise.all(writes);
}

/** Starts writes under the guard or the lease of `hold`. The caller releases it before it awaits them. */
export function startGuardedWrites(harness: SdkHarness, hold: Hold): Promise<unknown> {
  const burst = newBurst(harness, hold);
  const length = harness.random.pick([0, 0, 1, 1, 3]);
  return Promise.all(Array.from({ length }, () => startWrite(burst)));
}

function newBurst(harness: SdkHarness, hold: Hold | undefined): Burst {
  const prefix = `bursts/${harness.nextMark()}/`;
  return { harness, prefix, deleted: new Set(), revision: undefined, hold };
}

function startWrite(burst: Burst): Promise<unknown> {
  const { random } = burst.harness;
  const write = random.pick([put, put, add, add, remove, patch, transact, otherwise, deletePrefix]);
  return write(burst, random.pick(["a", "b"]));
}

/** Values are numbers, so that they can be added to. One that is given as bytes needs a request of its own. */
function put({ harness, prefix, hold: guard }: Burst, name: string) {
  const [key, comment] = [prefix + name, harness.nextMark()];
  const value = harness.random.chance(0.2) ? Buffer.from("1") : 1;
  const tie = harness.random.chance(0.2) ? { leaseId: guard?.leaseId } : { guard };
  const options = { comment, contentType: "application/json", ...defined(tie) };
  return harness.write(
    { mark: `put ${key} ${comment}`, order: { keys: [key], guard: guard?.fence } },
    (limits) => harness.client.config.put(key, value, { ...limits, ...options }),
    ({ modRevision }) => modRevision,
  );
}

/** Only to `b`, because a patch makes `a` an object. */
function add({ harness, prefix, hold: guard }: Burst) {
  const [key, comment] = [`${prefix}b`, harness.nextMark()];
  const order = { keys: [key], isAddition: true, guard: guard?.fence };
  return harness.write(
    { mark: `add ${key} ${comment}`, order },
    (limits) => harness.client.config.add(key, 1, { ...limits, comment, ...defined({ guard }) }),
    ({ modRevision }) => modRevision,
  );
}

function remove(burst: Burst, name: string) {
  const { harness, prefix, deleted, hold: guard } = burst;
  const key = prefix + name;
  if (deleted.has(key)) return put(burst, name);
  deleted.add(key);
  const mark = `delete ${key} by ${harness.program.name}`;
  return harness.write(
    { mark, order: { keys: [key], guard: guard?.fence } },
    (limits) => harness.client.config.delete(key, { ...limits, ...defined({ guard }) }),
    ({ revision }) => revision,
  );
}

function patch({ harness, prefix, revision, hold: guard }: Burst) {
  const [key, comment] = [`${prefix}a`, harness.nextMark()];
  const expect = revision === undefined ? undefined : { revision };
  const order = { keys: [key], guard: guard?.fence };
  return harness.write(
    { mark: `put ${key} ${comment}`, order },
    (limits) =>
      harness.client.config.patch(
        key,
        { comment },
        { ...limits, comment, ...defined({ expect, guard }) },
      ),
    ({ modRevision }) => modRevision,
  );
}

/** A transaction names its hold either as its guard or in a condition. */
function transact({ harness, prefix, hold }: Burst, name: string) {
  const [keys, comment] = [[prefix + name, `${prefix}c`], harness.nextMark()];
  const writes = keys.map((key) => ({ key, value: 1, comment }));
  const [guard, conditions] =
    hold !== undefined && harness.random.chance(0.3) ? [undefined, [{ lock: hold }]] : [hold, []];
  return harness.write(
    { mark: `transact ${keys[0]} ${comment}`, order: { keys, guard: hold?.fence } },
    (limits) =>
      harness.client.config.transact({ conditions, writes }, { ...limits, ...defined({ guard }) }),
    ({ revision }) => revision,
  );
}

/** A transaction whose condition fails. Only its `otherwise` has a key that other writes have. */
function otherwise({ harness, prefix, hold: guard }: Burst, name: string) {
  const [key, comment] = [prefix + name, harness.nextMark()];
  const absent = prefix + comment;
  const transaction = {
    conditions: [{ key: absent, expect: "exists" }],
    writes: [{ key: absent, value: 1, comment }],
    otherwise: [{ key, value: 1, comment }],
  } as const;
  return harness.write(
    { mark: `transact ${absent} ${comment}`, order: { keys: [key], guard: guard?.fence } },
    (limits) => harness.client.config.transact(transaction, { ...limits, ...defined({ guard }) }),
  );
}

function deletePrefix(burst: Burst, name: string) {
  const { harness, prefix, deleted, hold: guard } = burst;
  if (deleted.has(prefix)) return put(burst, name);
  deleted.add(prefix);
  return harness.write(
    { mark: `deletePrefix ${prefix}`, order: { prefix, guard: guard?.fence } },
    (limits) => harness.client.config.deletePrefix(prefix, { ...limits, ...defined({ guard }) }),
    ({ deleted, revision }) => (deleted > 0 ? revision : null),
  );
}
