// Runs the sample of every method that writes, with one fault at a time. The log shows which keys a
// call has changed, so nothing here repeats the SDK's footprints.
import { expect, test } from "vitest";
import { clientSignatures } from "../../../openapi/client/arguments/signatures.ts";
import { unwrap } from "../../../openapi/client/index.ts";
import { storeIdOf } from "../../../src/node/bootstrap/formation.ts";
import { seed } from "../../kit/replay.ts";
import { sized } from "../../kit/size.ts";
import { type CommittedFact, replay } from "../checks/committed-log.ts";
import { checkSdkDeadlines } from "../checks/sdk-deadline-checks.ts";
import { followHold } from "../clients/sdk-holds.ts";
import { samples as commonSamples, holdSamples, type SampleCall } from "../clients/sdk-samples.ts";
import { scriptedWithSdk } from "../scripted-sdk.ts";

/** The exceptions in docs/guarantees.md: an acquire, and a call that waits for other clients. */
const unordered = ["barriers.arrive"];
/** A later write may come between their requests. */
const ofSeveralRequests = [
  "config.update",
  "config.policies.update",
  "config.deletePrefix in parts of large values",
  "config.rollbackPrefix in parts",
];

function signaturesIn(group, prefix = "") {
  return Object.entries(group).flatMap(([name, one]) =>
    "effect" in one ? [[prefix + name, one]] : signaturesIn(one, `${prefix}${name}.`),
  );
}

const signatures = new Map(signaturesIn(clientSignatures));
const methodOf = (sample: string) => sample.split(" ")[0];
const methodsOf = (table: object) => [...new Set(Object.keys(table).map(methodOf))].sort();
/** A signature lists its options when it finds an unknown one. */
const samples = {
  ...commonSamples,
  "config.put with a TTL":
    ({ config, name }) =>
    (tie) =>
      config.put(name, 1, tie?.leaseId ? tie : { ...tie, ttlMs: 3_600_000 }),
};

const takes = (method: string, option: string): boolean =>
  signatures.get(method).parameters.options?.checkInside({ unknown: true }).known.includes(option);

test("every method that writes or gives a hold has a sample in clients/sdk-samples.ts", () => {
  const methods = [...signatures.keys()].sort();
  const holding = methods.filter(
    (method) => takes(method, "ttlMs") && !["leases.grant", "config.put"].includes(method),
  );
  const writing = methods.filter(
    (method) => signatures.get(method).effect === "write" || holding.includes(method),
  );
  expect(methodsOf(samples)).toEqual(writing);
  expect(methodsOf(holdSamples)).toEqual([...holding, "locks.resume"].sort());
});

const changesIn = (facts: readonly CommittedFact[]) =>
  facts.flatMap(({ batches }) => batches).flatMap(({ changes }) => changes);

function keysOf(fact: CommittedFact): string[] {
  const keys = changesIn([fact]).flatMap(({ key }) => key ?? []);
  return fact.purge?.versions.length ? [...keys, fact.purge.key] : keys;
}

/** The changes, and the commands that ran under an idempotency key. */
const effectsOf = ({ facts }) => [
  ...changesIn(facts).map(({ kind }) => kind),
  ...facts.flatMap(({ command, request }) =>
    request && command?.isApplied ? command.body.kind : [],
  ),
];

async function start(sample: string) {
  const hasSpare = sample.startsWith("cluster.");
  const world = await (hasSpare
    ? scriptedWithSdk(3, { spares: 1, clockRates: [1, 1, 1, 1] })
    : scriptedWithSdk(1));
  const { cluster, network, resultOf } = world;
  if (hasSpare) world.node(3).start();
  const { invariants, membership } = cluster;
  const storeId = storeIdOf(cluster.cluster.clusterId);
  const process = world.startProgram([world.node(0)], { callsOver: "rest" });
  const { client } = process;
  const sleep = (delayMs: number) => process.sleep(delayMs);
  const fetch = network.fetch.bind(network);
  await resultOf(client.cluster.storeId());
  let runs = 0;

  /** Prepares the sample under a new name, lets `act` call it, and returns what that has committed. */
  const run = async (act: (call: SampleCall, name: string) => Promise<unknown>) => {
    const [name, holds] = [`sample-${++runs}`, []];
    const work = async (hold) => void holds.push(followHold(process, { name, stalls: [] }, hold));
    const call = await resultOf(samples[sample]({ ...client, name, work, sleep }));
    const prepared = invariants.committedEntries().length;
    const result = await resultOf(act(call, name));
    network.fetch = fetch;

    const { facts } = replay(invariants.committedEntries(), {
      ...{ storeId, membership, instances: cluster.cluster.first, snapshots: [] },
      appendedAtMs: (entry) => invariants.appendedAtMs(entry),
      committedAtMs: invariants.committedAtMs,
    });
    const endMs = cluster.scheduler.nowMs;
    expect(checkSdkDeadlines(facts, holds, { storeId, rateErrorMax: 0, endMs })).toEqual([]);
    expect(holds.length > 0, "gives a hold").toBe(sample in holdSamples);
    return { name, result, facts: facts.filter(({ index }) => index > prepared) };
  };

  /** The node executes each write, but the connection breaks before its first response. */
  const withLostResponses = async (call: SampleCall) => {
    const lost = new Set<string>();
    network.fetch = async (from, request) => {
      const response = await fetch(from, request);
      const route = `${request.method} ${new URL(request.url).pathname}`;
      if (request.method === "GET" || lost.has(route)) return response;
      lost.add(route);
      await sleep(50);
      throw new TypeError("fetch failed", { cause: { code: "ECONNRESET" } });
    };
    const result = await call();
    expect(lost.size).toBeGreaterThan(0);
    return result;
  };

  /** Calls `later` while the request of `earlier` is held up in the network. */
  const race = async (earlier, later) => {
    network.fetch = (from, request) => sleep(100).then(() => fetch(from, request));
    const first = earlier();
    await sleep(10);
    network.fetch = fetch;
    return Promise.all([first, later()]);
  };
  return { ...client, resultOf, run, withLostResponses, race };
}

