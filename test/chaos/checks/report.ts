import { type Entry, entriesOf } from "../history.ts";
import { checkHolders, checkLiveConfigs } from "./clients.ts";
import { checkBackups, checkCompareAndSet, checkWatches, checkWrites } from "./data.ts";
import { checkLeader } from "./leader.ts";
import { checkLocks } from "./locks.ts";
import { checkMemory } from "./memory.ts";
import { checkNodes } from "./nodes.ts";
import { maxOf, type Outcome, seconds } from "./outcome.ts";
import { type Timeline, timelineOf } from "./timeline.ts";

type Report = readonly (Outcome & { readonly name: string })[];

const findingsShown = 8;
/** No fault lasts nearly this long, so a workload that is idle for longer is stuck. */
const idleMsMax = 120_000;

const checks: Readonly<Record<string, (timeline: Timeline) => Outcome>> = {
  run: checkRun,
  faults: checkFaults,
  writes: checkWrites,
  cas: checkCompareAndSet,
  locks: checkLocks,
  watches: checkWatches,
  live: checkLiveConfigs,
  holders: checkHolders,
  backups: checkBackups,
  leader: checkLeader,
  memory: checkMemory,
  nodes: checkNodes,
};

export function checkHistory(history: readonly Entry[]): Report {
  const timeline = timelineOf(history);
  return Object.entries(checks).map(([name, check]) => ({ name, ...check(timeline) }));
}

export function formatReport(report: Report): string {
  const lines = report.flatMap(({ name, summary, findings, details = [] }) => [
    `${findings.length > 0 ? "FAIL" : "ok  "} ${name.padEnd(8)} ${summary}`,
    ...findings.slice(0, findingsShown).map((finding) => `       ${finding}`),
    ...(findings.length > findingsShown
      ? [`       and ${findings.length - findingsShown} more`]
      : []),
    ...details.map((line) => `       ${line}`),
  ]);
  return `${lines.join("\n")}\n`;
}

/** The run finished without a failure, and every workload made progress throughout. */
function checkRun({ history, isComplete, writes, acknowledged }: Timeline): Outcome {
  const [start] = entriesOf(history, "start");
  const [stopped] = entriesOf(history, "stopped");
  const end = stopped?.at ?? history.at(-1)?.at ?? 0;
  const findings = entriesOf(history, "failure").map(
    ({ at, detail }) => `at ${seconds(at)}: ${detail}`,
  );
  if (!isComplete) findings.push("the run did not finish; the other checks cover what it recorded");
  for (const workload of start?.workloads ?? []) {
    const times = acknowledged
      .filter(({ key }) => key.startsWith(`${workload}/`))
      .map(({ at }) => at);
    const idleMs = maxOf(
      [...times, end].map((time, index) => time - (times[index - 1] ?? writes[0]?.at ?? 0)),
    );
    if (times.length === 0 || idleMs > idleMsMax)
      findings.push(`the ${workload} workload made no progress for ${seconds(idleMs)}`);
  }
  const stalls = (of: string) => {
    const lengths = entriesOf(history, "stall").flatMap((stall) =>
      stall.of === of ? [stall.ms] : [],
    );
    return `${lengths.length} (max ${seconds(maxOf(lengths))})`;
  };
  const cores =
    stopped === undefined ? "" : `, ${((stopped.cpuSeconds * 1000) / end).toFixed(2)} cores`;
  const machine = `harness stalls: event loop ${stalls("eventLoop")}, disk ${stalls("disk")}`;
  return {
    summary: `seed ${start?.seed}, ${(end / 60_000).toFixed(1)} minutes${cores}; ${machine}`,
    findings,
  };
}

/** The cluster recovered from every kind of fault at least once. */
function checkFaults({ history }: Timeline): Outcome {
  const recovered = entriesOf(history, "fault").filter(({ phase }) => phase === "recovered");
  const counts = (entriesOf(history, "start")[0]?.faults ?? []).map((name) => ({
    name,
    count: recovered.filter((fault) => fault.name === name).length,
  }));
  return {
    summary: `${recovered.length}: ${counts.map(({ name, count }) => `${name} ${count}`).join(", ")}`,
    findings: counts
      .filter(({ count }) => count === 0)
      .map(({ name }) => `"${name}" was never completed`),
  };
}
