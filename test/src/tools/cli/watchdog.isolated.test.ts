import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { expect, onTestFinished, test } from "vitest";
import { SupervisedProgram } from "../../../../src/tools/cli/programs/supervisor.ts";
import { Watchdog } from "../../../../src/tools/cli/programs/watchdog.ts";

function startWatchdog(deadlineMs: number) {
  const marker = `_TEST_${randomUUID().replaceAll("-", "")}`;
  const marked = startProgram({ [marker]: "1" });
  const watchdog = new Watchdog(marker, deadlineMs);
  onTestFinished(() => watchdog.dismiss());
  return { watchdog, marked };
}

function startProgram(variables = {}) {
  const child = spawn("sleep", ["600"], { env: { ...process.env, ...variables }, stdio: "ignore" });
  onTestFinished(() => void child.kill());
  return child;
}

test("the first deadline also applies to a program that lacks the marker", async () => {
  const program = startProgram();
  startWatchdog(100).watchdog.watch(program.pid);
  expect(await once(program, "exit")).toEqual([null, "SIGKILL"]);
});

test("a program whose deadline passed while the watchdog started is not run", async () => {
  expect(await new SupervisedProgram(["true"], { deadlineMs: 0.001 }).ended).toBe(75);
});

test.each([undefined, 600_000])(
  "a program with the deadline %s runs to its end",
  async (deadlineMs) => {
    expect(await new SupervisedProgram(["sleep", "0.2"], { deadlineMs }).ended).toBe(0);
  },
);

test("a new deadline replaces the first", async () => {
  const { watchdog, marked } = startWatchdog(600_000);
  watchdog.setDeadline(300_000);
  expect(watchdog.isPastDeadline).toBe(false);
  watchdog.setDeadline(0);
  expect(await once(marked, "exit")).toEqual([null, "SIGKILL"]);
});

test("a program that starts after its deadline is killed", async () => {
  const { watchdog, marked } = startWatchdog(0);
  expect(await once(marked, "exit")).toEqual([null, "SIGKILL"]);

  const late = startProgram();
  watchdog.watch(late.pid);
  expect(await once(late, "exit")).toEqual([null, "SIGKILL"]);
});
