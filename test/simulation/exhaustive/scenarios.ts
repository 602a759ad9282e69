/** The first states of the exhaustive search, and the test that explores a scenario. */
import { expect, it } from "vitest";
import { explore, type Scenario } from "./explore.ts";

const all = "n1 n2 n3 n4";
/** n1 leads term 1, and every node knows that entry 1 is committed. */
export const elected = [["n1", "times out", all]] as const;
/** Entry 2 is committed too, and n3 lacks it. */
export const committedWithoutN3 = [...elected, ["n1", "appends", "n1 n2"]] as const;
export const n2Diverged = [...elected, ["n2", "diverges", ""]] as const;
/** n1 has lost more entries than n2, the idle leader of term 2, can give back. */
export const stuckInQuarantine = [
  ...elected,
  ["n1", "appends", ""],
  ["n1", "appends", ""],
  ["n2", "times out", "n2 n3"],
  ["n2", "sends heartbeats", "n1"],
  ["n1", "loses its log", ""],
  ["n2", "sends heartbeats", all],
] as const;

/** Otherwise one message restores a whole log, and no node is ever halfway. */
export const oneEntryPerMessage = { messageBytesMax: 1 };

/** Declares a test that explores `scenario`, which must reach the mechanisms in `reaches`. */
export function itHolds(name: string, scenario: Scenario & { readonly reaches: string[] }): void {
  // The largest searches take over a minute on a busy machine.
  it(`keeps every invariant ${name}`, { timeout: 300_000 }, async ({ annotate }) => {
    const { states, reached } = explore(scenario);
    expect(reached).toEqual(expect.arrayContaining(scenario.reaches));
    await annotate(`${states} states`);
  });
}
