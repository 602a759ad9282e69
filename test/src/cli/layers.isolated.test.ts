import { beforeEach, expect, test, vi } from "vitest";
import { createMerge } from "../../../src/cli/cluster/layers.ts";
import { say } from "../../../src/cli/terminal/messages.ts";

vi.mock("../../../src/cli/terminal/messages.ts", () => ({ say: vi.fn() }));
beforeEach(() => void vi.mocked(say).mockClear());

const stored = new Map([["s/default/port", { value: 1 }]]);
const said = () => vi.mocked(say).mock.calls.flat();

test("each layer without keys is named once, and the others are merged", () => {
  const merge = createMerge(["s/bsae/", "s/default/", "s/prdo/"], {
    layer: ["s/default/", "s/prdo/"],
  });
  merge(stored);
  expect(merge(stored).get("port")?.value).toBe(1);
  expect(said()).toEqual([
    expect.stringContaining('"s/bsae/" has no keys'),
    expect.stringContaining('"s/prdo/" has no keys'),
  ]);
});

test("a layer whose keys are all skipped is not called empty", () => {
  createMerge(["s/default/", "s/prod/"], { layer: ["s/prod/"] })(stored, ["s/prod/leased"]);
  expect(said()).toEqual([]);
});
