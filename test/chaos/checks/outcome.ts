/** The result of one check: a line of counts, the violations, and further lines to print. */
export type Outcome = {
  readonly summary: string;
  readonly findings: readonly string[];
  readonly details?: readonly string[];
};

export function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(2)} s`;
}

/** `Math.max` for lists that are too long to spread. An empty list gives 0. */
export function maxOf(numbers: readonly number[]): number {
  return numbers.reduce((max, each) => Math.max(max, each), 0);
}
