// biome-ignore-all lint/style/noRestrictedGlobals: This conversion reads no clock.

/** A tick is any number. Those of the years 2001 to 2286 in Unix milliseconds are shown as times. */
export function isTime(tick: number): boolean {
  return tick >= 1e12 && tick < 1e13;
}

/** Formats a tick in a form that `--tick` reads back. */
export function tickText(tick: number): string {
  return isTime(tick) ? new Date(tick).toISOString().replace(".000Z", "Z") : String(tick);
}

/** The details of an audit record. Those of some actions start with a tick. */
export function withTickAsDate(action: string, about: readonly string[]): readonly string[] {
  const hasTick = /^job(Retried|Triggered|Cancelled)$/.test(action);
  return about.map((part, index) => (hasTick && index === 0 ? tickText(Number(part)) : part));
}
