import { createHash, randomBytes } from "node:crypto";
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { restoreState } from "../../../../src/core/machine/restore.ts";
import { readMeta } from "../../../../src/core/machine/state/meta.ts";
import { tableNames } from "../../../../src/core/machine/state/tables.ts";
import { findSnapshot, reserveFirstRevision } from "../../../../src/node/backup/catalog.ts";
import { directoryLocation } from "../../../../src/node/backup/directory-location.ts";
import { firstRevision } from "../../../../src/node/backup/first-revision.ts";
import { recoverCluster } from "../../../../src/node/backup/recover-cluster.ts";
import { restoreCluster } from "../../../../src/node/backup/restore.ts";
import { s3Location } from "../../../../src/node/backup/s3-location.ts";
import { checkSnapshot } from "../../../../src/node/backup/snapshot-reader.ts";
import { withStoppedNode } from "../../../../src/node/backup/stopped-node.ts";
import { verifyByRestoring } from "../../../../src/node/backup/verify.ts";
import { keyringOf } from "../../../../src/node/security/encryption.ts";
import { currentState, markDiverged } from "../../../../src/node/storage/directory.ts";
import { readIdentity, writeIdentity } from "../../../../src/node/storage/identity-file.ts";
import { checkFounding } from "../../../../src/tools/cli/snapshot/founding-check.ts";
import { isFullSize } from "../../../kit/size.ts";
import { memoryDirectory } from "../../../kit/temporary-directory.ts";
import { make } from "../../core/machine/machine-fixture.ts";
import { pagesIn } from "../storage/damage/pages.ts";
import { dataFileIn } from "../storage/damage/sample-store.ts";
import { inflict } from "../storage/damage/trial.ts";
import { newStore, noS3, snapshotOf } from "./saved-store.ts";
import { stoppedSurvivor } from "./survivor.ts";

const revision = 1_800_000_000_000_000;
const members = [{ id: "m1", peerUrl: "http://127.0.0.1:1", apiUrl: "http://127.0.0.1:2" }];

/** The first chunk is shorter than the mark of an encrypted file, as a network may deliver it. */
async function checked(bytes, masterKeys) {
  const file = {
    masterKeys,
    async *read() {
      yield bytes.subarray(0, 3);
      yield bytes.subarray(3);
    },
  };
  return { ...file, ...(await checkSnapshot(file)) };
}

async function restoredTables(snapshot) {
  const plan = {
    directory: memoryDirectory(),
    clusterName: "c",
    members,
    revision,
    wallTimeMs: 9,
    delaysLocks: true,
  };
  const { directories } = await restoreCluster(snapshot, plan);
  return withStoppedNode(directories[0], snapshot.masterKeys, async ({ tables }) => dump(tables));
}

const dump = (tables) =>
  Object.fromEntries(
    tableNames.map((table) => [table, Object.fromEntries(tables.range(table, {}))]),
  );

test("a job's pause and trigger are in its snapshot", async () => {
  const machine = newStore();
  const control = { name: "report", reason: "é", by: "ann" };
  machine.do(make.startJob("report", 7));
  machine.do({ kind: "jobPause", ...control });
  machine.do({ kind: "jobCancel", ...control, tick: null });
  const { tick } = machine.do({ kind: "jobTrigger", ...control });
  const { jobs } = await restoredTables(await checked(Buffer.from(snapshotOf(machine).join(""))));
  expect(jobs.report).toMatchObject({
    paused: { by: "ann", reason: "é" },
    requests: [{ kind: "trigger", tick }],
    highest: { end: { cancelled: true } },
  });
});

