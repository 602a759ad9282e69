import type { Finding } from "./finding.ts";

/** The share of a cluster-wide limit from which `doctor` reports it. */
export const fullMax = 0.8;

type Usage = { readonly count: number; readonly max: number; readonly help: string };

/** Warns before the cluster rejects more of `things`. */
export function nearLimitFindings(things: string, { count, max, help }: Usage): readonly Finding[] {
  if (count < fullMax * max) return [];
  const [used, limit] = [count, max].map((number) => number.toLocaleString("en-US"));
  const effect = count < max ? "" : ", and rejects new ones";
  const what = `the cluster has ${used} of at most ${limit} ${things}${effect}`;
  return [{ level: "warning", what, help }];
}
