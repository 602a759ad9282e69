import { describe, expect, test } from "vitest";
import { transcript } from "./transcript.ts";

test("a test is shuffled unless it is in a transcript", ({ task }) => {
  expect(task.file.shuffle).toBe(true);
});

describe("a transcript", transcript, () => {
  describe("with a nested block", () => {
    test("keeps its order", ({ task }) => {
      expect([task.suite?.shuffle, task.suite?.suite?.shuffle]).toEqual([false, false]);
    });
  });
});
