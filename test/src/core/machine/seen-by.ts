/** Compares what a principal sees with what the naive model allows it to see. */
import { expect } from "vitest";
import { at } from "../../../../src/core/base/assert.ts";
import type { Result } from "../../../../src/core/base/result.ts";
import type { PrincipalCaller, ResourceKind } from "../../../../src/core/machine/caller.ts";
import type { ConfigEntry, Page, QueryError } from "../../../../src/core/machine/query.ts";
import type { TableReader } from "../../../../src/core/machine/state/tables.ts";
import type { NaiveModel } from "./naive-model.ts";
import { answer } from "./questions.ts";
import { expectSame, expectWithin } from "./same.ts";

/** Runs every query as `caller`, at the wall time of the last step. */
export function expectSameFor(
  tables: TableReader,
  model: NaiveModel,
  caller: PrincipalCaller,
): void {
  const { identity, wallTimeMs } = model;
  const ask = { caller, wallTimeMs };
  const self = answer(tables, { kind: "self" }, ask);
  if (!identity.isValid(caller, wallTimeMs)) {
    expectSame(self, { ok: false, error: { kind: "unauthenticated" } });
    return;
  }
  expectWithin(self, { ok: true, value: { principal: caller.name } });
  const mayRead = (kind: ResourceKind, name: string) =>
    identity.may(caller, { verb: "read", kind, name });
  const isPresent = (leaseId: string | null) =>
    leaseId === null || model.lease(leaseId) !== undefined;
  const present = at(model.keysAt, model.revision).filter(({ record }) =>
    isPresent(record.leaseId),
  );
  for (const key of ["k", "k/1", "k/2", "m"]) {
    const found = answer(tables, { kind: "config", key, revision: null }, ask);
    const entry = present.find((one) => one.key === key) ?? null;
    const error = { kind: "permissionDenied", verb: "read", resource: "config", name: key };
    expectSame(found, mayRead("config", key) ? { ok: true, value: entry } : { ok: false, error });
  }
  const keys: string[] = [];
  for (let after: string | null = null; ;) {
    const list = {
      kind: "configList",
      prefix: "",
      revision: null,
      limit: 1,
      bytesMax: 1_000,
    } as const;
    const page: Result<Page<ConfigEntry>, QueryError> = answer(tables, { ...list, after }, ask);
    if (!page.ok) {
      expectSame(page.error, {
        kind: "permissionDenied",
        verb: "read",
        resource: "config",
        name: "",
      });
      break;
    }
    keys.push(...page.value.items.map(({ key }) => key));
    after = page.value.next;
    if (after === null) break;
    expect(mayRead("config", after), "a cursor holds no hidden name").toBe(true);
  }
  expectSame(
    keys,
    present.map(({ key }) => key).filter((key) => mayRead("config", key)),
  );
  const leases = answer(tables, { kind: "leaseList", after: null, limit: 100 }, ask);
  const shown = model.leases.filter(
    (lease) => !model.isDue(lease) && (lease.principal === caller.name || mayRead("lease", "")),
  );
  expectSame(
    leases.ok && leases.value.items.map(({ leaseId }) => leaseId),
    shown.sort((a, b) => a.number - b.number).map(({ id }) => id),
  );
  for (const { holdings } of leases.ok ? leases.value.items : []) {
    for (const holding of holdings) {
      const [kind, name] =
        holding.kind === "config"
          ? (["config", holding.key] as const)
          : (["lock", holding.name] as const);
      expect(identity.mayKnow(caller, kind, name), `${kind} ${name} is shown on a lease`).toBe(
        true,
      );
    }
  }
}
