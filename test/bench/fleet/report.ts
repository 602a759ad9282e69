/** Prints the costs of a fleet's phases, and decides whether the run passed. */
import { availableParallelism } from "node:os";
import type { PhaseCosts } from "./meter.ts";

const causesShown = 4;
/** The kernel and the benchmark itself take some of the rest. */
const saturatedShare = 0.8;
/** A client has 1.6 s for the exchange that keeps its watch current. */
const stallMsMax = 1_000;

export function describePhase(name: string, costs: PhaseCosts, applications: number): string {
  const { nodes, counts } = costs;
  const each = (field: keyof (typeof nodes)[number], digits = 0) =>
    nodes.map((node) => node[field].toFixed(digits)).join(" / ");
  const cpuSeconds = nodes.reduce((sum, node) => sum + node.cpuSeconds, 0);
  const eachMs = ((1000 * cpuSeconds) / applications).toFixed(2);
  const retries = Object.entries(costs.retries).sort(([, a], [, b]) => b - a);
  const lines = [
    `CPU        nodes ${cpuSeconds.toFixed(2)} s (${each("cpuSeconds", 2)}), ${eachMs} ms for each application`,
    `generator  CPU ${costs.generatorCpuSeconds.toFixed(2)} s, longest stall ${costs.generatorStallMs.toFixed(0)} ms`,
    ...limitsOf(costs, availableParallelism()).map((limit) => `limit      ${limit}`),
    `memory     ${each("residentMib")} MiB, peak ${each("peakMib")}`,
    `nodes      watches ${each("watches")}, log entries ${costs.logEntries}, syncs ${each("syncs")}, TCP segments ${costs.tcpSegments}`,
    `clients    renewals by a call ${counts.renewalCalls ?? 0}, new connections ${counts.connections ?? 0}, server-sent event streams ${counts.eventStreams ?? 0}`,
    `states     away ${counts.away ?? 0}, stale ${counts.stale ?? 0}, jeopardy ${counts.jeopardy ?? 0}, lost ${costs.lost}`,
    ...retries.slice(0, causesShown).map(([cause, count]) => `retries    ${count} of ${cause}`),
  ];
  return `${name}: ${costs.seconds.toFixed(1)} s\n${lines.map((line) => `  ${line}\n`).join("")}`;
}

/** The limits of a phase that applications on machines of their own would not have. */
export function limitsOf(costs: PhaseCosts, cores: number): readonly string[] {
  const { nodes, seconds, generatorCpuSeconds, generatorStallMs } = costs;
  const usedSeconds = nodes.reduce((sum, node) => sum + node.cpuSeconds, generatorCpuSeconds);
  const percent = Math.round((100 * generatorCpuSeconds) / usedSeconds);
  const limits: string[] = [];
  if (usedSeconds >= saturatedShare * cores * seconds)
    limits.push(`the machine was saturated, and the generator took ${percent} % of the CPU time`);
  if (generatorStallMs > stallMsMax)
    limits.push("the generator stalled, which causes timeouts that are no fault of the nodes");
  return limits;
}

export type Check = { readonly passed: boolean; readonly text: string };

export function describeCheck({ passed, text }: Check): string {
  return `${passed ? "ok" : "FAILED"}: ${text}`;
}

/** `granted` and `held` have the fencing tokens that the applications and the cluster know. */
export function checkLocks(
  lost: number,
  granted: ReadonlyMap<string, number | null>,
  held: ReadonlyMap<string, number>,
): readonly Check[] {
  const kept = [...granted].filter(([name, fence]) => held.get(name) === fence).length;
  return [
    { passed: lost === 0, text: `${lost} holders lost their lock` },
    {
      passed: kept === granted.size,
      text: `the cluster has ${kept} of ${granted.size} locks with their first fencing token`,
    },
  ];
}

export function checkLive({ stale = 0, compared = 0 }: PhaseCosts["counts"]): Check {
  return {
    passed: stale === 0 && compared > 0,
    text: `a live config was stale in ${stale} of ${compared} comparisons`,
  };
}

export function checkMemory(peakMib: number, mibMax: number): Check {
  return {
    passed: peakMib <= mibMax,
    text: `a node had at most ${Math.ceil(peakMib)} MiB, and may have ${mibMax}`,
  };
}
