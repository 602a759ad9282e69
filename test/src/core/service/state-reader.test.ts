import { expect, test } from "vitest";
import type { Caller } from "../../../../src/core/machine/caller.ts";
import { StagedTables } from "../../../../src/core/machine/state/staged-tables.ts";
import { Authorizer } from "../../../../src/core/service/authorization.ts";
import { StateReader } from "../../../../src/core/service/reads/state-reader.ts";
import { MemoryTables } from "../../../contracts/memory-tables.ts";
import { MachineFixture, make } from "../machine/machine-fixture.ts";

const callerNamed = (name: string): Caller => ({
  kind: "principal",
  name,
  credential: { kind: "certificate" },
});

test("a cached entry is shared by all callers for as long as they may read it", () => {
  const tables = new StagedTables(new MemoryTables());
  const machine = new MachineFixture(tables);
  machine.do(make.put("a", "1"));
  machine.do({
    kind: "rolePut",
    name: "reader",
    grants: [{ kind: "config", verbs: ["read"], exact: "a" }],
  });
  for (const name of ["ada", "bob"]) machine.do({ kind: "principalPut", name, roles: ["reader"] });
  machine.do({ kind: "principalPut", name: "eve", roles: [] });

  const clock = { monotonicMs: () => 0, wallTimeMs: () => 0 };
  const access = new Authorizer({ tables, readIndex: () => undefined }, clock);
  const looks: unknown[] = [];
  const scheduler = { charge: (cost: unknown) => void looks.push(cost) };
  const present = new StateReader(
    { tables, appliedAtMs: 0 },
    { clock, scheduler, authorizer: access },
  );
  const read = (caller: Caller) =>
    present.run<"config">({ kind: "config", key: "a", revision: null }, { caller });
  const [ada, bob, eve] = [callerNamed("ada"), callerNamed("bob"), callerNamed("eve")];

  const first = read(ada);
  expect(first).toMatchObject({ ok: true, value: { key: "a" } });
  expect([read(ada), read(bob)]).toEqual([first, first]);
  expect(looks, "one look into the state").toHaveLength(1);
  expect(read(eve)).toMatchObject({ ok: false, error: { kind: "permissionDenied" } });
  machine.do({ kind: "rolePut", name: "reader", grants: [] });
  expect(read(bob)).toMatchObject({ ok: false, error: { kind: "permissionDenied" } });
});
