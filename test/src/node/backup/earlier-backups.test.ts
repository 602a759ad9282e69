import { setImmediate as nextIteration } from "node:timers/promises";
import { expect, test } from "vitest";
import { parseBackupReport } from "../../../../src/core/base/backup-report.ts";
import { backupName } from "../../../../src/node/backup/catalog.ts";
import { EarlierBackups } from "../../../../src/node/backup/earlier-backups.ts";
import { LocationUnavailable } from "../../../../src/node/backup/location.ts";
import { survivorMark } from "../../../../src/node/bootstrap/restoring-founder.ts";

const [first, second, third] = ["1", "2", "3"].map((digit) => digit.repeat(16));
const nameOf = (storeId, revision) => backupName({ storeId, revision, createdAtMs: revision });
const verified = (storeId, revision) => [
  nameOf(storeId, revision),
  `${nameOf(storeId, revision)}.verified`,
];
/** As 1.3.0 could leave it. */
const shared = [...verified(first, 70), ...verified(second, 5_000)];
const twoStores = [...shared, `keyhold-store-${second}-owns-1-not-${first}`];
const none = {
  auth: "off",
  encryptionKeyFile: "",
  turnOff: "",
  restoreFrom: "",
  recoverStore: "",
  abandonStore: "",
  takeOverFrom: "",
};
const hangs = () => new Promise(() => {});
const denied = () => Promise.reject(new LocationUnavailable("access denied"));

/** `files` is a list of names, or the function that lists. A backup holds only its head. */
function locationOf(url, files) {
  return {
    url,
    list: Array.isArray(files) ? async () => files.map((name) => ({ name, bytes: 1 })) : files,
    async *read(name) {
      const [, storeId, revision] = /-(\w+)-r(\d+)\./.exec(name) ?? [];
      const head = { kind: "keyhold", format: 1, storeId, revision: Number(revision) };
      yield Buffer.from(storeId ? `${JSON.stringify(head)}\n` : "something else\n");
    },
  };
}

/**
 * Starts the nodes n1, n2 and so on. `to` and `from` are the files in a node's two locations, and
 * `file` is the one that it names. A node with `isSpare` is no founder.
 */
async function started(...plans) {
  const failures = [];
  const nodes = plans.map(({ to, from, file, log, isSpare, ...rest }, i) => {
    const nodeId = `n${i + 1}`;
    const restoreFrom = from || file ? "/from" : "";
    const check = new EarlierBackups(
      { ...none, nodeId, restoreFrom, ...rest },
      {
        location: to && locationOf("/to", to),
        async resolveSource() {
          if (from === "missing")
            throw Object.assign(new Error("no such file"), { code: "ENOENT" });
          return { location: locationOf("/from", from ?? []), name: file };
        },
        masterKeys: () => undefined,
        onFailure: (url, why) => failures.push(`${url}: ${why}`),
      },
    );
    const offers = restoreFrom || rest.abandonStore ? "-restoring" : "";
    const mark = log ? survivorMark({ storeId: log, term: 1, index: 1 }) : offers;
    check.report();
    return { nodeId, check, isSpare, instanceId: nodeId + mark };
  });
  await nextIteration();

  const founders = nodes.filter(({ isSpare }) => !isSpare);
  const set = Object.fromEntries(founders.map(({ nodeId, instanceId }) => [nodeId, instanceId]));
  const overTheWire = (report) => parseBackupReport(JSON.parse(JSON.stringify(report)));
  const agree = (i = 0) => {
    const peers = nodes.filter((node) => node !== nodes[i]);
    const reports = new Map(
      peers.map(({ nodeId, check }) => [nodeId, overTheWire(check.report())]),
    );
    return nodes[i].check.agree(set, reports);
  };
  return {
    set,
    failures,
    founder: nodes[0].check,
    agree,
    /** The first node's wait, or undefined. */
    wait: () => agree().error,
    /** What the first node does once the cluster is open. */
    firstState: (log) => nodes[0].check.firstState(agree().value, log),
  };
}

test("empty nodes found a cluster if their locations are empty, or if they have none", async () => {
  const nodes = await started({ to: [] }, {});
  expect([nodes.agree(0), nodes.agree(1)]).toEqual([0, 1].map(() => ({ ok: true, value: [] })));
});

