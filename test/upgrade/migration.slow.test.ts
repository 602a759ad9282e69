import fs, {
  chmodSync,
  existsSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { decodeTableWrites } from "../../src/core/codec/table-writes-codec.ts";
import { applyEntries } from "../../src/core/machine/apply.ts";
import { readChanges } from "../../src/core/machine/config/change-log.ts";
import { readMeta, writeInitialState } from "../../src/core/machine/state/meta.ts";
import { type TableReader, tableNames } from "../../src/core/machine/state/tables.ts";
import { rowBytes } from "../../src/core/machine/state/usage.ts";
import { toRevision } from "../../src/core/machine/types.ts";
import { type Entry, toLogIndex, toNodeId } from "../../src/core/raft/types.ts";
import { storeIdOf } from "../../src/node/bootstrap/formation.ts";
import { convertEntry } from "../../src/node/migration/convert-state.ts";
import { Converter } from "../../src/node/migration/converter.ts";
import { Format2State, readBirth } from "../../src/node/migration/format-2/files.ts";
import { applyFormat2, writeInitialRows } from "../../src/node/migration/format-2/machine.ts";
import { Overlay } from "../../src/node/migration/format-2/overlay.ts";
import { tables } from "../../src/node/migration/format-2/types.ts";
import { type MigrationOptions, migrateDataDirectory } from "../../src/node/migration/migrate.ts";
import { keyringOf } from "../../src/node/security/encryption.ts";
import { openDataKeys } from "../../src/node/storage/data-keys.ts";
import { readIdentity } from "../../src/node/storage/identity-file.ts";
import { LmdbStorage } from "../../src/node/storage/lmdb-storage.ts";
import { takeOwnership } from "../../src/node/storage/ownership.ts";
import { MemoryTables, writeAll } from "../contracts/memory-tables.ts";
import { seed } from "../kit/replay.ts";
import { sized } from "../kit/size.ts";
import { memoryDirectory } from "../kit/temporary-directory.ts";
import { stateHash } from "../src/core/machine/state-hash.ts";
import { optionsFor } from "../src/node/storage/storage-options.ts";
import { itemsIn, masterKey, unpackFixture, writeItems } from "./fixture.ts";

const masterKeys = keyringOf([Buffer.from(masterKey, "hex")]);
const encrypting = { unlock: async (directory: string) => openDataKeys(directory, masterKeys) };

/** The small size tries every fifth entry and step. The seed decides which. */
const stride = sized(5, 1);
const offset = Math.abs(seed) % stride;

function unpacked(name: string) {
  const root = memoryDirectory();
  return { root, directory: join(root, "n1"), ...unpackFixture(name, root) };
}

function migrate(directory: string, options: Partial<MigrationOptions> = {}) {
  return migrateDataDirectory({
    ...optionsFor(directory),
    nodeId: toNodeId(directory.slice(-2)),
    stateBytesMax: 64 * 1024 * 1024,
    leasePromiseMs: 0,
    storeIdOf,
    unlock: async () => undefined,
    log: { info: () => undefined },
    ...options,
  });
}

function oldState(directory: string) {
  const state = new Format2State(join(directory, "state-00000001"));
  onTestFinished(() => state.close());
  return state;
}

/** Everything that a migrated directory holds, copied into memory. */
async function contentOf(directory: string) {
  const identity = readIdentity(directory);
  if (identity?.standing.kind !== "established")
    throw new Error(`${directory} belongs to no cluster`);
  const cipher = openDataKeys(
    directory,
    existsSync(join(directory, "KEYS")) ? masterKeys : undefined,
  );
  const { nodeId, standing } = identity;
  await using storage = await LmdbStorage.open({
    ...optionsFor(directory),
    nodeId,
    clusterId: standing.clusterId,
    cipher,
  });
  const state = new MemoryTables();
  for (const table of tableNames)
    for (const [key, record] of storage.tables.range(table, {})) state.put(table, key, record);
  const { base, lastIndex } = storage.log;
  const from = toLogIndex(base.lastIncludedIndex + 1);
  const entries =
    from > lastIndex
      ? []
      : storage.log.entries({ from, to: lastIndex, bytesMax: Number.POSITIVE_INFINITY });
  return { identity, state, base, entries, hardState: storage.hardState };
}

function apply(state: MemoryTables, entries: readonly Entry[]) {
  const opened = entries.map(({ payload, ...entry }) => {
    if (!("migrated" in payload)) throw new Error(`entry ${entry.index} was not migrated`);
    return {
      ...entry,
      payload: { kind: "migrated", writes: decodeTableWrites(payload.migrated) } as const,
    };
  });
  return applyEntries(state, opened).flatMap(({ batches }) => batches);
}

function countedBytes(state: TableReader): number {
  const rows = tableNames.flatMap((table) =>
    [...state.range(table, {})].map(([key, record]) => rowBytes(table, key, record)),
  );
  return rows.reduce((sum, bytes) => sum + bytes, 0);
}

/** An empty state of format 2, at the start of the same cluster. */
function initialStateOf(directory: string, source: Format2State) {
  const rows = new Overlay({ get: () => undefined, keys: () => [] });
  const initial = {
    storeId: storeIdOf(source.identity.clusterId),
    membership: readBirth(directory).genesis,
  };
  writeInitialRows(rows, initial.storeId, initial.membership);
  return { rows, initial };
}

describe.each(["af68e87-single", "af68e87-dev"])("the log of %s", (name) => {
  test("replayed by the frozen rules gives exactly the rows that the release stored", () => {
    const { directory } = unpacked(name);
    const source = oldState(directory);
    const { rows } = initialStateOf(directory, source);
    const appliedIndex = source.get("meta", "state")?.appliedIndex ?? 0;
    expect(appliedIndex).toBeGreaterThan(40);
    for (const entry of source.entries())
      if (entry.index <= appliedIndex) applyFormat2(rows, entry);
    for (const table of tables) {
      const replayed = rows
        .keys(table, { from: "", below: "\u{10ffff}" })
        .map((key) => [key, rows.get(table, key)]);
      expect(replayed, table).toEqual([...source.rows(table)]);
    }
  });

  test("leads to one state, whichever entry a node had applied when it was migrated", () => {
    const { directory } = unpacked(name);
    const source = oldState(directory);
    const log = [...source.entries()];
    const last = log.at(-1) ?? expect.unreachable();
    // Two days later every lease and wait has expired, and idempotency keys are being forgotten.
    for (const day of [2, 3, 4, 5]) {
      const clusterTimeMs = (last.clusterTimeMs + day * 86_400_000) as Entry["clusterTimeMs"];
      log.push({
        ...last,
        index: toLogIndex(log.length + 1),
        clusterTimeMs,
        payload: { kind: "clock" },
      });
    }
    const hashes = log.map(() => new Set<string>());
    for (let applied = 0; applied < log.length; applied++) {
      if (applied > 0 && applied % stride !== offset) continue;
      const { rows, initial } = initialStateOf(directory, source);
      const state = new MemoryTables();
      const converter = new Converter(rows, state);
      for (const entry of log.slice(0, applied)) applyFormat2(rows, entry);
      if (applied === 0) writeInitialState(state, initial);
      else for (const change of rows.takeChanges()) converter.convert(change);
      writeAll(state, converter.takeWrites());
      if (applied > 0) hashes[applied - 1]?.add(stateHash(state));
      const after = readMeta(state).revision;
      const batches = log.slice(applied).flatMap((entry) => {
        const result = apply(state, [convertEntry(entry, rows, converter)]);
        if (applied === 0 || entry.index === log.length)
          hashes[entry.index - 1]?.add(stateHash(state));
        return result;
      });
      expect(readMeta(state)).toMatchObject({ usedBytes: countedBytes(state), leaseCount: 0 });
      expect({ ok: true, value: batches }).toEqual(
        readChanges(state, { after, batchesMax: 1e6, bytesMax: 1e9 }),
      );
    }
    expect(hashes.map(({ size }) => size)).toEqual(log.map(() => 1));
  });
});

test("three killed nodes keep their votes and unapplied entries, and agree once they apply them", async () => {
  const { root, roles = expect.unreachable() } = unpacked("af68e87-killed");
  const [leader, follower, lagging] = await Promise.all(
    [roles.leader, roles.follower, roles.lagging].map(async (id) => {
      const source = new Format2State(join(root, id, "state-00000001"));
      const before = {
        hardState: source.hardState,
        last: [...source.entries()].at(-1),
        base: source.base,
      };
      await source.close();
      await migrate(join(root, id));
      const content = await contentOf(join(root, id));
      expect(content.hardState).toEqual(before.hardState);
      const lastIndex = content.entries.at(-1)?.index ?? content.base.lastIncludedIndex;
      expect(lastIndex).toBe(before.last?.index);
      return { ...content, lastIndex, oldBase: before.base };
    }),
  );
  if (leader === undefined || follower === undefined || lagging === undefined) expect.unreachable();
  // The fixture must be the hard case.
  expect(lagging.lastIndex).toBeLessThan(leader.oldBase.lastIncludedIndex);
  expect(follower.entries.length).toBeGreaterThan(0);
  expect(leader.lastIndex).toBeGreaterThan(follower.lastIndex);

  apply(follower.state, follower.entries);
  apply(
    leader.state,
    leader.entries.filter(({ index }) => index <= follower.lastIndex),
  );
  expect(stateHash(follower.state)).toBe(stateHash(leader.state));
  expect(follower.state.get("locks", "last")?.holders).toHaveLength(1);
  expect(leader.state.get("config", "uncommitted")).toBeUndefined();
  const changes = readChanges(leader.state, {
    after: toRevision(0),
    batchesMax: 1e6,
    bytesMax: 1e9,
  });
  expect(changes.ok && changes.value.length).toBe(readMeta(leader.state).revision);
});

test("the migration makes every file private, and removes the old files", async () => {
  const { root, directory } = unpacked("af68e87-single");
  chmodSync(directory, 0o755);
  const { instanceId } = readBirth(directory);
  await migrate(directory);
  expect(readdirSync(directory).sort()).toEqual(["IDENTITY", "state-00000002"]);
  expect(itemsIn(root, "n1").filter(({ mode }) => (mode & 0o077) !== 0)).toEqual([]);
  expect(readIdentity(directory)?.instanceId).toBe(instanceId);
});

test("a migration with an encryption key leaves no value in clear text", async () => {
  const { root, directory } = unpacked("af68e87-single");
  const inClear = () =>
    itemsIn(root, "n1").filter(
      ({ bytes }) => bytes !== null && Buffer.from(bytes).includes("not a schema"),
    );
  expect(inClear()).toHaveLength(1);
  await migrate(directory, encrypting);
  expect(inClear()).toEqual([]);
  const { state } = await contentOf(directory);
  expect(Buffer.from(state.get("config", "_schemas/junk")?.value ?? []).toString()).toBe(
    '"not a schema"',
  );
});

/**
 * From its `crashAt`th call on, no function that changes a directory or syncs a file has an effect,
 * as after kill -9.
 */
async function crashing(crashAt: number, run: () => Promise<void>): Promise<boolean> {
  const names = [
    "renameSync",
    "rmSync",
    "mkdirSync",
    "chmodSync",
    "fsyncSync",
    "writeFileSync",
  ] as const;
  const originals = Object.fromEntries(names.map((name) => [name, fs[name]])) as Record<
    string,
    (...args: unknown[]) => unknown
  >;
  let calls = 0;
  for (const [name, original] of Object.entries(originals)) {
    const failing = (...args: unknown[]) => {
      // The kernel releases the lock of a dead process.
      if (!String(args[0]).includes("LOCK") && ++calls >= crashAt) throw new Error("crashed");
      return original(...args);
    };
    Object.assign(fs, { [name]: failing });
  }
  syncBuiltinESMExports();
  try {
    await run();
    return false;
  } catch (error) {
    if (calls < crashAt) throw error;
    return true;
  } finally {
    Object.assign(fs, originals);
    syncBuiltinESMExports();
  }
}

test("after a crash at any step the old files are intact or the migration is committed, and the next start completes it", async () => {
  const { roles = expect.unreachable(), root } = unpacked("af68e87-killed");
  const summaryOf = async (directory: string) => {
    const { state, ...rest } = await contentOf(directory);
    return {
      ...rest,
      hash: stateHash(state),
      names: readdirSync(directory).filter((name) => !name.startsWith("state-")),
    };
  };
  const oldFile = (directory: string) => readFileSync(join(directory, "state-00000001/data.mdb"));
  const items = itemsIn(root, roles.leader);
  const original = oldFile(join(root, roles.leader));
  await migrate(join(root, roles.leader), encrypting);
  const expected = await summaryOf(join(root, roles.leader));
  const crashes = { beforeCommit: 0, afterCommit: 0 };
  for (let step = 1 + offset; ; step += stride) {
    const root = memoryDirectory();
    const directory = join(root, roles.leader);
    writeItems(root, items);
    if (!(await crashing(step, () => migrate(directory, encrypting)))) break;
    const isCommitted = existsSync(join(directory, "state-00000002"));
    crashes[isCommitted ? "afterCommit" : "beforeCommit"] += 1;
    if (!isCommitted)
      expect(oldFile(directory).equals(original) && existsSync(join(directory, "BIRTH"))).toBe(
        true,
      );
    await migrate(directory, encrypting);
    expect(await summaryOf(directory), `crash at step ${step}`).toEqual(expected);
    rmSync(root, { recursive: true });
  }
  expect(crashes.beforeCommit).toBeGreaterThan(sized(3, 20));
  expect(crashes.afterCommit).toBeGreaterThan(sized(0, 5));
}, 180_000);

describe("a directory that cannot be migrated keeps its data", () => {
  async function expectRejected(
    directory: string,
    options: Partial<MigrationOptions>,
    code: string,
    message: RegExp,
  ) {
    const snapshot = () => [
      readdirSync(directory),
      readFileSync(join(directory, "state-00000001/data.mdb")).toString("base64"),
    ];
    const before = snapshot();
    await expect(migrate(directory, options)).rejects.toMatchObject({
      code,
      message: expect.stringMatching(message),
    });
    expect(snapshot()).toEqual(before);
  }

  test("when it belongs to another node", async () => {
    await expectRejected(
      unpacked("af68e87-single").directory,
      { nodeId: toNodeId("n2") },
      "foreignNode",
      /node n1/,
    );
  });

  test("when the quota would cost it history", async () => {
    await expectRejected(
      unpacked("af68e87-single").directory,
      { stateBytesMax: 1000 },
      "cannotMigrate",
      /KEYHOLD_MAP_BYTES_MAX/,
    );
  });

  test("when a value is damaged", async () => {
    const { directory } = unpacked("af68e87-single");
    const file = join(directory, "state-00000001/data.mdb");
    writeFileSync(
      file,
      readFileSync(file, "latin1").replaceAll("not a schema", "not a schemA"),
      "latin1",
    );
    await expectRejected(directory, {}, "beyondRepair", /_schemas\/junk/);
  });

  test("when another process runs on it", async () => {
    const { directory } = unpacked("af68e87-single");
    const ownership = await takeOwnership(directory);
    onTestFinished(() => ownership.release());
    await expectRejected(directory, {}, "inUse", /in use/);
  });
});
