import { describe, expect, test } from "vitest";
import { transcript } from "./transcript.ts";

test("tests are shuffled only with SHUFFLE=1", ({ task }) => {
  expect(task.file.shuffle ?? false).toBe(Boolean(process.env.SHUFFLE));
});

describe("a transcript", transcript, () => {
  describe("with a nested block", () => {
    test("keeps its order", ({ task }) => {
      expect([task.suite?.shuffle, task.suite?.suite?.shuffle]).toEqual([false, false]);
    });
  });
});
