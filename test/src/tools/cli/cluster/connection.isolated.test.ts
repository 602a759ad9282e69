import { execFileSync, spawn } from "node:child_process";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { ok } from "../../../../../src/core/base/result.ts";
import { tlsOf } from "../../../../../src/tools/cli/cluster/connection.ts";
import { temporaryDirectory } from "../../../../kit/temporary-directory.ts";

const tlsWith = (ca: string) => tlsOf({ endpoints: [], from: "a test", ca });

test("a CA from a pipe serves every client of the command", () => {
  const path = join(temporaryDirectory(), "ca");
  execFileSync("mkfifo", [path]);
  spawn("sh", ["-c", 'printf piped > "$0"', path]);
  expect(tlsWith(path)).toEqual(ok({ ca: "piped" }));
  // A second read would otherwise block this test instead of failing it.
  rmSync(path);
  expect(tlsWith(path)).toEqual(ok({ ca: "piped" }));
});

test("a CA in a regular file is read again", () => {
  const path = join(temporaryDirectory(), "ca");
  for (const ca of ["old", "new"]) {
    writeFileSync(path, ca);
    expect(tlsWith(path)).toEqual(ok({ ca }));
  }
});
