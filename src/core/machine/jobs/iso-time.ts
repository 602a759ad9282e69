// biome-ignore-all lint/style/noRestrictedGlobals: These conversions read no clock.

export function toIsoTime(unixMs: number): string {
  return new Date(unixMs).toISOString();
}

/** Accepts only what `toIsoTime` writes, because engines differ in what else they parse. */
export function parseIsoTime(text: unknown): number | undefined {
  const unixMs = typeof text === "string" ? Date.parse(text) : Number.NaN;
  return unixMs >= 0 && toIsoTime(unixMs) === text ? unixMs : undefined;
}
