/** Many callers make the same call at the same moment, on a cluster without faults. */
import { type KeyholdClient, unwrap } from "../../../openapi/client/index.ts";
import { scriptedWithSdk } from "../scripted-sdk.ts";

type Contender = {
  readonly client: KeyholdClient;
  readonly index: number;
  readonly count: number;
  readonly work: () => Promise<void>;
};
type Call = (contender: Contender) => Promise<{ readonly ok: boolean }>;

const ttlMs = 15_000;
const timeoutMs = 120_000;
const terms = { ttlMs, waitMs: timeoutMs };

async function several({ client, work }: Contender, names: readonly string[]): ReturnType<Call> {
  const hold = await client.locks.acquireAll(names, terms);
  return hold.ok ? work().then(() => hold.value.release()) : hold;
}

async function nested({ client, work }: Contender, outer: string, inner: string): ReturnType<Call> {
  const { using } = client.locks;
  const used = await using(outer, terms, () => using(inner, terms, work));
  return used.ok ? used.value : used;
}

export const contendedCalls = {
  "one lock": ({ client, work }) => client.locks.using("a", terms, work),
  "two locks": (one) => several(one, one.index % 2 ? ["a", "b"] : ["b", "a"]),
  "two of five locks": (one) =>
    several(one, [`n${one.index % 5}`, `n${(one.index + 1 + (one.index % 4)) % 5}`]),
  "two locks beside single ones": (one) =>
    one.index % 3 === 2
      ? several(one, ["a", "b"])
      : one.client.locks.using(one.index % 3 ? "a" : "b", terms, one.work),
  "two locks beside nesting in order": (one) =>
    one.index % 2 ? several(one, ["a", "b"]) : nested(one, "a", "b"),
  "two locks beside nesting in reverse": (one) =>
    one.index % 2 ? several(one, ["a", "b"]) : nested(one, "b", "a"),
  "two locks beside readers": (one) =>
    one.index % 3 === 2
      ? several(one, ["a", "b"])
      : one.client.locks.using(one.index % 3 ? "a" : "b", { ...terms, limit: 100 }, one.work),
  "a read-write lock": ({ client, index, work }) =>
    client.locks.using("a", { ...terms, limit: index % 5 ? 100 : 1 }, work),
  "an election": ({ client, work }) => client.elections.lead("a", { ttlMs }, work),
  "a barrier": async ({ client, count }) => {
    const arrived = await client.barriers.arrive("b", { parties: count, waitMs: terms.waitMs });
    return { ok: arrived.ok && arrived.value.passed };
  },
  update: ({ client, index }) => client.config.update("key", () => ({ index }), { timeoutMs }),
  patch: ({ client, index }) => client.config.patch("key", { index }, { timeoutMs }),
} satisfies Record<string, Call>;

export type ContendedCall = keyof typeof contendedCalls;
type Counts = { readonly finished: number; readonly revisions: number; readonly tookMs: number };

/** The callers are spread evenly over `clients` processes. */
export async function contend(
  call: ContendedCall,
  count: number,
  clients: number,
  { workMs = 10 } = {},
): Promise<Counts> {
  const { cluster, startProgram, resultOf, until } = await scriptedWithSdk(3);
  const { config } = startProgram().client;
  const revision = async () => unwrap(await resultOf(config.put("key", {}))).modRevision;
  const processes = Array.from({ length: clients }, () => startProgram());
  const before = await revision();
  const beganMs = cluster.scheduler.nowMs;

  const results: boolean[] = [];
  for (let index = 0; index < count; index++) {
    const process = processes[index % clients];
    const contender = { client: process.client, index, count, work: () => process.sleep(workMs) };
    void contendedCalls[call](contender).then(({ ok }) => results.push(ok));
  }
  await until(() => results.length === count, 2 * terms.waitMs);
  const tookMs = Math.round(cluster.scheduler.nowMs - beganMs);
  const revisions = (await revision()) - before - 1;
  return { finished: results.filter(Boolean).length, revisions, tookMs };
}
