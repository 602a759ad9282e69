/**
 * Repeatedly cuts power to real file systems during storage writes, and compares what survives with
 * what was acknowledged. Run it as root on Linux, with e2fsprogs and xfsprogs installed:
 *
 * `make build-tools && unshare --mount node dist/test/chaos/power/main.js --cuts 100`
 *
 * `unshare` hides the mounts from other processes, which could keep them busy after a cut.
 * `--without-sync` writes the log without syncing, and the run then fails unless data is lost.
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
    // tmpfs is enough: a cut discards whatever the kernel had not written to this file.
    folder: { type: "string", default: "/dev/shm" },
    "file-system": { type: "string", multiple: true, default: [...fileSystems] },
    "without-sync": { type: "boolean", default: false },
  },
});
const writer = join(import.meta.dirname, `power-writer-process${extname(import.meta.filename)}`);
const mode = values["without-sync"] ? "without-sync" : "synced";
/** The most lines that a writer prints before the power is cut. */
const linesMax = 250;

let interrupted = false;
// Ctrl-C also stops the writer, after which the disk is unmounted.
for (const signal of ["SIGINT", "SIGTERM"]) {
  process.once(signal, () => {
    interrupted = true;
    process.exitCode = 1;
  });
}
for (const fileSystem of fileSystems) {
  if (values["file-system"].includes(fileSystem) && !interrupted)
    await cutAgainAndAgain(fileSystem);
}

async function cutAgainAndAgain(fileSystem: FileSystem): Promise<void> {
  using disk = new LoopDisk(fileSystem, values.folder);
  const startedMs = performance.now();
  let acknowledged = new Acknowledged();
  let writes = 0;
  let losses = 0;
  // A cut counts once the next writer has checked the result. After a loss, the disk is
  // reformatted.
  let isNew = true;
  for (let cuts = 0; cuts < Number(values.cuts);) {
    await runUntilCut(disk, acknowledged, { journal: cuts % 2 === 0 });
    if (interrupted) return;
    if (!isNew) cuts++;
    isNew = acknowledged.findings.length > 0;
    if (!isNew) continue;
    losses++;
    if (mode === "synced")
      process.stdout.write(
        `${fileSystem}, after cut ${cuts}: ${acknowledged.findings.join("; ")}\n`,
      );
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

/** Each writer first reports what the previous cut left. */
async function runUntilCut(
  disk: LoopDisk,
  acknowledged: Acknowledged,
  options: { readonly journal: boolean },
): Promise<void> {
  disk.mount();
  // One time in four, start from a write that was not synced before its process exited.
  if (mode === "synced" && randomInt(4) === 0)
    await runWriter(disk, "one-in-memory", (line) => acknowledged.onLine(line));
  // One time in four, cut while the writer opens the storage or soon after.
  let linesLeft = randomInt(4) === 0 ? randomInt(1, 10) : randomInt(10, linesMax);
  const errors = await runWriter(disk, mode, (line) => {
    acknowledged.onLine(line);
    if (--linesLeft !== 0) return;
    acknowledged.cut();
    disk.cutPower(options);
  });
  acknowledged.ended(errors);
  disk.unmount();
}

/**
 * Resolves on exit with the process's stderr, where LMDB and Node.js report a failing disk at
 * length.
 */
async function runWriter(
  disk: LoopDisk,
  how: string,
  onLine: (line: string) => void,
): Promise<string> {
  const child = spawn(
    process.execPath,
    [...process.execArgv, writer, join(disk.path, "data"), how],
    {
      stdio: ["ignore", "pipe", "pipe"],
    },
  );
  const closed = once(child, "close");
  const errors = text(child.stderr);
  for await (const line of createInterface({ input: child.stdout })) onLine(line);
  await closed;
  return errors;
}
