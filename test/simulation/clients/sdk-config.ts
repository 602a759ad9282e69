/**
 * Programs that read and write config through the SDK, with compare-and-set, update loops and
 * aborted calls. Their results join the other clients' history.
 */
import { unreachable } from "../../../src/core/base/assert.ts";
import type { SdkMutation } from "../checks/sdk-records.ts";
import type { Expectation, KeyOutput } from "./history.ts";
import {
  type Answered,
  outcomeOf,
  requestTimeoutMs,
  type SdkFailure,
  type SdkHarness,
  settleMutation,
} from "./sdk-harness.ts";

type Seen = { readonly value: string; readonly revision: number };

const contentType = "text/plain";

/** Runs one operation, or several concurrent ones, which the SDK batches where it can. */
export async function useConfig(harness: SdkHarness, seen: Map<string, Seen>): Promise<void> {
  const things = harness.random.chance(0.3) ? 2 + Math.floor(harness.random.fraction() * 5) : 1;
  await Promise.all(Array.from({ length: things }, () => useKey(harness, seen)));
}

async function useKey(harness: SdkHarness, seen: Map<string, Seen>): Promise<void> {
  const { random, world } = harness;
  // Some keys are hot.
  const key = `k${Math.floor(world.options.keys * random.fraction() ** 2)}`;
  const draw = random.fraction();
  if (draw < 0.3) await get(harness, key, seen);
  else if (draw < 0.6) await put(harness, key, seen);
  else if (draw < 0.65) await putTogether(harness, seen);
  else if (draw < 0.75) await remove(harness, key, seen);
  else await update(harness, key, seen);
}

async function get(harness: SdkHarness, key: string, seen: Map<string, Seen>): Promise<void> {
  const timeoutMs = harness.random.magnitude(50, requestTimeoutMs);
  const output = async (): Promise<KeyOutput | null> => {
    const read = await harness.track(
      `get ${key}`,
      timeoutMs,
      harness.client.config.get(key, { timeoutMs }),
    );
    if (!read.ok)
      return read.error.code === "key_not_found"
        ? { kind: "read", value: null, revision: 0 }
        : null;
    const { value, modRevision: revision } = read.value;
    seen.set(key, { value: String(value), revision });
    return { kind: "read", value: String(value), revision };
  };
  await harness.operate({ key, input: { kind: "get" } }, output());
}

function drawExpectation(harness: SdkHarness, known: Seen | undefined): Expectation {
  const draw = harness.random.fraction();
  if (draw < 0.3) return { kind: "none" };
  if (draw < 0.35) return { kind: "exists" };
  return known === undefined || draw < 0.4 ? { kind: "absent" } : { kind: "matches", ...known };
}

/** The SDK option for the same precondition. */
function expectOf(expectation: Expectation) {
  switch (expectation.kind) {
    case "none":
      return {};
    case "matches":
      return { expect: { revision: expectation.revision } } as const;
    case "absent":
    case "exists":
      return { expect: expectation.kind };
    default:
      return unreachable(expectation);
  }
}

async function put(harness: SdkHarness, key: string, seen: Map<string, Seen>): Promise<void> {
  const value = harness.nextMark();
  const expectation = drawExpectation(harness, seen.get(key));
  const options = { contentType, ...expectOf(expectation) };
  const written = harness.write(
    { mark: `put ${key} ${value}`, order: { keys: [key] } },
    (limits) => harness.client.config.put(key, value, { ...limits, ...options }),
    ({ modRevision }) => modRevision,
  );
  const output = async (): Promise<KeyOutput | null> => {
    const result = await written;
    if (result.ok) seen.set(key, { value, revision: result.value.modRevision });
    return outputOf(result, ({ modRevision }) => modRevision);
  };
  await harness.operate({ key, input: { kind: "put", value, expectation } }, output());
}

