// Records what this checkout makes of logs at its newest cluster version:
//
//     node test/upgrade/logs/record.ts
import { clusterVersionSupported as clusterVersion } from "../../../src/core/machine/versions.ts";
import { saveRecording } from "../recordings.ts";
import { edgeCases } from "./edge-cases.ts";
import { randomWorkloads } from "./random-workloads.ts";
import type { RecordedLog } from "./recorded-log.ts";
import { Recorder } from "./recorder.ts";

const logs: RecordedLog[] = [];
for (const [name, workload] of Object.entries({ ...randomWorkloads, ...edgeCases })) {
  const log = new Recorder();
  log.append({ kind: "clusterVersion", version: clusterVersion });
  workload(log);
  log.endPart();

  // Background work continues, and then every lease expires.
  for (const ms of [0, 1_000, 3_600_000]) {
    log.wait(ms);
    log.tick(4);
  }
  logs.push({ name, clusterVersion, parts: log.endPart() });
}
saveRecording(`version-${clusterVersion}-logs`, logs);
