// Copies a snapshot between two data directories inside the one that the first argument names, and
// prints when it starts and ends.
import { writeSync } from "node:fs";
import { join } from "node:path";
import { LmdbStorage } from "../../../../src/node/storage/lmdb-storage.ts";
import { appliedAt, baseAt, logWrite, noop } from "../../../contracts/entries.ts";
import { optionsFor } from "./storage-options.ts";

const [parent = ""] = process.argv.slice(2);
const sender = await LmdbStorage.open(optionsFor(join(parent, "sender")));
const receiver = await LmdbStorage.open(optionsFor(join(parent, "receiver")));
await new Promise<void>((resolve) => sender.writeLog(logWrite({ entries: [noop(1, 1)] }), resolve));
await new Promise<void>((resolve) => sender.writeTables([appliedAt(baseAt(1, 1))], resolve));
const source = sender.openSnapshot({ meta: baseAt(1, 1), chunkBytesMax: 1000 });

writeSync(1, "receiving\n");
const sink = receiver.beginSnapshot();
for (let bytes = source.read(0); bytes !== null; bytes = source.read(sink.nextSequence))
  await sink.write(bytes);
await new Promise<void>((resolve) =>
  receiver.installSnapshot({ hardState: undefined, entries: [] }, resolve),
);
writeSync(1, "installed\n");
await Promise.all([sender.close(), receiver.close()]);
