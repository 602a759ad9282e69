/** Compares the machine's results with those of the naive model. */
import { expect } from "vitest";
import { at } from "../../../../src/core/base/assert.ts";
import { applyEntries } from "../../../../src/core/machine/apply.ts";
import { nextDeadline } from "../../../../src/core/machine/reads/lookups.ts";
import { waiterKey } from "../../../../src/core/machine/state/keys.ts";
import { readMeta } from "../../../../src/core/machine/state/meta.ts";
import { type TableReader, tableNames } from "../../../../src/core/machine/state/tables.ts";
import {
  type ConfigRecord,
  type Revision,
  toRevision,
} from "../../../../src/core/machine/types.ts";
import { toClusterTimeMs } from "../../../../src/core/raft/types.ts";
import { callerOf, keys, names, newestTables, type Plan, stepModel } from "./histories.ts";
import type { NaiveModel } from "./naive-model.ts";
import { answer, countState, requestOutcome, storedRequests, storedVersions } from "./questions.ts";
import { expectSame, expectWithin } from "./same.ts";
import { expectSameFor } from "./seen-by.ts";

/** Compares the outcome, the changes and the waiting sets of each step, and the rest at the end. */
export function expectSameRun(model: NaiveModel, plans: readonly Plan[]): void {
  const tables = newestTables();
  for (const [i, plan] of plans.entries()) {
    const { entry, outcome, batches } = stepModel(model, plan, i + 1);
    expectSame(applyEntries(tables, [entry]), [{ outcome, batches }]);
    for (const { name, ticket, set } of model.waits)
      if (set !== undefined) expectWithin(tables.get("waiters", waiterKey(name, ticket))?.set, set);
  }
  expectSameState(tables, model, 0);
  expectTidy(tables, model);
}

/** Compares every query with the model. */
export function expectSameState(tables: TableReader, model: NaiveModel, pick: number): void {
  const meta = readMeta(tables);
  expectSame(meta.revision, model.revision);
  for (const revision of [model.revision, pick % (model.revision + 1)]) {
    const entries = at(model.keysAt, revision);
    const all = {
      kind: "configList",
      prefix: "",
      after: null,
      limit: 100,
      bytesMax: 1_000_000,
    } as const;
    const list = answer(tables, { ...all, revision: toRevision(revision) });
    expectSame(list, { ok: true, value: { items: entries, next: null, revision } });
    const after = at(keys, pick % keys.length);
    const page = answer(tables, {
      ...all,
      prefix: "k",
      after,
      limit: 1,
      revision: toRevision(revision),
    });
    const rest = entries.filter((entry) => entry.key.startsWith("k") && entry.key > after);
    expectSame(page, {
      ok: true,
      value: {
        items: rest.slice(0, 1),
        next: rest.length > 1 ? String(page.value?.next) : null,
        revision,
      },
    });
    expectSameHistory(tables, model, after);
    const one = answer(tables, { kind: "config", key: after, revision: toRevision(revision) });
    expectSame(one, { ok: true, value: entries.find((entry) => entry.key === after) ?? null });
  }
  const present = at(model.keysAt, model.revision).filter(
    ({ record }) => record.leaseId === null || model.lease(record.leaseId),
  );
  const newest = {
    kind: "configList",
    prefix: "",
    after: null,
    limit: 100,
    bytesMax: 1_000_000,
    revision: null,
  } as const;
  expectSame(answer(tables, newest), {
    ok: true,
    value: { items: present, next: null, revision: model.revision },
  });
  for (const key of keys) {
    const found = answer(tables, { kind: "config", key, revision: null });
    expectSame(found, { ok: true, value: present.find((entry) => entry.key === key) ?? null });
  }
  for (const name of names) expectSameLock(tables, model, name);
  const caller = callerOf(at(["t1", "t2", "t3"], pick % 3), model);
  if (caller !== null) expectSameFor(tables, model, caller);
  const leases = answer(tables, { kind: "leaseList", after: null, limit: 100 });
  const expected = model.leases
    .filter((lease) => !model.isDue(lease))
    .sort((a, b) => a.number - b.number)
    .map((lease) => ({ leaseId: lease.id, remainingMs: model.remainingMs(lease) }));
  expectWithin(leases, { ok: true, value: { items: expected, next: null } });
  expectSame(meta.leaseCount, model.leases.length);
  const deadlines = [...model.leases, ...model.waits, ...model.delays, ...model.rollouts]
    .map((one) => one.set?.yieldsAtMs ?? one.deadlineMs)
    .filter(Number.isFinite);
  const earliest = deadlines.length === 0 ? undefined : Math.min(...deadlines);
  expectSame(nextDeadline(tables), earliest);
  for (const until of [meta.clusterTimeMs, toClusterTimeMs(meta.clusterTimeMs + 1_000)]) {
    expectSame(
      nextDeadline(tables, until),
      earliest !== undefined && earliest <= until ? earliest : undefined,
    );
  }
  if (earliest !== undefined) expectSame(nextDeadline(tables, toClusterTimeMs(earliest)), earliest);
}

