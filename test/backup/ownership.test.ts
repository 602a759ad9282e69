/**
 * Random drills, disasters, restores, takeovers and outages in one backup location. The model knows
 * only what happened, and never reads a file. The nodes know only the files.
 */
import { setImmediate as nextIteration } from "node:timers/promises";
import fc from "fast-check";
import { expect, test } from "vitest";
import { backupName, findBackup, readCatalog } from "../../src/backup/catalog.ts";
import { LocationUnavailable } from "../../src/backup/location.ts";
import { noVerdict, ReplacementCheck } from "../../src/backup/replacement-check.ts";
import { takeOver, takeOverAsFounder } from "../../src/backup/takeover.ts";
import { chooseProcedure } from "../../src/doctor/procedure.ts";
import { EarlierBackups } from "../../src/server/earlier-backups.ts";

class World {
  files = new Set();
  /** Oldest first. Each has the model's fields, and the `verdict` and `check` of its one node. */
  stores = [];
  nowMs = 0;

  constructor(seen) {
    this.seen = seen;
  }

  location({ isCutOff = () => false, writesMax = Number.POSITIVE_INFINITY } = {}) {
    return {
      url: "/b",
      list: async (prefix) => {
        if (isCutOff()) throw new LocationUnavailable("no route");
        return [...this.files].filter((name) => name.startsWith(prefix)).map((name) => ({ name }));
      },
      write: async (name) => {
        if (isCutOff() || writesMax-- <= 0) throw new LocationUnavailable("no route");
        if (this.files.has(name)) throw new Error("EEXIST");
        this.files.add(name);
      },
    };
  }

  /** The stores that clients may be using: not replaced, and not seen as a copy by such a store. */
  get open() {
    const open = [this.owner];
    for (const store of this.stores)
      if (store !== this.owner && !store.isReplaced && !open.some(({ knows }) => knows.has(store)))
        open.push(store);
    return open;
  }

  modelTakeover(store) {
    for (const other of this.open) other.isReplaced = true;
    Object.assign(store, { isReplaced: false, knows: new Set(this.stores) });
    this.owner = store;
  }

  /** An outage may interrupt a takeover after any write, and the operator then repeats it. */
  async interrupted(writesMax, action) {
    return action(this.location({ writesMax })).catch((error) => {
      if (!(error instanceof LocationUnavailable)) throw error;
      this.seen.add("interrupted takeover");
      return action(this.location());
    });
  }

  async found(source, { replaces, writesMax } = {}) {
    const count = this.stores.length;
    // The order of the ids says nothing about the order of the stores.
    const storeId = `s${(count * 37 + 50) % 101}`;
    const store = { storeId, from: source?.storeId, revision: count * 2e9 + 1, peerUrl: storeId };
    Object.assign(store, { verdict: noVerdict, term: 0, knows: new Set(), isStopped: false });
    this.owner ??= store;
    if (replaces !== undefined) {
      const options = { from: replaces.storeId, wallTimeMs: 0 };
      const acts = await this.interrupted(writesMax, (at) => takeOverAsFounder(at, store, options));
      expect(acts).toBe(!replaces.isReplaced);
      this.seen.add(acts ? "restore with a takeover" : "setting left over");
      if (acts) this.modelTakeover(store);
    }
    this.stores.push(store);
    await this.restart(store);
  }

  async restart(store) {
    Object.assign(store, { hasQuorum: true, hasServed: false });
    store.check = new ReplacementCheck({
      location: this.location({ isCutOff: () => store.isCutOff }),
      store: () => store,
      termBeforeStart: store.term++,
      term: () => store.term,
      hasQuorum: async () => store.hasQuorum,
      verdict: store.verdict,
      onVerdict: async (verdict) => void Object.assign(store, { verdict }),
      logger: { info() {}, warn() {}, error() {} },
      signal: new AbortController().signal,
    });
    await this.run(store);
  }

  /** Lets a node check and make a backup, and compares its verdict with the model's. */
  async run(store) {
    if (store.check === undefined) return;
    await store.check.check();
    await store.check.checkQuorum();

    store.hasServed &&= store.hasQuorum;
    if (!store.isCutOff) {
      const later = this.stores.slice(this.stores.indexOf(store) + 1);
      const unknown = later.filter((other) => !store.knows.has(other));
      store.isStopped = store.isReplaced === true || (unknown.length > 0 && !store.hasServed);
      if (store.isReplaced && store.hasServed) this.seen.add("stopped while serving");
      else if (!store.isReplaced && unknown.length > 0)
        this.seen.add(store.isStopped ? "stopped in doubt" : "outlived a copy");
      if (!store.isStopped) for (const other of unknown) store.knows.add(other);
      store.hasServed = store.hasQuorum && !store.isStopped;
    }
    expect(store.verdict.replacedBy !== null, `${store.storeId} is stopped`).toBe(store.isStopped);
    if (store.isCutOff) return;
    if (this.nowMs > 0) expect(store.check.status.owner).toBe(this.owner.storeId);
    if (!store.hasServed) return;

    store.revision++;
    store.backup = backupName({ ...store, createdAtMs: ++this.nowMs });
    this.files.add(store.backup).add(`${store.backup}.verified`);
  }

