/** Runs a share of the fleet's applications, and responds to each command of `generators.ts`. */
import { monitorEventLoopDelay } from "node:perf_hooks";
import { setTimeout as delay } from "node:timers/promises";
import { lightenTls, spreadConnections } from "./connections.ts";
import { EtcdApplication } from "./etcd-application.ts";
import type { Command, Progress, Share } from "./generators.ts";
import { useLightSockets } from "./light-socket.ts";
import { startSdkApplication } from "./sdk-application.ts";
import { Tally } from "./tally.ts";
import type { Application } from "./workload.ts";

const startedTogether = 20;
const readinessCheckMs = 100;

const tally = new Tally();
const fences: Record<string, () => number | undefined> = {};
const sentBytes = spreadConnections(tally);
const stalls = monitorEventLoopDelay({ resolution: 50 });
stalls.enable();

/**
 * Starts the applications as fast as this process can while it serves those that run. In one loop,
 * the first would time out before the last is created, as separate processes would not.
 */
async function start({ kind, plans, surge }: Share): Promise<void> {
  if (kind === "light") {
    useLightSockets();
    lightenTls();
  }
  let starting: Application[] = [];
  for (const [index, plan] of plans.entries()) {
    if (index % startedTogether === 0) await delay(0);
    while (surge !== undefined && starting.length >= surge) {
      await delay(readinessCheckMs);
      starting = starting.filter((it) => !it.isLive() || it.fence() === undefined);
    }
    const application =
      kind === "etcd" ? new EtcdApplication(plan, tally) : startSdkApplication(plan, tally);
    tally.applications.push(application);
    starting.push(application);
    fences[plan.lockName] = application.fence;
  }
}

function progress(mark: number): Progress {
  const { applications, counts, retries } = tally;
  const count = (is: (application: (typeof applications)[number]) => boolean) =>
    applications.reduce((sum, application) => sum + Number(is(application)), 0);
  return {
    current: count((application) => application.isLive() && application.mark() >= mark),
    granted: count((application) => application.fence() !== undefined),
    lost: count((application) => application.hasLostLock()),
    counts,
    retries,
  };
}

function respondTo(command: Command): unknown {
  switch (command.kind) {
    case "start":
      return void start(command.share);
    case "require":
      return tally.require(command.mark, command.acknowledgedAtMs);
    case "progress":
      return progress(command.mark);
    case "bytes":
      return sentBytes();
    case "arrivals":
      return tally.arrivedAtMs;
    case "stall": {
      const longestMs = stalls.max / 1e6;
      stalls.reset();
      return longestMs;
    }
    case "fences":
      return Object.entries(fences).map(([name, fence]) => [name, fence()]);
  }
}

process.on("message", (command: Command) => process.send?.({ response: respondTo(command) }));
process.on("disconnect", () => process.exit());
