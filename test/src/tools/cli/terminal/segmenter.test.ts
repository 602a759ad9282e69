import { expect, onTestFinished, test } from "vitest";
import { repairSegmenter } from "../../../../../src/tools/cli/terminal/segmenter.ts";

/** Pretends that Node.js was built with or without small ICU data. `segment` then throws. */
function pretendBuild(isSmall: boolean): void {
  const [{ config }, { segment }] = [process, Intl.Segmenter.prototype];
  onTestFinished(() => {
    Object.defineProperty(process, "config", { value: config });
    Intl.Segmenter.prototype.segment = segment;
  });
  Object.defineProperty(process, "config", { value: { variables: { icu_small: isSmall } } });
  Intl.Segmenter.prototype.segment = () => {
    throw new Error("the built-in segmenter");
  };
}

test("with small ICU data, a table has its widths without the built-in segmenter", async () => {
  pretendBuild(true);
  // The query makes the module load again.
  const { layOut } = await import("../../../../../src/tools/cli/terminal/layout.ts?small");
  const rows = ["Zürich", "挨拶", "e\u0301", "👍🏽🇨🇭", "\u1112\u1161\u11ab"].map((text) => [
    text,
    1,
  ]);
  expect(layOut({ headers: ["A", "B"], rows }, { width: 80, style: (_, text) => text })).toEqual([
    "A       B",
    "Zürich  1",
    "挨拶    1",
    "e\u0301       1",
    "👍🏽🇨🇭    1",
    "\u1112\u1161\u11ab      1",
  ]);
});

test("with full ICU data, the built-in segmenter stays", () => {
  pretendBuild(false);
  repairSegmenter();
  expect(() => new Intl.Segmenter().segment("ü")).toThrow("the built-in segmenter");
});