  async obstacleTo(origin, takeOverFrom) {
    const earlier = new EarlierBackups(this.location(), { abandonStore: "", takeOverFrom });
    earlier.obstacleTo(origin);
    await nextIteration();
    return earlier.obstacleTo(origin);
  }

  /** What a restore, a recovery, empty nodes and doctor would do if everything were lost now. */
  async expectChoices() {
    const { open, owner } = this;
    const found = await findBackup(this.location(), "");
    const listing = {
      ok: true,
      value: { location: "/b", ...(await readCatalog(this.location())) },
    };
    const procedure = chooseProcedure({ stores: [], waiting: [], failed: [], lost: [], listing });
    const empty = await this.obstacleTo(undefined, "");
    const listed = this.stores.filter(({ isReplaced }) => !isReplaced);
    if (listed.length > 1) for (const { backup } of listed) expect(found.choice).toContain(backup);
    if (open.length === 1) {
      expect(found).toMatchObject({ name: owner.backup, rivals: undefined });
      expect(procedure).toMatchObject({
        backup: { name: owner.backup },
        takeOverFrom: owner.storeId,
      });
      expect(empty.detail).toContain(`KEYHOLD_TAKE_OVER_FROM=${owner.storeId} `);
      expect(await this.obstacleTo(owner, "")).toBeUndefined();
    } else {
      this.seen.add("open choice");
      expect([found.name, ...found.rivals]).toEqual(open.map(({ backup }) => backup));
      expect(new Set(procedure.storeIds)).toEqual(new Set(open.map(({ storeId }) => storeId)));
      expect(empty.detail).toContain("KEYHOLD_TAKE_OVER_FROM=ID");
    }
    for (const store of open) {
      const chosen = await findBackup(this.location(), store.storeId);
      expect(chosen).toMatchObject({ name: store.backup, rivals: undefined });
      expect(await this.obstacleTo(store, store.storeId)).toBeUndefined();
    }
  }
}

const events = {
  drill: (world, store) => world.found(store),
  async restore(world, store, writesMax) {
    const restoring = () => world.found(store, { replaces: store, writesMax });
    if (store.isReplaced || world.open.includes(store)) await restoring();
    else await expect(restoring()).rejects.toThrow("which is a copy");
  },
  async takeOver(world, store, writesMax) {
    await world.interrupted(writesMax, (at) => takeOver(at, store.storeId, { wallTimeMs: 0 }));
    world.modelTakeover(store);
  },
  crash: (_, store) => Object.assign(store, { check: undefined }),
  restart: (world, store) => world.restart(store),
  outage: (_, store) => Object.assign(store, { isCutOff: !store.isCutOff }),
  quorum: (world, store) =>
    world.run(Object.assign(store, { hasQuorum: !store.hasQuorum, term: store.term + 1 })),
  runOne: (world, store) => world.run(store),
  async runAll(world) {
    for (const store of world.stores) await world.run(store);
  },
};

test("nodes, restores and doctor follow the model of ownership", async () => {
  const seen = new Set();
  const step = fc.tuple(fc.constantFrom(...Object.keys(events)), fc.nat(20), fc.nat(6));
  await fc.assert(
    fc.asyncProperty(fc.array(step, { maxLength: 30, size: "max" }), async (steps) => {
      const world = new World(seen);
      await world.found();
      for (const [event, i, writesMax] of steps) {
        await events[event](world, world.stores[i % world.stores.length], writesMax);
        await world.expectChoices();
      }
    }),
    { numRuns: 200 },
  );
  expect([...seen].sort()).toEqual([
    "interrupted takeover",
    "open choice",
    "outlived a copy",
    "restore with a takeover",
    "setting left over",
    "stopped in doubt",
    "stopped while serving",
  ]);
}, 60_000);

test("a script without a takeover restores a cluster in place again and again, and lists the stores", async () => {
  const world = new World(new Set());
  await world.found();
  for (const _ of [1, 2, 3]) {
    const lost = world.stores.at(-1);
    await world.found(lost);
    const next = Object.assign(world.stores.at(-1), { peerUrl: lost.peerUrl });
    await world.run(next);
    expect(await findBackup(world.location(), "")).toMatchObject({
      name: next.backup,
      rivals: undefined,
      choice: expect.stringContaining(lost.backup),
    });
    expect(await world.obstacleTo(next, "")).toBeUndefined();
    expect(await world.obstacleTo(lost, "")).toMatchObject({ reason: "other_store" });
  }
});
