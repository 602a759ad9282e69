/**
 * The command line of the benchmarks. docs/benchmarks.md has the current results.
 */

import { Command, InvalidArgumentError, Option } from "commander";
import { lastRelease } from "../upgrade/releases.ts";
import { runBalancer } from "./balancer.ts";
import { cleanUpNames, runCleanUps, shapeNames } from "./clean-ups.ts";
import { runClients } from "./clients/clients.ts";
import { rowNames } from "./clients/rows.ts";
import { runCompare } from "./compare/compare.ts";
import { sides } from "./compare/rows.ts";
import { runDistance } from "./distance.ts";
import { runFleetCosts } from "./fleet/costs.ts";
import { runFanOut } from "./fleet/fan-out.ts";
import { phaseNames, runFleet } from "./fleet/fleet.ts";
import { runLearners } from "./learners.ts";
import { runLoad } from "./load.ts";
import { runPostgres } from "./postgres.ts";
import { runReads } from "./reads.ts";
import { runMemory } from "./recovery/memory.ts";
import { runRecovery, troubleNames } from "./recovery/recovery.ts";
import { runRegressions } from "./regressions/regressions.ts";
import { runSizes } from "./sizes.ts";
import { runSizing } from "./sizing.ts";
import { runTools } from "./tools.ts";
import { workNames } from "./work.ts";

const count = (text: string): number => {
  const value = Number(text);
  if (!Number.isSafeInteger(value) || value < 1)
    throw new InvalidArgumentError("Not a whole number above 0.");
  return value;
};

const bench = new Command("bench").description(
  "Measures Keyhold on this machine: three nodes and the load beside each other.",
);

bench
  .command("clients")
  .description(
    "rates and CPU times of running systems that take turns, as ratios of the first to each other one",
  )
  .option(
    "--systems <name...>",
    "keyhold, etcd, consul (the default three), etcd3, redlock, a release's commit or a built checkout; etcd:all, BUILD:preferred and BUILD:rest use other clients",
  )
  .addOption(new Option("--only <row...>", "which rows (default: all but one-*)").choices(rowNames))
  .option(
    "--round-trip-ms <count>",
    "between three zones, each with a node and a third of the clients; the defaults become the rows one-* and each way to use Keyhold and etcd",
    count,
  )
  .option("--turns <count>", "of each system in each row", count, 12)
  .option("--seconds <count>", "length of a turn", count, 1)
  .option("--warmup <count>", "the most seconds that each build gets to become level", count, 180)
  .option("--nodes <count>", "size of each cluster", count, 3)
  .option("--data-dir <dir>", "the disk for all data (default: that of the temporary directory)")
  .option("--json <file>", "write all measurements there")
  .option("--from <file>", "print the chosen systems and rows of such a file, and measure nothing")
  .option("--plot <file>", "write an SVG chart of the ratios there")
  .action(runClients);

bench
  .command("load")
  .description("closed loop: every client sends its next request after the previous response")
  .addOption(
    new Option("--work <name...>", "what to send").choices([...workNames]).default([...workNames]),
  )
  .option("--clients <count>", "concurrent requests", count, 64)
  .option("--seconds <count>", "how long each workload is measured", count, 5)
  .option("--warmup <count>", "seconds before that", count, 2)
  .option("--bytes <count>", "size of a value", count, 256)
  .option("--nodes <count>", "size of the cluster that is started", count, 3)
  .option(
    "--data-dir <dir>",
    "where its data goes, and stays (default: a temporary directory, removed)",
  )
  .option("--target <url...>", "load these nodes instead of starting a cluster")
  .option("--to <which>", "all: clients spread over the nodes; leader: all to the leader", "all")
  .option("--json", "print one JSON object")
  .action(runLoad);

bench
  .command("compare")
  .description("idle nodes, watches and failover of Keyhold and etcd, one system at a time")
  .option("--only <part...>", "rows whose name has one of these parts, such as idle or watch")
  .addOption(new Option("--systems <name...>", "which").choices(sides).default(sides, "both"))
  .option("--rounds <count>", "how often everything is done; medians are printed", count, 3)
  .option("--seconds <count>", "how long each measurement is", count, 4)
  .option("--writes <count>", "puts that warm up each cluster", count, 50_000)
  .option("--costs", "instead: an idle node, idle leases and large values; about 15 minutes")
  .option("--data-dir <dir>", "the disk for all data (default: that of the temporary directory)")
  .option("--json <file>", "write all measurements there")
  .action(runCompare);

