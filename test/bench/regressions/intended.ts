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

export const intendedDifferences: readonly Intended[] = [
  {
    release: "a1f7e72d",
    programs: [
      "delete-prefix-burst-one-0ms-1x",
      "delete-prefix-burst-one-20ms-10x",
      "delete-prefix-burst-many-0ms-10x",
    ],
    measure: "connections",
    // A full pool of connections at each of three nodes.
    atMost: 200,
    reason:
      "Each prefix delete in flight needs a connection. 0.6.0 sends one at a time or blocks its process, and finishes fewer.",
  },
];
