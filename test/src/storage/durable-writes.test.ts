import fs, { readlinkSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { basename } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { toTerm } from "../../../src/raft/types.ts";
import { LmdbStorage } from "../../../src/storage/lmdb-storage.ts";
import { memoryDirectory } from "../../kit/temporary-directory.ts";
import { optionsFor } from "./storage-options.ts";

// File names are looked up in /proc.
test.runIf(process.platform === "linux").for([
  { platform: "darwin", log: ["00000001.log", "HIGH-WATER"], tables: ["data.mdb"] },
  { platform: "linux", log: [], tables: [] },
] as const)(
  "on $platform a write is acknowledged after the explicit syncs that it needs",
  async ({ platform, log, tables }) => {
    const synced: string[] = [];
    const { fdatasync } = fs;
    const spies = [
      vi.spyOn(process, "platform", "get").mockReturnValue(platform),
      vi.spyOn(fs, "fdatasync").mockImplementation((fd, done) =>
        fdatasync(fd, (error) => {
          synced.push(basename(readlinkSync(`/proc/self/fd/${fd}`)));
          done(error);
        }),
      ),
    ];
    syncBuiltinESMExports();
    onTestFinished(() => {
      for (const spy of spies) spy.mockRestore();
      syncBuiltinESMExports();
    });
    await using storage = await LmdbStorage.open(optionsFor(memoryDirectory()));
    const syncedBy = (write: (done: () => void) => void) => {
      synced.length = 0;
      return new Promise((resolve) => write(() => resolve([...synced])));
    };
    const hardState = { currentTerm: toTerm(1), votedFor: null, lostLog: null };
    expect(
      await syncedBy((done) =>
        storage.writeLog({ hardState, entries: [], compactTo: undefined }, done),
      ),
    ).toEqual(log);
    expect(
      await syncedBy((done) =>
        storage.writeTables([{ table: "deadlines", key: "a", record: true }], done),
      ),
    ).toEqual(tables);
  },
);
