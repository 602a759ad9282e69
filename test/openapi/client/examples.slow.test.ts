import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { commentExamples } from "../../docs/examples.ts";
import { root } from "../../docs/pages.ts";

/** What the examples use without an import. */
const prelude = `
import { createClient, type HoldToken, type KeyholdClient, KeyholdError, movedKeys, pagesOf, unwrap, valueFor } from "../../openapi/client/index.ts";
import { cacheFile } from "../../openapi/node/cache-file.ts";
import { claimFence, fencedPostgres } from "../../openapi/postgres/fenced-postgres.ts";
import { fencedRedis } from "../../openapi/redis/fenced-redis.ts";
import { KeyholdProvider } from "../../openapi/openfeature/provider.ts";
import { OpenFeature } from "@openfeature/server-sdk";
import { Redis } from "ioredis";
import { Pool } from "pg";
import { z } from "zod";
declare const client: KeyholdClient;
`;

test("every example in the client's docstrings compiles, and so do the programs that assert types", () => {
  const examples = commentExamples();
  expect(examples.length).toBeGreaterThanOrEqual(40);
  mkdirSync(join(root, "dist"), { recursive: true });
  const directory = mkdtempSync(join(root, "dist/comments-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));

  const text = prelude + examples.map(({ place, code }) => `{ // ${place}\n${code}\n}`).join("\n");
  writeFileSync(join(directory, "examples.ts"), text);
  const project = {
    extends: "../../tsconfig.json",
    compilerOptions: { noEmit: true, incremental: false },
    files: ["examples.ts"],
    include: ["../../test/**/*.types.ts"],
  };
  writeFileSync(join(directory, "tsconfig.json"), JSON.stringify(project));
  const tsc = join(root, "node_modules/typescript-native/bin/tsc");
  const { status, stdout } = spawnSync(process.execPath, [tsc, "-p", directory, "--pretty"], {
    encoding: "utf8",
  });
  expect({ status, stdout }).toEqual({ status: 0, stdout: "" });
});
