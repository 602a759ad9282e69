// Units of time and size, and how people read and write them. The SDK has its own, because it is a
// package of its own.

/** Milliseconds by the unit's name, smallest first. */
export const timeUnits = {
  millisecond: 1,
  second: 1_000,
  minute: 60_000,
  hour: 3_600_000,
  day: 86_400_000,
} as const;

export const { minute: minuteMs, hour: hourMs, day: dayMs } = timeUnits;

/** Bytes by the unit's name, smallest first. */
export const sizeUnits = { byte: 1, kilobyte: 1e3, megabyte: 1e6, gigabyte: 1e9 } as const;

/** Formats a size, such as `12 kB`. */
export function formatBytes(bytes: number): string {
  const symbols = ["B", "kB", "MB", "GB", "TB"];
  const power = bytes < 1 ? 0 : Math.min(symbols.length - 1, Math.floor(Math.log10(bytes) / 3));
  const value = bytes / 1000 ** power;
  return `${value < 10 && power > 0 ? value.toFixed(1) : Math.round(value)} ${symbols[power]}`;
}

/** A rounded age, such as `40 s`, `5 min` or `3 h`. Clocks differ, so a negative one is `0 s`. */
export function formatAge(ms: number): string {
  if (ms < 2 * minuteMs) return `${Math.round(Math.max(0, ms) / 1000)} s`;
  return ms < 2 * hourMs ? `${Math.round(ms / minuteMs)} min` : `${Math.round(ms / hourMs)} h`;
}

/** Like `formatAge`, but finer for a short time, such as `900 ms` or `12.5 s`. */
export function formatDuration(ms: number): string {
  if (ms < 1_000) return `${Math.round(ms)} ms`;
  return ms < 2 * minuteMs ? `${Math.round(ms / 100) / 10} s` : formatAge(ms);
}
