import { expect, test } from "vitest";
import { anyone } from "../../../../src/core/machine/caller.ts";
import { StagedTables } from "../../../../src/core/machine/state/staged-tables.ts";
import { Authorizer } from "../../../../src/core/service/authorization.ts";
import { StateReader } from "../../../../src/core/service/reads/state-reader.ts";
import { MemoryTables } from "../../../contracts/memory-tables.ts";
import { cutFromHead, heapKeptBy } from "../../../kit/kept-memory.ts";
import { MachineFixture, make } from "../machine/machine-fixture.ts";

test("a cached token does not retain the request that it was sliced from", () => {
  const staged = new StagedTables(new MemoryTables());
  const bytes = heapKeptBy(() => {
    for (let i = 0; i < 2_000; i++)
      staged.get("tokens", cutFromHead(`a-token-that-nobody-has-${i}`));
  });
  // The requests would take 32 MiB.
  expect(bytes).toBeLessThan(8 * 1024 * 1024);
  expect(staged.dirty).toBe(false);
});

test("a cached entry does not retain the request that its key was sliced from", () => {
  const tables = new StagedTables(new MemoryTables());
  const machine = new MachineFixture(tables);
  const keys = Array.from({ length: 2_000 }, (_, i) => `a-key-that-is-read-${i}`);
  for (const key of keys) machine.do(make.put(key, "1"));
  const clock = { monotonicMs: () => 0, wallTimeMs: () => 0 };
  const access = new Authorizer({ tables, readIndex: () => undefined }, clock);
  const scheduler = { charge: () => undefined };
  const present = new StateReader(
    { tables, appliedAtMs: 0 },
    { clock, scheduler, authorizer: access },
  );
  const read = (key: string) =>
    present.run<"config">({ kind: "config", key, revision: null }, { caller: anyone });
  const bytes = heapKeptBy(() => {
    for (const key of keys) read(cutFromHead(key));
  });
  // The requests would take 32 MiB.
  expect(bytes).toBeLessThan(8 * 1024 * 1024);
  expect(read("a-key-that-is-read-0")).toMatchObject({
    ok: true,
    value: { key: "a-key-that-is-read-0" },
  });
});
