/** Other features act between two parts of a rollback, in a store that is nearly full. */
import { expect, test } from "vitest";
import { purgeableVersions } from "../../../../src/core/machine/config/purge.ts";
import { rollbackPauseMsMax } from "../../../../src/core/machine/limits.ts";
import { restoreState } from "../../../../src/core/machine/restore.ts";
import { tableNames } from "../../../../src/core/machine/state/tables.ts";
import { decodeRow, encodeRow } from "../../../../src/node/storage/rows.ts";
import { make } from "../machine/machine-fixture.ts";
import { countState, storedVersions } from "../machine/questions.ts";
import { Incident, type Shape } from "./rollback-fixture.ts";

const lastKey = "app/1099";

/** The first part has restored 10 of 100 keys. */
async function begun(shape: Shape = {}) {
  const incident = new Incident(100, shape).filled(0.95);
  await incident.part(null, { fromRevision: incident.machine.revision });
  expect([incident.bad.length, incident.meta.rollbacks?.length]).toEqual([90, 1]);
  return { incident, machine: incident.machine };
}

async function expectToFinish(incident: Incident, bad: readonly string[] = [], options = {}) {
  expect([await incident.rollBack(options), incident.bad]).toEqual(["done", bad]);
  const { usedBytes: used, pastBytes: past, rollbacks } = incident.meta;
  expect({ used, past }).toEqual(countState(incident.machine.tables));
  expect(rollbacks).toBeUndefined();
}

test("a purge erases a version that a rollback needs, and no later part brings it back", async () => {
  const { incident, machine } = await begun({ good: "secret" });
  const { createRevision } = machine.tables.get("config", lastKey);
  const copies = () =>
    storedVersions(machine.tables).filter(
      ({ record }) => record.modRevision === createRevision && record.value.length > 0,
    );
  expect(copies()).toHaveLength(1);
  const found = purgeableVersions(machine.tables, { key: lastKey, after: null }, incident.meta);
  const versions = [...found].flatMap((candidate) => candidate.read() ?? []);
  machine.do({ kind: "configPurge", key: lastKey, versions });
  expect(copies()).toEqual([]);

  expect(await incident.rollBack({ dryRun: true })).toBe("compacted");
  await expectToFinish(incident, [lastKey], { skipUnavailable: true });
  expect(copies()).toEqual([]);
});

test.each([
  ["_policies/app/", '{"approvalRequired":true}', "approvalRequired"],
  ["_schemas/app/", '{"type":"number"}', "checkOutdated"],
])("%s stops the next part, which does not extend the protection", async (key, rule, error) => {
  const { incident, machine } = await begun();
  const { rollbacks } = incident.meta;
  machine.advance(1_000).do(make.put(key, rule));
  expect([await incident.rollBack(), incident.bad.length]).toEqual([error, 90]);
  expect(incident.meta.rollbacks).toEqual(rollbacks);
});

test("a rollback of all keys leaves a proposal that was made between its parts", async () => {
  const incident = new Incident(100).filled(0.95);
  const { machine } = incident;
  await incident.part(null, { prefix: "", fromRevision: machine.revision });
  const { modRevision } = machine.do(make.put(`_staged/${lastKey}`, "proposed"));
  await expectToFinish(incident, [], { prefix: "" });
  expect(machine.tables.get("config", `_staged/${lastKey}`)).toMatchObject({ modRevision });
});

test.each([
  [0, []],
  [11, ["app/1010"]],
])("a compaction to %i revisions after the target costs only %j", async (revisions, lost) => {
  const { incident, machine } = await begun();
  machine.do({ kind: "historyCompact", revision: incident.toRevision + revisions });
  incident.settle();
  await expectToFinish(incident, lost, { skipUnavailable: true });
});

test("a replica that starts from the encoded rows reaches the same state", async () => {
  const rowsOf = ({ machine }: Incident) =>
    tableNames.flatMap((table) =>
      [...machine.tables.range(table, {})].map(([key, record]) => ({
        table,
        key,
        row: Buffer.from(encodeRow(table, record)).toString("base64"),
      })),
    );
  const { incident } = await begun();
  const replica = new Incident(0);
  for (const { table, key, row } of rowsOf(incident))
    replica.machine.tables.put(table, key, decodeRow(table, Buffer.from(row, "base64")));
  for (const one of [incident, replica])
    await expectToFinish(one, [], { toRevision: incident.toRevision });
  expect(rowsOf(replica)).toEqual(rowsOf(incident));
});

test("a cluster that is restored from a backup can finish the rollback", async () => {
  const before = (machine) => machine.do(make.put("_policies/app/", '{"keptVersionsMax":0}'));
  const { incident, machine } = await begun({ before });
  const store = { storeId: "new", membership: {}, instances: {}, revision: 1e15, wallTimeMs: 0 };
  for (const _ of restoreState(machine.tables, store));
  // The fixture's entries all have term 1.
  machine.setMeta({ appliedTerm: 1 });
  machine.advance(rollbackPauseMsMax - 1);
  incident.settle();
  await expectToFinish(incident);
});

test("if the rest of a resumed rollback fits one transaction, its protection ends at the deadline", async () => {
  const incident = new Incident(70).filled(0.95);
  await incident.part(null, { fromRevision: incident.machine.revision });
  expect([await incident.rollBack(), incident.parts, incident.bad]).toEqual(["done", [10, 60], []]);
  expect(incident.meta.rollbacks).toHaveLength(1);
  incident.machine.advance(rollbackPauseMsMax).tick();
  expect(incident.meta.rollbacks).toBeUndefined();
});
