/** Compares what applications get from each system. test/bench/README.md explains the method. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { SlowNetwork } from "../../kit/slow-network.ts";
import { describeMachine } from "../compare/machine.ts";
import { isInstalled, versionsOf } from "../compare/tools.ts";
import { plotOf } from "./plot.ts";
import { detailsOf, measuredRows, type Results, summaryOf } from "./report.ts";
import { isZoned, type RowName, rowNames, shape } from "./rows.ts";
import { prepareSide, startSide } from "./sides.ts";
import { type Side, takeTurns, warmUp } from "./turns.ts";
import { measureRoundTripMs } from "./zones.ts";

type Options = Record<"turns" | "seconds" | "warmup" | "nodes", number> &
  Partial<Record<"dataDir" | "json" | "from" | "plot", string>> & {
    readonly systems?: readonly string[];
    readonly only?: readonly RowName[];
    readonly roundTripMs?: number;
  };

const usualSystems = ["keyhold", "etcd", "consul"];
const zonedSystems = ["keyhold:preferred", "keyhold", "keyhold:rest", "etcd:all", "etcd"];

const print = (text: string): void => void process.stdout.write(`${text}\n`);

/** Sets the exit code to 1 if a measured operation fails. */
export async function runClients(options: Options): Promise<void> {
  if (options.turns < 2) throw new Error("An interval needs at least two turns.");
  const results = options.from === undefined ? await measure(options) : reprint(options);
  print(`\n${summaryOf(results)}`);
  if (options.plot !== undefined) writeFileSync(options.plot, plotOf(results));
}

function reprint({ from, systems: names, only = rowNames }: Options): Results {
  const saved: Results = JSON.parse(readFileSync(from, "utf8"));
  const chosen = names?.flatMap((name) => saved.systems.filter((each) => each.name === name));
  const results = { ...saved, systems: chosen ?? saved.systems };
  for (const row of rowNames) if (!only.includes(row)) delete results.systems[0].rows[row];
  for (const row of measuredRows(results)) print(`\n${detailsOf(results, row)}`);
  return results;
}

async function measure(options: Options): Promise<Results> {
  const { turns, seconds, nodes, roundTripMs } = options;
  const hasZones = roundTripMs !== undefined;
  const wanted = options.systems ?? (hasZones ? zonedSystems : usualSystems);
  const only = options.only ?? rowNames.filter((row) => isZoned(row) === hasZones);
  if (hasZones && (nodes !== 3 || wanted.includes("consul") || wanted.includes("redlock")))
    throw new Error("--round-trip-ms works only with three nodes of Keyhold or etcd.");
  const names = wanted.filter((name) => name !== "consul" || isInstalled(name));
  if (names.length < wanted.length) print("Skipping Consul, because `consul` is not on the PATH.");
  const plans = names.map(prepareSide);
  // The main job comes last, because it runs the code of all the others, which must be warm.
  const rows = rowNames.filter((row) => only.includes(row) && row in plans[0]).reverse();
  const directory = mkdtempSync(join(options.dataDir ?? tmpdir(), "keyhold-clients-"));
  const versions = versionsOf(plans.map(({ system }) => system));
  await using network = hasZones ? new SlowNetwork({ roundTripMs }) : undefined;
  const delay = network && { roundTripMs, measuredRoundTripMs: await measureRoundTripMs(network) };
  const about = {
    ...describeMachine(directory),
    versions,
    ...shape,
    nodes,
    turns,
    seconds,
    ...delay,
  };
  const systems = plans.map(({ title }, index) => ({ name: names[index], title, rows: {} }));
  const results = { about, warmUp: [], systems };
  print(JSON.stringify(about));

  const sides: Side[] = [];
  try {
    // With a delay, too few calls would run to warm anything up.
    if (hasZones) network.roundTripMs = 0;
    for (const plan of plans) sides.push(await startSide(plan, { nodes, directory, network }));
    for (const side of sides) if (side.has("put")) await fill(side);
    for await (const pass of warmUp(sides, rows, options.warmup)) {
      results.warmUp.push(pass);
      const verdict = pass.isLevel ? "level" : "not level yet";
      print(`Warm-up, ${pass.seconds} s: ${pass.gain.toFixed(2)} times the first rate, ${verdict}`);
    }
    if (hasZones) network.roundTripMs = roundTripMs;
    for (const row of rows) {
      const able = sides.filter((side) => side.has(row));
      const series = await takeTurns(able, row, { turns, seconds, random: Math.random, sleep });
      for (const [i, side] of able.entries()) systems[sides.indexOf(side)].rows[row] = series[i];
      if (series.some(({ errors }) => errors.length > 0)) process.exitCode = 1;
      print(`\n${detailsOf(results, row)}`);
      if (options.json !== undefined) writeFileSync(options.json, `${JSON.stringify(results)}\n`);
    }
    return results;
  } finally {
    await Promise.all(sides.map((side) => side.stop()));
    rmSync(directory, { recursive: true, force: true });
  }
}

/** Puts reach every key once before they repeat one. */
async function fill(side: Side): Promise<void> {
  for (let written = 0; written < shape.keys;) {
    const { latenciesMs, errors } = await side.run("put", 0.5);
    if (errors.length > 0) throw new Error(`${side.title}: ${errors[0]}`);
    written += latenciesMs.length;
  }
}
