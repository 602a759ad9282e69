import { expect, test } from "vitest";
import { own } from "../../../../src/core/base/objects.ts";

test.each(["constructor", "toString", "__proto__", "absent"])(
  "an inherited or absent property is undefined (%s)",
  (key) => {
    expect(own({ n1: 1 }, key)).toBeUndefined();
  },
);

test.each(["constructor", "__proto__", "n1"])(
  "an own property is found under any name (%s)",
  (key) => {
    expect(own(Object.fromEntries([[key, 1]]), key)).toBe(1);
  },
);
