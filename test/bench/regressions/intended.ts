/** The differences from a release that are intended. Everything else about a program is still judged. */
import type { Measure } from "./verdict.ts";

export type Intended = {
  readonly release: string;
  readonly programs: readonly string[];
  readonly measure: Measure;
  /** A higher figure is judged as usual. */
  readonly atMost: number;
  readonly reason: string;
};

export const intendedDifferences: readonly Intended[] = [];