bench
  .command("distance")
  .description("calls, failover and locks with a delay between three nodes")
  .option("--round-trip-ms <count>", "between any two nodes", count, 400)
  .option("--election-ticks <count>", "the election timeout, in ticks of 20 ms", count, 50)
  .option("--kills <count>", "how often the leader is killed", count, 10)
  .option("--main <file>", "the `keyhold` command of another build")
  .action(runDistance);

bench
  .command("balancer")
  .description(
    "how often HAProxy takes nodes out of service in a surge, on a slow network and through a leader kill, beside a release",
  )
  .option("--against <commit>", "the release", lastRelease.commit)
  .option("--clients <count>", "concurrent requests in the surge", count, 2_000)
  .option("--seconds <count>", "length of each run", count, 12)
  .option("--rounds <count>", "runs of each trouble on each build; all are printed", count, 2)
  .action(runBalancer);

bench
  .command("reads")
  .description("the latency of reads beside small and large writes, on disks that sync slowly")
  .option("--systems <name...>", "keyhold, a release's commit or a built checkout", ["keyhold"])
  .option("--sync-ms <count>", "added to each sync", count, 5)
  .option("--round-trip-ms <count>", "between any two nodes (default: no delay)", count)
  .option("--turns <count>", "of each build beside each size of writes", count, 10)
  .option("--seconds <count>", "length of a turn", count, 2)
  .option("--warmup <count>", "seconds of load for each build", count, 10)
  .action(runReads);

bench
  .command("fleet")
  .description(
    "many quiet applications, each with a connection, a live config and a lock, through a change, a leader kill and a rolling restart; fails if a lock is lost or a live config is stale",
  )
  .option("--applications <count>", "size of the fleet", count, 1_000)
  .addOption(
    new Option("--only <phase...>", "what follows the start")
      .choices(phaseNames)
      .default(phaseNames, "all"),
  )
  .option(
    "--surge <count>",
    "start only this many at a time, as a rolling deployment does (default: all)",
    count,
  )
  .option("--ttl-seconds <count>", "of each application's lock", count, 15)
  .option("--quiet-seconds <count>", "length of the quiet phase", count, 20)
  .option("--settle-seconds <count>", "length of the last phase", count, 45)
  .option("--wait-seconds <count>", "how long the fleet may take to become live", count, 120)
  .option("--no-tls", "plain HTTP for clients and peers")
  .option("--no-auth", "no tokens")
  .option(
    "--principals <count>",
    "that share the applications, each with its own token; the cluster has space for 9,999",
    count,
    100,
  )
  .option("--learners <count>", "further nodes that take their share of the applications", count)
  .option("--no-socket-renewals", "renew every lease over REST")
  .option("--sdk", "with the SDK's own sockets and whole configs; for up to 1,000 applications")
  .option("--minimal", "only parse each change, as the applications on etcd do")
  .addOption(
    new Option("--etcd", "the same fleet on etcd, without TLS and tokens")
      .conflicts(["sdk", "learners", "principals", "socketRenewals", "memoryMib"])
      .implies({ tls: false, auth: false }),
  )
  .option("--processes <count>", "that run the applications (default: one for 2,500)", count)
  .option("--memory-mib <count>", "the most resident memory that a node may have", count, 512)
  .option("--data-dir <dir>", "where the nodes' data and logs go, and stay (default: removed)")
  .option("--json <file>", "write all measurements there")
  .action(runFleet);

bench
  .command("fleet-costs")
  .description(
    "what the applications of `fleet` cost beside a release with its own SDK: bytes, memory, the CPU time of a change, and a list of the clients; three minutes for each pair",
  )
  .argument("<release>", "the commit of a release")
  .option("--applications <count>", "size of the fleet", count, 1_000)
  .option("--pairs <count>", "runs of each build, on new clusters", count, 2)
  .option(
    "--seconds <count>",
    "of each phase; a multiple of 15 has whole rounds of renewals",
    count,
    15,
  )
  .option("--json <file>", "write the figures of each run there")
  .action(runFleetCosts);

bench
  .command("fan-out")
  .description(
    "the first change and two changes a second to the applications of `fleet`, on etcd and with two clients of Keyhold; three minutes for each pair",
  )
  .option("--applications <count>", "size of the fleet", count, 1_000)
  .option("--pairs <count>", "runs of each system, on new clusters", count, 3)
  .option("--warmup-changes <count>", "before the steady ones, at four a second", count, 40)
  .option(
    "--seconds <count>",
    "of steady changes, and of quiet; a multiple of 5 has whole rounds of renewals",
    count,
    15,
  )
  .option("--json <file>", "write the figures of each run there")
  .action(runFanOut);

