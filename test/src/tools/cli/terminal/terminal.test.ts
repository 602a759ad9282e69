import { spawnSync } from "node:child_process";
import { expect, test } from "vitest";
import { errorTable } from "../../../../../openapi/client/index.ts";
import { formatBytes, formatDuration } from "../../../../../src/core/base/units.ts";
import { readable } from "../../../../../src/tools/cli/server/logger.ts";
import { exitOf } from "../../../../../src/tools/cli/terminal/exit-codes.ts";
import { duration, integer, urls } from "../../../../../src/tools/cli/terminal/flag-values.ts";
import {
  columns,
  commandLine,
  forTerminal,
  printable,
  truncateLine,
} from "../../../../../src/tools/cli/terminal/text.ts";

test("stored text cannot move the cursor or change the text direction", () => {
  expect(printable("a\u001b[2Jb\u009b1m\u202ec\n\u0000")).toBe(
    "a\\u001b[2Jb\\u009b1m\\u202ec\\n\\u0000",
  );
  expect(forTerminal("a\tb\r\nc\rd\n\u001b")).toBe("a\tb\r\nc\\u000dd\n\\u001b");
  expect(truncateLine("one\ntwo three", 10)).toBe("one\\ntw...");
});

test("a suggested command passes any name through a shell as one operand", () => {
  const names = ["a b", "it's", "$(exit)", "\\'", "*", "~", "=x", "", "-f"];
  const line = commandLine("del", names, ["-o", "raw"]);
  const { stdout } = spawnSync("sh", ["-c", `keyhold() { printf '%s\\n' "$@"; }; ${line}`], {
    encoding: "utf8",
  });
  expect(stdout.split("\n")).toEqual(["del", "-o", "raw", "--", ...names, ""]);
});

test("a field of a text log cannot forge a line or another field", () => {
  const record = {
    time: "2026-01-01T08:15:30.123Z",
    level: "info",
    msg: "a\nb",
    owner: "x\ny=1",
    key: "\u001b[2J",
    term: 3,
  };
  expect(readable(JSON.stringify(record))).toBe(
    '08:15:30.123 info  a\\nb owner="x\\ny=1" key=\\u001b[2J term=3\n',
  );
});

test("columns are aligned, and numbers are right-aligned", () => {
  const rows = [
    ["a", 5, "x"],
    ["bcd", 1000, null],
  ];
  expect(columns(["KEY", "N", "REST"], rows)).toEqual([
    "KEY     N  REST",
    "a       5  x",
    "bcd  1000  -",
  ]);
});

test("a duration needs a unit", () => {
  expect(["500ms", "1.5s", "2m", "24h"].map(duration)).toEqual([500, 1_500, 120_000, 86_400_000]);
  for (const text of ["15", "s", "25h", "-1s", "1 s", ""])
    expect(() => duration(text), text).toThrow("Expected a duration");
});

test("numbers must be in range, and endpoints must be URLs", () => {
  expect(integer(1, 9)("9")).toBe(9);
  for (const text of ["0", "10", "1.5", "", " ", "x"])
    expect(() => integer(1, 9)(text), text).toThrow("is not an integer");
  expect(urls("http://a:1/, https://b")).toEqual(["http://a:1", "https://b"]);
  for (const text of ["", "a:7001", "ftp://a", "http://a,,http://b"])
    expect(() => urls(text), text).toThrow("is not an HTTP or HTTPS URL");
});

test("sizes and durations are formatted with units", () => {
  expect([0, 999, 1_200, 12_345, 5_000_000_000].map(formatBytes)).toEqual([
    "0 B",
    "999 B",
    "1.2 kB",
    "12 kB",
    "5.0 GB",
  ]);
  expect([12, 1_500, 180_000, 86_400_000].map(formatDuration)).toEqual([
    "12 ms",
    "1.5 s",
    "3 min",
    "24 h",
  ]);
});

test("a retryable error never exits as a usage error", () => {
  const temporary = Object.entries(errorTable).filter(([, { retryable }]) => retryable);
  expect(temporary.length).toBeGreaterThan(5);
  for (const [code] of temporary) expect(["usage", "notFound"], code).not.toContain(exitOf(code));
});

test("a table shortens long cells unless it raises the limit", () => {
  const rows = [["x".repeat(300)]];
  expect([
    columns(["A"], rows)[1]?.length,
    columns(["A"], rows, Number.POSITIVE_INFINITY)[1]?.length,
  ]).toEqual([200, 300]);
});
