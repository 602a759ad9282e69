import * as fc from "fast-check";
import { expect, test } from "vitest";
import { StagedTables } from "../../../../src/core/machine/state/staged-tables.ts";
import { MemoryTables } from "../../../contracts/memory-tables.ts";

const names = ["admin", "b", "c"];
const name = fc.constantFrom(...names);
const times = [9, 10, 11];
const write = (table: string, record: fc.Arbitrary<object>) =>
  fc.record({
    table: fc.constant(table),
    key: name,
    record: fc.option(record, { nil: undefined }),
  });
const step = fc.oneof(
  write("roles", fc.constant({ grants: [] })),
  write("principals", fc.record({ roles: fc.array(name, { maxLength: 3 }) })),
  write("tokens", fc.record({ principal: name, expiresAtMs: fc.constantFrom(null, ...times) })),
  fc.constantFrom("checkpoint", "reset"),
  fc.constant("compare"),
);

function apply(tables: StagedTables | MemoryTables, { table, key, record }): void {
  if (record === undefined) tables.delete(table, key);
  else tables.put(table, key, record);
}

function compare(tables: StagedTables): void {
  const { identities } = tables;
  const keys = (table, matches = (_) => true) =>
    [...tables.range(table, {})].filter(([, record]) => matches(record)).map(([key]) => key);
  for (const table of ["roles", "principals", "tokens"] as const)
    expect(identities.count(table)).toBe(keys(table).length);
  for (const one of names) {
    expect(identities.token(one)).toEqual(tables.get("tokens", one));
    expect(identities.firstWithRole(one)).toBe(
      keys("principals", ({ roles }) => roles.includes(one))[0],
    );
    expect(identities.tokensOf(one).toSorted()).toEqual(
      keys("tokens", ({ principal }) => principal === one),
    );
  }
  const admins = keys("principals", ({ roles }) => roles.includes("admin"));
  for (const nowMs of times) {
    const isExpired = ({ expiresAtMs }) => expiresAtMs !== null && expiresAtMs <= nowMs;
    expect(identities.expiredTokens(nowMs).toSorted()).toEqual(keys("tokens", isExpired));
    expect(Array.from(identities.adminTokens(nowMs), ({ id }) => id).sort()).toEqual(
      keys("tokens", (token) => !isExpired(token) && admins.includes(token.principal)),
    );
  }
}

test("the identity index agrees with a scan, whenever it was built", async () => {
  const property = fc.property(fc.array(step, { minLength: 40, maxLength: 60 }), (steps) => {
    const disk = new MemoryTables();
    const tables = new StagedTables(disk);
    for (const next of steps) {
      if (next === "compare") compare(tables);
      else if (next === "reset") tables.reset();
      else if (next === "checkpoint") {
        for (const row of tables.freeze()) apply(disk, row);
        tables.settle();
      } else apply(tables, next);
    }
  });
  await fc.assert(property, { numRuns: 100 });
});