test("every empty node waits for a backup that only one of them sees, even a spare node", async () => {
  const nodes = await started({ to: [] }, {}, { to: verified(first, 70), isSpare: true });
  for (const i of [0, 1])
    expect(nodes.agree(i).error).toMatchObject({
      reason: "empty_beside_backups",
      backup: { location: "/to", storeId: first, revision: 70 },
    });
});

test.each([
  ["fails", denied, "access denied"],
  ["hangs", hangs, "no response yet"],
])("a listing that %s on any founder does not count as empty", async (_, to, why) => {
  const abandoning = { abandonStore: first };
  expect((await started({ ...abandoning, to })).wait().detail).toMatch(RegExp(`^n1 .*${why}`));
  expect((await started(abandoning, { to })).wait().detail).toMatch(RegExp(`^n2 .*${why}`));
  const restoring = await started({ from: verified(first, 70) }, { from: to });
  expect(restoring.wait()).toMatchObject({
    reason: "backups_unavailable",
    detail: expect.stringMatching(`^n2 .*${why}.*KEYHOLD_RESTORE_FROM`),
  });
});

test("a location that cannot be listed is reported with the reason", async () => {
  const { failures } = await started({ to: denied, from: denied });
  expect(failures.sort()).toEqual(["/from: access denied", "/to: access denied"]);
});

test("a spare node needs no access, and only the restoring node needs the path", async () => {
  const spare = { to: denied, isSpare: true };
  const nodes = await started({ from: verified(first, 70) }, { from: "missing" }, spare);
  expect(nodes.firstState().value.snapshot.name).toBe(nameOf(first, 70));
});

test("a founder that does not respond is awaited, and one of an earlier release is not", async () => {
  const { founder, set } = await started({ to: [] }, {});
  expect(founder.agree(set, new Map()).error.detail).toContain("waiting for n2");
  expect(founder.agree(set, new Map([["n2", undefined]])).ok).toBe(true);
});

test("a listing that hangs is not started again", async () => {
  let calls = 0;
  (await started({ to: () => new Promise(() => calls++) })).wait();
  expect(calls).toBe(1);
});

test.each([
  [
    "a peer's source",
    [{ from: verified(first, 70) }, { from: verified(first, 80) }],
    "n2",
    "/from",
  ],
  ["a peer's location", [{ from: verified(first, 70) }, { to: verified(first, 80) }], "n2", "/to"],
  ["its own location", [{ from: verified(first, 70), to: verified(first, 80) }, {}], "n1", "/to"],
  ["the only source", [{ from: [] }, { from: verified(first, 80) }], "n2", "/from"],
  ["the only path", [{ from: "missing" }, { from: verified(first, 80) }], "n2", "/from"],
])("all nodes wait for a later backup in %s, and name it", async (_, plans, node, url) => {
  const nodes = await started(...plans);
  expect(nodes.agree(1).error.detail).toContain("waiting for n1 to compare");
  const wait = nodes.wait();
  expect(wait.reason).toBe("later_backup");
  expect(wait.detail).toMatch(RegExp(`^${node} has .*${url}/${nameOf(first, 80)}`));
  expect(wait.detail).toContain(`KEYHOLD_RESTORE_FROM=${url}`);
  expect(nodes.agree(1).error).toEqual(wait);
});

test.each([
  ["a file's name", { file: nameOf(first, 70) }],
  ["KEYHOLD_ABANDON_STORE", { from: verified(first, 70), abandonStore: first }],
])("%s tells the nodes to leave out a later backup of the same store", async (_, founder) => {
  const nodes = await started({ ...founder, takeOverFrom: first }, { to: verified(first, 80) });
  expect(nodes.firstState().value.origin).toMatchObject({ storeId: first, revision: 70 });
  expect(nodes.agree(1).ok).toBe(true);
});

test("a later file that was never verified does not hold a restore up", async () => {
  const nodes = await started(
    { from: verified(first, 70), takeOverFrom: first },
    { to: [nameOf(first, 80)] },
  );
  expect(nodes.wait()).toBeUndefined();
});

