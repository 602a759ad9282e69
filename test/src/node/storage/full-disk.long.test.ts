/**
 * Leaves only a few pages of a small disk before each kind of write. The write must complete or
 * fail with a message, and never crash in LMDB or the kernel.
 */
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { expect, test } from "vitest";
import { oneScript } from "../../../kit/one-script.ts";
import { temporaryDirectory } from "../../../kit/temporary-directory.ts";

/**
 * Runs a command with a small file system of its own, in memory, at `folder`; it goes when the
 * command ends.
 */
function onSmallDisk(folder: string, ...command: readonly string[]) {
  const mounted = `mount -t tmpfs -o size=48m none "$0" && exec "$@"`;
  return spawnSync(
    "unshare",
    ["--user", "--map-root-user", "--mount", "sh", "-c", mounted, folder, ...command],
    {
      encoding: "utf8",
    },
  );
}

/**
 * A container may forbid mounts, and then there is no small disk;
 * test/cluster/disk-failure.integration.test.ts limits files instead.
 */
const cannotMount = onSmallDisk("/tmp", "true").status !== 0;

test.skipIf(cannotMount)(
  "with any room left on its disk, a write of any kind completes or says that there is none",
  () => {
    const folder = temporaryDirectory();
    const writer = oneScript(join(import.meta.dirname, "full-disk-process.ts"));
    const { status, signal, stdout, stderr } = onSmallDisk(
      folder,
      process.execPath,
      writer,
      folder,
    );
    const told = stdout
      .trim()
      .split("\n")
      .map((line) => line.split(" | "));
    expect({ status, signal, stderr, last: told.at(-1) }).toEqual({
      status: 0,
      signal: null,
      stderr: "",
      last: ["end"],
    });
    const runs = told.slice(0, -1);
    expect(runs.filter(([, , , fault]) => fault !== "")).toEqual([]);
    // Each kind must both succeed and fail, which shows that the margins cover the boundary.
    const outcomes = (wanted: string) =>
      new Set(runs.filter(([, , outcome]) => outcome === wanted).map(([name]) => name));
    expect(outcomes("written").size).toBe(16);
    // A compaction, like a vote, is written to a preallocated file.
    const alwaysFits = outcomes("written");
    for (const name of outcomes("no room")) alwaysFits.delete(name);
    expect(alwaysFits).toEqual(new Set(["cut small", "cut large"]));
  },
  300_000,
);
