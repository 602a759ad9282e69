/**
 * Random foundings, drills, takeovers, crashes and outages in one backup location. The model knows
 * only what operators did, and never reads a file. The nodes know only the files.
 */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { findInCatalog, readCatalog } from "../../../../src/node/backup/catalog.ts";
import { LocationUnavailable } from "../../../../src/node/backup/location.ts";
import { claim, readOwnership, recordTakeover } from "../../../../src/node/backup/takeover.ts";
import { sized } from "../../../kit/size.ts";
import { backupFiles, memoryLocation, startCheck } from "./memory-location.ts";

class World {
  files = new Set();
  /** Each store has one node. It has a `check` once it has started. */
  stores = [];
  /** The store that operators last chose, or the first that started. */
  production;
  #clock = 0;

  constructor(delays, seen) {
    this.delays = delays;
    this.seen = seen;
  }

  /** Calls take turns at random, so that two claims overlap in every way. */
  locationOf(store) {
    return memoryLocation(this.files, async () => {
      for (let turns = this.delays.next().value; turns > 0; turns--) await null;
      if (store.isCutOff) throw new LocationUnavailable("no route, or not mounted");
      if (store.callsLeft-- <= 0) throw new LocationUnavailable("crashed");
    });
  }

  get running() {
    return this.stores.filter(({ check }) => check !== undefined);
  }

  newStore(takeOverFrom, callsLeft) {
    // The order of the ids says nothing about the order of the stores.
    const storeId = `s${(this.stores.length * 37 + 50) % 101}`;
    const store = { storeId, takeOverFrom, callsLeft, from: this.production?.storeId };
    this.stores.push(store);
    return store;
  }

  /** One attempt of a store that has not started. The operators' clocks differ. */
  async start(store) {
    const named = this.stores.find(({ storeId }) => storeId === store.takeOverFrom);
    // Every other store is a drill, or has a setting that is left over or mistyped.
    const replaces = named !== undefined && !named.isReplaced;
    store.isDeliberate ||= replaces;
    if (replaces) for (const other of this.stores) other.mayStop = true;
    const origin = {
      storeId: store.storeId,
      from: store.from && { storeId: store.from, revision: 1 },
    };
    const options = { takeOverFrom: store.takeOverFrom, wallTimeMs: this.delays.next().value };
    const blocker = await claim(this.locationOf(store), origin, options).catch(() => "failed");
    store.callsLeft = Number.POSITIVE_INFINITY;
    if (blocker !== undefined) return void this.seen.add(blocker === "failed" ? "crash" : "wait");
    this.restart(store);
    this.production ??= store;
    if (named !== undefined) named.isReplaced = true;
    this.seen.add(store.isDeliberate ? "takeover" : "first store");
    if (!store.isDeliberate) expect(this.running, "a store starts beside another").toEqual([store]);
  }

  restart(store) {
    store.check = startCheck(store, this.locationOf(store));
  }

  async takeOver(store) {
    for (const other of this.stores) other.mayStop = other !== store;
    const location = this.locationOf({});
    const replaces = this.production === store ? undefined : this.production?.storeId;
    await recordTakeover(location, await readOwnership(location), {
      ...store,
      replaces,
      wallTimeMs: 0,
    });
    this.production = Object.assign(store, { isReplaced: false });
    await store.check.check();
    if (!store.isCutOff) expect(store.lineage.replacedBy).toBeNull();
    // A store that never saw its takeover may still be stopped by the one before.
    store.mayStop = store.isCutOff;
  }

  /** Lets every node check its location and try a backup. */
  async settle({ backsUp }) {
    for (const { check } of this.running) await check.check();
    for (const store of this.running.filter(({ lineage }) => lineage.replacedBy !== null)) {
      expect(store.mayStop, `${store.storeId} stops without a takeover`).toBe(true);
      this.seen.add("stop");
    }
    const serving = this.running.filter((one) => !one.isCutOff && one.lineage.replacedBy === null);
    expect(serving.map(({ storeId }) => storeId).slice(1), "a second store serves").toEqual([]);
    if (serving.length === 0) return;
    const [store] = serving;
    store.mayStop = false;
    this.production = store;
    if (!backsUp) return;

    for (const other of this.running.filter((one) => one !== store))
      await expect(other.check.permitBackup()).rejects.toThrow();
    await store.check.permitBackup();
    const [name, mark] = backupFiles(store.storeId, ++this.#clock);
    this.files.add(name).add(mark);
    const location = this.locationOf({});
    expect(findInCatalog(location, await readCatalog(location), "").name).toBe(name);
  }
}

const index = fc.nat(20);
const callsLeft = fc.oneof(fc.constant(Number.POSITIVE_INFINITY), fc.nat(6));
const pick = (list, i) => list[i % list.length];

/** What a new store has in KEYHOLD_TAKE_OVER_FROM. */
const settings = {
  none: () => "",
  inherited: ({ production }) => production?.takeOverFrom ?? "",
  mistyped: ({ production }) => (production ? "typo" : ""),
  production: ({ production }) => production?.storeId ?? "",
};
const founder = fc.record({ setting: fc.constantFrom(...Object.keys(settings)), callsLeft });

const step = fc.oneof(
  fc.record({
    kind: fc.constant("found"),
    founders: fc.array(founder, { minLength: 1, maxLength: 2 }),
  }),
  fc.record({ kind: fc.constantFrom("retry", "restart", "outage", "takeOver"), index }),
);

async function run(world, { kind, founders, index }) {
  if (kind === "found") {
    const stores = founders.map((one) =>
      world.newStore(settings[one.setting](world), one.callsLeft),
    );
    return Promise.all(stores.map((store) => world.start(store)));
  }
  const waiting = world.stores.filter(({ check }) => check === undefined);
  const store = pick(kind === "retry" ? waiting : world.running, index);
  if (store === undefined) return;
  if (kind === "retry") await world.start(store);
  if (kind === "restart") world.restart(store);
  if (kind === "outage") store.isCutOff = !store.isCutOff;
  if (kind === "takeOver") await world.takeOver(store);
}

test("two stores never serve where both can see the location, and only a takeover stops one", async () => {
  const seen = new Set();
  const steps = fc.array(fc.tuple(step, fc.boolean()), { minLength: 8, maxLength: 25 });
  await fc.assert(
    fc.property(steps, fc.iterator(fc.nat(12), { minLength: Infinity }), async (all, delays) => {
      const world = new World(delays, seen);
      for (const [one, backsUp] of all) {
        await run(world, one);
        await world.settle({ backsUp });
      }
    }),
    { seed: 128, numRuns: sized(300, 3_000) },
  );
  expect([...seen].sort()).toEqual(["crash", "first store", "stop", "takeover", "wait"]);
});