/** The versions of a key that were ever there, read one at a time. */
function expectSameHistory(tables: TableReader, model: NaiveModel, key: string): void {
  const versions: { readonly record: ConfigRecord; endRevision: number | null }[] = [];
  for (const [revision, entries] of model.keysAt.entries()) {
    const record = entries.find((entry) => entry.key === key)?.record;
    const last = versions.at(-1);
    if (last !== undefined && last.endRevision === null && last.record !== record)
      last.endRevision = revision;
    if (record !== undefined && record !== last?.record)
      versions.push({ record, endRevision: null });
  }
  const shown = versions.filter(
    ({ record, endRevision }) =>
      endRevision !== null || record.leaseId === null || model.lease(record.leaseId) !== undefined,
  );
  const found: unknown[] = [];
  for (let before: Revision | null = null; ;) {
    const page = answer(tables, { kind: "configHistory", key, before, limit: 1, bytesMax: 1_000 });
    if (!page.ok) throw new Error(page.error.kind);
    found.push(...page.value.items);
    if (page.value.next === null) break;
    before = toRevision(Number(page.value.next));
  }
  expectSame(found, shown.reverse());
}

function expectSameLock(tables: TableReader, model: NaiveModel, name: string): void {
  const holders = model.holds.filter(
    (hold) => hold.name === name && model.lease(hold.leaseId) !== undefined,
  );
  const rows = model.waits.filter((wait) => wait.name === name);
  const queue = rows.filter((wait) => !model.waitIsDue(wait));
  const view = answer(tables, { kind: "lock", name, queueLimit: 100 });
  // Of all fencing tokens ever issued, exactly the current holders' verify, even before an entry
  // has ended the others.
  const given = model.batches.flatMap(({ changes }) =>
    changes.flatMap((change) => ("fence" in change ? [change.fence] : [])),
  );
  for (const fence of new Set(given)) {
    const hold = holders.find((one) => one.fence === fence);
    const expected =
      hold === undefined
        ? { kind: "notHeld", fence: holders[0]?.fence ?? null }
        : { kind: "held", hold: { fence, leaseId: hold.leaseId } };
    expectWithin(answer(tables, { kind: "fence", name, fence }), { ok: true, value: expected });
  }
  const delay = model.delays.find((one) => one.name === name && !model.isDue(one));
  expectSame(view.ok && view.value.delayMs, delay && delay.deadlineMs - model.nowMs);
  if (![...model.holds, ...model.delays].some((one) => one.name === name)) expectSame(queue, []);
  for (const { limit } of holders) expectSame(holders.slice(limit), []);
  if (holders.length === 0 && queue.length === 0 && delay === undefined) {
    expectSame(view, { ok: true, value: { name, holders: [], queueLength: 0, queue: [] } });
    return;
  }
  expectWithin(view, {
    ok: true,
    value: {
      holders: holders.map(({ fence, leaseId, ticket }) => {
        const asked = model.lease(leaseId)?.releaseAsked;
        const isTheirs = asked?.name === name && asked.fence === fence;
        return { fence, leaseId, ticket, ...(isTheirs ? { releaseAsked: asked } : {}) };
      }),
      queueLength: rows.length,
      queue: queue.map((wait, i) => ({
        ticket: wait.ticket,
        position: i + 1,
        remainingMs: wait.deadlineMs - model.nowMs,
        leaseId: wait.leaseId,
      })),
    },
  });
}

/** Every row of `holdings` belongs to something, and is counted. */
export function expectTidy(tables: TableReader, model: NaiveModel): void {
  const tied = model.keys.filter((one) => one.record.leaseId !== null).length;
  const held = model.holds.filter((hold) =>
    model.leases.some((one) => one.id === hold.leaseId && one.ownedByLock !== hold.name),
  );
  const waiting = model.waits.filter((wait) => !wait.ownsLease).length;
  const holdings = [...tables.range("holdings", {})].length;
  expectSame(holdings, tied + held.length + waiting);
  const yielding = model.waits.filter(({ set }) => typeof set?.yieldsAtMs === "number");
  let counted = 0;
  for (const [, lease] of tables.range("leases", {})) counted += lease.holdingCount;
  expectSame(counted, holdings);
  expectSame(
    [...tables.range("deadlines", {})].length,
    model.leases.length + model.waits.length + model.delays.length + yielding.length,
  );
  expectSame([...tables.range("waiters", {})].length, model.waits.length);
  expectSame(storedRequests(tables).length, model.requests.length);
  for (const request of model.requests)
    expectSame(requestOutcome(tables, request.id), request.outcome);
  let historyBytes = 0;
  const meta = readMeta(tables);
  for (const { record, endRevision } of storedVersions(tables))
    if (endRevision > meta.compactRevision)
      historyBytes += record.value.byteLength + (record.rollout?.value.byteLength ?? 0);
  expectSame(meta.historyBytes, historyBytes);
  expectSame({ used: meta.usedBytes, past: meta.pastBytes }, countState(tables, tableNames));
}

/** The fencing tokens of one lock always increase. */
export function expectRisingFences(model: NaiveModel): void {
  const last = new Map<string, number>();
  for (const change of model.batches.flatMap((batch) => batch.changes)) {
    if (change.kind !== "lockGranted") continue;
    expect(change.fence).toBeGreaterThan(last.get(change.name) ?? 0);
    last.set(change.name, change.fence);
  }
}
