/**
 * A data directory with a lost or rolled-back part must be rejected, and no crash may look like
 * that.
 */
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { LmdbStorage } from "../../../../src/node/storage/lmdb-storage.ts";
import { command } from "../../../contracts/entries.ts";
import { written } from "../../../contracts/storage-contract.ts";
import { memoryDirectory } from "../../../kit/temporary-directory.ts";
import { receiveOwnSnapshot } from "./fixtures.ts";
import { optionsFor } from "./storage-options.ts";

const state = "state-00000001";
const mark = "HIGH-WATER";
const open = (directory: string) =>
  LmdbStorage.open({ ...optionsFor(directory), logSegmentBytes: 16 * 512 });
const append = (storage: LmdbStorage, bytes = 300) =>
  written(storage, { entries: [command(storage.log.lastIndex + 1, 1, bytes)] });

/** What a kill would leave of `directory` now, but for a segment that is being made. */
function copyOf(directory: string): string {
  const copy = memoryDirectory();
  cpSync(directory, copy, { recursive: true, filter: (path) => !/LOCK|\.new$/.test(path) });
  return copy;
}

function putBack(
  part: string,
  { from, into }: { readonly from: string; readonly into: string },
): void {
  rmSync(join(into, part), { recursive: true });
  cpSync(join(from, part), join(into, part), { recursive: true });
}

/** The last index of the log in `directory`, or the error code. */
async function startIn(directory: string): Promise<unknown> {
  try {
    await using storage = await open(directory);
    return storage.log.lastIndex;
  } catch (error) {
    return (error as { readonly code?: unknown }).code ?? error;
  }
}

/** A directory whose process was killed right after entry 3 began the second segment. */
async function killedInSecondSegment(): Promise<string> {
  const directory = memoryDirectory();
  await using storage = await open(directory);
  for (const bytes of [300, 300, 7_000]) await append(storage, bytes);
  const killed = copyOf(directory);
  for (const name of readdirSync(join(killed, state, "log"))
    .sort()
    .slice(2))
    rmSync(join(killed, state, "log", name));
  expect(await startIn(copyOf(killed))).toBe(3);
  return killed;
}

test("a log without its newest segment is rejected, even if the tables know of no entry", async () => {
  const killed = await killedInSecondSegment();
  rmSync(join(killed, state, "log", "00000002.log"));
  await expect(open(killed)).rejects.toThrow(
    /ends at state 1, segment 1, sector 4 but had reached state 1, segment 2, sector/,
  );
  expect(await startIn(killed)).toBe("beyondRepair");
});

test("no quarantine starts with the vote of such a log if it is also damaged", async () => {
  const killed = await killedInSecondSegment();
  const first = join(killed, state, "log", "00000001.log");
  const bytes = readFileSync(first);
  bytes[bytes.indexOf(Buffer.alloc(300, 1)) + 150] = 9;
  writeFileSync(first, bytes);
  expect(await startIn(copyOf(killed)), "in quarantine").toBe(0);
  rmSync(join(killed, state, "log", "00000002.log"));
  expect(await startIn(killed)).toBe("beyondRepair");
});

test("a state is accepted with its own mark or an older one, but not with the mark of a later process", async () => {
  const directory = memoryDirectory();
  const images: { readonly folder: string; readonly lastIndex: number; readonly marked: number }[] =
    [];
  for (let run = 0; run < 2; run++) {
    const storage = await open(directory);
    const marked = storage.log.lastIndex + 1;
    for (let write = 0; write < 2; write++) {
      await append(storage);
      images.push({ folder: copyOf(directory), lastIndex: storage.log.lastIndex, marked });
    }
    await storage.close();
    images.push({ folder: copyOf(directory), lastIndex: marked + 1, marked: marked + 1 });
  }
  for (const { folder: into, marked } of images) {
    for (const { folder: from, lastIndex } of images) {
      const mixed = copyOf(into);
      putBack(state, { from, into: mixed });
      expect(await startIn(mixed), `entry ${lastIndex} under ${marked}`).toBe(
        lastIndex < marked ? "beyondRepair" : lastIndex,
      );
    }
  }
});

test("a process that writes nothing marks what its killed predecessor had written", async () => {
  const directory = memoryDirectory();
  await using storage = await open(directory);
  await append(storage);
  const early = copyOf(directory);
  await append(storage);
  const killed = copyOf(directory);
  expect(await startIn(killed)).toBe(2);
  putBack(state, { from: early, into: killed });
  expect(await startIn(killed)).toBe("beyondRepair");
});

test.each([
  ["missing", (path: string) => rmSync(path)],
  ["empty", (path: string) => writeFileSync(path, "")],
  [
    "damaged",
    (path: string) => writeFileSync(path, readFileSync(path, "latin1").replace("1", "9")),
  ],
])("a mark that is %s keeps no node from starting, and is made anew", async (_, harm) => {
  const killed = await killedInSecondSegment();
  harm(join(killed, mark));
  const before = copyOf(killed);
  {
    await using storage = await open(killed);
    await append(storage);
  }
  putBack(state, { from: before, into: killed });
  expect(await startIn(killed)).toBe("beyondRepair");
});

test("a state from before an installed snapshot is rejected, even if its log is longer", async () => {
  const directory = memoryDirectory();
  await using storage = await open(directory);
  await append(storage);
  const older = copyOf(directory);
  for (const _ of [1, 2]) {
    await receiveOwnSnapshot(storage);
    await new Promise((done) =>
      storage.installSnapshot({ hardState: undefined, entries: [] }, done),
    );
  }
  putBack(mark, { from: directory, into: older });
  await expect(open(older)).rejects.toThrow("but had reached state 3, segment 0, sector 0");
});
