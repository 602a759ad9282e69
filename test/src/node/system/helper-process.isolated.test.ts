import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { directoryLocation } from "../../../../src/node/backup/directory-location.ts";
import { callsFor, inProcess } from "../../../../src/node/system/files.ts";
import { helperOnDemand } from "../../../../src/node/system/helper-process.ts";
import { temporaryDirectory } from "../../../kit/temporary-directory.ts";

const newHelper = () => helperOnDemand({ title: "test", threads: 4, timeoutMs: 60_000 });

function fakeTimeouts(): void {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
}

test("a call that hangs delays no other, and its timeout ends the process with its descriptors", async () => {
  const directory = temporaryDirectory();
  execFileSync("mkfifo", [join(directory, "fifo")]);
  fakeTimeouts();
  const start = newHelper();
  const helper = start();
  const hanging = helper.call("readFile", join(directory, "fifo")).catch((error) => error);
  const fd = await helper.call("open", join(directory, "file"), "w");
  await expect(helper.call("stat", join(directory, "missing"))).rejects.toMatchObject({
    code: "ENOENT",
  });
  vi.advanceTimersByTime(60_001);
  expect(await hanging).toMatchObject({
    code: "ETIMEDOUT",
    message: expect.stringContaining("fifo did not return within 60 s"),
  });
  expect(await start().call("readdir", directory)).toEqual(["fifo", "file"]);
  await expect(helper.call("fsync", fd)).rejects.toMatchObject({ code: "ETIMEDOUT" });
  vi.advanceTimersByTime(15_000);
});

test("an idle helper is replaced, unless a file is open", async () => {
  fakeTimeouts();
  const start = newHelper();
  const helper = start();
  const release = helper.keepAlive();
  await helper.call("stat", "/");
  vi.advanceTimersByTime(600_000);
  expect(start()).toBe(helper);
  release();
  vi.advanceTimersByTime(15_000);
  expect(helper.isReplaceable).toBe(true);
});

test("a node that cannot start a process still writes and reads its backups", async () => {
  const directory = temporaryDirectory();
  const { execPath } = process;
  process.execPath = join(directory, "uninstalled");
  onTestFinished(() => void Object.assign(process, { execPath }));
  const start = newHelper();
  expect(await callsFor(directory, start)).toBe(inProcess);
  const location = directoryLocation(directory, start);
  await location.write("a", [Buffer.from("one "), Buffer.from("two")]);
  expect(readFileSync(join(directory, "a"), "utf8")).toBe("one two");
  const parts: string[] = [];
  for await (const part of location.read("a")) parts.push(String(part));
  expect([parts, await location.list("")]).toEqual([["one two"], [{ name: "a", bytes: 7 }]]);
});

test("a backup directory that hangs counts as unavailable", async () => {
  const directory = temporaryDirectory();
  execFileSync("mkfifo", [join(directory, "fifo")]);
  fakeTimeouts();
  const chunks = directoryLocation(directory, newHelper()).read("fifo")[Symbol.asyncIterator]();
  const failure = chunks.next().catch((error) => error);
  vi.advanceTimersByTime(60_001);
  expect(await failure).toMatchObject({ name: "LocationUnavailable" });
});
