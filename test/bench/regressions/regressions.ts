/** Runs the same programs on a release and on a candidate, each with its own SDK and nodes. */
import { tmpdir } from "node:os";
import { projectRoot } from "../../kit/project-root.ts";
import { keyholdMain } from "../../kit/test-node.ts";
import { builtRelease } from "../../upgrade/releases.ts";
import { describeMachine } from "../compare/machine.ts";
import { type Overload, overloads, raiseLoad } from "./overloads.ts";
import { Report } from "./report.ts";
import { type Scenario, scenarios, warmUp } from "./scenarios.ts";
import { type Build, startSite } from "./site.ts";
import { type Figures, hasFailed, overloadMargins, type Pair } from "./verdict.ts";

type Options = {
  readonly against: string;
  readonly candidate?: string;
  readonly only?: readonly string[];
  readonly applications: number;
  readonly rate: number;
};

type Builds = { readonly release: Build; readonly candidate: Build };

/** Sets the exit code to 1 if the candidate is clearly worse, or a program was not measured. */
export async function runRegressions(options: Options): Promise<void> {
  const { against, candidate, only = [""] } = options;
  const names = [...scenarios, ...overloads].map(({ name }) => name);
  for (const part of only)
    if (!names.some((name) => name.includes(part)))
      throw new Error(`No program has "${part}" in its name. Choose from: ${names.join(", ")}`);
  const isChosen = ({ name }: Scenario | Overload) => only.some((part) => name.includes(part));

  const builds = {
    release: builtRelease(against),
    candidate: candidate ? builtRelease(candidate) : { root: projectRoot(), main: keyholdMain },
  };
  const report = new Report(against, (line) => process.stdout.write(`${line}\n`));
  const machine = { ...describeMachine(tmpdir()), node: process.version };
  report.begin(candidate ?? "the working tree", machine);

  if (scenarios.some(isChosen)) await compareScenarios(builds, scenarios.filter(isChosen), report);
  for (const overload of overloads.filter(isChosen))
    await compareOverload(builds, overload, options[overload.option], report).catch((error) =>
      report.notMeasured(overload.name, error),
    );
  process.exitCode = report.end();
}

async function compareScenarios(builds: Builds, chosen: Scenario[], report: Report): Promise<void> {
  await using release = await startSite(builds.release);
  await using candidate = await startSite(builds.candidate);
  for (const site of [release, candidate]) await warmUp.run(site);

  for (const { name, run, margins } of chosen)
    await report.compare(name, margins, inTurns({ release, candidate }, run));
}

/**
 * The candidate can be worse only at a load that it fails, so the release skips the lower ones. The
 * search for that load wears its cluster, so its figures are not compared.
 */
async function compareOverload(
  builds: Builds,
  overload: Overload,
  first: number,
  report: Report,
): Promise<void> {
  const raiseFrom = (start: number) =>
    raiseLoad(builds.candidate, overload, start, (tried, result) => {
      report.row(`${overload.name}-${tried}`, { candidate: result });
      return hasFailed(result) || overload.isLasting === true;
    });
  let { load, figures } = await raiseFrom(first);
  while (!hasFailed(figures))
    ({ load, figures } = await raiseFrom(Math.ceil(load * overload.step)));

  for (; ; load = Math.ceil(load * overload.step)) {
    const run = async (build: Build) =>
      (await raiseLoad(build, overload, load, () => true)).figures;
    // A build may connect ahead of a trouble or during it, so each application has two to spare.
    const connections = { factor: 2, plus: 2 * overload.usual(load).applications };
    const margins = { ...overloadMargins, connections };
    const rounds = inTurns(builds, run);
    if (await report.compareOverload(`${overload.name}-${load}`, margins, rounds)) return;
  }
}

/** Three pairs of runs, in alternating order. */
function inTurns<Side>(
  { release, candidate }: { readonly release: Side; readonly candidate: Side },
  run: (side: Side) => Promise<Figures>,
): readonly (() => Promise<Pair>)[] {
  const inOrder = async () => ({ release: await run(release), candidate: await run(candidate) });
  const reversed = async () => ({ candidate: await run(candidate), release: await run(release) });
  return [inOrder, reversed, inOrder];
}
