import { expect, test } from "vitest";
import { thisNode } from "../../../../../src/core/machine/caller.ts";
import { changeRequestKeptMs } from "../../../../../src/core/machine/limits.ts";
import { runQuery } from "../../../../../src/core/machine/reads/run-query.ts";
import { readMeta } from "../../../../../src/core/machine/state/meta.ts";
import { sized } from "../../../../kit/size.ts";
import { make } from "../machine-fixture.ts";
import { measuredMachine } from "./measured-machine.ts";

test("deciding, listing and expiring many change requests takes a bounded number of rows", async () => {
  const { machine, measure, checkpoint } = await measuredMachine();
  const requests = sized(1_200, 3_000);
  for (let i = 0; i < requests; i++)
    machine.do(make.put(`_staged/${i < 1_000 ? "a" : "b"}/${i}`, "1"));
  await checkpoint();
  const query = { kind: "changeRequestList", id: null, before: null, limit: 1_000 } as const;
  const list = () =>
    runQuery(machine.tables, query, { caller: thisNode, wallTimeMs: 0, elapsedMs: 0 });

  expect(measure(() => machine.do(make.removeRange("_staged/a/"))).rows).toBeLessThan(40_000);
  while (machine.do(make.removeRange("_staged/b/", { inParts: true })).more);
  await checkpoint();
  expect(measure(list).rows).toBeLessThan(6_000);
  expect(readMeta(machine.tables).reviews?.decided).toBe(requests);

  machine.advance(changeRequestKeptMs + 1);
  for (let entries = 0; entries < requests / 10; entries++)
    expect(measure(() => machine.tick()).rows).toBeLessThan(2_000);
  expect(readMeta(machine.tables).reviews).toMatchObject({ decided: 0, bytes: 0 });
  expect(measure(list).rows).toBeLessThan(2_000);
});