bench
  .command("recovery")
  .description(
    "applications with TLS and a steady arrival rate through a pause, a leader kill and a tenfold surge, beside etcd; about a minute for each run",
  )
  .addOption(
    new Option("--only <trouble...>", "which troubles")
      .choices(troubleNames)
      .default(troubleNames, "all"),
  )
  .addOption(
    new Option("--systems <name...>", "which systems")
      .choices(["keyhold", "etcd"])
      .default(["keyhold", "etcd"], "both"),
  )
  .option(
    "--applications <count>",
    "separate clients (default: 1,000, and 100 for the surge)",
    count,
  )
  .option("--rate <count>", "requests a second, from all applications together", count, 200)
  .option("--rounds <count>", "runs of each trouble on each system; all are printed", count, 1)
  .option("--wait-seconds <count>", "how long a cluster may take to become normal", count, 60)
  .option("--json <file>", "write all measurements there, second by second")
  .action(runRecovery);

bench
  .command("regressions")
  .description(
    "the same programs on a release and on the working tree, in turn; exits with 1 if the working tree is clearly worse; about ten minutes",
  )
  .option("--against <commit>", "the release", lastRelease.commit)
  .option("--candidate <commit>", "a release in place of the working tree")
  .option("--only <part...>", "programs whose name has one of these parts, such as put- or pause")
  .option("--applications <count>", "the first load of the pause and of the kill", count, 600)
  .option("--rate <count>", "the first load of the surge, in requests a second", count, 1_500)
  .action(runRegressions);

bench
  .command("clean-ups")
  .description(
    "the longest small write and the lost locks during each kind of clean-up; exits with 1 if one in parts fails or costs a lock",
  )
  .addOption(
    new Option("--only <name...>", "which clean-ups")
      .choices(cleanUpNames)
      .default(cleanUpNames, "all"),
  )
  .addOption(
    new Option("--shapes <name...>", "which data").choices(shapeNames).default(shapeNames, "both"),
  )
  .option("--large <count>", "values of 1 MB", count, 80)
  .option("--small <count>", "values of 100 bytes", count, 5_000)
  .option("--against <commit>", "also measure this release")
  .option("--cli <commit>", "use this release's CLI")
  .action(runCleanUps);

bench
  .command("tools")
  .description("the time of CLI calls, of a live config's start and of the console's first page")
  .option("--small <count>", "keys in the small folder", count, 20)
  .option("--large <count>", "keys in the large folder", count, 10_000)
  .option("--runs <count>", "of each; the median and the range are printed", count, 5)
  .option(
    "--build <name>",
    "of the nodes, the CLI and the console, but not the SDK: keyhold, a release's commit or a built checkout",
    "keyhold",
  )
  .action(runTools);

bench
  .command("memory")
  .description("the memory of a node under the applications of `recovery`, minute by minute")
  .option("--applications <count>", "separate clients", count, 100)
  .option("--rate <count>", "lock cycles a second, from all applications together", count, 250)
  .option("--minutes <count>", "how long", count, 20)
  .option("--no-semi-space-limit", "start the nodes without --max-semi-space-size")
  .option("--etcd", "measure etcd instead")
  .action(runMemory);

bench
  .command("sizing")
  .description("memory, disk, restart time and backup size of a node, as a store grows")
  .option(
    "--keys <counts>",
    "rising, and separated by commas",
    (text) => text.split(",").map(count),
    [10_000, 1_000_000],
  )
  .action(runSizing);

bench
  .command("learners")
  .description(
    "the CPU time of the leader and of a learner, for reads and watches that either serves",
  )
  .option("--seconds <count>", "how long each is measured", count, 5)
  .action(runLearners);

bench
  .command("postgres")
  .description(
    "a transfer in a plain, an advisory-locked and a fenced transaction; needs PostgreSQL and PgBouncer",
  )
  .option("--clients <count>", "concurrent transfers, each between its own accounts", count, 1)
  .option("--rounds <count>", "measurements of each, in turn; medians are printed", count, 5)
  .option("--seconds <count>", "length of each", count, 3)
  .option("--pgbouncer", "connect through PgBouncer's transaction pooling")
  .action(runPostgres);

bench
  .command("sizes")
  .description("bytes that a node keeps for a key, a version, a lease, a waiter and an idle watch")
  .option("--count <count>", "of each", count, 10_000)
  .action(runSizes);

await bench.parseAsync();
