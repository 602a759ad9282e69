/** An invalid override stops a new process, and costs a running one nothing else. */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { z } from "zod";
import { LiveValues } from "../../../openapi/client/live/values.ts";
import { sized } from "../../kit/size.ts";

const pool = z.object({ min: z.number(), max: z.number() });
const schema = z
  .object({
    db: z.strictObject({ host: z.string(), pool: pool.refine(({ min, max }) => min <= max) }),
    low: z.number(),
    high: z.number(),
    zone: z.string(),
  })
  .refine(({ low, high }) => low <= high, { path: ["high"] })
  .refine(({ zone }) => zone !== "nowhere");
const db = { host: "a", pool: { min: 1, max: 9 } };

/** Gives a new live config each set of keys in turn. Later keys of a set were written later. */
function follow(sets: readonly object[], rules = {}) {
  const values = new LiveValues({ prefixes: ["0/", "1/", "2/"], schema, json: JSON, ...rules });
  return sets.map((keys) => {
    values.take(Object.entries(keys), true);
    const writtenAt = new Map(Object.keys(keys).map((key, at) => [key, at]));
    const { published, rejected } = values.accept(writtenAt);
    return { value: published?.read(), rejected: rejected.map(({ key }) => key) };
  });
}

const valid = Object.entries({
  db: { host: "b", pool: { min: 2, max: 8 } },
  "db/host": "c",
  "db/pool": { min: 3, max: 7 },
  "db/pool/max": 6,
  low: 2,
  high: 8,
});
const invalid = [
  ["db", "text"],
  ["db", { ...db, host: 1 }],
  ["db/host", null],
  ["db/host/name", "a"],
  ["db/hots", "a"],
  ["db/pool", [1]],
  ["db/pool/min", "ten"],
  ["db/pool/min", 50],
  ["low", 50],
  ["zone", "nowhere"],
];

test("an invalid key in any layer gives a new process no values, and a running one its last", async () => {
  const override = (choices) =>
    fc
      .tuple(fc.constantFrom(1, 2), fc.constantFrom(...choices))
      .map(([layer, [name, value]]) => [`${layer}/${name}`, value]);
  const property = fc.property(
    fc.constantFrom({ "0/db": db }, { "0/db/host": "a", "0/db/pool": db.pool }),
    // The base is not valid alone if only a later layer has the zone.
    fc.constantFrom("0/zone", "1/zone"),
    fc.array(override(valid), { maxLength: 4 }),
    override(invalid),
    fc.record({
      merge: fc.constantFrom(undefined, "replace", "deep"),
      defaults: fc.constantFrom(undefined, { db, high: 99 }),
    }),
    (maps, zone, overrides, [key, value], rules) => {
      const good = {
        ...maps,
        "0/low": 1,
        "0/high": 9,
        [zone]: "a",
        ...Object.fromEntries(overrides),
      };
      fc.pre(!(key in good));
      const bad = { ...good, [key]: value };
      const [before, after] = follow([good, bad], rules);
      expect(before.rejected).toEqual([]);
      // A later layer may hide the invalid value.
      fc.pre(after.rejected.length > 0);
      expect(after).toEqual({ value: before.value, rejected: [key] });
      expect(follow([bad, good], rules).map(({ value }) => value)).toEqual([
        undefined,
        before.value,
      ]);
    },
  );
  await fc.assert(property, { numRuns: sized(200, 5_000) });
});

test("a valid override that arrives together with an invalid one is used", () => {
  const base = { "0/db": db, "0/low": 1, "0/high": 9, "0/zone": "a" };
  const [, after] = follow([base, { ...base, "1/low": 50, "1/high": 8, "2/zone": "b" }]);
  expect(after).toEqual({ value: { db, low: 1, high: 8, zone: "b" }, rejected: ["1/low"] });
});
