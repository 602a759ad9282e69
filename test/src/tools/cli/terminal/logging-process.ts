import { spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { buildSync } from "esbuild";
import { onTestFinished } from "vitest";
import { projectRoot } from "../../../../kit/project-root.ts";
import { temporaryDirectory } from "../../../../kit/temporary-directory.ts";

/** Compiled once, because a process that loads a transpiler takes several times as long to start. */
const [logger] = buildSync({
  entryPoints: [join(projectRoot(), "src/tools/cli/server/logger.ts")],
  bundle: true,
  platform: "node",
  write: false,
}).outputFiles;

/** Writes a CommonJS program that can call `createLogger`, and returns its path. */
export function loggingProgram(script: string): string {
  const directory = temporaryDirectory();
  const path = join(directory, "main.cjs");
  writeFileSync(join(directory, "logger.cjs"), logger.contents);
  writeFileSync(path, `const { createLogger } = require("./logger.cjs");${script}`);
  return path;
}

/** On the message `flood` it logs 4 MB, and responds with the number of dropped lines. */
const flood = `
  const { logger, output } = createLogger({ logLevel: "info", logFormat: "json", nodeId: "n1" });
  process.on("message", (message) => {
    if (message === "exit") {
      logger.info("last line");
      output.finish();
      process.exit(0);
    }
    for (let line = 0; line < 4000; line++) logger.info({ line }, "x".repeat(1000));
    process.send(output.dropped);
  });`;

export function startFlood(stdout: "pipe" | number, environment = {}) {
  const child = spawn(process.execPath, [loggingProgram(flood)], {
    stdio: ["ignore", stdout, "inherit", "ipc"],
    env: { ...process.env, ...environment },
  });
  onTestFinished(() => void child.kill("SIGKILL"));
  const send = async (message: "flood" | "exit") => {
    child.send(message);
    return await once(child, message === "exit" ? "exit" : "message");
  };
  return { child, send };
}
