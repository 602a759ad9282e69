/** Runs the comparison. In each round, every system is started alone, warmed up and measured. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { at } from "../../../src/core/base/assert.ts";
import { keyNames } from "../key-names.ts";
import { describeMachine } from "./machine.ts";
import { withHealth } from "./node-health.ts";
import { plainClient } from "./plain-client.ts";
import { lineOf, type Measurement, markdownOf } from "./report.ts";
import { costRows, type Row, rows, type Side } from "./rows.ts";
import { type System, startSystem } from "./systems.ts";
import { provideSystems, versionsOf } from "./tools.ts";

type Options = Record<"rounds" | "seconds" | "writes", number> & {
  readonly only?: readonly string[];
  readonly systems: readonly Side[];
  readonly costs?: boolean;
  readonly dataDir?: string;
  readonly json?: string;
};

/** Prints each measurement and a final table, and optionally writes the numbers to a file. */
export async function runCompare(options: Options): Promise<void> {
  const { systems, writes, costs, only = [""] } = options;
  const { rounds, seconds } = costs ? { rounds: 1, seconds: 12 } : options;
  const chosen = (costs ? costRows : rows).filter(({ id }) => only.some((one) => id.includes(one)));
  provideSystems(systems);
  const directory = mkdtempSync(join(options.dataDir ?? tmpdir(), "keyhold-compare-"));
  using _ = { [Symbol.dispose]: () => rmSync(directory, { recursive: true, force: true }) };
  const versions = versionsOf(systems);
  const about = { ...describeMachine(directory), rounds, writes, seconds, versions };
  print(JSON.stringify(about));

  const measurements: Measurement[] = [];
  const measureAlone = async (round: number, side: Side, cluster: Row["cluster"]) => {
    await using system = await startSystem(side, { nodes: 3, directory });
    const own = chosen.filter((row) => row.cluster === cluster);
    for (const row of own) {
      if (row === own.find(({ cold }) => !cold)) await warmUp(system, writes);
      const work = () => row.measure(system, seconds);
      const measured = await (row.restarts ? work() : withHealth(system, work));
      const measurement = { round, row: row.id, side, measured };
      measurements.push(measurement);
      print(lineOf(measurement));
    }
  };
  const clusters = new Set(chosen.map((row) => row.cluster));
  for (let round = 1; round <= rounds; round++)
    for (const side of systems) for (const name of clusters) await measureAlone(round, side, name);

  print(`\n${markdownOf(chosen, measurements)}`);
  if (options.json !== undefined)
    writeFileSync(options.json, `${JSON.stringify({ about, measurements }, null, 1)}\n`);
}

async function warmUp({ name, urls }: System, writes: number): Promise<void> {
  const clients = urls.map((url) => plainClient(name, url));
  const nextKey = keyNames(10_000);
  let left = writes;
  const write = async (writer: number): Promise<void> => {
    while (left-- > 0) await at(clients, writer % clients.length).put(nextKey(), "x".repeat(256));
  };
  await Promise.all(Array.from({ length: 256 }, (_, writer) => write(writer)));
  for (const client of clients) client.close();
}

function print(text: string): void {
  process.stdout.write(`${text}\n`);
}
