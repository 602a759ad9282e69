/**
 * Runs random programs in several processes, with shutdowns and an outage at any point. Half of the
 * seeds have no outage, because a fault excuses most failures.
 */
import { unwrap } from "../../../openapi/client/index.ts";
import { type SdkWorld, scriptedWithSdk } from "../scripted-sdk.ts";
import { type RandomStream, randomStreams } from "../world/random.ts";
import { drawProgram } from "./program.ts";
import { type Ledger, Replica, ttlMs, waitMs } from "./replica.ts";

/** Programs, shutdowns and the outage begin within this time. */
const busyMs = 3_000;
/** An election, and the expiry of the leases that the outage has orphaned. */
const recoveryMs = 5_000 + ttlMs;

/** Returns the findings. */
export async function runPrograms(seed: number): Promise<string[]> {
  const world = await scriptedWithSdk(3, { seed });
  const { resultOf, startProgram } = world;
  const { scheduler } = world.cluster;
  // A stream of its own, so that a change to the SDK does not change the programs.
  const random = randomStreams(seed).sdk;
  const observer = startProgram().client;
  unwrap(await resultOf(observer.config.put("count", 0)));

  const findings: string[] = [];
  const outage = seed % 2 === 0 ? planOutage(world, random) : undefined;
  const ledger: Ledger = {
    nowMs: () => scheduler.nowMs,
    report: (finding) => findings.push(finding),
    wasDisturbed: (sinceMs) =>
      outage !== undefined && scheduler.nowMs >= outage.fromMs && sinceMs < outage.untilMs,
    working: new Set(),
    jobs: new Map(),
    updates: { acknowledged: 0, attempted: 0 },
  };

  let open = 0;
  const locks = random.sample(["a", "b", "c"], 3);
  const replicas = Array.from({ length: 4 }, () => new Replica(startProgram(), ledger));
  for (const replica of replicas) {
    const start = (afterMs: number, act: () => Promise<void>) => {
      open += 1;
      replica.process.after(afterMs, () => void act().then(() => open--));
    };
    for (let count = random.integer(2, 8); count > 0; count--) {
      const program = drawProgram(random, locks, String(open));
      const calmInMs = outage !== undefined && count === 1 ? outage.untilMs - scheduler.nowMs : 0;
      start(calmInMs + random.magnitude(1, busyMs), () => replica.run(program));
    }
    const interrupt = random.chance(0.4) ? undefined : random.chance(0.3);
    const stop = { timeoutMs: random.pick([1_500, 25_000]), interrupt };
    if (random.chance(0.5)) start(random.between(0, busyMs), () => replica.shutDown(stop));
  }
  if (!(await world.runUntil(() => open === 0, 2 * waitMs)))
    return [...findings, `${open} programs never ended`];

  await world.pass(outage === undefined ? 1_000 : 2 * ttlMs);
  for (const { name } of unwrap(await resultOf(observer.locks.list())).items)
    findings.push(`${name} is still held or awaited`);
  for (const [name, isDone] of ledger.jobs) {
    const { runs } = unwrap(await resultOf(observer.jobs.get(name)));
    if (!isDone && runs.some(({ outcome }) => outcome === "succeeded"))
      findings.push(`${name} is recorded as a success, but its work was cut short`);
  }
  const count = Number(unwrap(await resultOf(observer.config.get("count"))).value);
  if (count < ledger.updates.acknowledged || count > ledger.updates.attempted)
    findings.push(`the count is ${count} after the updates ${JSON.stringify(ledger.updates)}`);

  for (const { process } of replicas) await resultOf(process.client.shutdown());
  await world.pass(100);
  const left = replicas.flatMap(({ process }) => process.left());
  return [...findings, ...left.map((what) => `a closed client has ${what}`)];
}

/** Kills or pauses the leader or all nodes. Returns the period in which calls may fail. */
function planOutage(
  { cluster }: SdkWorld,
  random: RandomStream,
): { readonly fromMs: number; readonly untilMs: number } {
  const afterMs = random.magnitude(10, busyMs);
  const durationMs = random.between(500, 15_000);
  const nodes = random.chance(0.7) ? cluster.nodes : [cluster.leader()];
  const isPause = random.chance(0.5);
  cluster.scheduler.after(afterMs, () => {
    for (const node of nodes) {
      if (isPause) node.pause({ durationMs, keepsInbound: true });
      else node.crash({ downMs: durationMs });
    }
  });
  const fromMs = cluster.scheduler.nowMs + afterMs;
  return { fromMs, untilMs: fromMs + durationMs + recoveryMs };
}
