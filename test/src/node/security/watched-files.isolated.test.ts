import { chmodSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { err, ok } from "../../../../src/core/base/result.ts";
import { WatchedFiles } from "../../../../src/node/security/watched-files.ts";
import { inProcess } from "../../../../src/node/system/files.ts";
import { memoryDirectory, temporaryDirectory } from "../../../kit/temporary-directory.ts";
import { until } from "../../../kit/until.ts";

/** Two files, of which the second holds a number that must not become negative. */
async function open({
  mode = 0o600,
  isSecret = true,
  text = "1",
  directory = memoryDirectory(),
} = {}) {
  const paths = ["other", "number"].map((name) => join(directory, name));
  for (const path of paths) writeFileSync(path, text, { mode: 0o600 });
  chmodSync(paths[1], mode);
  const [events, parsed] = [[], []];
  const { value: files, error } = await WatchedFiles.open({
    paths,
    isSecret,
    parse([, number]) {
      parsed.push(number);
      return /\d/.test(number) ? ok(Number(number)) : err("no number");
    },
    validate: (value) => (value < 0 ? "negative" : undefined),
    onReplaced: (value) => events.push(value),
    onRejected: (why) => events.push(why),
  });
  onTestFinished(() => files?.close());
  return { files, error, events, parsed, path: paths[1] };
}

test.each([
  [{ mode: 0o640 }, /^opened$/],
  [{ mode: 0o644, isSecret: false }, /^opened$/],
  [{ mode: 0o604 }, /chmod o-rwx .*number$/],
  [{ mode: 0o602 }, /chmod o-rwx .*number$/],
  [{ text: "x" }, /number: no number$/],
])("opening files with %j gives %s", async (options, expected) => {
  expect((await open(options)).error ?? "opened").toMatch(expected);
});

test.each([
  ["no number", (path) => writeFileSync(path, "x")],
  ["negative", (path) => writeFileSync(path, "-1")],
  ["all users", (path) => chmodSync(path, 0o644)],
  ["ENOENT", (path) => rmSync(path)],
])("a reload that fails with %s keeps the value until the file is repaired", async (why, spoil) => {
  const { files, events, path } = await open();
  spoil(path);
  await files.reload();
  expect([files.current, events.splice(0)]).toEqual([1, [expect.stringContaining(why)]]);

  writeFileSync(path, "2");
  chmodSync(path, 0o600);
  await Promise.all([files.reload(), files.reload()]);
  expect([files.current, events]).toEqual([2, [2]]);
});

test("polling reports invalid contents once, when it sees them for the second time", async () => {
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
  onTestFinished(() => void vi.useRealTimers());
  const { events, parsed, path } = await open();
  const reports = [];
  for (const text of ["half", "x", "x", "x", "y", "y"]) {
    writeFileSync(path, text);
    parsed.length = 0;
    vi.advanceTimersByTime(5_000);
    await until(() => parsed.length > 0);
    reports.push(events.length);
  }
  expect(reports).toEqual([0, 0, 1, 1, 1, 2]);
});

test("a reload reads nothing in this process, where a hung mount would block a thread", async () => {
  // A memory directory is under /dev, which is always read in this process.
  const { files, path } = await open({ directory: temporaryDirectory() });
  const calls = vi.spyOn(inProcess, "call");
  onTestFinished(() => calls.mockRestore());
  writeFileSync(path, "2");
  await files.reload();
  expect([files.current, calls.mock.calls]).toEqual([2, []]);
});