test.runIf(isFullSize)(
  "a restore from a full snapshot has exactly the rows of one that skips the file",
  async () => {
    const machine = newStore();
    // More rows than one transaction holds.
    for (let i = 0; i < 5_200; i++)
      machine.request(i < 40 ? `r${i}` : null, make.put(`k/${i % 5_100}`, `\ufeffvalue ${i}`));
    machine.do({ ...make.put("binary", ""), value: new Uint8Array([255, 0, 254]) });
    machine.do(make.put("large", "x".repeat(1024 * 1024)));
    machine.do(make.remove("large"));
    machine.do({ ...make.put("flag", "1"), contentType: "application/json" });
    machine.do(make.rollout("flag", "2"));
    machine.do(make.acquire("job"));
    machine.do(make.acquire("job", { waitMs: 1_000 }));
    machine.do(
      make.finishJob("report", machine.do(make.startJob("report", 7)).fence, "failed", "é"),
    );
    for (const value of ["1", "2"]) machine.do(make.put("_staged/k", value));
    machine.do({ kind: "identityBegin", id: "t1", digest: "d".repeat(43), label: "first" });
    const restored = await restoredTables(await checked(Buffer.from(snapshotOf(machine).join(""))));

    const { storeId } = restored.meta.state;
    const instances = { m1: restored.nodes.m1.instanceId };
    const store = {
      storeId,
      membership: restored.members.current,
      instances,
      revision,
      wallTimeMs: 9,
      delaysLocks: true,
    };
    for (const _ of restoreState(machine.tables, store));
    const expected = dump(machine.tables);
    const text = (rows) =>
      JSON.parse(
        JSON.stringify(rows, (_, v) =>
          v instanceof Uint8Array ? Buffer.from(v).toString("hex") : v,
        ),
      );
    for (const table of tableNames)
      expect(text(restored[table]), table).toEqual(text(expected[table]));
    expect(Object.keys(restored.config)).toHaveLength(5_103);
    expect(Object.values(restored.reviews)).toContainEqual({
      deletes: false,
      base: null,
      outcome: "replaced",
    });
    expect(Object.values(restored.members).map(({ voters }) => voters)).toEqual([["m1"], ["m1"]]);
    expect(restored.config.flag.rollout.step).toBe(0);
    expect(restored.jobs.report.runs).toMatchObject([{ tick: 7, end: { error: "é" } }]);
    expect(restored.tokens.t1.label).toBe("first");
    expect(Object.values(restored.audit).map(({ action }) => action)).toEqual([
      "adminCreated",
      "storeRestored",
    ]);
  },
);

test("a full snapshot has the readable lines of keys, locks and leases", () => {
  const machine = newStore();
  machine.do(make.put("a", "1"));
  machine.do(make.acquire("job"));
  const lines = snapshotOf(machine)
    .join("")
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line));
  expect(lines.filter(({ kind }) => kind !== "row")).toMatchObject([
    { kind: "keyhold", format: 1, storeId: "old", revision: 2 },
    { kind: "config", key: "a", value: "1" },
    { kind: "lease", leaseId: "l2" },
    { kind: "lock", name: "job", holders: [{ fence: 2 }] },
    { kind: "end" },
  ]);
});

test("a snapshot with keys only delays its held and its delayed locks", async () => {
  const machine = newStore();
  machine.do(make.acquire("held", { ttlMs: 7_000 }));
  const full = snapshotOf(machine).flatMap((text) => text.trim().split("\n"));
  const lines = [
    ...full.map((line) => JSON.parse(line)).filter(({ kind }) => !["row", "end"].includes(kind)),
    { kind: "lock", name: "delayed", holders: [], delayMs: 300, queueLength: 0, queue: [] },
  ].map((line) => `${JSON.stringify({ ...line, rowFormat: undefined })}\n`);
  const sha256 = createHash("sha256").update(lines.join("")).digest("hex");
  const end = JSON.stringify({ kind: "end", lines: lines.length, sha256 });
  const snapshot = await checked(Buffer.from(`${lines.join("")}${end}\n`));

  const { locks, deadlines, meta } = await restoredTables(snapshot);
  expect(locks).toMatchObject({
    held: { holders: [], delay: { deadlineMs: 7_001, hold: { fence: 1 } } },
    delayed: { holders: [], delay: { deadlineMs: 301 } },
  });
  expect(Object.keys(deadlines)).toHaveLength(2);
  expect(meta.state).toMatchObject({ clusterTimeMs: 0, delayCount: 2 });
  // It compares the bytes of the rows with the count.
  expect((await verifyByRestoring(snapshot, memoryDirectory())).get("locks")).toBe(2);
});

// Both files were written by `keyhold snapshot save` of fa7984d, the first release with that
// command.
test.each([
  ["fa7984d.keyhold", undefined],
  ["fa7984d-encrypted.keyhold", keyringOf([Buffer.alloc(32, 7)])],
])("%s restores with its keys and rules", async (name, masterKeys) => {
  const snapshot = await checked(
    readFileSync(new URL(`fixtures/${name}`, import.meta.url)),
    masterKeys,
  );
  const { config, meta, locks } = await restoredTables(snapshot);
  expect(Object.keys(config)).toEqual(["_policies/full/", "_schemas/typed/", "app/pool", "binary"]);
  expect(Buffer.from(config["app/pool"].value).toString()).toBe('{"size":20}');
  expect([...config.binary.value]).toEqual([255, 0, 254]);
  expect(meta.state).toMatchObject({
    revision,
    schemasRevision: revision,
    policies: [{ prefix: "full/" }],
  });
  expect(locks).toMatchObject({ job: { holders: [], delay: { deadlineMs: 600_001 } } });
});

