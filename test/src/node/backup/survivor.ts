import { encodeCommand } from "../../../../src/core/codec/command-codec.ts";
import { readMeta } from "../../../../src/core/machine/state/meta.ts";
import { restoreCluster } from "../../../../src/node/backup/restore.ts";
import { checkSnapshot } from "../../../../src/node/backup/snapshot-reader.ts";
import { readIdentity } from "../../../../src/node/storage/identity-file.ts";
import { LmdbStorage } from "../../../../src/node/storage/lmdb-storage.ts";
import { command, logWrite, noop } from "../../../contracts/entries.ts";
import { memoryDirectory } from "../../../kit/temporary-directory.ts";
import { make } from "../../core/machine/machine-fixture.ts";
import { optionsFor } from "../storage/storage-options.ts";
import { newStore, snapshotOf } from "./saved-store.ts";

/**
 * The data directory of a stopped node whose positions all differ. Its checkpoint is in term 5 and
 * after its snapshot. Its log ends with a put in term 6, and it has seen term 7.
 */
export async function stoppedSurvivor(id: string, checkpointRevision = 1_000) {
  const file = {
    async *read() {
      yield Buffer.from(snapshotOf(newStore()).join(""));
    },
  };
  const members = [{ id, peerUrl: "http://127.0.0.1:1", apiUrl: "http://127.0.0.1:2" }];
  const plan = { clusterName: "c", members, revision: checkpointRevision, wallTimeMs: 9 };
  const { directories } = await restoreCluster(
    { ...file, ...(await checkSnapshot(file)) },
    { ...plan, directory: memoryDirectory() },
  );
  const [directory] = directories;
  const { clusterId } = readIdentity(directory).standing;
  await using storage = await LmdbStorage.open({ ...optionsFor(directory), clusterId, nodeId: id });

  const meta = readMeta(storage.tables);
  const [applied, last] = [noop(meta.appliedIndex + 1, 5), command(meta.appliedIndex + 2, 6, 0)];
  last.payload.command = encodeCommand({ caller: null, request: null, body: make.put("k", "v") });
  const hardState = { currentTerm: 7, votedFor: null, lostLog: null };
  const entries = [applied, last];
  await new Promise((done) => storage.writeLog(logWrite({ hardState, entries }), done));
  const record = { ...meta, appliedIndex: applied.index, appliedTerm: applied.term };
  await new Promise((done) => storage.writeTables([{ table: "meta", key: "state", record }], done));
  return { directory, storeId: meta.storeId, lastIndex: last.index };
}
