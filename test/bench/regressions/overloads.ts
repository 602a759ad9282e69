/** The pause, the kill and the surge of the recovery benchmark, under a load that rises. */
import { setTimeout as delay } from "node:timers/promises";
import { lab } from "../../src/node/security/tls/lab.ts";
import { generatorCommand, LoadGenerator } from "../recovery/generator.ts";
import { type Stage, signalAll, ttlSeconds, twoCores, untilNormal } from "../recovery/recovery.ts";
import { windowSeconds } from "../recovery/timeline.ts";
import { type Build, startSite } from "./site.ts";
import { type Figures, slowSecondsMax as waitSeconds } from "./verdict.ts";

export type Overload = {
  readonly name: string;
  /** What its load counts, and the option that sets the first load. */
  readonly option: "applications" | "rate";
  /** The factor between one load and the next. */
  readonly step: number;
  readonly usual: (load: number) => { readonly applications: number; readonly rate: number };
  readonly trouble: (stage: Stage, load: number) => Promise<void>;
  /** It leaves the cluster or its clients changed, so each load needs new ones. */
  readonly isLasting?: true;
};

export const overloads: readonly Overload[] = [
  {
    name: "pause",
    option: "applications",
    step: 1.25,
    usual: (applications) => ({ applications, rate: applications / 5 }),
    async trouble({ cluster }) {
      signalAll(cluster, "SIGSTOP");
      await delay(4_000);
      signalAll(cluster, "SIGCONT");
    },
  },
  {
    name: "leader-kill",
    option: "applications",
    step: 1.5,
    usual: (applications) => ({ applications, rate: applications / 5 }),
    async trouble({ cluster }) {
      await (await cluster.leader()).kill();
    },
    isLasting: true,
  },
  {
    name: "surge",
    option: "rate",
    step: 1.5,
    usual: () => ({ applications: 100, rate: 100 }),
    async trouble({ generator, rate }, load) {
      generator.setRate(load);
      await delay(5_000);
      generator.setRate(rate);
    },
  },
];

/** Between two troubles, so that a saturated generator catches up. */
const lightRate = 50;

/**
 * Repeats the trouble on a new cluster, from `first` on with more load each time, until `isLast`.
 * The duration is the time from the end of the trouble until service is normal.
 */
export async function raiseLoad(
  build: Build,
  { usual, trouble, step }: Overload,
  first: number,
  isLast: (load: number, figures: Figures) => boolean,
): Promise<{ readonly load: number; readonly figures: Figures }> {
  await using site = await startSite(build);
  const { cluster } = site;
  const plan = { endpoints: cluster.urls, ca: lab.cert, ttlSeconds, root: build.root };
  const command = generatorCommand("keyhold");
  using generator = new LoadGenerator(command, { ...plan, applications: 50 }, twoCores().generator);
  await generator.untilStarted();

  for (let load = first; ; load = Math.ceil(load * step)) {
    const { applications, rate } = usual(load);
    const stage = { cluster, generator, rate };
    await generator.growTo(applications, lightRate);
    generator.setRate(rate);
    await delay(load === first ? 5_000 : 1_000);

    const before = generator.sample();
    await trouble(stage, load);
    const after = await untilNormal(stage, { forSeconds: windowSeconds, waitSeconds });
    // A lease whose renewals have stopped takes a whole TTL to show as lost.
    await delay(Math.max(0, 1_000 * (before.seconds + ttlSeconds) - performance.now()));
    generator.setRate(lightRate);
    await generator.untilCurrent();

    const { sent, failed, lost, connections } = generator.sample();
    const figures = {
      calls: sent - before.sent,
      failed: failed - before.failed,
      unfinished: 0,
      lost,
      connections: connections - before.connections,
      warnings: generator.warnings.length,
      seconds: after.normalAfterSeconds ?? waitSeconds + windowSeconds,
      messages: generator.warnings.splice(0),
    };
    if (isLast(load, figures)) return { load, figures };
  }
}
