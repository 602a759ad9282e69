/**
 * The command line of the benchmarks. docs/benchmarks.md has the current results.
 */

import { Command, InvalidArgumentError, Option } from "commander";
import { runCompare } from "./compare/compare.ts";
import { systemNames } from "./compare/systems.ts";
import { runConsole } from "./console.ts";
import { runHandoffs, runRenewals, runSizes } from "./crowds.ts";
import { runDoors } from "./doors.ts";
import { runEndurance } from "./endurance.ts";
import { runFailover } from "./failover.ts";
import { runFirstLock } from "./first-lock.ts";
import { runLearners } from "./learners.ts";
import { runLeaseEnds } from "./lease-ends.ts";
import { runLiveness } from "./liveness.ts";
import { runLoad } from "./load.ts";
import { runOverload } from "./overload.ts";
import { runProtectionCost } from "./protection-cost.ts";
import { runSizing } from "./sizing.ts";
import { runSnapshotBench } from "./snapshot-bench.ts";
import { runStart } from "./start.ts";
import { runStateBench } from "./state-bench.ts";
import { runStoreSize } from "./store-size.ts";
import { runWatchChurn } from "./watch-churn.ts";
import { runWatchDelivery } from "./watch-delivery.ts";
import { runWatchers } from "./watchers.ts";
import { workNames } from "./work.ts";

const count = (text: string): number => {
  const value = Number(text);
  if (!Number.isSafeInteger(value) || value < 1) throw new InvalidArgumentError("Not a whole number above 0.");
  return value;
};

const bench = new Command("bench").description("Measures Keyhold on this machine: three nodes and the load beside each other.");

bench
  .command("load")
  .description("closed loop: every client sends its next request after the previous response")
  .addOption(new Option("--work <name...>", "what to send").choices([...workNames]).default([...workNames]))
  .option("--clients <count>", "concurrent requests", count, 64)
  .option("--seconds <count>", "how long each workload is measured", count, 5)
  .option("--warmup <count>", "seconds before that", count, 2)
  .option("--bytes <count>", "size of a value", count, 256)
  .option("--nodes <count>", "size of the cluster that is started", count, 3)
  .option("--data-dir <dir>", "where its data goes, and stays (default: a temporary directory, removed)")
  .option("--target <url...>", "load these nodes instead of starting a cluster")
  .option("--to <which>", "all: clients spread over the nodes; leader: all to the leader", "all")
  .option("--json", "print one JSON object")
  .action(runLoad);

bench
  .command("compare")
  .description("Keyhold beside etcd and Redis: three nodes of each, one system at a time, everything synced")
  .option("--only <part...>", "rows whose name has one of these parts, such as put or put-64")
  .addOption(new Option("--systems <name...>", "which (default: all)").choices([...systemNames]))
  .option("--rounds <count>", "how often everything is done; medians are printed", count, 3)
  .option("--seconds <count>", "how long each measurement is", count, 4)
  .option("--warmup <count>", "seconds of load after a start; Node.js needs some 10 until its code is compiled", count, 10)
  .option("--writes <count>", "puts that each cluster applies before the warmup", (text) => Number(text), 200_000)
  .option("--quick", "every row once, and shortly: some three minutes")
  .option("--growth", "instead of the usual rows: more clients, keys, nodes, watchers and larger values; takes long")
  .option("--keys <count>", "size of the largest store of --growth", count, 1_000_000)
  .option("--processes <count>", "that share each load", count, 1)
  .option("--data-dir <dir>", "the disk for all data (default: that of the temporary directory)")
  .option("--json <file>", "write all measurements there")
  .option("--plot <file>", "write an SVG chart of the ratios to etcd there")
  .option("--node <path>", "another Node.js for nodes and load")
  .action(runCompare);

bench
  .command("protection")
  .description("what a put costs with tokens, with TLS, with encryption at rest, and without, on alternating clusters")
  .option("--rounds <count>", "measurements of each", count, 5)
  .option("--clients <count>", "concurrent requests", count, 64)
  .option("--seconds <count>", "how long each is measured", count, 5)
  .option("--warmup <count>", "seconds before that", count, 5)
  .action(runProtectionCost);

bench
  .command("store-size")
  .description("puts to a store of many keys and to one of 1,000, on alternating clusters; a million keys take ten minutes")
  .option("--keys <count>", "of the large store", count, 1_000_000)
  .option("--rounds <count>", "measurements of each", count, 7)
  .option("--seconds <count>", "how long each is measured", count, 4)
  .action(runStoreSize);

bench
  .command("sizing")
  .description("memory, disk, restart time and backup size of a node, as a store grows")
  .option("--keys <counts>", "rising, and separated by commas", (text) => text.split(",").map(count), [10_000, 1_000_000])
  .action(runSizing);

bench
  .command("learners")
  .description("the CPU time of the leader and of a learner, for reads and watches that either serves")
  .option("--seconds <count>", "how long each is measured", count, 5)
  .action(runLearners);

bench
  .command("endurance")
  .description("puts and locks without a pause: the heap and buffers of the nodes in each minute")
  .option("--minutes <count>", "how long", count, 20)
  .action(runEndurance);

bench
  .command("overload")
  .description("a leader is offered many times the puts that it can serve: what it accepts, and how fast")
  .option("--clients <count>", "of the usual load", count, 64)
  .option("--times <count>", "as many puts are offered", count, 10)
  .option("--connections <count>", "over which they are offered", count, 2000)
  .option("--seconds <count>", "how long each is measured", count, 8)
  .option("--warmup <count>", "seconds before that", count, 8)
  .option("--reads", "stale reads in place of puts")
  .action(runOverload);

