/**
 * Tells a leak from a plateau, on the node that is never restarted. Large writes raise resident
 * memory permanently, because glibc keeps what the node frees. So memory in use must stay flat, and
 * resident memory must level off. A level is the median of a quarter of the run: a leak raises it,
 * and a burst does not.
 */
import { entriesOf, type MemorySample } from "../history.ts";
import { maxOf, type Outcome } from "./outcome.ts";
import type { Timeline } from "./timeline.ts";

type Reading = (sample: MemorySample) => number;

/**
 * Caches and the JIT compiler make a young process grow, so a shorter run says nothing about leaks.
 */
const minutesMin = 20;
/** No fault pauses a node for nearly this long. */
const sampleGapMsMax = 120_000;
const rowMinutes = 2;

const resident: Reading = (it) => it.residentMib;
/** Buffers come from malloc too. */
const native: Reading = (it) => it.mallocUsedMib - it.buffersMib;

/** How far the last quarter may be above the higher of the first two. */
const limits: readonly { label: string; read: Reading; of: typeof maxOf; growthMax: number }[] = [
  // A generation of the record cache takes about 16 MiB, and is dropped as a whole.
  { label: "MiB live", read: (it) => it.heapMib + it.buffersMib, of: medianOf, growthMax: 20 },
  { label: "MiB native", read: native, of: medianOf, growthMax: 20 },
  // This also sees memory that bypasses malloc. It varies with the size of V8's young generation.
  {
    label: "MiB resident and not free",
    read: (it) => it.residentMib - it.mallocFreeMib,
    of: medianOf,
    growthMax: 64,
  },
  { label: "open files", read: (it) => it.files, of: maxOf, growthMax: 32 },
];

/** One larger rise is a step to a new plateau. Two in a row are no plateau. */
const residentRiseMibMax = 32;
/** Half of the memory that docs/operations/sizing.md recommends. */
const plateauMibMax = 512;

const columns: Readonly<Record<string, Reading>> = {
  heap: (it) => it.heapMib,
  buffers: (it) => it.buffersMib,
  native,
  "malloc free": (it) => it.mallocFreeMib,
  resident,
};

export function checkMemory({ history }: Timeline): Outcome {
  const samples = entriesOf(history, "memory");
  const { summary, findings } = judgeMemory(samples);
  const details = tableOf(samples);
  const upgradedAt =
    entriesOf(history, "fault").find(({ phase }) => phase === "recovered")?.at ?? 0;
  const endedAt = history.at(-1)?.at ?? 0;
  if (endedAt - upgradedAt < minutesMin * 60_000) {
    const caveat = `(not judged in under ${minutesMin} minutes)`;
    return { summary: `${summary} ${caveat}`, findings: [], details };
  }

  const times = [...samples.map(({ at }) => at), endedAt];
  const gapMs = maxOf(times.map((time, index) => time - (times[index - 1] ?? upgradedAt)));
  const gaps =
    gapMs > sampleGapMsMax ? [`there is no sample for ${Math.round(gapMs / 60_000)} minutes`] : [];
  return { summary, findings: [...gaps, ...findings], details };
}

/** Judges samples that were taken at a regular interval. */
export function judgeMemory(samples: readonly MemorySample[]): Outcome {
  const levelsOf = (read: Reading, of = medianOf) =>
    [0, 1, 2, 3].map((index) => {
      const length = samples.length / 4;
      return Math.round(of(samples.slice(index * length, (index + 1) * length).map(read)));
    });

  const findings: string[] = [];
  const parts = limits.map(({ label, read, of, growthMax }) => {
    const levels = levelsOf(read, of);
    const [first = 0, second = 0, , last = 0] = levels;
    const growth = last - Math.max(first, second);
    if (Number.isNaN(growth)) findings.push(`the samples do not say how many ${label} there are`);
    if (growth > growthMax) findings.push(`grew by ${growth} ${label}; the limit is ${growthMax}`);
    return `${levels.join(", ")} ${label}`;
  });

  const levels = levelsOf(resident);
  const [, second = 0, third = 0, last = 0] = levels;
  if (Math.min(third - second, last - third) > residentRiseMibMax)
    findings.push(`resident memory does not level off: ${levels.join(", ")} MiB`);
  if (maxOf(levels) > plateauMibMax)
    findings.push(`resident memory stays at ${maxOf(levels)} MiB; the limit is ${plateauMibMax}`);
  return {
    summary: `by quarter: ${levels.join(", ")} MiB resident; ${parts.join("; ")}`,
    findings,
  };
}

function tableOf(samples: readonly (MemorySample & { readonly at: number })[]): string[] {
  const minuteOf = (at: number) => rowMinutes * Math.floor(at / 60_000 / rowMinutes);
  const rows = [...new Set(samples.map(({ at }) => minuteOf(at)))].map((minute) => {
    const part = samples.filter(({ at }) => minuteOf(at) === minute);
    const cells = Object.values(columns).map((read) => {
      const values = part.map(read);
      return `${Math.round(medianOf(values))} (${Math.round(maxOf(values))})`;
    });
    return [String(minute), ...cells];
  });
  const lines = [["from minute", ...Object.keys(columns)], ...rows].map((cells) =>
    cells.map((cell) => cell.padStart(13)).join(""),
  );
  return ["Median (and peak) in MiB:", ...lines];
}

function medianOf(numbers: readonly number[]): number {
  return numbers.toSorted((a, b) => a - b)[numbers.length >> 1] ?? 0;
}
