/** An estimate with its 95 % confidence interval. */
export type Ratio = { readonly value: number; readonly low: number; readonly high: number };

export const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0);
export const mean = (values: readonly number[]): number => sum(values) / values.length;

/**
 * Divides a figure of all our turns by that of theirs. Turns with the same index are one round.
 * The interval is a jackknife over the rounds, so a drift that slows both sides cancels out. A mean
 * of each round's ratio would understate a cost that is rare but large.
 */
export function ratioOf<Turn>(
  ours: readonly Turn[],
  theirs: readonly Turn[],
  figureOf: (turns: readonly Turn[]) => number,
): Ratio {
  const value = figureOf(ours) / figureOf(theirs);
  const logs = ours.map((_, round) =>
    Math.log(figureOf(ours.toSpliced(round, 1)) / figureOf(theirs.toSpliced(round, 1))),
  );
  const degrees = logs.length - 1;
  const variance = degrees * mean(logs.map((log) => (log - mean(logs)) ** 2));
  const margin = Math.exp(studentT(degrees) * Math.sqrt(variance));
  return { value, low: value / margin, high: value * margin };
}

/** The 97.5th percentile of Student's t distribution, within 0.5 %. */
function studentT(degrees: number): number {
  return [12.706, 4.303, 3.182, 2.776][degrees - 1] ?? 1.96 + 2.4 / degrees + 3 / degrees ** 2;
}

/** Whether the last three rates are less than 3 % above the three before them. */
export function isLevel(rates: readonly number[]): boolean {
  return rates.length >= 6 && mean(rates.slice(-3)) < 1.03 * mean(rates.slice(-6, -3));
}
