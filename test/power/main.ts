/**
 * This file cuts the power of real file systems under a storage that is being written, again and again, and compares what is there after it with
 * what was acknowledged before. Run it as root, on Linux, with the packages e2fsprogs and xfsprogs:
 *
 *     make build-tools && unshare --mount node dist/test/power/main.js --cuts 100
 *
 * `unshare` keeps what is mounted from other processes, which could hold it after a cut. With `--without-sync` the log is written without waiting
 * for the disk, and the run fails unless that loses something.
 */
import { spawn } from "node:child_process";
import { randomInt } from "node:crypto";
import { once } from "node:events";
import { extname, join } from "node:path";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { parseArgs } from "node:util";
import { Acknowledged } from "./acknowledged.ts";
import { type FileSystem, fileSystems, LoopDisk } from "./loop-disk.ts";

const { values } = parseArgs({
  options: {
    cuts: { type: "string", default: "100" },
    // Memory will do: what is forgotten is what the kernel had not written to this file.
    folder: { type: "string", default: "/dev/shm" },
    "file-system": { type: "string", multiple: true, default: [...fileSystems] },
    "without-sync": { type: "boolean", default: false },
  },
});
const writer = join(import.meta.dirname, `power-writer-process${extname(import.meta.filename)}`);
const mode = values["without-sync"] ? "without-sync" : "synced";
/** Lines of a writer after which the power may be cut. */
const linesMax = 250;

let interrupted = false;
// Ctrl-C ends the writer as well. What is mounted is unmounted then.
for (const signal of ["SIGINT", "SIGTERM"]) {
  process.once(signal, () => {
    interrupted = true;
    process.exitCode = 1;
  });
}
for (const fileSystem of fileSystems) {
  if (values["file-system"].includes(fileSystem) && !interrupted) await cutAgainAndAgain(fileSystem);
}

async function cutAgainAndAgain(fileSystem: FileSystem): Promise<void> {
  using disk = new LoopDisk(fileSystem, values.folder);
  const startedMs = performance.now();
  let acknowledged = new Acknowledged();
  let writes = 0;
  let losses = 0;
  // A cut counts when the next writer has seen what it left; after a loss the disk begins anew.
  let isNew = true;
  for (let cuts = 0; cuts < Number(values.cuts); ) {
    await runUntilCut(disk, acknowledged, { journal: cuts % 2 === 0 });
    if (interrupted) return;
    if (!isNew) cuts++;
    isNew = acknowledged.findings.length > 0;
    if (!isNew) continue;
    losses++;
    if (mode === "synced") process.stdout.write(`${fileSystem}, after cut ${cuts}: ${acknowledged.findings.join("; ")}\n`);
    writes += acknowledged.writes;
    acknowledged = new Acknowledged();
    disk.format();
  }
  writes += acknowledged.writes;
  const seconds = Math.round((performance.now() - startedMs) / 1000);
  const counted = `${values.cuts} power cuts in ${seconds} s, ${writes} writes acknowledged, ${losses} cuts lost some`;
  process.stdout.write(`${fileSystem}, ${mode}: ${counted}\n`);
  if (losses > 0 !== values["without-sync"]) process.exitCode = 1;
}

/** Each writer first says what the cut before it has left. */
async function runUntilCut(disk: LoopDisk, acknowledged: Acknowledged, options: { readonly journal: boolean }): Promise<void> {
  disk.mount();
  // Every fourth time, the writer goes on from a write that did not reach the disk before its process ended.
  if (mode === "synced" && randomInt(4) === 0) await runWriter(disk, "one-in-memory", (line) => acknowledged.hear(line));
  // Every fourth time while it opens the storage, or soon after that.
  let linesLeft = randomInt(4) === 0 ? randomInt(1, 10) : randomInt(10, linesMax);
  const errors = await runWriter(disk, mode, (line) => {
    acknowledged.hear(line);
    if (--linesLeft !== 0) return;
    acknowledged.cut();
    disk.cutPower(options);
  });
  acknowledged.ended(errors);
  disk.unmount();
}

/** Resolves, when the process has ended, with what it wrote to its standard error: a failing disk makes LMDB and Node.js say much. */
async function runWriter(disk: LoopDisk, how: string, hear: (line: string) => void): Promise<string> {
  const child = spawn(process.execPath, [...process.execArgv, writer, join(disk.path, "data"), how], {
    stdio: ["ignore", "pipe", "pipe"],
  });
  const closed = once(child, "close");
  const errors = text(child.stderr);
  for await (const line of createInterface({ input: child.stdout })) hear(line);
  await closed;
  return errors;
}
