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
  connections: { factor: 2, plus: 10 },
  warnings: { factor: 2, plus: 0 },
  duration: { factor: 2, plus: 0.25 },
  exit: { factor: 2, plus: 0.5 },
};

/** The measures in which the candidate exceeds its margin in every pair of runs. */
export function worseIn(pairs: readonly Pair[], margins: Partial<Margins> = {}): Measure[] {
  return (Object.keys(measures) as Measure[]).filter((measure) => {
    const { factor, plus } = margins[measure] ?? usualMargins[measure];
    const of = measures[measure];
    return pairs.every(({ release, candidate }) => of(candidate) > factor * of(release) + plus);
  });
}
