/**
 * Opens the data directory in its first argument, and writes entries until it is killed, printing
 * each acknowledgement. After entry n it writes a row for that entry, and a row that holds n.
 */
import { writeSync } from "node:fs";
import { LmdbStorage } from "../../../../src/node/storage/lmdb-storage.ts";
import { command, logWrite } from "../../../contracts/entries.ts";
import { optionsFor } from "./storage-options.ts";

const [directory = "", batchesMax = "1000000"] = process.argv.slice(2);
const storage = await LmdbStorage.open({
  ...optionsFor(directory),
  onFatal: (error) => {
    writeSync(1, `fatal ${error.message}\n`);
    // At once, as production does: after a failed write LMDB's memory cannot be trusted to survive
    // an orderly exit.
    process.kill(process.pid, "SIGKILL");
  },
});
writeSync(1, `open ${storage.log.lastIndex}\n`);
/** Like a node, it first writes to the tables what an earlier process had only logged. */
let written = Number(storage.tables.get("requestOrder", "last") ?? 0);
next();

function next(): void {
  const index = written + 1;
  if (index > Number(batchesMax)) return;
  if (index <= storage.log.lastIndex) writeRows(index);
  else storage.writeLog(logWrite({ entries: [command(index, 1, 256)] }), () => writeRows(index));
}

function writeRows(index: number): void {
  const rows = [
    { table: "requestOrder", key: String(index).padStart(8, "0"), record: "x".repeat(1000) },
    { table: "requestOrder", key: "last", record: String(index) },
  ] as const;
  storage.writeTables(rows, () => {
    written = index;
    writeSync(1, `ack ${index}\n`);
    next();
  });
}
