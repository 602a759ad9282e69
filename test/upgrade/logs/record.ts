// Records logs that the last release applies under the given cluster versions:
//
//     npx tsx test/upgrade/logs/record.ts 15
import { saveRecording } from "../recordings.ts";
import { lastRelease } from "../releases.ts";
import { edgeCases } from "./edge-cases.ts";
import { randomWorkloads } from "./random-workloads.ts";
import type { RecordedLog } from "./recorded-log.ts";
import { Recorder } from "./recorder.ts";

const versions = process.argv.slice(2).map(Number);
if (versions.length === 0) throw new Error("Name the cluster versions to record.");

const logs: RecordedLog[] = [];
for (const [name, workload] of Object.entries({ ...randomWorkloads, ...edgeCases })) {
  for (const clusterVersion of versions) {
    const log = new Recorder();
    if (clusterVersion > 1) log.append({ kind: "clusterVersion", version: clusterVersion });
    workload(log);
    log.endPart();

    // A raise converts parts of the state, over several entries.
    if (clusterVersion < lastRelease.clusterVersion)
      log.append({ kind: "clusterVersion", version: lastRelease.clusterVersion });
    for (const ms of [0, 1_000, 3_600_000]) {
      log.wait(ms);
      log.tick(4);
    }
    logs.push({ name, clusterVersion, parts: log.endPart() });
  }
}
saveRecording(`${lastRelease.commit}-logs`, logs);
