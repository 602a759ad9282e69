/**
 * Random drills, disasters, restores, takeovers and outages in one backup location. The model knows
 * only what happened, and never reads a file. The nodes know only the files.
 */
import fc from "fast-check";
import { expect, test } from "vitest";
import {
  backupName,
  essentialNames,
  findInCatalog,
  parseCatalog,
  readCatalog,
} from "../../../src/backup/catalog.ts";
import { LocationUnavailable } from "../../../src/backup/location.ts";
import { backupsLeftOut, ownershipOf } from "../../../src/backup/ownership.ts";
import { noVerdict, ReplacementCheck } from "../../../src/backup/replacement-check.ts";
import { foundingBlocker } from "../../../src/backup/restore-check.ts";
import { takeOver, takeOverAsFounder, takeoverBlocker } from "../../../src/backup/takeover.ts";
import { chooseProcedure } from "../../../src/isomorphic/doctor/procedure.ts";
import { sized } from "../../kit/size.ts";

async function findBackup(location, chosen) {
  return findInCatalog(location, await readCatalog(location), chosen);
}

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

  /** The stores that clients may be using: not replaced, and not seen as a copy by the owner. */
  get open() {
    const open = [this.owner];
    for (const store of this.stores)
      if (store !== this.owner && !store.isReplaced && !this.owner.knows.has(store))
        open.push(store);
    return open;
  }

  /** Whether clients may have moved on from this store to a later one. */
  isInDoubt(store) {
    return this.open.some((other) => other.revision > store.revision && !store.knows.has(other));
  }

  modelTakeover(store, isSpared = (_other) => false) {
    for (const other of this.open) other.isReplaced = !isSpared(other);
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
      intervalMs: 10_000,
      quorumTimeoutMs: 10_000,
      clocksMs: () => [store.pausedMs ?? 0],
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

  /** The check before a restore, on the names that a node sends to its peers. */
  async blockerFor(origin, takeOverFrom, abandonStore = "") {
    const names = essentialNames(await readCatalog(this.location()));
    const catalog = parseCatalog(names.map((name) => ({ name })));
    const detail = takeoverBlocker(ownershipOf(catalog, takeOverFrom), "/b", takeOverFrom);
    const founding = { node: "n1", origin, chosenBy: "location", abandonStore, takeOverFrom };
    return detail ? { detail } : foundingBlocker(founding, [{ node: "n2", url: "/b", catalog }]);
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
    const empty = await this.blockerFor(undefined, "");
    const listed = this.stores.filter(({ isReplaced }) => !isReplaced);
    if (listed.length > 1) for (const { backup } of listed) expect(found.choice).toContain(backup);
    if (open.length === 1) {
      expect(found).toMatchObject({ name: owner.backup, rivals: undefined });
      expect(procedure).toMatchObject({
        backup: { name: owner.backup },
        takeOverFrom: owner.storeId,
      });
      expect(empty.detail).toContain(`KEYHOLD_TAKE_OVER_FROM=${owner.storeId} `);
      expect(await this.blockerFor(owner, "")).toBeUndefined();
    } else {
      this.seen.add("open choice");
      expect([found.name, ...found.rivals]).toEqual(
        open.toSorted((a, b) => b.revision - a.revision).map(({ backup }) => backup),
      );
      expect(new Set(procedure.storeIds)).toEqual(new Set(open.map(({ storeId }) => storeId)));
      expect(empty.detail).toContain("KEYHOLD_TAKE_OVER_FROM=ID");
    }
    for (const store of open) {
      const chosen = await findBackup(this.location(), store.storeId);
      const isInDoubt = this.isInDoubt(store);
      if (isInDoubt) expect(chosen.rivals).toContain(store.backup);
      else expect(chosen).toMatchObject({ name: store.backup, rivals: undefined });
      expect((await this.blockerFor(store, store.storeId)) !== undefined).toBe(isInDoubt);
    }
    for (const store of listed) {
      const startsEmpty = (await this.blockerFor(undefined, "", store.storeId)) === undefined;
      expect(startsEmpty).toBe(store === listed.at(-1));
    }
  }
}

