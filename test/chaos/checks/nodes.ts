import { entriesOf } from "../history.ts";
import { type Outcome, seconds } from "./outcome.ts";
import type { Timeline } from "./timeline.ts";

/**
 * No node exits by itself or fails to shut down cleanly, and no replica's state differs from the
 * others'.
 */
export function checkNodes({ history, isComplete }: Timeline): Outcome {
  const exits = entriesOf(history, "exit");
  const findings = exits
    .filter(({ isOrdered }) => !isOrdered)
    .map(({ node, status, at }) => `${node} exited with ${status} at ${seconds(at)}`);
  const scrapes = entriesOf(history, "stateHashes");
  const different = new Set(
    scrapes.filter(({ isDifferent }) => isDifferent).map(({ process }) => process),
  );
  for (const process of different)
    findings.push(`the state of ${process} differed from the leader's`);
  const counters = [...new Map(scrapes.map((scrape) => [scrape.process, scrape])).values()];
  const compared = counters.reduce((sum, each) => sum + each.compared, 0);
  if (isComplete && compared === 0) findings.push("no state hashes were compared");
  return { summary: `${exits.length} exits, ${compared} comparisons of a whole state`, findings };
}
