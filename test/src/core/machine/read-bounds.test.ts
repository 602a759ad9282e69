/**
 * No query may take more than a few milliseconds, however large its subject. Every row read is
 * counted, found or not, and every list still completes without omissions.
 */
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import type { Query } from "../../../../src/core/machine/query.ts";
import { keyAfter } from "../../../../src/core/machine/state/keys.ts";
import type {
  KeyRange,
  TableName,
  TableReader,
  Tables,
} from "../../../../src/core/machine/state/tables.ts";
import { toRevision } from "../../../../src/core/machine/types.ts";
import { complete } from "../../../kit/complete.ts";
import { leaseId, MachineFixture, make } from "./machine-fixture.ts";
import { queryKinds } from "./query-kinds.ts";
import { answer } from "./questions.ts";

/** A page's 1,024 rows, what one more lock or the first lease adds, and one read-ahead. */
const rowsMax = 2_048;

/**
 * Counts what a store would read: all rows of a range up to its limit, whether they are taken or
 * not.
 */
class CountingTables implements TableReader {
  rows = 0;
  readonly #tables: TableReader;

  constructor(tables: TableReader) {
    this.#tables = tables;
  }

  get<Name extends TableName>(table: Name, key: string): Tables[Name] | undefined {
    this.rows += 1;
    return this.#tables.get(table, key);
  }

