/** Builds the comparison table: medians over the rounds, and which system is ahead. */
import { at } from "../../../src/core/base/assert.ts";
import { type Measured, type Row, type Side, sides } from "./rows.ts";

/** One row, measured once on one system. */
export type Measurement = {
  readonly round: number;
  readonly row: string;
  readonly side: Side;
  readonly measured: Measured;
};

/** One measurement as a progress line. */
export function lineOf({ round, row, side, measured }: Measurement): string {
  const loop =
    measured["loopP99Ms"] === undefined
      ? ""
      : `, event loops late by p99 ${number(measured["loopP99Ms"])} ms`;
  return `${String(round).padStart(2)}  ${row.padEnd(23)} ${side.padEnd(13)} ${textOf(measured)}${loop}`;
}

/** Smaller differences are ties, since rounds of one workload vary by more than this. */
const levelWithin = 0.05;

/** The rows that both systems have run. A ratio above 1 means that Keyhold's median is better. */
export function markdownOf(rows: readonly Row[], measurements: readonly Measurement[]): string {
  const lines = rows.flatMap(({ id, title, verdict: { metric, better } }) => {
    const [ours = [], theirs = []] = sides.map((side) =>
      measurements.filter((one) => one.row === id && one.side === side).map((one) => one.measured),
    );
    if (ours.length === 0 || theirs.length === 0) return [];

    const quotient = medianOf(ours, metric) / medianOf(theirs, metric);
    const ratio = better === "more" ? quotient : 1 / quotient;
    const word = Math.abs(ratio - 1) <= levelWithin ? "level" : ratio > 1 ? "**ahead**" : "behind";
    const by = metric === "p50Ms" ? " by p50" : "";
    const cell = (all: readonly Measured[]) => `${textOf(medians(all))}${spread(all, metric)}`;
    return `| ${title} | ${cell(ours)} | ${cell(theirs)} | ${ratio.toFixed(2)}x${by}, ${word} |`;
  });
  return ["| work | Keyhold | etcd | Keyhold is |", "|---|---|---|---|", ...lines].join("\n");
}

function medians(all: readonly Measured[]): Measured {
  return Object.fromEntries(
    Object.keys(at(all, 0)).map((metric) => [metric, medianOf(all, metric)]),
  );
}

function medianOf(all: readonly Measured[], metric: string): number {
  return median(all.map((measured) => measured[metric] ?? 0));
}

export function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  const middle = sorted.length >> 1;
  return sorted.length % 2 === 1
    ? at(sorted, middle)
    : (at(sorted, middle - 1) + at(sorted, middle)) / 2;
}

/** The minimum and maximum over the rounds. */
function spread(all: readonly Measured[], metric: string): string {
  if (all.length < 2) return "";
  const values = all.map((measured) => measured[metric] ?? 0);
  const range = `${number(Math.min(...values))} to ${number(Math.max(...values))}`;
  return metric === "p50Ms" ? ` (p50 ${range} ms)` : ` (${range})`;
}

const phrases: Readonly<Record<string, (value: number, all: Measured) => string>> = {
  p50Ms: (value) => `p50 ${number(value)} ms`,
  p99Ms: (value) => `p99 ${number(value)} ms`,
  nodesUs: (value) => `CPU ${number(value)} us`,
  corePercent: (value) => `${number(value)} % of a core`,
  wakeUpsPerSecond: (value) => `${number(value)} wake-ups/s`,
  diskMbPerSecond: (value) => `${value.toFixed(2)} MB/s`,
  valueMbPerSecond: (value) => `${number(value)} MB/s`,
  cpuMsPerMb: (value) => `a node uses ${number(value)} ms of CPU for each MB`,
  bytesPerByte: (value) => `writes ${number(value)} bytes for each byte`,
  memoryMib: (value) => `${number(value)} MiB`,
  gapMs: (value, { longestGapMs = 0 }) => `${number(value)} ms, longest ${number(longestGapMs)} ms`,
  missing: (value) => (value === 0 ? "" : `**${number(value)} never came**`),
  terms: (value) => (value === 0 ? "" : `**term + ${number(value)}**`),
  errors: (value) => (value === 0 ? "" : `**${number(value)} errors**`),
};

function textOf(measured: Measured): string {
  const texts = Object.entries(phrases).map(([metric, phrase]) => {
    const value = measured[metric];
    return value === undefined ? "" : phrase(value, measured);
  });
  return texts.filter((text) => text !== "").join(", ");
}

export function number(value: number): string {
  return value.toLocaleString("en-US", { maximumFractionDigits: value < 20 ? 1 : 0 });
}
