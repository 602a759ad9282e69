import { spawnSync } from "node:child_process";
import { expect, test } from "vitest";

test.each(["json", "text"])("no %s log line is lost when the process is killed right after logging it", (logFormat) => {
  const script = `
    import { createLogger } from "${new URL("../../../src/cli/node/logger.ts", import.meta.url)}";
    const logger = createLogger({ logLevel: "info", logFormat: "${logFormat}", nodeId: "n1" });
    for (const word of ["first", "second", "third"]) logger.info(word);
    process.kill(process.pid, "SIGKILL");`;
  const { stdout } = spawnSync(process.execPath, ["--import", "tsx", "--input-type=module", "-e", script], { encoding: "utf8" });
  expect(stdout.match(/first|second|third/g)).toEqual(["first", "second", "third"]);
});
