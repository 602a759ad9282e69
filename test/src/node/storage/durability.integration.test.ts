/**
 * What an acknowledgement guarantees: it survives a kill, the file was synced before it, and a
 * failed write never gets one.
 */
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { EventEmitter, once } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { expect, onTestFinished, test } from "vitest";
import { toLogIndex } from "../../../../src/core/raft/types.ts";
import { LmdbStorage } from "../../../../src/node/storage/lmdb-storage.ts";
import { logWrite } from "../../../contracts/entries.ts";
import { oneScript } from "../../../kit/one-script.ts";
import { temporaryDirectory } from "../../../kit/temporary-directory.ts";
import { waitForOwnerGreeting } from "./owner-greeting.ts";
import { optionsFor } from "./storage-options.ts";

const nodeArguments = [oneScript(join(import.meta.dirname, "writer-process.ts"))];

/**
 * Starts a writing process; resolves when it has acknowledged `acknowledged` batches, with the
 * lines so far.
 */
async function startWriter(
  directory: string,
  acknowledged: number,
): Promise<{ child: ChildProcess; lines: string[] }> {
  const child = spawn(process.execPath, [...nodeArguments, directory], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  onTestFinished(() => void child.kill("SIGKILL"));
  const lines: string[] = [];
  await new Promise<void>((resolve, reject) => {
    const reader = createInterface({ input: child.stdout });
    reader.on("line", (line) => {
      lines.push(line);
      if (lines.filter((each) => each.startsWith("ack")).length === acknowledged) resolve();
    });
    child.once("exit", (code) => reject(new Error(`the writer ended with ${code}`)));
  });
  return { child, lines };
}

test("kill -9 loses no acknowledged write, and the next owner takes over at once", async () => {
  const directory = temporaryDirectory();
  for (const acknowledged of [30, 1, 55]) {
    const { child, lines } = await startWriter(directory, acknowledged);
    child.kill("SIGKILL");
    await once(child, "close");
    const last = Number(lines.at(-1)?.split(" ")[1]);
    await using storage = await LmdbStorage.open(optionsFor(directory));
    expect(storage.log.lastIndex).toBeGreaterThanOrEqual(last);
    // The last write may have made it without its acknowledgement, but only as a whole.
    expect(storage.log.lastIndex).toBeLessThanOrEqual(last + 1);
    // The tables are written after the log, and each transaction is there as a whole.
    const applied = Number(storage.tables.get("requestOrder", "last"));
    expect([last, last + 1]).toContain(applied);
    expect(applied).toBeLessThanOrEqual(storage.log.lastIndex);
    expect([...storage.tables.range("requestOrder", { below: "l" })].length).toBe(applied);
    const range = {
      from: toLogIndex(1),
      to: storage.log.lastIndex,
      bytesMax: Number.MAX_SAFE_INTEGER,
    };
    expect(storage.log.entries(range).length).toBe(storage.log.lastIndex);
  }
}, 60_000);

test("a second process is rejected while the first lives, and the error names the owner", async () => {
  waitForOwnerGreeting();
  const directory = temporaryDirectory();
  const { child } = await startWriter(directory, 1);
  await expect(LmdbStorage.open(optionsFor(directory))).rejects.toMatchObject({
    code: "inUse",
    message: expect.stringContaining(`in use by process ${child.pid}`),
  });
  child.kill("SIGKILL");
  await once(child, "close");
}, 60_000);

/** In CI a test that cannot run has failed. */
const mayGoWithout = spawnSync("strace", ["-V"]).status !== 0 && process.env["CI"] !== "true";

/**
 * The lines of a trace. An `openat` that another thread interrupted takes two lines; this adds the
 * result to the first.
 */
function linesOf(trace: string): string[] {
  const lines = readFileSync(trace, "utf8").split("\n");
  return lines.map((line, at) => {
    const [, thread, begun] = /^(\d+ +)(openat\(.*) <unfinished \.\.\.>$/.exec(line) ?? [];
    if (thread === undefined) return line;
    const resumed = `${thread}<... openat resumed>`;
    const end = lines.slice(at).find((later) => later.startsWith(resumed)) ?? resumed;
    return `${thread}${begun}${end.slice(resumed.length)}`;
  });
}

test.skipIf(mayGoWithout)(
  "every acknowledgement comes after the log was written through, and then the tables were synced and their meta page written through",
  () => {
    const directory = temporaryDirectory();
    const trace = join(directory, "trace.txt");
    const calls = "trace=fdatasync,pwrite64,openat,write";
    const strace = [
      "-f",
      "-s",
      "16",
      "-e",
      calls,
      "-o",
      trace,
      process.execPath,
      ...nodeArguments,
      join(directory, "data"),
      "5",
    ];
    expect(spawnSync("strace", strace, { timeout: 60_000 }).error).toBe(undefined);
    const lines = linesOf(trace);
    const opened = (line: string, name: string, flags: string) =>
      new RegExp(`/${name}", ${flags}.* = (\\d+)$`).exec(line)?.[1] as string | undefined;
    const openedMeta = (line: string) => opened(line, "data\\.mdb", "O_WRONLY\\|O_DSYNC");
    const openedLog = (line: string) => opened(line, "00000001\\.log", "O_RDWR\\|O_DSYNC");
    // A new state is made in files that are closed then: those of the next may have any number,
    // theirs as well.
    const story = lines.slice(lines.findLastIndex((line) => openedMeta(line) !== undefined));
    const meta = openedMeta(story[0] ?? "");
    const log = openedLog(lines.findLast((line) => openedLog(line) !== undefined) ?? "");
    expect([meta, log]).not.toContain(undefined);
    let logged = false;
    let synced = false;
    let durable = false;
    let acknowledged = 0;
    // A call that another thread interrupts takes two lines, and completes in the second.
    const writers = new Set<string | undefined>();
    for (const line of story.slice(story.findLastIndex((each) => each.includes("open 0")) + 1)) {
      const [thread] = line.split(" ");
      if (line.includes(`pwrite64(${log},`)) {
        if (line.includes("unfinished")) writers.add(thread);
        else logged = true;
      } else if (line.includes("pwrite64 resumed") && writers.delete(thread)) logged = true;
      if (line.includes("fdatasync(") || line.includes("fdatasync resumed")) synced = logged;
      if (line.includes(`pwrite64(${meta},`)) durable = synced;
      if (!line.includes('"ack ')) continue;
      expect(durable).toBe(true);
      acknowledged++;
      logged = false;
      synced = false;
      durable = false;
    }
    expect(acknowledged).toBe(5);
    // Written through the file of the data, a meta page may reach the disk before the pages that it
    // names: torn by a power cut.
    const early = story.filter(
      (line) =>
        /pwrite64\(\d+, .*, 128, (40|4136)\)/.test(line) && !line.includes(`pwrite64(${meta},`),
    );
    expect(early).toEqual([]);
  },
  90_000,
);

test.skipIf(mayGoWithout)(
  "a start writes the last record through again before anything relies on it: a failed write may have left it in memory alone",
  () => {
    const directory = temporaryDirectory();
    const trace = join(directory, "trace.txt");
    /** A process's log writes: the first bytes, length and offset of each. */
    const writesUntil = (end: string) => {
      const strace = [
        "-f",
        "-s",
        "64",
        "-e",
        "trace=pwrite64,openat,write",
        "-o",
        trace,
        process.execPath,
        ...nodeArguments,
      ];
      expect(
        spawnSync("strace", [...strace, join(directory, "data"), "3"], { timeout: 60_000 }).error,
      ).toBe(undefined);
      const lines = linesOf(trace);
      const opened = lines.findLastIndex((line) => /\/00000001\.log", O_RDWR\|O_DSYNC/.test(line));
      const log = / = (\d+)$/.exec(lines[opened] ?? "")?.[1];
      const told = lines.findIndex((line) => line.includes(end));
      return lines
        .slice(opened, told)
        .flatMap(
          (line) => new RegExp(`pwrite64\\(${log}, (".*, \\d+, \\d+)`).exec(line)?.[1] ?? [],
        );
    };
    const written = writesUntil('"ack 3');
    expect(written.length).toBe(4);
    expect(writesUntil('"open 3')).toEqual(written.slice(-1));
  },
  90_000,
);

/**
 * The command's system calls on directory entries, one per line, including the paths that it
 * synced.
 */
function traceOfNames(...command: string[]): string[] {
  const trace = join(temporaryDirectory(), "trace.txt");
  const calls = "trace=/^(mkdir|rename|fsync|write)";
  const { error } = spawnSync(
    "strace",
    ["-f", "-y", "-s", "16", "-e", calls, "-o", trace, ...command],
    { timeout: 60_000 },
  );
  expect(error).toBe(undefined);
  return readFileSync(trace, "utf8").split("\n");
}

/** Each of `steps` is there, and in this order; how the call ended does not matter. */
function expectInOrder(
  story: readonly string[],
  steps: readonly (readonly [call: string, of: string])[],
): void {
  let from = 0;
  for (const [call, of] of steps) {
    const found = story.findIndex(
      (line, at) => at >= from && line.includes(` ${call}`) && line.includes(of),
    );
    expect.soft(found, `${call} of ${of}`).toBeGreaterThanOrEqual(from);
    from = found + 1;
  }
}

test.skipIf(mayGoWithout)(
  "a new directory and the state in it have their names on disk before anything is acknowledged",
  () => {
    const parent = temporaryDirectory();
    const directory = join(parent, "data");
    const story = traceOfNames(process.execPath, ...nodeArguments, directory, "1");
    const fresh = join(directory, "state-00000001.new");
    // An unsynced directory entry is lost in a power cut, with everything that was acknowledged
    // under it.
    expectInOrder(story, [
      ["mkdir", `"${directory}"`],
      ["fsync", `<${parent}>`],
      ["rename", `"${fresh}/log/00000001.log"`],
      ["fsync", `<${fresh}/log>`],
      ["fsync", `<${fresh}>`],
      ["rename", `"${fresh}"`],
      ["fsync", `<${directory}>`],
      ["write", '"open 0'],
    ]);
  },
  90_000,
);

test.skipIf(mayGoWithout)(
  "a state is published by one rename, after all of it was synced, and the folder is synced after it",
  () => {
    const directory = temporaryDirectory();
    const source = JSON.stringify(
      join(import.meta.dirname, "../../../../src/node/storage/directory.ts"),
    );
    const script = `
      import { writeFileSync } from "node:fs";
      import { beginState, publishState } from ${source};
      const state = await beginState(${JSON.stringify(directory)});
      writeFileSync(state.path + "/data.mdb", "content");
      await publishState(${JSON.stringify(directory)}, state);`;
    const story = traceOfNames(process.execPath, "--input-type=module", "-e", script);
    const fresh = join(directory, "state-00000001.new");
    expectInOrder(story, [
      ["fsync", `<${fresh}/data.mdb>`],
      ["fsync", `<${fresh}>`],
      ["rename", `"${fresh}"`],
      ["fsync", `<${directory}>`],
    ]);
  },
  90_000,
);

test.skipIf(mayGoWithout)(
  "while a snapshot is received and installed, the main thread syncs nothing and writes only LMDB's initial meta pages",
  () => {
    const directory = temporaryDirectory();
    const trace = join(directory, "trace.txt");
    const receiver = [
      process.execPath,
      oneScript(join(import.meta.dirname, "receiver-process.ts")),
      directory,
    ];
    // Without -f, strace follows only the main thread.
    const calls = "trace=/^(p?write|f(data)?sync|msync|mkdir|rename|unlink)";
    expect(
      spawnSync("strace", ["-y", "-e", calls, "-o", trace, ...receiver], { timeout: 60_000 })
        .status,
    ).toBe(0);
    const [, during = ""] = readFileSync(trace, "utf8").split(/receiving|installed/);
    const onDisk = during
      .split("\n")
      .filter((line) => line.includes(directory) || line.startsWith("msync"));
    expect(onDisk).toEqual([expect.stringMatching(/^pwrite64\(\d+<.*\.new\/data\.mdb>, .*, 0\)/)]);
  },
  90_000,
);

test("a file that cannot grow ends the process with one clear line, and every write before it is there", async () => {
  const directory = temporaryDirectory();
  const limited = `ulimit -f 1024; exec "$0" "$@"`;
  const { signal, stdout } = spawnSync(
    "bash",
    ["-c", limited, process.execPath, ...nodeArguments, directory],
    {
      encoding: "utf8",
    },
  );
  const lines = stdout.trim().split("\n");
  const fatal = lines.filter((line) => line.startsWith("fatal"));
  // LMDB writes the text of this failure past the end of a buffer (mdb.c, `last_error`), so the C
  // library may end the process before we do. Either way it ends at once; the line is there if we
  // were first.
  expect(["SIGKILL", "SIGABRT"]).toContain(signal);
  if (signal === "SIGKILL")
    expect(fatal).toEqual([expect.stringMatching(/^fatal writing to .* failed: /)]);
  const last = Number(
    lines
      .filter((line) => !line.startsWith("fatal"))
      .at(-1)
      ?.split(" ")[1],
  );
  expect(last).toBeGreaterThan(10);
  await using storage = await LmdbStorage.open(optionsFor(directory));
  expect(storage.tables.get("requestOrder", "last")).toBe(String(last));
  // The log was written but the tables were not, so nothing was acknowledged.
  expect([last, last + 1]).toContain(storage.log.lastIndex);
}, 60_000);

test("a database beyond its limit fails once, stops writing, and never acknowledges", {
  timeout: 60_000,
}, async () => {
  // It writes more than 128 MiB, which is what a map has beyond its plan.
  const directory = temporaryDirectory();
  const failures: Error[] = [];
  const events = new EventEmitter();
  const fatal = once(events, "fatal");
  await using storage = await LmdbStorage.open({
    ...optionsFor(directory),
    mapSizeBytes: 1024 * 1024,
    onFatal: (error) => {
      failures.push(error);
      events.emit("fatal");
    },
  });
  let acknowledged = 0;
  const next = () => {
    acknowledged++;
    storage.writeTables(
      [{ table: "requestOrder", key: `k${acknowledged}`, record: "x".repeat(3_000_000) }],
      next,
    );
  };
  next();
  await fatal;
  expect(failures.map((error) => error.cause)).toMatchObject([{ code: "full" }]);
  expect([...storage.tables.range("requestOrder", {})].length).toBe(acknowledged - 1);
  let called = false;
  storage.writeLog(logWrite({}), () => {
    called = true;
  });
  await new Promise((resolve) => setImmediate(resolve));
  expect(called).toBe(false);
  expect(failures.length).toBe(1);
});