const stride = sized(4, 1);

test.each(Object.keys(samples).filter((_, index) => (index + seed) % stride === 0))(
  "%s takes effect once and in order, and a hold ends before its lease",
  // The sample with large values writes 4 MiB for each run, and each run replays the whole log.
  { timeout: 180_000 },
  async (sample) => {
    const stage = await start(sample);
    const plain = await stage.run((call) => unwrap(call()));

    // A change of members cannot be made twice in one cluster.
    const { run, withLostResponses } = sample.startsWith("cluster.") ? await start(sample) : stage;
    const retried = await run(withLostResponses);
    // A token's secret is shown only once.
    expect(retried.result.error?.code).toBe(
      sample === "identity.createToken" ? "request_mismatch" : undefined,
    );

    expect(effectsOf(retried)).toEqual(effectsOf(plain));

    const keys = new Set(plain.facts.flatMap(keysOf));
    if (sample.startsWith("config.")) expect(keys.size, "changed keys").toBeGreaterThan(0);
    for (const key of unordered.includes(sample) ? [] : keys)
      await checkOrder(stage, sample, (name) => key.replace(plain.name, name));
    for (const option of ["guard", "leaseId"])
      if (takes(methodOf(sample), option)) await checkRelease(stage, option);
  },
);

/** The other write fails its condition, so it has a place in the log and disturbs no sample. */
async function checkOrder({ config, run, race }, sample: string, keyOf: (name: string) => string) {
  const other = (name: string) => () => config.delete(keyOf(name), { expect: { revision: 1e9 } });
  const orderIn = ({ facts, name }) =>
    facts.flatMap((fact) => {
      if (keysOf(fact).includes(keyOf(name))) return "sample";
      return fact.command?.body.kind === "configDelete" && !fact.command.isApplied ? "other" : [];
    });
  const what = `the writes to ${keyOf("NAME")}, which the call's footprint must name`;
  expect(orderIn(await run((call, name) => race(other(name), call))), what).toEqual([
    "other",
    "sample",
  ]);
  if (ofSeveralRequests.includes(sample)) return;
  expect(orderIn(await run((call, name) => race(call, other(name)))), what).toEqual([
    "sample",
    "other",
  ]);
}

/** A write that the end of its hold or lease has overtaken fails. */
async function checkRelease({ locks, run, race }, option: string) {
  await run(async (call, name) => {
    const hold = await unwrap(locks.acquire(name, { ttlMs: 60_000 }));
    const tie = { [option]: option === "guard" ? hold : hold.leaseId };
    const [written] = await race(
      () => call(tie),
      () => hold.release(),
    );
    expect(written.error, `with a ${option}`).toBeUndefined();
  });
}

test("a proclamation is overtaken neither by the next one nor by the release", async () => {
  const { elections, resultOf, race } = await start("elections.proclaim");
  const hold = unwrap(await resultOf(elections.campaign("e", { ttlMs: 60_000 })));
  const proclaim = (value: string) => () => unwrap(elections.proclaim(hold, value));
  await resultOf(race(proclaim("first"), proclaim("second")));
  expect(unwrap(await resultOf(elections.leader("e"))).candidate).toBe("second");
  await resultOf(race(proclaim("last"), () => hold.release()));
});

test.each(["writes", "otherwise"])(
  "a revocation does not overtake a put in `%s` that attaches a key to its lease",
  async (branch) => {
    const { config, leases, resultOf, race } = await start("leases.revoke");
    const { leaseId } = unwrap(await resultOf(leases.grant({ ttlMs: 60_000 })));
    const conditions = [{ key: "k", expect: branch === "writes" ? "absent" : "exists" }];
    const attach = () =>
      config.transact({ conditions, writes: [], [branch]: [{ key: "k", value: 1, leaseId }] });
    const results = await resultOf(race(attach, () => leases.revoke(leaseId)));
    expect(results).toMatchObject([{ ok: true }, { ok: true }]);
  },
);
