/**
 * Damages, removes and mixes up IDENTITY and PEERS. The data directory must be rejected with an
 * actionable message, and never be mistaken for a new one.
 */
import {
  chmodSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { type NodeId, toNodeId } from "../../../../src/core/raft/types.ts";
import {
  readChecksummed,
  writeChecksummed,
} from "../../../../src/node/storage/checksummed-file.ts";
import {
  type IdentityRecord,
  readIdentity,
  writeIdentity,
} from "../../../../src/node/storage/identity-file.ts";
import {
  type PeerRecord,
  readPeersFile,
  writePeersFile,
} from "../../../../src/node/storage/peers-file.ts";
import {
  readRecovery,
  removeRecovery,
  writeRecovery,
} from "../../../../src/node/storage/recovery-file.ts";
import { memoryDirectory } from "../../../kit/temporary-directory.ts";
import { atEachPosition, withEachPartWrong } from "./fixtures.ts";

const n1 = toNodeId("n1");
// A name that every plain object seems to have.
const n2 = toNodeId("constructor");
const established: IdentityRecord = {
  nodeId: n1,
  instanceId: "7f2b0c1e-0000-4000-8000-000000000001",
  history: {
    incarnations: [{ incarnationId: "r12", incarnationNumber: 12, hasReachedPeer: true }],
    forgotten: 11,
  },
  leasePromiseMs: 1000,
  standing: {
    kind: "established",
    clusterId: "0123456789abcdef",
    genesis: {
      voters: [n1, n2],
      votersOutgoing: [],
      learners: [],
      learnersNext: [],
      addresses: Object.fromEntries(
        [n1, n2].map((id) => [id, { peerUrl: `http://${id}:1`, apiUrl: `http://${id}:2` }]),
      ),
      removed: [],
    },
    first: { n1: "one", constructor: "two" },
  },
};
const locked: IdentityRecord = {
  ...established,
  standing: { kind: "locked", set: { n1: "one", constructor: "two" } },
};
const fresh: IdentityRecord = {
  ...established,
  history: { incarnations: [], forgotten: 0 },
  leasePromiseMs: 0,
  standing: { kind: "new" },
};
const refused: IdentityRecord = {
  ...established,
  standing: { kind: "refused", why: "it is a copy" },
};
const standings = [
  { record: fresh },
  { record: locked },
  { record: established },
  { record: refused },
];
const incarnations = new Map<NodeId, PeerRecord>([
  [
    n1,
    { instanceId: "one", incarnationNumber: 3, incarnationId: "r", ancestors: [], forgotten: 0 },
  ],
  [
    n2,
    { instanceId: "two", incarnationNumber: 9, incarnationId: "s", ancestors: ["q"], forgotten: 4 },
  ],
]);

const discovered: IdentityRecord = {
  ...fresh,
  standing: {
    kind: "locked",
    set: { n1: "one" },
    members: ["a", "b", "c"].map((id) => ({ id: toNodeId(id), peerUrl: "p", apiUrl: "q" })),
  },
};
const withStarts = (count: number): IdentityRecord => ({
  ...established,
  history: { incarnations: Array(count).fill(established.history.incarnations[0]), forgotten: 0 },
});
const bodyOf = (path: string) => JSON.parse(readFileSync(path, "utf8")).body;

/** `sha256sum` of `[3,{"a":1}]`. */
const checksumOfFormatThree = "9c6cb7fc2b842a98ada02f589f9805f5361ba3b95d9ebc2663cd8cf9ae93bbfe";

/** A member's data directory: its record, and a stand-in for its state. */
function memberFolder(record = established): string {
  const folder = memoryDirectory();
  mkdirSync(join(folder, "state-00000001"));
  writeIdentity(folder, record);
  return folder;
}

/**
 * Replaces a file. Truncating and rewriting it would wait for the disk each time, because ext4 then
 * flushes immediately.
 */
function replaceFile(path: string, bytes: Uint8Array): void {
  rmSync(path, { force: true });
  writeFileSync(path, bytes);
}

function refusal(act: () => unknown): unknown {
  try {
    return act() ?? "taken for a new one";
  } catch (error) {
    return error;
  }
}

/** Each byte of `bytes` with one bit flipped: another bit for each of its neighbours. */
function* flipped(bytes: Buffer): Generator<{ readonly bytes: Buffer; readonly at: string }> {
  for (let index = 0; index < bytes.length; index += 1) {
    const copy = Buffer.from(bytes);
    copy[index] = (copy[index] ?? 0) ^ (1 << (index % 8));
    yield { bytes: copy, at: `byte ${index}, bit ${index % 8}` };
  }
}

describe("the IDENTITY file", () => {
  test.each(standings)("comes back as it was written ($record.standing.kind)", ({ record }) => {
    expect(readIdentity(memberFolder(record))).toEqual(record);
  });

  test.each(standings)("with any byte damaged is refused ($record.standing.kind)", ({ record }) => {
    const folder = memberFolder(record);
    const path = join(folder, "IDENTITY");
    for (const { bytes, at } of flipped(readFileSync(path))) {
      replaceFile(path, bytes);
      expect(
        refusal(() => readIdentity(folder)),
        at,
      ).toMatchObject({
        code: "beyondRepair",
        message: expect.stringContaining(`${path} is damaged`),
      });
    }
  });

  test.each([
    ["authentication", { ...established, hadAuthentication: true }],
    ["a cluster that it has seen", { ...fresh, standing: { kind: "new", hasSeenCluster: true } }],
    ["discovered members", discovered],
    [
      "the backups of its peers",
      {
        ...locked,
        standing: { ...locked.standing, peerBackups: [{ node: "a", url: "u", isSource: true }] },
      },
    ],
    ["a full history", withStarts(32)],
  ])("remembers %s", (_, record) => {
    expect(readIdentity(memberFolder(record))).toEqual(record);
  });

  test.each([withStarts(3), discovered, refused])(
    "with any field of a wrong type is rejected ($standing.kind)",
    (record) => {
      const folder = memberFolder(record);
      const path = join(folder, "IDENTITY");
      for (const body of withEachPartWrong(bodyOf(path))) {
        writeChecksummed(path, body);
        expect(() => readIdentity(folder), JSON.stringify(body)).toThrow("has invalid content");
      }
    },
  );

  test("truncated at any length is rejected, even if empty", () => {
    const folder = memberFolder();
    const path = join(folder, "IDENTITY");
    const whole = readFileSync(path);
    // The last byte is the end of the line.
    for (let length = 0; length < whole.length - 1; length += 1) {
      replaceFile(path, whole.subarray(0, length));
      expect(refusal(() => readIdentity(folder))).toMatchObject({ code: "beyondRepair" });
    }
  });

  test("with a valid checksum and invalid content is rejected", () => {
    const stored = JSON.parse(readFileSync(join(memberFolder(), "IDENTITY"), "utf8")).body;
    for (const body of [
      {},
      [],
      { ...stored, nodeId: "No Id" },
      { ...stored, line: undefined },
      { ...stored, line: { runs: [], forgotten: -1 } },
      { ...stored, line: { runs: [{ runId: "r", start: "12", isMet: true }], forgotten: 0 } },
      { ...stored, line: { runs: [{ runId: "r", start: 12 }], forgotten: 0 } },
      { ...stored, leasePromiseMs: null },
      { ...stored, standing: { ...stored.standing, kind: "opened" } },
      { ...stored, line: { runs: Array(33).fill(stored.line.runs[0]), forgotten: 0 } },
      { ...stored, standing: { kind: "locked" } },
      { ...stored, standing: { ...established.standing, genesis: { voters: "n1" } } },
    ]) {
      const folder = memberFolder();
      writeChecksummed(join(folder, "IDENTITY"), body);
      expect(refusal(() => readIdentity(folder))).toMatchObject({
        code: "beyondRepair",
        message: expect.stringContaining("has invalid content"),
      });
    }
  });

  test("of another format with a valid checksum is rejected as such", () => {
    const folder = memberFolder();
    const path = join(folder, "IDENTITY");
    writeFileSync(path, `{"format":3,"sha256":"${checksumOfFormatThree}","body":{"a":1}}`);
    expect(refusal(() => readIdentity(folder))).toMatchObject({
      code: "unknownFormat",
      message: expect.stringContaining("its format is 3, not 2"),
    });
  });

  const traces = ["state-00000001", "state-00000007.new", "damaged-00000002", "DAMAGED", "PEERS"];
  test.each(traces)("that is missing beside %s is refused", (trace) => {
    const folder = memoryDirectory();
    writeFileSync(join(folder, trace), "");
    expect(refusal(() => readIdentity(folder))).toMatchObject({
      code: "beyondRepair",
      message: expect.stringContaining(`IDENTITY is missing although ${trace} exists`),
    });
  });

  test("of a member is rejected without its state", () => {
    const folder = memberFolder();
    renameSync(join(folder, "state-00000001"), join(folder, "state-00000001.new"));
    expect(refusal(() => readIdentity(folder))).toMatchObject({
      code: "beyondRepair",
      message: expect.stringContaining("has lost its state, and with it the vote of n1"),
    });
    rmSync(join(folder, "state-00000001.new"), { recursive: true });
    expect(refusal(() => readIdentity(folder))).toMatchObject({ code: "beyondRepair" });
  });

  test("of a node that never joined may lack a state, after an interrupted first start", () => {
    for (const record of [fresh, locked]) {
      const folder = memoryDirectory();
      writeIdentity(folder, record);
      expect(readIdentity(folder)).toEqual(record);
    }
  });

  test("that cannot be read is rejected, and nothing is written", () => {
    const folder = memoryDirectory();
    mkdirSync(join(folder, "IDENTITY"));
    expect(refusal(() => readIdentity(folder))).toMatchObject({
      code: "unreadable",
      message: expect.stringContaining("this user has permission to read it"),
    });
    expect(refusal(() => writeIdentity(folder, fresh))).toBeInstanceOf(Error);
  });

  // A process of the superuser may read everything.
  test.skipIf(process.getuid?.() === 0)("that may not be read is refused", () => {
    const folder = memberFolder();
    chmodSync(join(folder, "IDENTITY"), 0o000);
    expect(refusal(() => readIdentity(folder))).toMatchObject({ code: "unreadable" });
  });

  test("an empty directory, and one that only a starting process has touched, are new", () => {
    const folder = memoryDirectory();
    expect(readIdentity(folder)).toBeUndefined();
    for (const name of ["LOCK", "old-DAMAGED", "DAMAGED.new", "old-state-00000001", "state-1"])
      writeFileSync(join(folder, name), "");
    writeFileSync(join(folder, "IDENTITY.new"), '{"format":2');
    expect(readIdentity(folder)).toBeUndefined();
  });
});

describe("replacing it", () => {
  test("is atomic, wherever a crash happens", () => {
    const folder = memberFolder();
    const path = join(folder, "IDENTITY");
    const before = readFileSync(path);
    writeIdentity(folder, { ...established, leasePromiseMs: 1300 });
    const after = readFileSync(path);
    for (let length = 0; length <= after.length; length += 1) {
      // Written up to here and not renamed yet; a next start replaces it again.
      replaceFile(path, before);
      replaceFile(`${path}.new`, after.subarray(0, length));
      expect(readIdentity(folder)).toEqual(established);
      if (length % 100 !== 0) continue;
      writeIdentity(folder, { ...established, leasePromiseMs: 1400 });
      expect(readIdentity(folder)?.leasePromiseMs).toBe(1400);
    }
  });

  test("that fails leaves the old one", () => {
    const folder = memberFolder();
    mkdirSync(join(folder, "IDENTITY.new"));
    expect(
      refusal(() => writeIdentity(folder, { ...established, leasePromiseMs: 1300 })),
    ).toBeInstanceOf(Error);
    expect(readIdentity(folder)).toEqual(established);
  });

  test("leaves it readable by its owner only, whatever a crash had left", () => {
    const folder = memberFolder();
    const path = join(folder, "IDENTITY");
    writeFileSync(`${path}.new`, "longer than what comes ".repeat(1000), { mode: 0o666 });
    chmodSync(`${path}.new`, 0o666);
    writeIdentity(folder, locked);
    expect(statSync(path).mode & 0o777).toBe(0o600);
    expect(readIdentity(folder)).toEqual(locked);
  });
});

describe("the PEERS file", () => {
  test("comes back as it was written, and nothing is remembered at first", () => {
    const folder = memoryDirectory();
    expect(readPeersFile(folder)).toEqual({ incarnations: new Map(), damaged: undefined });
    writePeersFile(folder, incarnations);
    expect(readPeersFile(folder)).toEqual({ incarnations, damaged: undefined });
  });

  test("with any byte damaged is reported as lost", () => {
    const folder = memoryDirectory();
    const path = join(folder, "PEERS");
    writePeersFile(folder, incarnations);
    for (const { bytes, at } of flipped(readFileSync(path))) {
      replaceFile(path, bytes);
      const { incarnations: left, damaged } = readPeersFile(folder);
      expect(left.size, at).toBe(0);
      expect(damaged, at).toBeTypeOf("string");
    }
  });

  test("that is intact and contradicts itself is reported as lost", () => {
    for (const body of [
      { "No Id": {} },
      { n1: null },
      {
        n1: {
          instanceId: "one",
          start: "3",
          runId: "r",
          ancestors: [],
          forgotten: 0,
          vouched: true,
        },
      },
      { n1: { instanceId: "one", start: 3, runId: "r" } },
      ["n1"],
    ]) {
      const folder = memoryDirectory();
      writeChecksummed(join(folder, "PEERS"), body);
      expect(readPeersFile(folder)).toEqual({
        incarnations: new Map(),
        damaged: expect.stringContaining("makes no sense"),
      });
    }
  });

  test("with an invalid record in any position is reported as lost", () => {
    const folder = memoryDirectory();
    const good = {
      instanceId: "i",
      start: 3,
      runId: "r",
      ancestors: ["o", "p", "q"],
      forgotten: 0,
    };
    const bodies = [...withEachPartWrong(good)]
      .flatMap((bad) => atEachPosition(bad, good))
      .map(([a, b, c]) => ({ a, b, c }));
    for (const body of [...bodies, { "No Id": good }]) {
      writeChecksummed(join(folder, "PEERS"), body);
      expect(readPeersFile(folder), JSON.stringify(body)).toEqual({
        incarnations: new Map(),
        damaged: expect.stringContaining("makes no sense"),
      });
    }
  });

  test("of another format is reported as lost", () => {
    const folder = memoryDirectory();
    writeFileSync(
      join(folder, "PEERS"),
      `{"format":3,"sha256":"${checksumOfFormatThree}","body":{"a":1}}`,
    );
    expect(readPeersFile(folder)).toEqual({
      incarnations: new Map(),
      damaged: "its format is 3, not 2",
    });
  });

  test("that cannot be read is rejected", () => {
    const folder = memoryDirectory();
    mkdirSync(join(folder, "PEERS"));
    expect(refusal(() => readPeersFile(folder))).toMatchObject({ code: "unreadable" });
  });
});

test("a checksummed file that is not a record is damaged", () => {
  const path = join(memoryDirectory(), "SEALED");
  for (const text of [
    "",
    "null",
    "[]",
    "7",
    '"text"',
    "{}",
    "{",
    '{"format":2,"sha256":"","body":{}}',
  ]) {
    writeFileSync(path, text);
    expect(readChecksummed(path).kind, text).toBe("damaged");
  }
});

test("the RECOVERY file comes back as it was written, and any other content is damage", async () => {
  const folder = memoryDirectory();
  const wanted = { principal: "ann", id: "t1", digest: "d" };
  await removeRecovery(folder);
  expect(readRecovery(folder)).toBe(undefined);
  writeRecovery(folder, wanted);
  expect(readRecovery(folder)).toEqual(wanted);
  for (const body of withEachPartWrong(wanted)) {
    writeRecovery(folder, body);
    expect(readRecovery(folder), JSON.stringify(body)).toBe("damaged");
  }
  writeFileSync(join(folder, "RECOVERY"), "{");
  expect(readRecovery(folder)).toBe("damaged");
});
