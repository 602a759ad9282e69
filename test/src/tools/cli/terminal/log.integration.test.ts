import { closeSync, openSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { forever, lacksSlowSystem, SlowSystem } from "../../../node/system/slow-system.ts";
import { startFlood } from "./logging-process.ts";

test.skipIf(lacksSlowSystem())("a process whose log file hangs at exit is killed", async () => {
  using system = new SlowSystem();
  const path = join(system.directory, "node.log");
  system.file(path, forever);
  const file = openSync(path, "a");
  const { send } = startFlood(file, system.environment);
  closeSync(file);
  expect(await send("exit")).toEqual([null, "SIGKILL"]);
});