  range<Name extends TableName>(
    table: Name,
    range: KeyRange,
  ): Iterable<readonly [key: string, record: Tables[Name]]> {
    const rows = [...this.#tables.range(table, range)];
    this.rows += 1 + rows.length;
    return rows;
  }
}

function rowsOf(tables: TableReader, query: Query): number {
  const counting = new CountingTables(tables);
  answer(counting, query);
  return counting.rows;
}

/** Everything a list shows, page after page, and how many pages it took. */
function walk(
  tables: TableReader,
  query: Extract<Query, { readonly kind: "configList" | "leaseList" | "lockList" }>,
) {
  const names: string[] = [];
  let pages = 0;
  for (let after: string | null = null; ;) {
    const asked = { ...query, after } as typeof query;
    expect(rowsOf(tables, asked)).toBeLessThanOrEqual(rowsMax);
    const page = answer(tables, asked);
    if (!page.ok) throw new Error(JSON.stringify(page.error));
    pages += 1;
    for (const item of page.value.items)
      names.push("key" in item ? item.key : "leaseId" in item ? item.leaseId : item.name);
    if (page.value.next === null) return { names, pages };
    if (after !== null) expect(page.value.next > after || query.kind === "leaseList").toBe(true);
    after = page.value.next;
  }
}

/**
 * Leases with hundreds of keys each, and many that are due; a lock whose long queue is due; keys
 * that came and went.
 */
function crowded(): MachineFixture {
  const fixture = new MachineFixture();
  fixture.do(make.put("a", "first"));
  for (let i = 0; i < 6; i++) {
    const { leaseId: id } = fixture.do(make.lease(1_000_000));
    for (let k = 0; k < 700; k++) fixture.do(make.put(`k/${i}/${k}`, "x", { lease: id }));
  }
  fixture.do(make.put("z", "last"));
  fixture.do(make.acquire("long", { ttlMs: 1_000_000 }));
  for (let i = 0; i < 2_500; i++)
    fixture.do(make.acquire("long", { ttlMs: 1_000, waitMs: 1_000_000 }));
  fixture.do(make.acquire("long", { ttlMs: 1_000_000, waitMs: 1_000_000 }));
  // Due, and but a few of them ended.
  fixture.advance(2_000).do(make.put("b", "later"));
  return fixture;
}

const fixture = crowded();
const { tables } = fixture;
const everything = {
  kind: "configList",
  prefix: "",
  after: null,
  revision: null,
  limit: 1_000,
  bytesMax: 1_000_000,
} as const;

describe("a list", () => {
  test("of leases is bounded by what is attached to them, and shows all of them in the end", () => {
    const { names, pages } = walk(tables, { kind: "leaseList", after: null, limit: 1_000 });
    expect(names).toHaveLength(8);
    expect(pages).toBeGreaterThan(6);
  });

  test("at a revision is bounded by keys that were not there then, and its pages may be empty", () => {
    const { names, pages } = walk(tables, { ...everything, revision: toRevision(1), limit: 1 });
    expect(names).toEqual(["a"]);
    expect(pages).toBeGreaterThan(4);
  });

  for (const [what, bounds] of [
    ["many items", { limit: 1_000, bytesMax: 1_000_000 }],
    ["few items", { limit: 50, bytesMax: 1_000_000 }],
    ["few bytes", { limit: 1_000, bytesMax: 5_000 }],
  ] as const) {
    test(`of the present shows each key once, on pages of ${what}`, () => {
      const { names } = walk(tables, { ...everything, ...bounds });
      expect(names).toHaveLength(6 * 700 + 3);
      expect(new Set(names).size).toBe(names.length);
    });
  }

  test("of leases shows each once on pages of two", () => {
    const { names } = walk(tables, { kind: "leaseList", after: null, limit: 2 });
    expect(new Set(names).size).toBe(8);
    expect(names).toHaveLength(8);
  });

  test("of keys with large values ends by what was read for it, shown or not", () => {
    const large = new MachineFixture();
    large.do(make.put("a", "first"));
    const value = "x".repeat(100_000);
    for (let i = 0; i < 40; i++) large.do(make.put(`k${i}`, value));
    const old = { ...everything, revision: toRevision(1), limit: 1_000 };
    const page = answer(large.tables, { ...old, after: "a" });
    expect(page).toMatchObject({ ok: true, value: { items: [], next: expect.any(String) } });
    expect(walk(large.tables, old)).toMatchObject({ names: ["a"] });
  });
});

describe("a lock whose whole queue is due", () => {
  test("is shown with the waiters that a view may scan", () => {
    const query = { kind: "lock", name: "long", queueLimit: 100 } as const;
    expect(rowsOf(tables, query)).toBeLessThanOrEqual(rowsMax / 2);
    expect(answer(tables, query)).toMatchObject({ ok: true, value: { holders: [{}], queue: [] } });
  });

  test("is shown even without a holder, because a later waiter may still be live", () => {
    const free = new MachineFixture();
    free.do(make.acquire("l", { ttlMs: 1_000 }));
    for (let i = 0; i < 600; i++) free.do(make.acquire("l", { ttlMs: 1_000, waitMs: 1_000_000 }));
    free.advance(2_000).do(make.put("b", "later"));
    const found = answer(free.tables, { kind: "lock", name: "l", queueLimit: 100 });
    expect(found).toMatchObject({ ok: true, value: { holders: [], queue: [] } });
    for (let i = 0; i < 10; i++) free.do(make.put("b", "later"));
    const ended = answer(free.tables, { kind: "lock", name: "l", queueLimit: 100 });
    expect(ended).toEqual({
      ok: true,
      value: { name: "l", holders: [], queueLength: 0, queue: [] },
    });
  });
});

test("no query reads more than a bounded number of rows", async () => {
  const keys = ["", "a", "k/", "k/1/", "k/3/699", keyAfter("k/3/699"), "l", "long", "z", "zz"];
  const place = fc.constantFrom(...keys);
  const after = fc.option(place.filter((key) => key !== ""));
  const limit = fc.integer({ min: 1, max: 100_000 });
  // Numbers come from clients, in cursors as well, and need not be of this store.
  const number = fc.oneof(
    fc.integer({ min: 1, max: fixture.revision }),
    fc.constantFrom(2 ** 28, 2 ** 32),
  );
  const revision = number.map(toRevision);
  const lease = number.map((one) => leaseId(`l${one}`));
  const none = fc.constant(null);
  const fields = complete(queryKinds, {
    config: { key: place, revision: fc.option(revision) },
    configVersion: { key: place, revision },
    configList: { prefix: place, after, revision: fc.option(revision), limit, bytesMax: limit },
    configHistory: { key: place, before: fc.option(revision), limit, bytesMax: limit },
    configChanges: {
      prefix: place,
      since: fc.record({ revision, wallTimeMs: fc.constant(0) }),
      after: fc.option(
        fc.record({ key: place.filter((key) => key !== ""), revision: fc.option(revision) }),
      ),
      limit,
      bytesMax: limit,
    },
    rollbackPlan: {
      prefix: place,
      toRevision: revision,
      fromRevision: fc.option(revision),
      after,
      limit,
      bytesMax: limit,
    },
    restorableKeys: { prefix: place, revision, after, limit },
    purgePlan: { key: place, values: none, after: none },
    rangeDeletePlan: { command: place.map((prefix) => make.removeRange(prefix)) },
    deletePartEnd: { prefix: place, bytesMax: limit },
    oldestChanges: {},
    changeRequestList: { id: fc.option(revision), before: fc.option(revision), limit },
    job: { name: place },
    jobList: { prefix: place, after, limit },
    policies: {},
    lease: { leaseId: lease },
    leaseList: { after: fc.option(lease), limit },
    lock: { name: place, queueLimit: limit },
    fence: { name: place, fence: number },
    lockList: { prefix: place, after, limit },
    roleList: { after, limit },
    principalList: { after, limit },
    tokenList: { after, limit },
    auditList: {
      before: fc.option(number),
      after: fc.option(number),
      principal: after,
      action: none,
      limit,
    },
    adminToken: {},
    self: {},
    permission: { required: fc.constant({ kind: "config", verb: "read", prefix: "" }) },
  });
  const kinds = Object.entries(fields).map(([kind, of]) =>
    fc.record({ ...of, kind: fc.constant(kind) }),
  );
  const query = fc.oneof(...kinds) as fc.Arbitrary<Query>;
  await fc.assert(
    fc.property(query, (asked) => {
      expect(rowsOf(tables, asked)).toBeLessThanOrEqual(rowsMax);
    }),
    { numRuns: 800 },
  );
});

test("a missing key is searched for in history only at an old revision", () => {
  const machine = new MachineFixture();
  machine.do(make.put("a", "1"));
  machine.do(make.put("b", "1"));
  const rowsAt = (revision: number) =>
    rowsOf(machine.tables, { kind: "config", key: "none", revision: toRevision(revision) });
  expect(rowsAt(1) - rowsAt(2)).toBe(1);
});

describe("a page of old versions", () => {
  const packed = new MachineFixture();
  for (let round = 0; round < 15; round++)
    for (let i = 0; i < 32; i++) packed.do(make.put(`k${i}`, "x".repeat(1_500)));
  const bounds = { prefix: "", limit: 1_000, bytesMax: 1_000_000 };

  test.each([
    [{ kind: "configChanges", since: { revision: 0, wallTimeMs: 0 } }, 15 * 32],
    [{ kind: "configList", revision: 32 }, 32],
  ])(
    "is limited by the chunks that it opens, and the pages hold everything: %j",
    (query, count) => {
      const items = [];
      let after = null;
      do {
        let chunkBytes = 0;
        const get = (table, key) => {
          const record = packed.tables.get(table, key);
          if (record instanceof Uint8Array) chunkBytes += record.length;
          return record;
        };
        const page = answer(
          { get, range: (table, range) => packed.tables.range(table, range) },
          { ...query, ...bounds, after },
        );
        expect(chunkBytes).toBeLessThan(5 * 1024 * 1024);
        items.push(...page.value.items.map(({ record }) => record.modRevision));
        after = page.value.next;
      } while (after !== null);
      expect([items.length, new Set(items).size]).toEqual([count, count]);
    },
  );
});
