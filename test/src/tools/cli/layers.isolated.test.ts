import { beforeEach, expect, test, vi } from "vitest";
import { createMerge } from "../../../../src/tools/cli/cluster/layers.ts";
import { say } from "../../../../src/tools/cli/terminal/messages.ts";

vi.mock("../../../../src/tools/cli/terminal/messages.ts", () => ({ say: vi.fn() }));
beforeEach(() => void vi.mocked(say).mockClear());

const stored = new Map([["s/default/port", { value: 1 }]]);
const said = () => vi.mocked(say).mock.calls.flat();

test("a later layer without keys is named once, and the others are merged", () => {
  const merge = createMerge(["s/default/", "s/prdo/"], { layer: ["s/prdo/"] });
  merge(stored);
  expect(merge(stored).get("port")?.value).toBe(1);
  expect(said()).toEqual([expect.stringContaining('"s/prdo/" has no keys')]);
});

test("a first layer without keys is an error", () => {
  const merge = createMerge(["s/bsae/", "s/default/"], { layer: ["s/default/"] });
  expect(() => merge(stored)).toThrow(
    expect.objectContaining({ exitCode: 3, message: "there are no keys under s/bsae/" }),
  );
});

test("a single prefix needs its slash only if it matches other keys too", () => {
  const merge = createMerge(["s/default"], {});
  expect(merge(stored).size).toBe(1);
  expect(() => merge(new Map([...stored, ["s/defaults/url", { value: 1 }]]))).toThrow(
    "pass s/default/",
  );
});

test("a layer whose keys are all skipped is not called empty", () => {
  createMerge(["s/default/", "s/prod/"], { layer: ["s/prod/"] })(stored, ["s/prod/leased"]);
  expect(said()).toEqual([]);
});
