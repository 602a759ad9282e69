import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { closeSync, existsSync, openSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { temporaryDirectory } from "../../../../kit/temporary-directory.ts";
import { until } from "../../../../kit/until.ts";
import { lacks } from "../../../../programs.ts";
import { forever, lacksSlowSystem, SlowSystem } from "../../../node/system/slow-system.ts";
import { loggingProgram, startFlood } from "./logging-process.ts";

test.each(["json", "text"])(
  "no %s log line is lost when the process is killed right after logging it",
  (logFormat) => {
    const script = `
    const { logger } = createLogger({ logLevel: "info", logFormat: "${logFormat}", nodeId: "n1" });
    for (const word of ["first", "second", "third"]) logger.info(word);
    process.kill(process.pid, "SIGKILL");`;
    const { stdout } = spawnSync(process.execPath, [loggingProgram(script)], { encoding: "utf8" });
    expect(stdout.match(/first|second|third/g)).toEqual(["first", "second", "third"]);
  },
);

/**
 * Checks that every line is whole, and that the flood's lines are either there or reported as
 * dropped.
 */
function expectAccountedFor(text: string, dropped: number): void {
  const records = text
    .trimEnd()
    .split("\n")
    .map((line) => JSON.parse(line));
  const numbers = records.flatMap(({ line }) => line ?? []);
  expect(dropped).toBeGreaterThan(0);
  expect(numbers).toEqual(numbers.toSorted((a, b) => a - b));
  expect([numbers.length + dropped, numbers.at(-1)]).toEqual([4000, 3999]);
  expect(records.flatMap(({ lines }) => lines ?? [])).toEqual([dropped]);
}

test("a pipe that is not read costs the oldest lines, and a reader that returns is told how many", async () => {
  const { child, send } = startFlood("pipe");
  child.stdout.pause();
  const [dropped] = await send("flood");
  let text = "";
  child.stdout.on("data", (part) => (text += part)).resume();
  await until("the log catches up", 30_000, () => text.endsWith('accept"}\n') || undefined);
  expectAccountedFor(text, dropped);
});

test("a process exits although its log is never read, and a closed pipe only drops lines", async () => {
  const [unread, closed] = [startFlood("pipe"), startFlood("pipe")];
  unread.child.stdout.pause();
  await once(closed.child.stdout.destroy(), "close");
  await unread.send("flood");
  expect((await closed.send("flood"))[0]).toBe(4000);
  expect([await unread.send("exit"), await closed.send("exit")]).toEqual([
    [0, null],
    [0, null],
  ]);
});

test.skipIf(lacksSlowSystem())(
  "a log file that hangs costs the oldest lines, and the last line is written at exit",
  async () => {
    using system = new SlowSystem();
    const path = join(system.directory, "node.log");
    system.file(path, forever);
    const file = openSync(path, "a");
    const { send } = startFlood(file, system.environment);
    closeSync(file);
    const [dropped] = await send("flood");
    system.clear();
    await until(
      "the log catches up",
      30_000,
      () => readFileSync(path, "utf8").endsWith('accept"}\n') || undefined,
    );
    expect(await send("exit")).toEqual([0, null]);
    expectAccountedFor(readFileSync(path, "utf8"), dropped);
    expect(readFileSync(path, "utf8")).toMatch(/last line"}\n$/);
  },
);

test.skipIf(process.platform !== "linux" || lacks("script"))(
  "a terminal that is not read does not block the process",
  async () => {
    const done = join(temporaryDirectory(), "done");
    const script = `
    const { writeFileSync } = require("node:fs");
    const { logger, output } = createLogger({ logLevel: "info", logFormat: "text", nodeId: "n1" });
    for (let line = 0; line < 4000; line++) logger.info("x".repeat(1000));
    writeFileSync(${JSON.stringify(done)}, [process.stdout.isTTY, output.dropped > 0].join());`;
    const terminal = spawn("script", [
      "-qc",
      `"${process.execPath}" "${loggingProgram(script)}"`,
      "/dev/null",
    ]);
    onTestFinished(() => void terminal.kill("SIGKILL"));
    terminal.stdout.pause();
    expect(
      await until(
        "it has logged",
        30_000,
        () => (existsSync(done) && readFileSync(done, "utf8")) || undefined,
      ),
    ).toBe("true,true");
  },
);
