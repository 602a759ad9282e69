/** Runs the comparison. In each round, every system is started alone, warmed up and measured. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { at } from "../../../src/base/assert.ts";
import { LoadPool } from "./load-pool.ts";
import { describeMachine } from "./machine.ts";
import { withHealth } from "./node-health.ts";
import { lineOf, type Measurement, markdownOf } from "./report.ts";
import { costRows, type Row, rows, type Scale, type Side, sides } from "./rows.ts";
import { durability, type System, type SystemName, startSystem, systemNames } from "./systems.ts";
import { provideSystems, versionsOf } from "./tools.ts";
import { age, warmUp } from "./warm-up.ts";

/** What is compared, how often and for how long. */
export type CompareOptions = {
  readonly only?: readonly string[];
  readonly systems?: readonly SystemName[];
  readonly rounds: number;
  readonly seconds: number;
  readonly warmup: number;
  readonly writes: number;
  readonly quick?: boolean;
  readonly costs?: boolean;
  readonly processes: number;
  readonly dataDir?: string;
  readonly json?: string;
};

/** `--quick`: one short round. */
const quick = { rounds: 1, seconds: 1.5, warmup: 6, writes: 0 };

/** `--costs`: one round of long measurements. */
const costs = { rounds: 1, seconds: 12, warmup: 0, writes: 0 };

function planOf(options: CompareOptions) {
  if (options.costs === true) return { ...costs, offered: costRows };
  return { ...(options.quick === true ? quick : options), offered: rows };
}

/** Prints each measurement and a final table, and optionally writes the numbers to a file. */
export async function runCompare(options: CompareOptions): Promise<void> {
  const { rounds, seconds, warmup, writes, offered } = planOf(options);
  const scale: Scale = { seconds, bytes: 256, keys: 10_000 };
  const chosen = offered.filter(
    (row) => options.only?.some((part) => row.id.includes(part)) ?? true,
  );
  const systems = systemNames.filter(
    (name) =>
      (options.systems?.includes(name) ?? true) &&
      chosen.some((row) => sidesOf(row, name).length > 0),
  );
  provideSystems(systems);
  const directory = mkdtempSync(join(options.dataDir ?? tmpdir(), "keyhold-compare-"));
  const about = {
    ...describeMachine(directory),
    rounds,
    writes,
    ...scale,
    versions: versionsOf(systems),
    durability,
  };
  print(JSON.stringify(about, null, 2));
  const measurements: Measurement[] = [];
  const onMeasurement = (measurement: Measurement) => {
    measurements.push(measurement);
    print(lineOf(measurement));
  };
  const run = { scale, directory, warmup, writes, processes: options.processes, onMeasurement };
  try {
    for (let round = 1; round <= rounds; round += 1) {
      for (const name of systems) {
        const own = chosen.filter((row) => sidesOf(row, name).length > 0);
        for (const cluster of new Set(own.map(clusterOf))) {
          const rows = own.filter((row) => clusterOf(row) === cluster);
          await measureAlone(run, { name, rows, round });
        }
      }
    }
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
  print(`\n${markdownOf(chosen, measurements)}`);
  if (options.json !== undefined)
    writeFileSync(options.json, `${JSON.stringify({ about, measurements }, null, 1)}\n`);
}

/** What all measurements of a comparison share. */
type Run = {
  readonly scale: Scale;
  readonly directory: string;
  readonly warmup: number;
  readonly writes: number;
  readonly processes: number;
  readonly onMeasurement: (one: Measurement) => void;
};

/** A running system, and the processes that load it. */
type Target = { readonly system: System; readonly pool: LoadPool };

/** Starts one cluster, and measures the rows on it. */
async function measureAlone(
  run: Run,
  { name, rows, round }: { name: SystemName; rows: readonly Row[]; round: number },
): Promise<void> {
  const nodes = nodesOf(at(rows, 0));
  await using system = await startSystem(name, { nodes, directory: run.directory });
  using pool = new LoadPool(run.processes);
  const target = { system, pool };
  for (const row of rows) if (row.cold === true) await measure(run, target, { row, round });
  const warm = rows.filter((row) => row.cold !== true);
  if (warm.length > 0) await prepare(run, target, warm);
  for (const row of warm) await measure(run, target, { row, round });
}

/** Ages the system, and warms up the adapters that the rows use. */
async function prepare(
  { writes, warmup }: Run,
  { system, pool }: Target,
  rows: readonly Row[],
): Promise<void> {
  await age(system, pool, writes);
  const used = rows.flatMap((row) => sidesOf(row, system.name));
  for (const adapter of new Set(used.map((side) => sides[side].adapter)))
    await warmUp(system, pool, { adapter, seconds: warmup });
}

async function measure(
  { scale, onMeasurement }: Run,
  { system, pool }: Target,
  { row, round }: { row: Row; round: number },
): Promise<void> {
  for (const side of sidesOf(row, system.name)) {
    const work = () => row.measure({ system, pool, scale }, side);
    const measured = await (row.restarts === true ? work() : withHealth(system, work));
    onMeasurement({ round, row: row.id, side, measured });
  }
}

function clusterOf(row: Row): string {
  return `${nodesOf(row)} ${row.cluster}`;
}

function nodesOf(row: Row): number {
  return row.nodes ?? 3;
}

/** The sides of a row that belong to a system. */
function sidesOf(row: Row, system: SystemName): readonly Side[] {
  return [...new Set(row.pairs.flat())].filter((side) => sides[side].system === system);
}

function print(text: string): void {
  process.stdout.write(`${text}\n`);
}
