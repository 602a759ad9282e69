import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, test } from "vitest";
import { readMeta } from "../../src/machine/state/meta.ts";
import { Converter } from "../../src/migration/converter.ts";
import { applyFormat2, writeInitialRows } from "../../src/migration/format-2/machine.ts";
import { Overlay } from "../../src/migration/format-2/overlay.ts";
import { type LogEntry, type RowChange, tables } from "../../src/migration/format-2/types.ts";
import { createRandom, nextBelow } from "../../src/raft/random.ts";
import { membership } from "../contracts/entries.ts";
import { MemoryTables, writeAll } from "../contracts/memory-tables.ts";
import { seed } from "../kit/replay.ts";
import { stateHash } from "../src/machine/state-hash.ts";
import { builtRelease } from "./releases.ts";

const everything = { from: "", below: "\u{10ffff}" };
const entries = 10_000;

test("the frozen rules agree with release af68e87 on a long random log, and so do both ways to convert it", {
  timeout: 900_000,
}, async () => {
  const { root } = builtRelease("af68e87");
  const load = (name: string) =>
    import(pathToFileURL(join(root, `dist/src/machine/${name}.js`)).href);
  const release = {
    ...(await load("apply")),
    ...(await load("meta")),
    ...(await load("memory-tables")),
  };
  const real = new release.MemoryTables();
  release.writeInitialState(real, { storeId: "s", membership });
  const rows = new Overlay({ get: () => undefined, keys: () => [] });
  writeInitialRows(rows, "s", membership);
  // The fixtures never compact. With the history almost at its limit, this log does so throughout.
  const meta = { ...rows.must("meta", "state"), historyBytes: 256 * 1024 * 1024 - 200 };
  real.put("meta", "state", meta);
  rows.set("meta", "state", meta);
  const stepwise = new MemoryTables();
  const converter = new Converter(rows, stepwise);

  const random = createRandom(seed);
  const below = (bound: number) => nextBelow(random, bound);
  const pick = <Item>(...items: Item[]) => items[below(items.length)] as Item;
  const anyKey = (table: "leases" | "waiters") => pick(undefined, ...rows.keys(table, everything));
  const leaseId = () => `l${Number(anyKey("leases") ?? 1)}`;
  const name = () => pick("a", "a/b", "\uffff", "🔑");
  const precondition = () => ({ kind: pick("none", "none", "none", "none", "absent", "exists") });
  const ttlMs = () => 500 + below(3000);
  const put = () => {
    const labels = { contentType: "text/plain", author: null, comment: pick(null, "why") };
    const tie = below(4) === 0 ? leaseId() : null;
    return {
      kind: "configPut",
      key: name(),
      value: Uint8Array.of(below(256)),
      ...labels,
      leaseId: tie,
      precondition: precondition(),
    };
  };
  const acquire = () => {
    const lease = pick<object>(
      { kind: "own", ttlMs: ttlMs() },
      { kind: "existing", leaseId: leaseId() },
    );
    return {
      kind: "lockAcquire",
      name: name(),
      lease,
      waitMs: pick(0, 300, 5000),
      owner: pick(null, "o"),
    };
  };
  const bodies = [
    ...[put, put, put, acquire, acquire, acquire],
    () => ({ kind: "configDelete", key: name(), precondition: { kind: "none" } }),
    () => ({ kind: "leaseGrant", ttlMs: ttlMs(), owner: null }),
    () => ({ kind: "leaseRevoke", leaseId: leaseId() }),
    () => ({ kind: "leaseRenew", leaseIds: [leaseId(), leaseId()] }),
    () => ({ kind: "lockBreak", name: name() }),
    () => {
      const lock = name();
      const { fence = 1, leaseId = "l1" } = rows.get("locks", lock)?.holders[0] ?? {};
      return { kind: "lockRelease", name: lock, fence, leaseId };
    },
    () => {
      const [lock = "a", ticket = 1] = anyKey("waiters")?.split("\u0001") ?? [];
      return { kind: "lockCancel", name: lock, ticket: Number(ticket) };
    },
  ];

  let clusterTimeMs = 0;
  for (let index = 1; index <= entries; index++) {
    // Idempotency keys are forgotten after a day.
    clusterTimeMs += below(500) === 0 ? 36_000_000 : pick(0, 0, 1, 20, 100);
    const request =
      below(10) === 0
        ? null
        : { id: `r${below(20) === 0 ? below(index) : index}`, fingerprint: "f" };
    const payload = {
      kind: "command",
      command: { request, body: pick<() => object>(...bodies)() },
    };
    const entry = { index, term: 1, clusterTimeMs, wallTimeMs: index, payload } as LogEntry;
    release.applyEntry(real, entry);
    applyFormat2(rows, entry);
    for (const change of rows.takeChanges()) converter.convert(change);
    writeAll(stepwise, converter.takeWrites());
    converter.savedTo(stepwise);
  }

  const atOnce = new MemoryTables();
  const fresh = new Converter(rows, atOnce);
  for (const table of tables) {
    const stored = [...real.range(table, {})];
    expect(rows.keys(table, everything).length, table).toBe(stored.length);
    for (const [key, after] of stored) {
      expect(rows.get(table, key), `${table} ${key}`).toEqual(after);
      fresh.convert({ table, key, before: undefined, after } as RowChange);
    }
  }
  writeAll(atOnce, fresh.takeWrites());
  expect(readMeta(atOnce).compactRevision).toBeGreaterThan(0);
  expect(readMeta(atOnce).requestFirst).toBeGreaterThan(0);
  expect(stateHash(stepwise)).toBe(stateHash(atOnce));
});
