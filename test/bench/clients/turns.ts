/** Gives running systems short turns in a random order, so that all meet the same drift. */
import { percentile } from "../closed-loop.ts";
import type { RowName } from "./rows.ts";
import { isLevel, mean } from "./statistics.ts";

/** A turn lasts until its last operation has finished. A caller stops at its first error. */
export type Outcome = { seconds: number; latenciesMs: number[]; errors: string[] };

export type Side = {
  readonly title: string;
  readonly isKeyhold: boolean;
  readonly has: (row: RowName) => boolean;
  readonly run: (row: RowName, seconds: number) => Promise<Outcome>;
  readonly cpuSeconds: (row: RowName) => Record<"nodes" | "clients", number>;
  readonly stop: () => Promise<void>;
};

/** `nodes` and `clients` are CPU seconds. `deferred` is the part of both that followed the turn. */
export type Turn = Record<"operations" | "seconds" | "nodes" | "clients" | "deferred", number>;
export type Series = { turns: Turn[]; p50Ms: number; p99Ms: number; errors: string[] };

/** The CPU seconds of one side during any turn or pause. Only its own turn has an outcome. */
type Slot = { seconds: number; nodes: number; clients: number; outcome?: Outcome };

type Schedule = {
  readonly turns: number;
  readonly seconds: number;
  readonly random: () => number;
  readonly sleep: (ms: number) => Promise<void>;
};

/** Keyhold's last checkpoint starts up to three seconds after the last turn. */
const settleSeconds = 4;
const passSeconds = 10;

/** Returns a series for each side. One round that is not counted comes first. */
export async function takeTurns(sides: Side[], row: RowName, plan: Schedule): Promise<Series[]> {
  for (const side of sides) await side.run(row, plan.seconds);

  const ledgers = sides.map((side) => ({ side, last: side.cpuSeconds(row), slots: [] as Slot[] }));
  const record = (seconds: number, active?: Side, outcome?: Outcome) => {
    for (const ledger of ledgers) {
      const { side, last, slots } = ledger;
      const now = side.cpuSeconds(row);
      const used = { seconds, nodes: now.nodes - last.nodes, clients: now.clients - last.clients };
      slots.push(side === active ? { ...used, outcome } : used);
      ledger.last = now;
    }
  };
  for (let round = 0; round < plan.turns; round++)
    for (const waiting = [...sides]; waiting.length > 0;) {
      const [side] = waiting.splice(Math.floor(plan.random() * waiting.length), 1);
      const outcome = await side.run(row, plan.seconds);
      record(outcome.seconds, side, outcome);
    }
  for (let second = 0; second < settleSeconds; second++) {
    await plan.sleep(1000);
    record(1);
  }
  return ledgers.map(({ slots }) => seriesOf(slots));
}

/**
 * Charges each turn with the CPU time until the side's next turn, except for its idling, which
 * grows with the number of sides. The idle rate is the lower quartile of the slots without load.
 */
function seriesOf(slots: readonly Slot[]): Series {
  const waits = slots.filter(({ outcome }) => outcome === undefined);
  const [nodesIdle, clientsIdle] = (["nodes", "clients"] as const).map(
    (part) => Float64Array.from(waits, (one) => one[part] / one.seconds).sort()[waits.length >> 2],
  );
  const turns: Turn[] = [];
  for (const { outcome, seconds, nodes, clients } of slots) {
    const last = turns.at(-1);
    if (outcome !== undefined)
      turns.push({ operations: outcome.latenciesMs.length, seconds, nodes, clients, deferred: 0 });
    else if (last !== undefined) {
      last.nodes += nodes - nodesIdle * seconds;
      last.clients += clients - clientsIdle * seconds;
      last.deferred += nodes + clients - (nodesIdle + clientsIdle) * seconds;
    }
  }
  const sorted = Float64Array.from(slots.flatMap((slot) => slot.outcome?.latenciesMs ?? [])).sort();
  const errors = slots.flatMap((slot) => slot.outcome?.errors ?? []);
  return { turns, p50Ms: percentile(sorted, 0.5), p99Ms: percentile(sorted, 0.99), errors };
}

/**
 * Runs passes over all rows until Keyhold's rate is level, and yields that rate after each. All
 * builds get the same time, or the warmer one would win. Other systems get a fifth of it. If there
 * are any, the rate is relative to theirs, so that a slowing machine does not hide a rise.
 */
export async function* warmUp(sides: Side[], rows: readonly RowName[], secondsMax: number) {
  const rates: number[] = [];
  const pass = Math.min(passSeconds, secondsMax);
  for (let seconds = pass; seconds <= secondsMax && !isLevel(rates); seconds += pass) {
    const ours: number[] = [];
    const theirs: number[] = [];
    for (const row of rows)
      for (const side of sides.filter((each) => each.has(row))) {
        const turn = await side.run(row, pass / rows.length / (side.isKeyhold ? 1 : 5));
        if (turn.latenciesMs.length === 0) throw new Error(`${side.title}: ${turn.errors[0]}`);
        (side.isKeyhold ? ours : theirs).push(Math.log(turn.latenciesMs.length / turn.seconds));
      }
    const rate = Math.exp((mean(ours) || 0) - (mean(theirs) || 0));
    rates.push(rate);
    yield { seconds, gain: rate / rates[0], isLevel: isLevel(rates) };
  }
}