test.each([
  ["", false],
  [first, false],
  [second, true],
])(
  "with the store %j abandoned, an empty start and an older snapshot are allowed: %s",
  async (abandonStore, isAllowed) => {
    const expected = isAllowed
      ? undefined
      : expect.stringContaining(`KEYHOLD_ABANDON_STORE=${second}`);
    for (const source of [{}, { file: nameOf(first, 70) }]) {
      const own = { ...source, abandonStore, takeOverFrom: second };
      expect((await started({ ...own, to: twoStores })).wait()?.detail).toEqual(expected);
      const apart = await started({ ...own, to: [] }, { to: twoStores });
      expect(apart.wait()?.detail).toEqual(expected);
    }
  },
);

test("any snapshot of the current store may be restored", async () => {
  const file = nameOf(second, 4_000);
  expect((await started({ file, to: twoStores, takeOverFrom: second })).wait()).toBeUndefined();
});

test("a location that has missed a takeover is no reason to restore the replaced store", async () => {
  const waitBeside = async (peer) =>
    (await started({ from: twoStores, to: twoStores, takeOverFrom: second }, peer)).wait();
  const old = verified(first, 70);
  const advice = `To restore store ${first}`;
  expect(await waitBeside({ from: old })).toBeUndefined();
  expect((await waitBeside({ to: old })).detail).not.toContain(advice);
  const takenBack = [...old, `keyhold-store-${first}-owns-2`];
  expect((await waitBeside({ from: takenBack })).detail).toContain(advice);
});

test("the backup of a store's origin may be restored until the store has its own", async () => {
  const marks = [`${second}-from-${first}-r5000`, `${second}-owns-1-not-${first}`];
  const to = [...verified(first, 70), ...marks.map((mark) => `keyhold-store-${mark}`)];
  const nodes = await started({ from: to, to, takeOverFrom: second });
  expect(nodes.firstState().value.snapshot.name).toBe(nameOf(first, 70));
});

test.each([
  ["location", { from: [...verified(third, 9_000), `keyhold-store-${third}-from-${first}-r8000`] }],
  ["file", { file: nameOf(third, 9_000) }],
  ["log", { log: third, recoverStore: third }, { storeId: third, revision: 9_000 }],
])(
  "a clone's %s replaces production only if that is abandoned, despite its higher revision",
  async (_, source, log) => {
    const to = verified(first, 70);
    for (const [own, peer] of [
      [to, undefined],
      [undefined, to],
    ]) {
      const firstState = async (abandonStore) => {
        const founder = { ...source, to: own, takeOverFrom: first, abandonStore };
        const nodes = await started(founder, { to: peer });
        return nodes.wait() === undefined ? nodes.firstState(log) : nodes.agree();
      };
      for (const abandonStore of ["", third])
        expect((await firstState(abandonStore)).error).toEqual({
          reason: "other_store",
          detail: expect.stringMatching(
            `^/to holds backups of store ${first} .*from store ${third}.*_ABANDON_STORE=${first}$`,
          ),
        });
      expect((await firstState(first)).value.origin.storeId).toBe(third);
    }
  },
);

test.each([
  ["a restore", { file: nameOf(third, 1) }],
  ["an empty start", {}],
])("%s that abandons one store gives up no other with a lower revision", async (_, source) => {
  // The owner has no backup yet, so its data is that of its origin.
  const heir = "4".repeat(16);
  const marks = [`${heir}-from-${second}-r6000`, `${heir}-owns-1-not-${second}`];
  const to = [...verified(second, 5_000), ...marks.map((mark) => `keyhold-store-${mark}`)];
  const founder = { ...source, to, abandonStore: second, takeOverFrom: heir };
  expect((await started(founder, {})).wait()).toBeUndefined();
  const nodes = await started(founder, { from: verified(first, 70) });
  expect(nodes.wait().detail).toContain(`KEYHOLD_ABANDON_STORE=${first}`);
});

test("a restore from several stores without a takeover waits until it names one", async () => {
  for (const takeOverFrom of ["", third])
    expect((await started({ from: shared, takeOverFrom })).wait()).toMatchObject({
      reason: "other_store",
      detail: expect.stringMatching(`several stores.*: ${second} .*${first} `),
    });
  const named = await started({ from: shared, to: shared, takeOverFrom: first });
  expect(named.firstState().value.snapshot.name).toBe(nameOf(first, 70));
  expect((await started({ file: nameOf(first, 70) })).wait()).toBeUndefined();
});