test("a trial restore finds a missing row behind a correct checksum, and leaves no file", async () => {
  const machine = newStore();
  machine.do(make.put("a", "1"));
  const parent = memoryDirectory();
  const whole = snapshotOf(machine).join("");
  expect((await verifyByRestoring(await checked(Buffer.from(whole)), parent)).get("config")).toBe(
    1,
  );
  const lines = whole.split(/(?<=\n)/).filter((line) => !/^{"kind":"(config|end)"/.test(line));
  const end = {
    kind: "end",
    lines: lines.length,
    sha256: createHash("sha256").update(lines.join("")).digest("hex"),
  };
  const lacking = await checked(Buffer.from(`${lines.join("")}${JSON.stringify(end)}\n`));
  await expect(verifyByRestoring(lacking, parent)).rejects.toThrow("is inconsistent");
  expect(readdirSync(parent)).toEqual([]);
});

test("a snapshot of a newer cluster version is rejected", async () => {
  const machine = newStore();
  machine.tables.put("meta", "state", { ...readMeta(machine.tables), clusterVersion: 99 });
  await expect(checked(Buffer.from(snapshotOf(machine).join("")))).rejects.toThrow(
    "upgrade Keyhold",
  );
});

test("the first revision is the highest of its floors, and stays a safe integer", () => {
  expect(firstRevision({ known: 42, wallTimeMs: 1_800_000_000_000 })).toBe(revision);
  expect(firstRevision({ known: revision, wallTimeMs: 0 })).toBe(1_800_001_000_000_000);
  expect(firstRevision({ known: 42, above: revision, wallTimeMs: 0 })).toBe(revision + 1);
  expect(() => firstRevision({ known: 42, wallTimeMs: 8.5e12 })).toThrow(
    "Check this machine's clock",
  );
});

test("with a stopped clock, each restore starts above earlier restores and later backups", async () => {
  const directory = memoryDirectory();
  const reserve = () =>
    reserveFirstRevision(
      directoryLocation(directory),
      { known: 42, wallTimeMs: 0 },
      expect.unreachable,
    );
  expect([await reserve(), await reserve()]).toEqual([1_000_000_042, 2_000_000_042]);
  writeFileSync(join(directory, "keyhold-20260101T000000000Z-other-r7000000000.snapshot"), "");
  expect(await reserve()).toBe(8_000_000_000);
});

test("a location that cannot be written allows a restore, with a warning", async () => {
  const warnings = [];
  const location = {
    ...directoryLocation(memoryDirectory()),
    write: () => Promise.reject(new Error("read-only")),
  };
  expect(
    await reserveFirstRevision(location, { known: 1, wallTimeMs: 0 }, (text) =>
      warnings.push(text),
    ),
  ).toBe(1_000_000_001);
  expect(warnings).toEqual([expect.stringContaining("cannot record this restore")]);
});

const check = (origin) => checkFounding(origin, { chosenBy: "location", s3: noS3 });

function addVerified(directory, ...names) {
  for (const name of names)
    for (const file of [name, `${name}.verified`]) writeFileSync(join(directory, file), "");
}

test("a directory stands for the newest verified backup of its owner", async () => {
  const directory = memoryDirectory();
  await expect(findSnapshot(directory, noS3)).rejects.toThrow("no verified backup");
  const lost = "keyhold-20260101T000000000Z-lost-r900.snapshot";
  addVerified(
    directory,
    lost,
    "keyhold-20251231T000000000Z-earlier-r7.snapshot",
    "keyhold-20260101T000500000Z-lost-r800.snapshot",
  );
  writeFileSync(join(directory, "keyhold-20260101T010000000Z-lost-r950.snapshot"), "");
  mkdirSync(join(directory, "keyhold-20260101T010000000Z-lost-r950.snapshot.verified"));
  await expect(findSnapshot(directory, noS3)).rejects.toThrow("several stores");
  for (const name of ["keyhold-store-earlier", "keyhold-store-lost-from-earlier-r700"])
    writeFileSync(join(directory, name), "");
  await expect(findSnapshot(directory, noS3)).rejects.toThrow("several stores");
  for (const mark of ["alone", "owns-1"])
    writeFileSync(join(directory, `keyhold-store-lost-${mark}`), "");
  expect((await findSnapshot(directory, noS3)).name).toBe(lost);
});

test("a directory is refused if one store has the highest revision and another the latest backup", async () => {
  const directory = memoryDirectory();
  const rehearsal = `keyhold-20260101T000000000Z-rehearsal-r${revision}.snapshot`;
  const production = "keyhold-20260601T000000000Z-production-r900.snapshot";
  addVerified(directory, rehearsal, production);
  await expect(findSnapshot(directory, noS3)).rejects.toThrow(
    /several stores.*: rehearsal .*, production .*Name the file of a backup/,
  );
  expect((await findSnapshot(join(directory, production), noS3)).name).toBe(production);
});

test("reading a stopped node with a newer key does not rotate its keys", async () => {
  const [old, next] = [randomBytes(32), randomBytes(32)];
  const snapshot = await checked(Buffer.from(snapshotOf(newStore()).join("")), keyringOf([old]));
  const plan = {
    directory: memoryDirectory(),
    clusterName: "c",
    members,
    revision,
    wallTimeMs: 9,
    delaysLocks: true,
  };
  const [directory] = (await restoreCluster(snapshot, plan)).directories;
  for (const keys of [[next, old], [old]])
    expect(
      await withStoppedNode(
        directory,
        keyringOf(keys),
        async ({ tables }) => readMeta(tables).revision,
      ),
    ).toBe(revision);
});

test("a diverged survivor is rejected with the end of its log, and with what a recovery without it may lose", async () => {
  const { directory, lastIndex } = await stoppedSurvivor("m1");
  const { term, index } = await recoverCluster(directory, { isDryRun: true });
  expect([term, index]).toEqual([6, lastIndex]);
  await markDiverged(currentState(directory));
  await expect(recoverCluster(directory, { isDryRun: true })).rejects.toThrow(
    new RegExp(`ends at term ${term}, index ${index}\\..*may lose acknowledged writes`),
  );
});

test.each([
  ["branch", "200 keys"],
  ["free", "200 keys"],
  ["leaf", "): use another node or a backup"],
])("a recovery after damage to a key in a %s page ends with %j", async (kind, outcome) => {
  const machine = newStore();
  for (let i = 0; i < 200; i++) machine.do(make.put(`k/${i}`, "x".repeat(200)));
  const snapshot = await checked(Buffer.from(snapshotOf(machine).join("")));
  const plan = { directory: memoryDirectory(), clusterName: "c", members, revision, wallTimeMs: 9 };
  const [directory] = (await restoreCluster(snapshot, plan)).directories;
  const { nodes } = pagesIn(readFileSync(dataFileIn(directory))).find(
    (page) => page.kind === kind && ["config", "free"].includes(page.tree),
  );
  inflict(directory, { at: nodes[kind === "free" ? 0 : 1].keyAt + 1, bytes: Buffer.from("!") });
  const count = async ({ tables }) => `${[...tables.range("config", {})].length} keys`;
  const result = await recoverCluster(directory, { clusterName: "c", check }).then(
    () => withStoppedNode(directory, undefined, count),
    ({ message }) => message,
  );
  expect(result).toContain(outcome);
});

test("S3 credentials that cannot go into a header are refused without being repeated", () => {
  const settings = {
    ...noS3,
    accessKeyId: "id",
    secretAccessKey: "secret",
    sessionToken: "first\nsecond",
  };
  expect(() => s3Location("s3://bucket", settings)).toThrow(
    /^AWS_SESSION_TOKEN must be one line of printable ASCII characters$/,
  );
});

test("a cluster that was migrated from storage format 2 is recovered under the name that the operator gives", async () => {
  const { directory } = await stoppedSurvivor("m1", revision);
  // The migration records no founders, so no name matches the cluster id.
  const identity = readIdentity(directory);
  writeIdentity(directory, { ...identity, standing: { ...identity.standing, first: {} } });
  const recover = (isNameGiven) =>
    recoverCluster(directory, { clusterName: "c", isNameGiven, delaysLocks: true, check });
  await expect(recover(false)).rejects.toThrow("--cluster-name");
  const { recovered } = await recover(true);
  expect(recovered.revision).toBeGreaterThan(revision);
  expect(recovered.lastRevision, "the put in its log counts").toBe(revision + 1);
});

test("a restore overwrites no data directory, and a recovery needs one", async () => {
  const snapshot = await checked(Buffer.from(snapshotOf(newStore()).join("")));
  const plan = { directory: memoryDirectory(), clusterName: "c", members, revision, wallTimeMs: 9 };
  for (const path of [plan.directory, join(plan.directory, "absent")])
    await expect(recoverCluster(path, { isDryRun: true })).rejects.toThrow(
      "is not a member's data directory",
    );
  expect(readdirSync(plan.directory)).toEqual([]);

  const [directory] = (await restoreCluster(snapshot, plan)).directories;
  const identity = readIdentity(directory);
  await expect(restoreCluster(snapshot, plan)).rejects.toThrow(`${directory} exists`);
  expect(readIdentity(directory)).toEqual(identity);
});