const events = {
  drill: (world, store) => world.found(store),
  async restore(world, store, writesMax) {
    const restoring = () => world.found(store, { replaces: store, writesMax });
    if (store.isReplaced) await restoring();
    else if (!world.open.includes(store))
      await expect(restoring()).rejects.toThrow("which is a copy");
    else if (world.isInDoubt(store)) {
      world.seen.add("setting in doubt");
      await expect(restoring()).rejects.toThrow("may have replaced it");
    } else await restoring();
  },
  /** A store takes over and is lost before its first backup. The operator repeats the command. */
  async rerun(world) {
    const { owner, stores } = world;
    if (world.isInDoubt(owner)) return;
    const from = owner.storeId;
    const lost = { storeId: `lost${stores.length}`, from, revision: stores.length * 2e9 };
    await takeOverAsFounder(world.location(), lost, { from, wallTimeMs: 0 });
    await expect(world.found(owner, { replaces: owner })).rejects.toThrow(
      `KEYHOLD_TAKE_OVER_FROM=${lost.storeId}`,
    );
    expect((await findBackup(world.location(), lost.storeId)).name).toBe(owner.backup);
    expect(await world.blockerFor(owner, lost.storeId)).toBeUndefined();
    await world.found(owner, { replaces: lost });
    world.seen.add("rerun");
  },
  /** What the setting would do if every file that names its replaced store were deleted. */
  async cleanUp(world, { storeId, isReplaced }) {
    if (!isReplaced) return;
    const cleaned = new World(world.seen);
    cleaned.files = new Set([...world.files].filter((name) => !name.split("-").includes(storeId)));
    expect(await cleaned.blockerFor(world.owner, storeId)).toEqual(
      await cleaned.blockerFor(world.owner, ""),
    );
    const drill = { storeId: "drill", from: world.owner.storeId, revision: 1e12 };
    expect(
      await takeOverAsFounder(cleaned.location(), drill, { from: storeId, wallTimeMs: 0 }),
    ).toBe(false);
    world.seen.add("cleaned up");
  },
  /** What a restore would do with a copy of the location that lacks the files about its stores. */
  async copyBackupsOnly(world, { storeId }) {
    if (world.stores.length === 1) return;
    const copy = new World(world.seen);
    copy.files = new Set([...world.files].filter((name) => name.includes(".snapshot")));
    expect((await findBackup(copy.location(), "")).rivals).toHaveLength(world.stores.length - 1);
    const isChosen = (await findBackup(copy.location(), storeId)).rivals === undefined;
    expect(isChosen).toBe(storeId === world.stores.at(-1).storeId);
    world.seen.add("files missing");
  },
  async suspend(_, store) {
    Object.assign(store, { pausedMs: (store.pausedMs ?? 0) + 60_000, hasServed: false });
    await store.check?.checkQuorum();
  },
  async takeOver(world, store, writesMax) {
    const plans = [];
    const options = { wallTimeMs: 0, announce: (plan) => void plans.push(plan) };
    await world.interrupted(writesMax, (at) => takeOver(at, store.storeId, options));
    const idsOf = (stores) => new Set(stores.map(({ storeId }) => storeId));
    expect(idsOf(plans[0].stops)).toEqual(idsOf(world.open.filter((other) => other !== store)));
    // An interrupted takeover may have changed the owner already. A store that the new owner has
    // outlived is then a copy. The second call may spare it, but must announce that.
    const announced = idsOf(plans[1]?.spares ?? []);
    world.modelTakeover(store, (other) => store.knows.has(other) && announced.has(other.storeId));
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

/** Reaches each case of the model, whatever the random schedules do. */
const everyCase = [
  ["restore", 0, 0],
  ["runAll", 0, 0],
  ["cleanUp", 0, 0],
  ["restore", 0, 6],
  ["copyBackupsOnly", 0, 0],
  ["restore", 1, 6],
  ["runOne", 1, 0],
  ["rerun", 0, 0],
  ["drill", 3, 0],
  ["restart", 3, 0],
];

test("nodes, restores and doctor follow the model of ownership", async () => {
  const seen = new Set();
  const step = fc.tuple(fc.constantFrom(...Object.keys(events)), fc.nat(20), fc.nat(6));
  await fc.assert(
    fc.asyncProperty(fc.array(step, { maxLength: 30 }), async (steps) => {
      const world = new World(seen);
      await world.found();
      for (const [event, i, writesMax] of steps) {
        await events[event](world, world.stores[i % world.stores.length], writesMax);
        await world.expectChoices();
      }
    }),
    { numRuns: 1 + sized(12, 200), examples: [[everyCase]] },
  );
  expect([...seen].sort()).toEqual([
    "cleaned up",
    "files missing",
    "interrupted takeover",
    "open choice",
    "outlived a copy",
    "rerun",
    "restore with a takeover",
    "setting in doubt",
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
    expect(await world.blockerFor(next, "")).toBeUndefined();
    expect(await world.blockerFor(lost, "")).toMatchObject({ reason: "other_store" });
  }
});

/** The first store, and others that were restored from it unobserved. None records an address. */
async function restoredUnder040(count) {
  const world = new World(new Set());
  for (let i = 0; i <= count; i++) await world.found(world.stores[0]);
  world.files = new Set([...world.files].filter((name) => !name.includes("-at-")));
  return [world, ...world.stores];
}

test("a setting that names the store before production neither stops production nor restores old data", async () => {
  const [world, old, production] = await restoredUnder040(1);
  expect(await findBackup(world.location(), old.storeId)).toMatchObject({
    name: production.backup,
    rivals: [old.backup],
  });
  await expect(world.found(old, { replaces: old })).rejects.toThrow("may have replaced it");
  await world.run(production);
  await events.takeOver(world, production);
  await world.found(production, { replaces: old });
});

test("a trial restore that sees the real one appear does not make it a copy", async () => {
  const [world, , trial, real] = await restoredUnder040(2);
  world.files.add(`keyhold-store-${trial.storeId}-outlives-${real.storeId}`);
  expect(await findBackup(world.location(), "")).toMatchObject({
    name: real.backup,
    rivals: [trial.backup],
  });
  await world.found(real, { replaces: real });
});

test("a repeated takeover announces the drill that it now spares, and stops it if it is named", async () => {
  const [world, , real, drill] = await restoredUnder040(2);
  world.files.add(`keyhold-store-${real.storeId}-outlives-${drill.storeId}`);
  const spared = [];
  const announce = ({ spares }) => void spared.push(spares.map(({ storeId }) => storeId));
  await world.interrupted(1, (at) => takeOver(at, real.storeId, { wallTimeMs: 0, announce }));
  expect(spared).toEqual([[], [drill.storeId]]);

  const options = { wallTimeMs: 0, from: drill.storeId };
  const { stores } = await takeOver(world.location(), real.storeId, options);
  expect(stores.get(drill.storeId).role).toBe("replaced");
});

test("a copy does not start empty beside its own backups, or obstruct the owner's empty start", async () => {
  const [world, old, copy] = await restoredUnder040(1);
  await world.run(old);
  expect(await world.blockerFor(undefined, "", old.storeId)).toMatchObject({
    detail: expect.stringContaining(`KEYHOLD_ABANDON_STORE=${copy.storeId}`),
  });
  expect(await world.blockerFor(undefined, old.storeId, old.storeId)).toBeUndefined();
});

test("a restore that is repeated before the first backup says how to take over", async () => {
  const [world] = await restoredUnder040(0);
  await events.rerun(world);
  await world.expectChoices();
});

test("the setting can stay set after the files of its store are deleted", async () => {
  const [world, old] = await restoredUnder040(0);
  await events.restore(world, old);
  await events.cleanUp(world, old);
  expect(world.seen).toContain("cleaned up");
});

const ownershipIn = (names) => ownershipOf(parseCatalog(names.map((name) => ({ name }))));

test("an owner without any backup has none that a new cluster would leave out", () => {
  const ownership = ownershipIn(["keyhold-store-a", "keyhold-store-a-owns-1-not-b"]);
  expect(ownership.candidates).toMatchObject([{ storeId: "a" }]);
  expect(backupsLeftOut(ownership, { storeId: "b", revision: 1 })).toEqual([]);
});

test("a store without addresses stays a candidate only if its backup is later than its successor's", () => {
  const candidatesAt = (createdAtMs) => {
    const backups = [
      { storeId: "a", revision: 1, createdAtMs },
      { storeId: "b", revision: 9, createdAtMs: 5 },
    ].map(backupName);
    const files = backups.flatMap((name) => [name, `${name}.verified`]);
    return ownershipIn(["keyhold-store-a", "keyhold-store-b-from-a-r9", ...files]).candidates.map(
      ({ storeId }) => storeId,
    );
  };
  expect([4, 5, 6].map(candidatesAt)).toEqual([["b"], ["b"], ["a", "b"]]);
});
