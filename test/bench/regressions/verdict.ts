/** Decides whether a candidate is clearly worse than a release. */

/** One run of one program on one build. */
export type Figures = {
  readonly calls: number;
  readonly failed: number;
  /** Calls without a result when the program's time ran out. */
  readonly unfinished: number;
  readonly lost: number;
  readonly connections: number;
  readonly warnings: number;
  readonly seconds: number;
  /** From the last result. Undefined if the program was killed before that. */
  readonly exitSeconds?: number | undefined;
  /** Error codes and warnings. */
  readonly messages: readonly string[];
};

export type Pair = { readonly release: Figures; readonly candidate: Figures };

const measures = {
  "failed calls": ({ failed, calls }) => failed / calls,
  "lost locks": ({ lost }) => lost,
  connections: ({ connections }) => connections,
  warnings: ({ warnings }) => warnings,
  /** A program that was cut off is assumed to continue at its pace. */
  duration: ({ seconds, calls, unfinished }) => (seconds * calls) / Math.max(1, calls - unfinished),
  exit: ({ exitSeconds }) => exitSeconds ?? Number.NaN,
} satisfies Record<string, (figures: Figures) => number>;

export type Measure = keyof typeof measures;

/** A candidate may reach `factor` times the release's figure, and `plus` more. */
export type Margins = Record<Measure, { readonly factor: number; readonly plus: number }>;

const usualMargins: Margins = {
  "failed calls": { factor: 2, plus: 0 },
  "lost locks": { factor: 2, plus: 0 },
  // A busy client may fill its pool of connections at one node, or at all three.
  connections: { factor: 3, plus: 10 },
  warnings: { factor: 2, plus: 0 },
  duration: { factor: 2, plus: 0.25 },
  exit: { factor: 2, plus: 0.5 },
};

const failedShareMax = 0.01;
export const slowSecondsMax = 12;

/** Whether a build has not withstood an overload. */
export function hasFailed({ calls, failed, lost, seconds }: Figures): boolean {
  return failed > failedShareMax * calls || lost > 0 || seconds > slowSecondsMax;
}

/** At the limit of a machine, the runs of one build differ widely. */
export const overloadMargins: Partial<Margins> = {
  "failed calls": { factor: 3, plus: failedShareMax },
  "lost locks": { factor: 3, plus: 0 },
  warnings: { factor: 3, plus: 100 },
  duration: { factor: 2, plus: 5 },
};

/**
 * The measures in which the candidate exceeds `times` its margin, or none unless it does so in every
 * pair of runs. They may differ between the pairs: one fault fails calls in one run, and loses locks
 * in the next.
 */
export function worseIn(
  pairs: readonly Pair[],
  margins: Partial<Margins> = {},
  times = 1,
  intended: readonly { readonly measure: Measure; readonly atMost: number }[] = [],
): Measure[] {
  const exceeded = pairs.map(({ release, candidate }) =>
    (Object.keys(measures) as Measure[]).filter((measure) => {
      const { factor, plus } = margins[measure] ?? usualMargins[measure];
      const figure = measures[measure](candidate);
      if (intended.some((one) => one.measure === measure && figure <= one.atMost)) return false;
      return figure > times * (factor * measures[measure](release) + plus);
    }),
  );
  return exceeded.every(({ length }) => length > 0) ? [...new Set(exceeded.flat())] : [];
}
