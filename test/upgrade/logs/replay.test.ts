// A node replays the entries in its data directory, and a joiner those of its leader, under the
// cluster version at which they were written. A difference from the recording makes replicas
// diverge, so never record a released version again to make this pass.
import { expect, test } from "vitest";
import { applyEntries } from "../../../src/core/machine/apply.ts";
import { writeInitialState } from "../../../src/core/machine/state/meta.ts";
import { StagedTables } from "../../../src/core/machine/state/staged-tables.ts";
import { clusterVersionSupported } from "../../../src/core/machine/versions.ts";
import { toNodeId } from "../../../src/core/raft/types.ts";
import { softwareVersion, VersionCheck } from "../../../src/core/service/version-check.ts";
import { Commands } from "../../../src/core/service/writes/commands.ts";
import { MemoryTables, writeAll } from "../../contracts/memory-tables.ts";
import { readRecording } from "../recordings.ts";
import { hashOf, initialState, outcomeText, type RecordedLog } from "./recorded-log.ts";

const logs: readonly RecordedLog[] = [
  "040dd8ab-logs",
  "version-15-logs",
  "version-16-logs",
].flatMap(readRecording);
const versions = [...new Set(logs.map(({ clusterVersion }) => clusterVersion))];

test("every cluster version is recorded", () => {
  const fromFive = Array.from({ length: clusterVersionSupported - 4 }, (_, index) => 5 + index);
  expect(versions).toEqual([1, ...fromFive]);
});

test.each(versions)(
  "logs of cluster version %i replay to the recorded outcomes and hashes",
  (version) => {
    for (const { name, parts } of logs.filter((log) => log.clusterVersion === version)) {
      const commands = new Commands(new VersionCheck(toNodeId("n1"), softwareVersion));
      const disk = new MemoryTables();
      const tables = new StagedTables(disk);
      writeInitialState(tables, initialState);

      for (const [number, { entries, outcomes, hash }] of parts.entries()) {
        const where = `${name}, from index ${entries[0].index}`;
        const applied = applyEntries(
          tables,
          entries.map((entry) => commands.open(entry)),
        );
        const found = applied.map((one) => JSON.parse(outcomeText(one)));
        expect(found, where).toEqual(outcomes.map((text) => JSON.parse(text)));
        expect(hashOf(tables), where).toBe(hash);
        if (number % 3 !== 2) continue;
        writeAll(disk, tables.freeze());
        tables.settle();
      }
    }
  },
);
