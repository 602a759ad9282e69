/** The programs with a fixed load, and the faults that some of them meet. */
import { setTimeout as delay } from "node:timers/promises";
import { at } from "../../../src/core/base/assert.ts";
import { get } from "../../kit/tls-files.ts";
import { until } from "../../kit/until.ts";
import type { System } from "../compare/systems.ts";
import { type OperationName, shortTtlMs } from "./operations.ts";
import { Program, type Shape } from "./program.ts";
import { type Site, startRelay } from "./site.ts";
import type { Figures, Margins } from "./verdict.ts";

export type Scenario = {
  readonly name: string;
  readonly run: (site: Site) => Promise<Figures>;
  readonly margins?: Partial<Margins>;
};

/** The calls of a usual burst. */
const usualCalls = {
  put: 60,
  update: 40,
  patch: 20,
  "delete-prefix": 800,
  lock: 30,
  set: 20,
  job: 20,
  live: 10,
} satisfies Partial<Record<OperationName, number>>;

/** Five of the 16 combinations, in which any two properties still meet in every way. */
const variants = [
  ["burst", "one", 0, 1],
  ["steady", "many", 20, 1],
  ["burst", "one", 20, 10],
  ["burst", "many", 0, 10],
  ["steady", "one", 0, 10],
] as const;

const usualPerSecond = 20;

function plain(name: string, shape: Shape, secondsMax = 3): Scenario {
  return {
    name,
    async run(site) {
      using program = new Program(site, shape);
      return await program.figures(secondsMax);
    },
  };
}

function variantsOf(operation: keyof typeof usualCalls): readonly Scenario[] {
  return variants.map(([pace, spread, roundTripMs, size]) => {
    const calls = size * (pace === "burst" ? usualCalls[operation] : usualPerSecond);
    const names = spread === "one" ? 1 : calls;
    const needsKeys = ["update", "patch", "delete-prefix"].includes(operation);
    return plain(`${operation}-${pace}-${spread}-${roundTripMs}ms-${size}x`, {
      operation,
      calls,
      names,
      keys: needsKeys ? Math.min(names, 400) : 0,
      isDistant: roundTripMs > 0,
      ...(pace === "steady" ? { perSecond: calls } : {}),
    });
  });
}

/** Its duration is the time from the kill until all locks are free. */
const killedClient: Scenario = {
  name: "killed-client",
  // The TTL sets this duration, and not the speed of the machine.
  margins: { duration: { factor: 1, plus: (0.6 * shortTtlMs) / 1_000 } },
  async run(site) {
    using program = new Program(site, { operation: "transfer", calls: 260, names: 1 });
    await until("transfers succeed", () => program.succeeded >= 30);
    const figures = await program.figures(0);
    program[Symbol.dispose]();

    const killedMs = performance.now();
    await until("the locks are free", async () => {
      if (performance.now() - killedMs > 4 * shortTtlMs) return true;
      const locks = await get(`${site.cluster.urls[0]}/v1/locks?prefix=${program.prefix}&limit=1`);
      return locks?.status === 200 && JSON.parse(locks.text).items.length === 0;
    });
    return { ...figures, unfinished: 0, seconds: (performance.now() - killedMs) / 1_000 };
  },
};

/**
 * A client with the default timeouts loses its connections to a healthy endpoint, and its other
 * endpoint is silent.
 */
const silentEndpoint: Scenario = {
  name: "silent-endpoint",
  // Timeouts of 3 s set this duration, and not the speed of the machine.
  margins: { duration: { factor: 1, plus: 1.5 } },
  async run(site) {
    using first = await startRelay(at(site.cluster.urls, 0));
    using second = await startRelay(at(site.cluster.urls, 1));
    const endpoints = [first.url, second.url];
    // The second call comes just after the break. No watch or renewal finds the silence before it.
    const calls = {
      operation: "update",
      names: 2,
      calls: 2,
      perSecond: 0.2,
      ttlMs: 60_000,
    } as const;
    using program = new Program(site, { ...calls, endpoints });
    await program.untilCalling();
    await delay(4_700);

    const [used, other] = first.clients.size > 0 ? [first, second] : [second, first];
    if (other.clients.size > 0) throw new Error("the client has used both endpoints");
    other.silence();
    for (const client of used.clients) client.destroy();
    return await program.figures(12);
  },
};

/** A name always meets the same operation, because eight divides 400. A client meets them all. */
const fleet = {
  operation: "mixed",
  names: 400,
  keys: 400,
  applications: 9,
  ttlMs: 15_000,
} as const;

/** Three nodes on one core can take the default timeout to start, which fails calls by chance. */
const patientFleet = { ...fleet, requestTimeoutMs: 30_000 };

function during(name: string, shape: Shape, fault: (cluster: System) => Promise<void>): Scenario {
  return {
    name,
    async run(site) {
      using program = new Program(site, { ...shape, perSecond: 40 });
      await program.untilCalling();
      await delay(1_000);
      await fault(site.cluster);
      await delay(1_000);
      program.stopCalling();
      return await program.figures(12);
    },
  };
}

export const warmUp = plain("warm-up", { ...patientFleet, perSecond: 300, calls: 900 });

export const scenarios: readonly Scenario[] = [
  ...(Object.keys(usualCalls) as (keyof typeof usualCalls)[]).flatMap(variantsOf),
  plain("guarded-writes", { operation: "guarded-writes", calls: 1, names: 1, isDistant: true }, 6),
  plain("release-in-update", { operation: "release-in-update", calls: 1, names: 1 }),
  plain("purge", { operation: "purge", calls: 20, perSecond: 20, names: 20, keys: 20 }),
  killedClient,
  silentEndpoint,
  // These come last, because they leave the nodes cold.
  during("rolling-restart", fleet, async ({ nodes }) => {
    for (const node of nodes) {
      await node.stop();
      await node.start();
    }
  }),
  during("outage", patientFleet, async ({ nodes }) => {
    await Promise.all(nodes.map((node) => node.kill()));
    await delay(1_000);
    await Promise.all(nodes.map((node) => node.start()));
  }),
];