/** Writes two keys in one transaction. Each write joins its own key's history. */
async function putTogether(harness: SdkHarness, seen: Map<string, Seen>): Promise<void> {
  const { random, client, world } = harness;
  const keyIndex = Math.floor(world.options.keys * random.fraction());
  const keys = [`k${keyIndex}`, `k${keyIndex + 1}`] as const;
  const expectation = drawExpectation(harness, seen.get(keys[0]));
  const conditions = [expectOf(expectation)].flatMap(({ expect }) =>
    expect === undefined ? [] : [{ key: keys[0], expect }],
  );
  const writes = keys.map((key) => ({ key, value: harness.nextMark(), contentType }));
  const transaction = { conditions, writes };
  const done = harness.write(
    { mark: `transact ${keys[0]} ${writes[0].value}`, order: { keys } },
    (limits) => client.config.transact(transaction, limits),
    ({ revision }) => revision,
  );
  const output = async (): Promise<KeyOutput | null> => {
    const result = await done;
    return result.ok && !result.value.succeeded
      ? null
      : outputOf(result, ({ revision }) => revision);
  };
  const operations = writes.map(({ key, value }, position) =>
    harness.operate(
      {
        key,
        input: { kind: "put", value, expectation: position === 0 ? expectation : { kind: "none" } },
      },
      output(),
    ),
  );
  await Promise.all(operations);
}

async function remove(harness: SdkHarness, key: string, seen: Map<string, Seen>): Promise<void> {
  const { random, client } = harness;
  const known = seen.get(key);
  const expectation: Expectation =
    known === undefined || random.chance(0.5) ? { kind: "none" } : { kind: "matches", ...known };
  const output = async (): Promise<KeyOutput | null> => {
    const result = await harness.write(
      { mark: `delete ${key} by ${harness.program.name}`, order: { keys: [key] } },
      (limits) => client.config.delete(key, { ...limits, ...expectOf(expectation) }),
      ({ revision }) => revision,
    );
    return outputOf(result, ({ revision }) => revision);
  };
  await harness.operate({ key, input: { kind: "delete", expectation } }, output());
}

/** A compare-and-set loop. Each round is recorded as an operation. */
async function update(harness: SdkHarness, key: string, seen: Map<string, Seen>): Promise<void> {
  const { random, client } = harness;
  const timeoutMs = random.magnitude(100, requestTimeoutMs);
  /** Settles the current round. */
  let settle: (output: KeyOutput | null) => void = () => undefined;
  const writes: Promise<void>[] = [];
  let mark = "";
  let round: SdkMutation | undefined;
  const compute = (
    current: { readonly value: unknown; readonly modRevision: number } | null,
  ): string => {
    // Another call means that the previous round wrote nothing.
    settle(null);
    if (round !== undefined) Object.assign(round, { outcome: "nothing", code: "another round" });
    const expectation: Expectation =
      current === null
        ? { kind: "absent" }
        : { kind: "matches", value: String(current.value), revision: current.modRevision };
    mark = harness.nextMark();
    round = harness.newMutation({ mark: `put ${key} ${mark}` });
    const output = new Promise<KeyOutput | null>((resolve) => {
      settle = resolve;
    });
    writes.push(harness.operate({ key, input: { kind: "put", value: mark, expectation } }, output));
    return mark;
  };
  const result = await harness.track(
    `update ${key}`,
    timeoutMs,
    client.config.update(key, compute, {
      contentType,
      timeoutMs,
      roundsMax: random.pick([1, 3, 16]),
    }),
  );
  if (result.ok) seen.set(key, { value: mark, revision: result.value.modRevision });
  if (round !== undefined) settleMutation(round, result, ({ modRevision }) => modRevision);
  settle(outputOf(result, ({ modRevision }) => modRevision));
  await Promise.all(writes);
}

/** A write's result for the history, or null if it certainly had no effect and observed nothing. */
function outputOf<Value>(
  result: Answered<Value, SdkFailure>,
  revisionOf: (value: Value) => number,
): KeyOutput | null {
  if (result.ok) return { kind: "written", revision: revisionOf(result.value) };
  const { code, actual } = result.error;
  if (code === "revision_mismatch") return { kind: "mismatch", actual: actual ?? null };
  if (code === "key_not_found") return { kind: "notFound" };
  return outcomeOf(result.error) === "unknown" ? { kind: "unknown" } : null;
}
