import { expect, test } from "vitest";
import { mapBytesMin, planBudget } from "../../../../src/node/storage/budget.ts";

test.each([
  { options: undefined, stateBytesMax: 150_126_592 },
  { options: { isEncrypted: true }, stateBytesMax: 99_794_944 },
])(
  "the smallest map has a quota of $stateBytesMax bytes with $options",
  ({ options, stateBytesMax }) => {
    expect(planBudget(mapBytesMin, options)).toEqual({
      stateBytesMax,
      pinnedFileBytesMax: 469_762_048,
    });
  },
);