bench
  .command("failover")
  .description("the write gap when the leader fails under load")
  .addOption(new Option("--how <way>", "kill -9, or a graceful stop").choices(["kill", "stop"]).default("kill"))
  .option("--times <count>", "how often", count, 10)
  .option("--clients <count>", "writers", count, 8)
  .option("--json", "print one JSON object")
  .action(runFailover);

bench
  .command("liveness")
  .description("a leader that is blocked, has a hung disk or is killed; and what the liveness worker costs in puts and memory")
  .option("--times <count>", "runs of each block and of the hung disk", count, 5)
  .option("--kills <count>", "leaders that are killed", count, 15)
  .option("--rounds <count>", "measurements of puts with and without the worker", count, 9)
  .option("--seconds <count>", "length of each", count, 4)
  .action(runLiveness);

bench
  .command("start")
  .description("a node with an empty store, from the start of its process until its API listens")
  .option("--times <count>", "how often; medians are printed", count, 15)
  .action(runStart);

bench
  .command("first-lock")
  .description("by the README, from nothing to the first lock: clone, install, build, start three nodes")
  .option("--json", "print one JSON object")
  .action(runFirstLock);

bench
  .command("doors")
  .description("package sizes, the startup time of `keyhold get`, and the load time of the web UI")
  .option("--times <count>", "runs of each short measurement; medians are printed", count, 20)
  .option("--json", "print one JSON object")
  .action(runDoors);

bench
  .command("console")
  .description("the bytes of each first view of the web console, and its speed with a large folder; needs Chromium")
  .option("--keys <count>", "keys in the folder", count, 100_000)
  .option("--times <count>", "runs of each measurement; medians are printed", count, 5)
  .action(runConsole);

bench
  .command("snapshot")
  .description("the time and memory that a large snapshot transfer takes")
  .option("--mib <count>", "size of the values in the store", count, 1024)
  .option("--value-bytes <count>", "size of each", count, 64 * 1024)
  .option("--chunk-bytes <count>", "target size of a chunk", count, 1024 * 1024)
  .option("--json", "print one JSON object")
  .action(runSnapshotBench);

bench
  .command("watchers")
  .description("many watches come back at once, and some read nothing: memory of the nodes, and term changes")
  .option("--sockets <count>", "watches of everything", count, 1000)
  .option("--silent <count>", "as many more that never read", (text) => Number(text), 0)
  .option("--mib <count>", "size of the values in the store", count, 100)
  .option("--value-bytes <count>", "size of each", count, 64 * 1024)
  .option("--seconds <count>", "how long they may take", count, 900)
  .addOption(new Option("--to <which>", "the node they come to").choices(["leader", "follower"]).default("leader"))
  .addOption(
    new Option("--from <where>", "the current state, or every revision since the first")
      .choices(["snapshot", "history"])
      .default("snapshot"),
  )
  .option("--json", "print one JSON object")
  .action(runWatchers);

bench
  .command("watch-delivery")
  .description("how long after a put began its change reaches each of many watchers")
  .option("--watchers <count>", "sockets, spread over the nodes", count, 1000)
  .option("--each <count>", "watches on each socket", count, 1)
  .option("--rate <count>", "changes a second", count, 20)
  .option("--seconds <count>", "how long", count, 5)
  .option("--nodes <count>", "size of the cluster that is started", count, 3)
  .option("--target <url...>", "watch these nodes instead of starting a cluster")
  .option("--lockstep", "put the next change when every watcher has the last one: on a busy machine, only CPU time counts")
  .option("--bare", "no cluster: processes that do nothing but write a ready message to as many sockets, for comparison")
  .option("--json", "print one JSON object")
  .action(runWatchDelivery);

bench
  .command("watch-churn")
  .description("watches are opened and closed again and again: whether memory comes back and nothing stays open")
  .option("--opens <count>", "watches in each of two laps", count, 10_000)
  .option("--at-a-time <count>", "sockets at a time", count, 100)
  .option("--mib <count>", "size of the values in the store", count, 1)
  .option("--value-bytes <count>", "size of each", count, 16 * 1024)
  .option("--json", "print one JSON object")
  .action(runWatchChurn);

bench
  .command("lease-ends")
  .description(
    "leases with a lock each end at the same moment: how long event loops stand still, and whether a holder keeps its lock",
  )
  .option("--leases <count>", "how many", count, 50_000)
  .option("--ttl <seconds>", "long enough to renew all of them in a third of it", count, 30)
  .option("--json", "print one JSON object")
  .action(runLeaseEnds);

bench
  .command("handoffs")
  .description("contenders for one lock, over Socket.IO: each releases at once, and queues again")
  .option("--contenders <count>", "how many", count, 64)
  .option("--handoffs <count>", "that are measured", count, 3000)
  .action(runHandoffs);

bench
  .command("renewals")
  .description("leases are renewed every five seconds: CPU time of the leader")
  .option("--leases <count>", "how many", count, 10_000)
  .option("--batch <count>", "in one message", count, 100)
  .option("--seconds <count>", "how long", count, 20)
  .action(runRenewals);

bench
  .command("sizes")
  .description("bytes that a node keeps for a key, a version, a lease, a waiter and an idle watch")
  .option("--count <count>", "of each", count, 10_000)
  .action(runSizes);

bench
  .command("state")
  .description(
    "what puts cost the state of one node, without clients, log and network; then what it costs to read all old changes",
  )
  .option("--puts <count>", "in each lap", count, 50_000)
  .option("--laps <count>", "how many; after 100,000 puts old ones are forgotten", count, 4)
  .option("--keys <count>", "that are there, and are written in a scattered order", count, 10_000)
  .option("--json", "print one JSON object")
  .action(runStateBench);

await bench.parseAsync();
