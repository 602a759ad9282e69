import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import timers from "node:timers/promises";
import { beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { err, ok } from "../../../../src/core/base/result.ts";
import { backupName, findSnapshot } from "../../../../src/node/backup/catalog.ts";
import { directoryLocation } from "../../../../src/node/backup/directory-location.ts";
import { ScheduledBackups } from "../../../../src/node/backup/scheduled-backups.ts";
import { keyringOf, newKey } from "../../../../src/node/security/encryption.ts";
import { backupFindings } from "../../../../src/tools/shared/doctor/backup-findings.ts";
import { memoryDirectory } from "../../../kit/temporary-directory.ts";
import { eventually } from "../../../kit/until.ts";
import { make } from "../../core/machine/machine-fixture.ts";
import { newStore, snapshotOf } from "./saved-store.ts";

const hourMs = 3_600_000;

// Shortens the pause between two rounds of a schedule, which is its only delay with a signal.
beforeAll(() => {
  const delay = timers.setTimeout;
  const spy = vi
    .spyOn(timers, "setTimeout")
    .mockImplementation((ms, value, options) => delay(options?.signal ? 5 : ms, value, options));
  syncBuiltinESMExports();
  return () => {
    spy.mockRestore();
    syncBuiltinESMExports();
  };
});

function schedule(directory, options = {}) {
  const machine = newStore();
  for (let i = 0; i < 10; i++) machine.do(make.put("a", "a private value"));
  const stopping = new AbortController();
  const seen = { opened: 0, closed: 0, checks: 0, logged: [] };
  const log = (fields, message) => {
    seen.logged.push(message);
    seen.fields = fields;
  };
  const backups = new ScheduledBackups({
    location: directoryLocation(directory),
    intervalMs: hourMs,
    keep: 2,
    storeId: "old",
    confirmState: () => false,
    identityIndex: () => 0,
    purgedAtMs: () => 0,
    extraPauseMs: 0,
    extraDelayMs: 0,
    logger: { info: log, error: log },
    signal: stopping.signal,
    async openSnapshot() {
      seen.opened += 1;
      return {
        revision: machine.revision,
        logIndex: options.logIndex?.() ?? 10,
        text: snapshotOf(machine),
        close: () => seen.closed++,
      };
    },
    ...options,
    masterKeys: () => (options.keyError ? err(options.keyError) : ok(options.masterKeys?.())),
    isLeader() {
      seen.checks += 1;
      return options.isLeader ?? true;
    },
  });
  const running = backups.run();
  const stop = () => {
    stopping.abort();
    return running;
  };
  onTestFinished(stop);
  return { backups, seen, stop };
}

function plant(
  directory,
  { revision, storeId = "old", day = "20200101", isVerified = true, isConfirmed = false },
) {
  const name = `keyhold-${day}T000000000Z-${storeId}-r${revision}.snapshot`;
  const names = [
    name,
    ...(isVerified ? [`${name}.verified`] : []),
    ...(isConfirmed ? [`${name}.confirmed`] : []),
  ];
  for (const each of names) writeFileSync(join(directory, each), "");
  return names;
}

test("retention deletes only this store's old and incomplete backups", async () => {
  const directory = memoryDirectory();
  plant(directory, { revision: 1 });
  plant(directory, { revision: 3, isVerified: false });
  const kept = [
    ...plant(directory, { revision: 2 }),
    ...plant(directory, { revision: 1, storeId: "lost" }),
    // It would displace revision 2 if it counted toward `keep`.
    ...plant(directory, { revision: 5, storeId: "lost" }),
    // A newer leader may still be writing this one.
    ...plant(directory, { revision: 11, isVerified: false }),
    "keyhold-notes.txt",
  ];
  writeFileSync(join(directory, "keyhold-notes.txt"), "");
  const { backups, seen } = schedule(directory);
  await eventually(async () =>
    expect((await backups.status()).backups.map(({ revision }) => revision)).toEqual([10, 5, 2, 1]),
  );
  const { name } = (await backups.status()).backups[0];
  await eventually(() =>
    expect(readdirSync(directory).sort()).toEqual(
      [...kept, name, `${name}.index-10`, `${name}.verified`].sort(),
    ),
  );
  expect(seen).toMatchObject({ opened: 1, closed: 1, logged: ["backup verified"] });
  expect(seen.fields).toMatchObject({ destination: directory, name, revision: 10 });
});

test.each([
  ["confirmed", "deletes only what `keep` confirmed backups follow", [10, 3, 2]],
  ["contradicted", "is withdrawn, and deletes nothing", [3, 2, 1]],
])(
  "a backup deletes nothing before its verdict, and if that is %s it %s",
  async (verdict, _what, revisions) => {
    const directory = memoryDirectory();
    for (const revision of [1, 2, 3]) plant(directory, { revision, isConfirmed: revision < 3 });
    const waiting = [];
    const { backups, seen, stop } = schedule(directory, {
      confirmState: (settle) => waiting.push(settle) > 0,
    });
    const verified = () =>
      readdirSync(directory)
        .flatMap((name) => /-r(\d+)\.snapshot\.verified$/.exec(name)?.[1] ?? [])
        .map(Number)
        .sort((a, b) => b - a);
    await eventually(() => expect(backups.unconfirmed).toBe(1));
    await eventually(async () => expect((await backups.status()).backups).toHaveLength(4));
    expect([verified(), seen.opened]).toEqual([[10, 3, 2, 1], 1]);
    waiting[0](verdict);
    await eventually(() => expect(verified()).toEqual(revisions));
    await stop();
    expect([verified(), backups.unconfirmed]).toEqual([revisions, 0]);
    expect(readdirSync(directory).filter((name) => name.endsWith(".confirmed"))).toHaveLength(2);
  },
);

test("a recent backup of another store does not put off this store's backup", async () => {
  const directory = memoryDirectory();
  const name = backupName({ storeId: "other", revision: 99, createdAtMs: Date.now() });
  for (const each of [name, `${name}.verified`]) writeFileSync(join(directory, each), "");
  const { seen } = schedule(directory);
  await eventually(() => expect(seen.logged).toEqual(["backup verified"]));
});

test("a failure to list the backups is reported only until a listing succeeds", async () => {
  const real = directoryLocation(memoryDirectory());
  const location = { ...real, list: () => Promise.reject(new Error("down")) };
  const { backups } = schedule("", { location, isLeader: false, intervalMs: 1 });
  await eventually(async () =>
    expect((await backups.status()).lastFailure.message).toContain("down"),
  );
  location.list = real.list;
  await eventually(async () => expect(await backups.status()).not.toHaveProperty("lastFailure"));
});

test("a backup that reads back wrong is removed and reported, and the last good one stays", async () => {
  const directory = memoryDirectory();
  const good = plant(directory, { revision: 1 });
  const real = directoryLocation(directory);
  const location = {
    ...real,
    async *read(name) {
      for await (const chunk of real.read(name))
        yield Buffer.from(chunk.toString().replace("private", "altered"));
    },
  };
  const { backups, seen } = schedule(directory, { location, keep: 1 });
  await eventually(() => expect(backups.failures).toBe(1));
  const status = await backups.status();
  expect(status).toMatchObject({
    encrypted: false,
    lastSuccessAtMs: Date.parse("2020-01-01"),
    lastFailure: { message: expect.stringContaining("checksum") },
  });
  expect(readdirSync(directory).sort()).toEqual(good);
  expect(seen).toMatchObject({ closed: 1, logged: ["backup failed"] });
  expect(backupFindings(status, Date.parse("2020-01-02"))).toMatchObject([
    {
      level: "warning",
      what: expect.stringContaining("the last backup is 24 h old; backup failed"),
    },
  ]);
});

test("a follower and a new leader report the last backup, and make no other before it is due", async () => {
  const directory = memoryDirectory();
  const first = schedule(directory);
  await eventually(() => expect(first.backups.lastSuccessAtMs).toBeDefined());
  await first.stop();
  for (const later of [
    schedule(directory),
    schedule(directory, { isLeader: false, intervalMs: 1 }),
  ]) {
    await eventually(() => expect(later.seen.checks).toBeGreaterThan(2));
    expect(later.backups.lastSuccessAtMs).toBe(first.backups.lastSuccessAtMs);
    expect(later.seen.opened).toBe(0);
  }
});

test("a backup with a date in the future does not suspend the schedule, and a key encrypts the next", async () => {
  const directory = memoryDirectory();
  plant(directory, { revision: 1, day: "21000101" });
  const keys = keyringOf([newKey()]);
  const { backups } = schedule(directory, { masterKeys: () => keys });
  await eventually(async () => expect((await backups.status()).backups).toHaveLength(2));
  const text = readFileSync(join(directory, (await backups.status()).backups[0].name), "latin1");
  expect(text).toMatch(/^keyhold encrypted 1\n/);
  expect(text).not.toContain("private");
  expect((await backups.status()).encrypted).toBe(true);
});

test("a backup from the future is reported by doctor and by a restore, and hides no failure", async () => {
  const directory = memoryDirectory();
  const [name] = plant(directory, { revision: 10, day: "21000101" });
  plant(directory, { revision: 10 });
  const { backups } = schedule(directory, { openSnapshot: () => Promise.reject(new Error("no")) });
  await eventually(() => expect(backups.failures).toBe(1));
  expect(backupFindings(await backups.status(), Date.parse("2099-12-31"))).toMatchObject([
    { level: "warning", what: expect.stringMatching(/24 h in the future.*; backup failed: no$/) },
  ]);
  expect(await findSnapshot(directory, {})).toMatchObject({
    name,
    warning: expect.stringContaining("in the future"),
  });

  const [next] = plant(directory, { revision: 11 });
  expect(await findSnapshot(directory, {})).toMatchObject({ name: next, warning: undefined });
});

test("a backup from the future does not count as one after a purge", async () => {
  const directory = memoryDirectory();
  plant(directory, { revision: 1, day: "21000101" });
  const atMs = Date.now();
  schedule(directory, { intervalMs: 1e6 * hourMs, purgedAtMs: () => atMs });
  await eventually(() => expect(filesEndingIn(directory, ".extra")).toHaveLength(1));
});

const filesEndingIn = (directory, suffix) =>
  readdirSync(directory)
    .filter((name) => name.endsWith(suffix))
    .sort();

/** Resolves after the schedule has had several chances to make a backup. */
async function someRounds({ seen }) {
  const { checks } = seen;
  await eventually(() => expect(seen.checks).toBeGreaterThan(checks + 5));
}

test("each purge is followed by a backup, which displaces only the previous extra one", async () => {
  const directory = memoryDirectory();
  plant(directory, { revision: 1 });
  let purgedAtMs = 0;
  const running = schedule(directory, { purgedAtMs: () => purgedAtMs });
  await eventually(() => expect(filesEndingIn(directory, ".verified")).toHaveLength(2));
  const regular = filesEndingIn(directory, ".snapshot");
  for (const opened of [2, 3, 4]) {
    purgedAtMs = Date.now() + 1;
    await eventually(() => expect(running.seen.logged).toHaveLength(opened));
  }
  await someRounds(running);
  const [newest] = (await running.backups.status()).backups;
  expect(filesEndingIn(directory, ".snapshot")).toEqual([...regular, newest.name]);
  expect(filesEndingIn(directory, ".extra")).toEqual([`${newest.name}.extra`]);
  expect(running.seen.opened).toBe(4);
});

test("purges that keep coming cause one extra backup, and then wait for the pause", async () => {
  const running = schedule(memoryDirectory(), {
    purgedAtMs: () => Date.now() + 1,
    extraPauseMs: hourMs,
  });
  await eventually(() => expect(running.seen.logged).toHaveLength(2));
  await someRounds(running);
  expect(running.seen.opened).toBe(2);
});

test("a regular backup ends the pause between extra ones", async () => {
  let [skippedMs, isPurging] = [0, false];
  for (const clock of [Date, performance]) {
    const now = clock.now.bind(clock);
    const spy = vi.spyOn(clock, "now").mockImplementation(() => now() + skippedMs);
    onTestFinished(() => spy.mockRestore());
  }
  const running = schedule(memoryDirectory(), {
    purgedAtMs: () => (isPurging ? Date.now() + 1 : 0),
    extraPauseMs: hourMs,
  });
  for (const count of [1, 2, 4]) {
    await eventually(() => expect(running.seen.logged).toHaveLength(count));
    await someRounds(running);
    [skippedMs, isPurging] = [skippedMs + 0.6 * hourMs, true];
  }
});

test("an extra backup does not put off the regular one, which then replaces it", async () => {
  const directory = memoryDirectory();
  const regular = plant(directory, { revision: 1 });
  const extra = backupName({ storeId: "old", revision: 2, createdAtMs: Date.now() });
  for (const suffix of ["", ".extra", ".verified"])
    writeFileSync(join(directory, extra + suffix), "");
  schedule(directory);
  await eventually(() =>
    expect(readdirSync(directory).sort()).toEqual([
      ...regular,
      expect.stringMatching(/-r10\.snapshot$/),
      expect.stringMatching(/-r10\.snapshot\.index-10$/),
      expect.stringMatching(/-r10\.snapshot\.verified$/),
    ]),
  );
});

test("a change of identity is followed by one backup, also from a later leader whose clock is behind", async () => {
  const directory = memoryDirectory();
  const earlier = backupName({
    storeId: "old",
    revision: 10,
    createdAtMs: Date.now() + hourMs / 2,
  });
  for (const suffix of ["", ".index-20", ".verified"])
    writeFileSync(join(directory, earlier + suffix), "");
  let index = 20;
  const running = schedule(directory, { identityIndex: () => index, logIndex: () => index });
  await someRounds(running);
  expect(running.seen.opened).toBe(0);

  index = 21;
  await eventually(() => expect(running.seen.logged).toEqual(["backup verified"]));
  await someRounds(running);
  const { name, choice } = await findSnapshot(directory, {});
  expect(filesEndingIn(directory, ".index-21")).toEqual([`${name}.index-21`]);
  expect([running.seen.opened, choice]).toEqual([1, undefined]);
});

test("a backup without a log index does not count as one after a change of identity", async () => {
  const directory = memoryDirectory();
  const name = backupName({ storeId: "old", revision: 10, createdAtMs: Date.now() - 1 });
  for (const suffix of ["", ".verified"]) writeFileSync(join(directory, name + suffix), "");
  schedule(directory, { identityIndex: () => 3 });
  await eventually(() => expect(filesEndingIn(directory, ".extra")).toHaveLength(1));
});

test("a later backup of 1.3.0 at the same revision is restored, and not an earlier one with a log index", async () => {
  const directory = memoryDirectory();
  const [indexed] = plant(directory, { revision: 10 });
  writeFileSync(join(directory, `${indexed}.index-20`), "");
  const [later] = plant(directory, { revision: 10, day: "20200102" });
  expect((await findSnapshot(directory, {})).name).toBe(later);
});

test("the index marks of this store's deleted backups are removed", async () => {
  const directory = memoryDirectory();
  const [own, foreign] = ["old", "lost"].map(
    (storeId) => `${backupName({ storeId, revision: 1, createdAtMs: 0 })}.index-7`,
  );
  for (const mark of [own, foreign]) writeFileSync(join(directory, mark), "");
  schedule(directory);
  await eventually(() => expect(filesEndingIn(directory, ".index-7")).toEqual([foreign]));
});

test("a leader without the cluster's key writes nothing, deletes nothing, and says why", async () => {
  const directory = memoryDirectory();
  const good = plant(directory, { revision: 1 });
  const { backups, seen } = schedule(directory, { keyError: "no such key", keep: 1 });
  await eventually(() => expect(backups.failures).toBe(1));
  expect((await backups.status()).lastFailure.message).toBe("backup failed: no such key");
  expect(readdirSync(directory).sort()).toEqual(good);
  expect(seen).toMatchObject({ opened: 1, closed: 1 });
});

const [oldKey, nextKey] = [newKey(), newKey()];

test.each([
  [
    "a purge",
    undefined,
    () => ({
      purgedAtMs: (
        (atMs) => () =>
          atMs
      )(Date.now() + 1),
    }),
    1,
  ],
  ["a purge before the last backup", undefined, () => ({ purgedAtMs: () => 1 }), 0],
  [
    "a purge within the delay",
    undefined,
    () => ({ purgedAtMs: Date.now, extraDelayMs: hourMs }),
    0,
  ],
  ["a rotation", [oldKey], () => ({ masterKeys: () => keyringOf([nextKey, oldKey]) }), 1],
  ["turning encryption on", undefined, () => ({ masterKeys: () => keyringOf([oldKey]) }), 1],
  ["adding a second key", [oldKey], () => ({ masterKeys: () => keyringOf([oldKey, nextKey]) }), 0],
  ["turning encryption off", [oldKey], () => ({}), 0],
])("a new leader makes the backups that %s calls for", async (_, keys, changed, opened) => {
  const directory = memoryDirectory();
  const first = schedule(directory, { masterKeys: () => keys && keyringOf(keys) });
  await eventually(() => expect(first.backups.lastSuccessAtMs).toBeDefined());
  await first.stop();
  const options = changed();
  const follower = schedule(directory, { ...options, isLeader: false });
  await someRounds(follower);
  const leader = schedule(directory, options);
  await eventually(() => expect(leader.seen.logged).toHaveLength(opened));
  await someRounds(leader);
  expect([follower.seen.opened, leader.seen.opened, leader.backups.failures]).toEqual([
    0,
    opened,
    0,
  ]);
});

test("doctor warns about a missing or late backup, and says nothing without a schedule", () => {
  const levels = (status) =>
    backupFindings({ enabled: true, intervalMs: hourMs, ...status }, 10 * hourMs).map(
      ({ level }) => level,
    );
  expect(
    [{ enabled: false }, {}, { lastSuccessAtMs: 7 * hourMs }, { lastSuccessAtMs: 9 * hourMs }].map(
      levels,
    ),
  ).toEqual([[], ["warning"], ["warning"], ["ok"]]);
  expect([60_000, 60_001].map((ms) => levels({ lastSuccessAtMs: 10 * hourMs + ms }))).toEqual([
    ["ok"],
    ["warning"],
  ]);
});

const refuse = () => Promise.reject(new Error("refused"));

test.each([
  ["failed to list the backups", { list: refuse }, { isLeader: false }, 1],
  ["failed to delete old backups", { remove: refuse }, { keep: 1 }, 2],
  [
    "differs from what was written",
    {
      async *read() {
        yield Buffer.from(snapshotOf(newStore()).join(""));
      },
    },
    {},
    1,
  ],
  ["a majority contradicts", {}, { confirmState: (settle) => settle("contradicted") ?? true }, 1],
])("the status says %j, and no good backup is lost", async (why, faults, options, verified) => {
  const directory = memoryDirectory();
  plant(directory, { revision: 1 });
  const running = schedule(directory, {
    location: { ...directoryLocation(directory), ...faults },
    ...options,
  });
  await eventually(() => expect(running.backups.failures).toBeGreaterThan(0));
  await someRounds(running);
  expect((await running.backups.status()).lastFailure.message).toContain(why);
  expect(filesEndingIn(directory, ".verified")).toHaveLength(verified);
});

test("the withdrawal of a contradicted backup is repeated until it succeeds", async () => {
  const directory = memoryDirectory();
  const real = directoryLocation(directory);
  const [location, waiting] = [{ ...real, remove: refuse }, []];
  const options = {
    location,
    intervalMs: 1,
    confirmState(settle) {
      options.isLeader = false;
      return waiting.push(settle) > 0;
    },
  };
  const { backups, seen } = schedule(directory, options);
  await eventually(() => expect(backups.unconfirmed).toBe(1));
  waiting[0]("contradicted");
  await eventually(() => expect(seen.logged.join()).toContain("must not be restored"));
  location.remove = real.remove;
  await eventually(() => expect(filesEndingIn(directory, ".verified")).toEqual([]));

  // A later backup by another leader clears the failure.
  const name = backupName({ storeId: "old", revision: 11, createdAtMs: Date.now() + 1 });
  for (const suffix of ["", ".verified"]) writeFileSync(join(directory, name + suffix), "");
  await eventually(async () => expect((await backups.status()).lastFailure).toBeUndefined());
});

test("an old backup that cannot be deleted does not keep later ones from being confirmed", async () => {
  const directory = memoryDirectory();
  plant(directory, { revision: 1, isConfirmed: true });
  const { seen } = schedule(directory, {
    location: { ...directoryLocation(directory), remove: refuse },
    keep: 1,
    intervalMs: 1,
    confirmState: (settle) => settle("confirmed") ?? true,
  });
  // Time passes only between rounds, so the pause after a failure lasts until the next one.
  const startMs = performance.now();
  const clock = vi.spyOn(performance, "now").mockImplementation(() => startMs + 10 * seen.checks);
  onTestFinished(() => clock.mockRestore());
  await eventually(() => expect(seen.opened).toBeGreaterThan(3));
  expect(filesEndingIn(directory, ".confirmed").length).toBeGreaterThan(2);
});

test("the delay of an extra backup begins with the purge, however long the leader was idle", async () => {
  let [nowMs, purgedAtMs] = [0, 0];
  const clock = vi.spyOn(performance, "now").mockImplementation(() => nowMs);
  onTestFinished(() => clock.mockRestore());
  const leader = schedule(memoryDirectory(), { purgedAtMs: () => purgedAtMs, extraDelayMs: 1_000 });
  await eventually(() => expect(leader.backups.lastSuccessAtMs).toBeDefined());
  await someRounds(leader);
  [nowMs, purgedAtMs] = [5_000, Date.now()];
  await someRounds(leader);
  expect(leader.seen.opened).toBe(1);
  nowMs += 1_000;
  await eventually(() => expect(leader.seen.opened).toBe(2));
});
