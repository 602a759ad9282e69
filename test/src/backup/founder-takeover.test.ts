import { expect, test } from "vitest";
import { backupName, readCatalog } from "../../../src/backup/catalog.ts";
import { takeOverIfAsked } from "../../../src/backup/founder-takeover.ts";
import { ownershipOf } from "../../../src/backup/ownership.ts";

const store = { storeId: "new", from: "old", revision: 2e9 };
const backup = backupName({ storeId: "old", revision: 7, createdAtMs: Date.now() - 3 * 3_600_000 });

function locationOf(url, names) {
  return {
    url,
    list: async (prefix) =>
      names.filter((name) => name.startsWith(prefix)).map((name) => ({ name })),
    write: async (name) => void names.push(name),
  };
}

const used = (url) => locationOf(url, ["keyhold-store-old", backup, `${backup}.verified`]);

/** Returns the log, as `LEVEL MESSAGE`. */
async function found({ location, source = location, takeOverFrom = "old", onWaiting }) {
  const log = [];
  const listings = [];
  for (const one of [location, source])
    if (one) listings.push({ node: "n1", url: one.url, catalog: await readCatalog(one) });
  await takeOverIfAsked(store, {
    settings: { nodeId: "n1", takeOverFrom },
    location,
    source,
    listings,
    logger: {
      info: (_, message) => log.push(`info ${message}`),
      warn: (_, message) => log.push(`warn ${message}`),
    },
    signal: new AbortController().signal,
    onWaiting,
  });
  return log;
}

const notStopped = (url) =>
  expect.stringMatching(
    `^warn .*has not stopped the nodes of store old .*take-over ${url} --store new --replaces old$`,
  );

test("a takeover first names the stores that it stops, with the age of their backups", async () => {
  expect(await found({ location: used("/b") })).toEqual([
    "warn the takeover will stop these stores: old (the owner; newest backup 3 h old)",
    "info took the backup location over",
  ]);
});

test.each([
  ["a new location", { location: locationOf("/new", []), source: used("/b") }, "/b"],
  ["no location", { source: used("/b") }, "/b"],
  ["a new location and no source", { location: locationOf("/new", []) }, "OLD_LOCATION"],
])(
  "with %s, it claims no takeover, and prints the command that stops the old nodes",
  async (_, founder, url) => {
    expect(await found(founder)).toEqual([notStopped(url)]);
  },
);

test("a takeover of a mirror does not stop the nodes that use the original", async () => {
  expect(await found({ location: used("/mirror"), source: used("/b") })).toContainEqual(
    notStopped("/b"),
  );
});

test("sharing a location without a takeover warns, and a clone does not", async () => {
  const [takeOverFrom, source] = ["", used("/b")];
  expect(await found({ takeOverFrom, location: source })).toEqual([
    expect.stringMatching(/^warn sharing .* is deprecated.*take-over \/b --store new\./),
  ]);
  expect(await found({ takeOverFrom, source, location: locationOf("/own", []) })).toEqual([]);
  expect(await found({ takeOverFrom, source })).toEqual([]);
});

test("a read-only location makes the node wait with the cause and the way on, until it is writable", async () => {
  const writable = used("/b");
  const location = { ...writable, write: () => Promise.reject(new Error("EROFS")) };
  const waits = [];
  const onWaiting = (wait) => {
    waits.push(wait);
    location.write = writable.write;
  };
  await found({ location, onWaiting });
  expect(waits).toEqual([
    {
      reason: "backups_unwritable",
      detail: expect.stringMatching(/^cannot write .* \/b: EROFS.*without KEYHOLD_TAKE_OVER_FROM/),
    },
  ]);
  expect(ownershipOf(await readCatalog(location)).owner).toBe("new");
});
