/** A rounded age, such as `40 s`, `5 min` or `3 h`. Clocks differ, so a negative one is `0 s`. */
export function formatAge(ms: number): string {
  if (ms < 120_000) return `${Math.round(Math.max(0, ms) / 1000)} s`;
  return ms < 7_200_000 ? `${Math.round(ms / 60_000)} min` : `${Math.round(ms / 3_600_000)} h`;
}
