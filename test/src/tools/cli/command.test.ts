import { expect, onTestFinished, test, vi } from "vitest";
import { whileElected } from "../../../../src/tools/cli/cluster/standby.ts";
import { Command } from "../../../../src/tools/cli/command.ts";
import { CommandError, fail, must } from "../../../../src/tools/cli/terminal/command-error.ts";

async function run(action: () => unknown) {
  using printed = vi.spyOn(console, "error").mockReturnValue();
  onTestFinished(() => {
    process.exitCode = undefined;
  });
  await new Command().action(action).run([]);
  return [process.exitCode, ...printed.mock.calls.flat()];
}

test("a failure prints its message and its hint, and sets its exit code", async () => {
  expect(await run(() => fail("conflict", "it is taken", "Try another."))).toEqual([
    4,
    "keyhold: it is taken",
    "Try another.",
  ]);
});

test("an error of the SDK gets the exit code for its code", async () => {
  const error = { code: "key_not_found", detail: "It is gone." };
  expect(await run(() => must("a/b", { ok: false, error }))).toEqual([
    3,
    "keyhold: a/b: It is gone. (key_not_found)",
  ]);
});

test("any other error exits with 1, even if it has an exit code of its own", async () => {
  const error = Object.assign(new Error("a bug"), { exitCode: 9 });
  expect(await run(() => Promise.reject(error))).toEqual([1, "keyhold: a bug"]);
});

test("an error that was printed early is not printed again", async () => {
  const action = () => Promise.reject(new CommandError("lockLost", "it is lost").print());
  expect(await run(action)).toEqual([75, "keyhold: it is lost"]);
});

test("an error without a message only sets the exit code", async () => {
  expect(await run(() => fail(130, ""))).toEqual([130]);
});

test("an error from the bundle's other copy of the class keeps its exit code", async () => {
  const other = await import("../../../../src/tools/cli/terminal/command-error.ts?copy");
  expect(other.CommandError).not.toBe(CommandError);
  expect(await run(() => other.fail("usage", "it is wrong"))).toEqual([2, "keyhold: it is wrong"]);
});

test("an elected copy that fails releases its lock, and does not compete again", async () => {
  const { signal } = new AbortController();
  const hold = { signal, release: vi.fn() };
  const acquire = vi.fn(async () => ({ ok: true, value: hold }));
  const role = { noun: "bridge", lock: "l", work: async () => fail("conflict", "it is foreign") };
  expect(await run(() => whileElected({ client: { locks: { acquire } }, signal }, role))).toEqual([
    4,
    "keyhold: it is foreign",
  ]);
  expect([acquire.mock.calls.length, hold.release.mock.calls.length]).toEqual([1, 1]);
});
