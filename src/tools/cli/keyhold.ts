#!/usr/bin/env node
// The CLI is loaded only after the check, because an old Node.js may fail to parse or link it.
import { nodeVersionError } from "../../node/system/node-version.ts";
import { useCompileCache } from "./compile-cache.ts";
import { exitCodes } from "./terminal/exit-codes.ts";

const error = nodeVersionError();
if (error === undefined) {
  useCompileCache(process.argv.slice(2));
  await import("./main.ts");
} else {
  process.stderr.write(`keyhold: ${error}\n`);
  process.exitCode = exitCodes.usage;
}
