/** Requests that were staged before cluster version 8 have no record until a step ends a key. */
import { expect, test } from "vitest";
import { thisNode } from "../../../../src/core/machine/caller.ts";
import { runQuery } from "../../../../src/core/machine/reads/run-query.ts";
import {
  listRecords,
  readChangeRequestDetail,
} from "../../../../src/core/service/config/change-records.ts";
import { MachineFixture, make } from "../machine/machine-fixture.ts";

function readerOf({ tables }: MachineFixture) {
  const context = { caller: thisNode, wallTimeMs: 0, elapsedMs: 0 };
  const call = {
    service: { read: async (query) => runQuery(tables, query, context).result },
    remainingMs: () => 1_000,
    reads: () => ({ caller: thisNode, timeoutMs: 1_000 }),
  };
  return {
    get: async (id: number) => (await readChangeRequestDetail(call, id)).value,
    async states() {
      const { items } = (await listRecords(call, { prefix: "", before: null, limit: 10 })).value;
      return items.map(({ id, head }) => `${id} ${head.decision?.state ?? "pending"}`);
    },
  };
}

test("an older request is pending until its last key ends, and then has a whole record", async () => {
  const machine = MachineFixture.at(7);
  const { get, states } = readerOf(machine);
  machine.do(make.put("a", "old"));
  const id = machine.do(make.transaction([], { "_staged/a": "1", "_staged/b": "1" })).revision;
  machine.do(make.put("a", "hotfix"));
  const changes = [
    { key: "a", base: { revision: 1 }, movedTo: { revision: 3 } },
    { key: "b", base: { revision: null } },
  ];
  expect(await get(id)).toMatchObject({ head: { size: 2 }, changes, steps: [{ revision: 2 }] });
  expect(await states()).toEqual(["2 pending"]);

  machine.apply({ kind: "clusterVersion", version: 8 });
  machine.do(make.put("_staged/c", "1"));
  machine.do(make.remove("_staged/a"));
  expect(await states()).toEqual(["4 pending", "2 pending"]);
  expect(await get(id)).toMatchObject({
    complete: true,
    head: { size: 1 },
    changes: [{ state: "withdrawn" }, { state: "pending" }],
  });

  machine.do(make.transaction([], { b: "1", "_staged/b": null }));
  expect(await states()).toEqual(["4 pending", "2 approved"]);
  expect(await get(id)).toMatchObject({
    head: { size: 2 },
    changes: [{ base: { revision: 1 } }, { base: { revision: null } }],
    steps: [{ action: "proposed" }, { action: "withdrawn" }, { action: "approved" }],
  });
});

test("a record shows a write that followed the staged key in its own revision", async () => {
  const machine = new MachineFixture();
  machine.do(make.put("a", "old"));
  const id = machine.do(make.transaction([], { "_staged/a": "1", a: "hotfix" })).revision;
  expect((await readerOf(machine).get(id)).changes).toMatchObject([
    { base: { revision: 1 }, movedTo: { revision: 2 } },
  ]);
});

test("below cluster version 8, a decided request has no record", async () => {
  const machine = MachineFixture.at(7);
  const id = machine.do(make.put("_staged/a", "1")).modRevision;
  machine.do(make.remove("_staged/a"));
  expect(await readerOf(machine).get(id)).toBeNull();
});
