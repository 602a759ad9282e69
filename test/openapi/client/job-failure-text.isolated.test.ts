import { expect, test } from "vitest";
import { logTextOf } from "../../../openapi/client/jobs/failure-text.ts";
import { KeyholdError } from "../../../openapi/client/result.ts";
import { freePorts } from "../../kit/ports.ts";

const textOf = (cause: unknown, code = "job_failed") =>
  logTextOf({ code, detail: "j failed: boom", job: "j", tick: 1, cause });
const withoutFrames = (text: string) => text.split("\n").filter((line) => !/^ +at /.test(line));

test("a failed fetch is logged with the address that refused it", async () => {
  const [port] = await freePorts(1);
  const error = await fetch(`http://127.0.0.1:${port}`).catch((thrown) => thrown);
  expect(withoutFrames(textOf(error))).toEqual([
    "j failed: boom",
    "  TypeError: fetch failed",
    `  Caused by: Error: connect ECONNREFUSED 127.0.0.1:${port}`,
  ]);
});

const circular = new Error("boom");
circular.cause = new Error("inner", { cause: circular });

test.each([
  ["a thrown string", "boom", []],
  ["no cause", undefined, []],
  ["a cause of null", new Error("boom", { cause: null }), ["Error: boom"]],
  ["a cause that is no Error", new Error("boom", { cause: 42 }), ["Error: boom", "Caused by: 42"]],
  [
    "a cause that equals a line number",
    { message: "boom", stack: "Error: boom\n    at f (a.js:42:1)", cause: 42 },
    ["Error: boom", "Caused by: 42"],
  ],
  ["a cycle", circular, ["Error: boom", "Caused by: Error: inner"]],
  [
    "an AggregateError",
    new AggregateError([new Error("v6"), new Error("v4")]),
    [expect.stringMatching(/^AggregateError/), "Caused by: Error: v6", "Caused by: Error: v4"],
  ],
  [
    "an unwrapped result",
    new KeyholdError({ code: "not_holder", detail: "lost" }),
    [expect.stringMatching(/Error: not_holder: lost$/)],
  ],
  [
    "a stack without its message",
    { message: "boom", cause: { message: "inner", stack: "f@a.js:1" } },
    ["Caused by: inner", "f@a.js:1"],
  ],
  [
    "an error that has credentials",
    Object.assign(new Error("boom"), { config: { headers: { authorization: "secret" } } }),
    ["Error: boom"],
  ],
  [
    "a cause with a URL's credentials",
    new Error("boom", { cause: new Error("no route to redis://:secret@cache") }),
    ["Error: boom", "Caused by: Error: no route to redis://***@cache"],
  ],
  [
    "a message with control characters",
    new Error("boom\x1b[2J\rok\x9b\x7f"),
    ["Error: boom\\u001b[2J\\u000dok\\u009b\\u007f"],
  ],
  ["a message of two lines", new Error("boom\nforged"), ["Error: boom", "forged"]],
])("the log of %s has each message once, indented", (_, cause, lines) => {
  expect(withoutFrames(textOf(cause)).join("\n").split("\n  ")).toEqual([
    "j failed: boom",
    ...lines,
  ]);
});

test("the log has at most ten errors", () => {
  const errors = Array.from({ length: 50 }, (_, index) => new Error(`row ${index}`));
  expect(withoutFrames(textOf(new AggregateError(errors)))).toHaveLength(11);
});

test("a run that failed in a shutdown has a stack, and a failed request to the cluster has none", () => {
  expect(textOf(new Error("boom"), "job_interrupted")).toContain(
    "job-failure-text.isolated.test.ts",
  );
  expect(textOf(new Error("boom"), "unreachable")).toBe("j failed: boom");
});

test("the log of an error without a stack is also masked and escaped", () => {
  const detail = "j was blocked: https://a:b@c\r\nforged";
  expect(logTextOf({ code: "job_blocked", detail, job: "j", tick: 1 })).toBe(
    "j was blocked: https://***@c\\u000d\n  forged",
  );
});
