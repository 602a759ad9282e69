/**
 * Pins the bytes on disk: log records and segments, table rows, snapshot chunks, and the files
 * beside LMDB.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { ChunkAppender } from "../../src/core/bytes/chunks.ts";
import { Packer } from "../../src/core/bytes/packing.ts";
import { payloadCodes } from "../../src/core/codec/entry-codec.ts";
import { fromFormat9 } from "../../src/core/codec/format-9.ts";
import { packEndedVersion } from "../../src/core/machine/state/layouts.ts";
import { tableNames } from "../../src/core/machine/state/tables.ts";
import { toFence, toRevision, toTicket } from "../../src/core/machine/types.ts";
import {
  type Entry,
  type Payload,
  toClusterTimeMs,
  toLogIndex,
  toNodeId,
  toTerm,
} from "../../src/core/raft/types.ts";
import {
  type IdentityRecord,
  readIdentity,
  writeIdentity,
} from "../../src/node/storage/identity-file.ts";
import {
  encodeRecord,
  isWhole,
  type LogRecord,
  readContent,
  readHead,
} from "../../src/node/storage/log/record.ts";
import { encodeSegmentHead, Segment } from "../../src/node/storage/log/segment.ts";
import { readPeersFile, writePeersFile } from "../../src/node/storage/peers-file.ts";
import { decodeChecked, formatVersion, RecordEncoder } from "../../src/node/storage/records.ts";
import { decodeRow, encodeRow } from "../../src/node/storage/rows.ts";
import { type SnapshotChunk, snapshotChunk } from "../../src/node/storage/snapshot-format.ts";
import { complete } from "../kit/complete.ts";
import { temporaryDirectory } from "../kit/temporary-directory.ts";
import { bytesOf, expectFrozen } from "./frozen.ts";
import { frozenStorage } from "./storage-bytes.ts";

const raiseFormat = "raise formatVersion (storage/records.ts)";
const raiseSealed = "raise fileFormat (storage/checksummed-file.ts)";

const [n1, n2, n3] = [toNodeId("n1"), toNodeId("n2"), toNodeId("n3")];
const address = { peerUrl: "http://h:1", apiUrl: "http://h:2" };
const membership = {
  voters: [n1, n2],
  votersOutgoing: [n1],
  learners: [n3],
  learnersNext: [n2],
  addresses: { n1: address, n2: address, n3: address },
  removed: [toNodeId("n0")],
};
const hardState = {
  currentTerm: toTerm(300),
  votedFor: n2,
  lostLog: { lastIndex: toLogIndex(9), term: toTerm(4) },
};
const noVote = { currentTerm: toTerm(3), votedFor: null, lostLog: null };
const base = {
  lastIncludedIndex: toLogIndex(70_000),
  lastIncludedTerm: toTerm(3),
  clusterTimeMs: toClusterTimeMs(2 ** 40),
  membership,
};
const at = { term: toTerm(3), clusterTimeMs: toClusterTimeMs(1000), wallTimeMs: 1_767_225_600_000 };

const payloads = complete(Object.keys(payloadCodes), {
  noop: { kind: "noop" },
  clock: { kind: "clock" },
  command: {
    kind: "command",
    id: { incarnationId: "run", sequence: 300 },
    command: new Uint8Array([1, 2, 3]),
  },
  membership: { kind: "membership", membership },
  clusterVersion: { kind: "clusterVersion", version: 2 },
});

describe("a record of the log has its frozen bytes", () => {
  const place = { seed: 7, sector: 3, previous: 9 };
  const entriesOf = (payload: Payload): readonly Entry[] => [
    { index: toLogIndex(70_001), ...at, payload },
  ];
  const contents: readonly { readonly name: string; readonly record: LogRecord }[] = [
    { name: "of a vote", record: { hardState, lastIndex: 70_000, base: undefined, entries: [] } },
    { name: "of a cut", record: { hardState, lastIndex: 70_000, base, entries: [] } },
    ...Object.values(payloads).map((payload) => ({
      name: `of an entry of kind ${payload.kind}`,
      record: {
        hardState: noVote,
        lastIndex: 70_001,
        base: undefined,
        entries: entriesOf(payload),
      },
    })),
  ];
  for (const { name, record } of contents) {
    test(name, () => {
      const frozen = bytesOf(frozenStorage[`log record ${name}`]);
      const { bytes } = encodeRecord(record, { ...place, prevLogTerm: toTerm(3) });
      // What follows is zeros, up to the end of the sector.
      const end = bytes.findLastIndex((byte) => byte !== 0) + 1;
      expectFrozen(bytes.subarray(0, end), frozen.toString("hex"), raiseFormat);
      const sectors = Buffer.alloc(bytes.byteLength);
      frozen.copy(sectors);
      const head = readHead(sectors, place);
      expect(head).toMatchObject({
        hardState: record.hardState,
        lastIndex: record.lastIndex,
        previous: 9,
      });
      expect(head && isWhole(sectors, head, place.seed)).toBe(true);
      expect(head && readContent(sectors, head)).toMatchObject({
        base: record.base,
        entries: record.entries,
      });
    });
  }
});

test("the first sector of a segment has its frozen bytes", () => {
  const frozen = bytesOf(frozenStorage["log segment"]);
  const identity = { formatVersion: 5, clusterId: "c", nodeId: "n1" };
  const bytes = encodeSegmentHead({
    number: 2,
    sectors: 2,
    identity,
    id: new Uint8Array(16).fill(5),
  });
  const end = bytes.findLastIndex((byte) => byte !== 0) + 1;
  expectFrozen(bytes.subarray(0, end), frozen.toString("hex"), raiseFormat);
  const folder = temporaryDirectory();
  writeFileSync(
    join(folder, "00000002.log"),
    Buffer.concat([frozen, Buffer.alloc(1024 - frozen.byteLength)]),
  );
  const segment = new Segment(folder, 2);
  expect([segment.identity, segment.sectors]).toEqual([identity, 2]);
  segment.close();
});

const config = {
  value: new Uint8Array([0, 255]),
  contentType: "text/plain",
  version: 2,
  createRevision: toRevision(1),
  modRevision: toRevision(5),
  leaseId: null,
  author: "me",
  comment: null,
  wallTimeMs: 1_767_225_600_000,
};
const hold = {
  fence: toFence(8),
  leaseId: "l8" as never,
  ticket: toTicket(6),
  owner: null,
  grantedAtWallMs: 5,
};
const historyTables = ["versions", "deletions", "summary", "horizons", "shares"];
const pinnedTables = tableNames.filter((table) => !historyTables.includes(table));
const rows = complete(pinnedTables, {
  jobs: {
    schedule: { cron: "c", timeZone: "z", nextTick: 1_767_225_600_000 },
    runs: [
      {
        tick: 7,
        attempt: 1,
        fence: toFence(8),
        owner: null,
        principal: "ann",
        startedAtMs: 5,
        timeLimitMs: null,
        end: { outcome: "failed", atMs: 6, error: "e" },
        isAdopted: true,
      },
    ],
    missed: 2,
    blocked: { tick: 9, count: 1, sinceMs: 6 },
    retry: { tick: 7, by: null, atMs: 6 },
  },
  reviews: {
    revision: toRevision(7),
    proposer: "ann",
    comment: null,
    size: 2,
    waiting: 0,
    stepCount: 2,
    firstRevision: toRevision(7),
    createdAtMs: 5,
    updatedAtMs: 6,
    isAdopted: true,
    decision: { state: "rejected", by: "bob", reason: "no", clusterTimeMs: toClusterTimeMs(9) },
  },
  meta: {
    appliedIndex: toLogIndex(9),
    appliedTerm: toTerm(3),
    clusterTimeMs: toClusterTimeMs(1000),
    revision: toRevision(5),
    compactRevision: toRevision(1),
    historyBytes: 10,
    usedBytes: 70_000,
    pastBytes: 20,
    quotaBytes: 2 ** 31,
    requestFirst: 1,
    requestNext: 4,
    requestOldestMs: toClusterTimeMs(7),
    requestForgottenIndex: toLogIndex(2),
    leaseCount: 1,
    dueFrom: "0000",
    storeId: "s",
    clusterVersion: 1,
    identityIndex: toLogIndex(4),
  },
  config,
  history: config,
  changes: [
    {
      revision: toRevision(4),
      wallTimeMs: 5,
      changes: [
        { kind: "configPut", key: "k", superseded: null },
        {
          kind: "configDeleted",
          key: "k",
          reason: "leaseEnded",
          superseded: { valueBytes: 2, rowBytes: 230 },
        },
        { kind: "memberRemoved", id: n3 },
      ],
    },
  ],
  leases: {
    ttlMs: 5000,
    deadlineMs: toClusterTimeMs(6000),
    owner: null,
    principal: "ann",
    grantRevision: toRevision(8),
    ownedByLock: "n",
    ending: "revoked",
    holdingCount: 1,
  },
  holdings: { kind: "waiter", ticket: toTicket(6) },
  locks: { holders: [hold], queueLength: 1 },
  waiters: {
    ticket: toTicket(6),
    leaseId: "l6" as never,
    ownsLease: true,
    deadlineMs: toClusterTimeMs(99),
    owner: null,
    requestId: "r",
  },
  deadlines: true,
  requests: [
    {
      id: "r",
      fingerprint: "f",
      outcome: { ok: false, error: { kind: "keyNotFound" } },
      clusterTimeMs: toClusterTimeMs(4),
      index: toLogIndex(8),
      order: 3,
    },
  ],
  requestOrder: "r",
  members: membership,
  nodes: { instanceId: "folder", version: 1, stateBytesMax: 2 ** 31 },
  roles: { grants: [{ kind: "config", verbs: ["read"], prefix: "a/" }] },
  principals: { roles: ["admin"] },
  audit: {
    action: "tokenCreated",
    target: "t2",
    about: ["ann"],
    principal: "eve",
    tokenId: "t1",
    address: "10.0.0.7",
    requestId: "q-1",
    wallTimeMs: 1_767_225_600_000,
  },
  tokens: {
    principal: "ann",
    digest: "x",
    expiresAtMs: null,
    label: "ci",
    createdAtMs: 1_767_225_600_000,
  },
});

describe("a row of the machine has its frozen bytes", () => {
  for (const [table, row] of Object.entries(rows)) {
    test(table, () => {
      const frozen = frozenStorage[`row ${table}`];
      expectFrozen(new RecordEncoder().encode(row, table, "key"), frozen, raiseFormat);
      const read = decodeChecked(bytesOf(frozen), table, "key");
      const hasValue = table === "config" || table === "history";
      expect(hasValue ? { ...config, value: expect.anything() } : row).toEqual(
        hasValue ? { ...(read as object) } : read,
      );
    });
  }
});

describe("a packed row of format 10 has its frozen bytes", () => {
  const rollout = {
    value: Uint8Array.of(50),
    steps: [{ percent: 10, forMs: null }],
    labels: [],
    healthKey: null,
    step: 0,
  };
  const packed = {
    config,
    history: { ...config, rollout, ending: { reason: "deleted", wallTimeMs: 5.5, author: "Zoë" } },
    versions: new ChunkAppender()
      .append(undefined, packEndedVersion(toRevision(300), 260, "k", config))
      .slice(),
    changes: fromFormat9("changes", rows.changes),
    requests: fromFormat9("requests", rows.requests),
  };
  test.each(Object.entries(packed))("%s", (table, row) => {
    const frozen = frozenStorage[`packed ${table}`];
    expectFrozen(encodeRow(table, row), frozen, "add a storage format (storage/rows.ts)");
    expect(decodeRow(table, Uint8Array.from(bytesOf(frozen)))).toEqual(row);
  });

  test("format 11 appends the tagged fields of a version's metadata", () => {
    const version = { ...config, metadata: { review: { proposer: "a" } as never } };
    const review = [9, 6, 8, ...Buffer.from("proposer"), 6, 1, 97, 0];
    const bytes = [...bytesOf(frozenStorage["packed config"]), 1, 1, ...review];
    expect([...encodeRow("config", version)]).toEqual(bytes);
    expect(decodeRow("config", Uint8Array.from(bytes))).toEqual(version);
  });

  test("every word of the dictionary has its frozen bytes", () => {
    const packer = new Packer();
    const words = frozenStorage["packed words"].split(" ");
    for (const word of words) packer.value(word);
    expect([...packer.take()]).toEqual(words.map((_, position) => 16 + position));
  });

  test.each(["changes", "requests"])("a row of %s is read from the bytes of format 9", (table) => {
    const body = Uint8Array.from(bytesOf(frozenStorage[`row ${table}`]).subarray(4));
    expect(decodeRow(table, body)).toEqual(packed[table]);
  });
});

describe("a chunk of a snapshot has its frozen bytes", () => {
  const chunks: readonly SnapshotChunk[] = [
    { kind: "head", formatVersion, clusterId: "c", meta: base },
    {
      kind: "rows",
      table: "deadlines",
      rows: [["key", new RecordEncoder().encode(true, "deadlines", "key")]],
    },
    { kind: "end", rows: 1 },
  ];
  for (const [sequence, chunk] of chunks.entries()) {
    test(chunk.kind, () => {
      const frozen = frozenStorage[`chunk ${chunk.kind}`];
      expectFrozen(new RecordEncoder().encode(chunk, "snapshot", sequence), frozen, raiseFormat);
      expect(snapshotChunk(decodeChecked(bytesOf(frozen), "snapshot", sequence)).kind).toBe(
        chunk.kind,
      );
    });
  }
});

describe("a file beside LMDB has its frozen bytes", () => {
  const history = {
    incarnations: [{ incarnationId: "one", incarnationNumber: 7, hasReachedPeer: true }],
    forgotten: 6,
  };
  const identity = { nodeId: n1, instanceId: "folder", history, leasePromiseMs: 500 };
  const first = { n1: "folder", n2: "other" };
  const genesis = { ...membership, votersOutgoing: [], learners: [], learnersNext: [] };
  const records: readonly IdentityRecord[] = [
    { ...identity, standing: { kind: "new" } },
    { ...identity, standing: { kind: "locked", set: first } },
    { ...identity, standing: { kind: "established", clusterId: "c", genesis, first } },
    { ...identity, standing: { kind: "refused", why: "it is a copy" } },
  ];
  for (const record of records) {
    const { kind } = record.standing;
    test(`IDENTITY ${kind}`, () => {
      const directory = temporaryDirectory();
      writeIdentity(directory, record);
      const frozen = frozenStorage[`IDENTITY ${kind}`];
      expectFrozen(readFileSync(join(directory, "IDENTITY"), "utf8"), frozen, raiseSealed);
      // An established node also has a state, which this directory lacks.
      if (kind === "established") return;
      writeFileSync(join(directory, "IDENTITY"), frozen ?? "");
      expect(readIdentity(directory)).toEqual(record);
    });
  }

  test("PEERS", () => {
    const directory = temporaryDirectory();
    const incarnations = new Map([
      [
        n2,
        {
          instanceId: "other",
          incarnationNumber: 3,
          incarnationId: "run",
          ancestors: ["before"],
          forgotten: 1,
        },
      ],
    ]);
    writePeersFile(directory, incarnations);
    expectFrozen(
      readFileSync(join(directory, "PEERS"), "utf8"),
      frozenStorage["PEERS"],
      raiseSealed,
    );
    writeFileSync(join(directory, "PEERS"), frozenStorage["PEERS"] ?? "");
    expect(readPeersFile(directory)).toEqual({ incarnations, damaged: undefined });
  });
});
