/** Runs the storage contract on the simulator's disk, as a simulated process sees it. */
import { calmDisk, DiskModel } from "../simulation/world/disk-model.ts";
import { GuardedDisk } from "../simulation/world/guarded-disk.ts";
import { randomStreams } from "../simulation/world/random.ts";
import { Scheduler } from "../simulation/world/scheduler.ts";
import { StateHash } from "../simulation/world/state-hash.ts";
import { membership } from "./entries.ts";
import { emptyImage } from "./memory-storage.ts";
import { MemoryTables, writeAll } from "./memory-tables.ts";
import { describeStorage } from "./storage-contract.ts";

const nothing = () => undefined;

describeStorage("the simulator's disk", async () => {
  const scheduler = new Scheduler();
  const checks = {
    beforeLogWrite: nothing,
    afterLogWrite: nothing,
    afterTablesWrite: nothing,
    afterInstall: nothing,
    failed: nothing,
  };
  const disk = new DiskModel(
    { scheduler, random: randomStreams(1).disk, ...checks },
    { start: { base: emptyImage(membership).log.base }, rates: calmDisk },
  );
  return {
    open: async () =>
      new GuardedDisk(disk, (begin, done) => {
        begin(done);
        setImmediate(() => {
          while (scheduler.next(scheduler.nowMs + 60_000));
        });
      }),
    receiveSnapshot: async ({ meta, rows }) => {
      const tables = new MemoryTables();
      writeAll(tables, rows);
      disk.receive({ meta, tables, hash: new StateHash() });
    },
    close: async () => disk.crash(),
    dispose: async () => undefined,
  };
});