test.each([
  [{ from: "missing" }, "no such file"],
  [{ from: [nameOf(first, 70)] }, "holds no verified backup"],
  [{ file: "notes.txt" }, "the snapshot is not a Keyhold snapshot"],
])("the source %j ends the node before it agrees to anything", async (founder, why) => {
  const { wait } = await started(founder, {});
  expect(wait).toThrow(expect.objectContaining({ exitCode: 78 }));
  expect(wait).toThrow(why);
});

test("a survivor uses a later backup of its own, and waits for one that only a peer has", async () => {
  const to = [...verified(first, 65), ...verified(first, 70)];
  const survivor = { log: first, recoverStore: first, takeOverFrom: first, to };
  // A clock that is ahead does not make a backup the latest.
  const misdated = backupName({ storeId: first, revision: 75, createdAtMs: 90 });
  const nodes = await started(
    survivor,
    { to: verified(first, 80) },
    { to: [misdated, `${misdated}.verified`] },
  );
  expect(nodes.firstState({ storeId: first, revision: 80 }).value.snapshot).toBeUndefined();
  expect(nodes.firstState({ storeId: first, revision: 60 }).error).toMatchObject({
    reason: "later_backup",
    detail: expect.stringMatching(/^n2 .*-r80\.snapshot.* into KEYHOLD_BACKUP_TO on n1/),
  });
  const alone = await started(survivor, { to: [] });
  expect(alone.firstState({ storeId: first, revision: 60 }).value.snapshot.name).toBe(
    nameOf(first, 70),
  );
});

test("a source that is left from an earlier restore does not hold a recovery up", async () => {
  const nodes = await started({ log: first, recoverStore: first, from: denied }, { from: hangs });
  expect(nodes.firstState({ storeId: first, revision: 60 }).ok).toBe(true);
});

test("nodes that are set to recover a store never start empty, and name the store that a restore replaces", async () => {
  const settings = { recoverStore: first, abandonStore: second, to: verified(second, 5_000) };
  expect((await started(settings)).wait().detail).toMatch(
    RegExp(`no node has a log of store ${first}.*KEYHOLD_TAKE_OVER_FROM=${second}`),
  );
});

test.each([
  ["", "To stop that store"],
  [first, "which is already replaced"],
  [third, "which is not current there"],
])(
  "no store is founded beside the owner of any node's location, with a takeover from %j",
  async (takeOverFrom, why) => {
    const founders = [
      { from: twoStores },
      { abandonStore: second },
      { log: second, recoverStore: second },
    ];
    for (const founder of founders)
      for (const [own, peer] of [
        [twoStores, undefined],
        [undefined, twoStores],
      ]) {
        const nodes = await started({ ...founder, takeOverFrom, to: own }, { to: peer });
        expect(nodes.wait()).toMatchObject({
          reason: "other_store",
          detail: expect.stringMatching(`${why}.*KEYHOLD_TAKE_OVER_FROM=${second}`),
        });
      }
  },
);

test("a store whose fencing tokens start at 1 replaces no owner, even one without a backup", async () => {
  const own = { to: [`keyhold-store-${first}`], takeOverFrom: first };
  expect((await started(own)).wait().detail).toContain(`KEYHOLD_ABANDON_STORE=${first}`);
  expect((await started({ ...own, abandonStore: first })).wait()).toBeUndefined();
});

test("a survivor that lacks only a revocation gives way to the backup that has it", async () => {
  const to = [...verified(first, 70), `${nameOf(first, 70)}.index-12`];
  const nodes = await started({ log: first, recoverStore: first, takeOverFrom: first, to });
  const from = (logIndex) =>
    nodes.firstState({ storeId: first, revision: 70, logIndex }).value.snapshot?.name;
  expect([from(11), from(12)]).toEqual([nameOf(first, 70), undefined]);
});

test("an invalid file to restore is an error, even if a peer has a backup", async () => {
  const nodes = await started({ file: "notes.txt" }, { to: verified(first, 70) });
  expect(nodes.agree).toThrow("not a Keyhold snapshot");
});
