import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { temporaryDirectory } from "../../kit/temporary-directory.ts";
import { readHistory } from "../history.ts";
import { checkHistory } from "./report.ts";

const nodes = ["n1", "n2", "n3", "n4", "n5"];
const topology = (at, changes = {}) => ({
  at,
  kind: "topology",
  voters: nodes,
  running: nodes,
  cut: [],
  ...changes,
});
const written = (revision) => ({ kind: "written", revision });
const put = (at, key, value, output, rest = {}) => [
  { at, kind: "put", client: 1, key, value, expectation: { kind: "none" }, ...rest },
  { at: at + 5, kind: "putResult", value, output },
];
const matches = (value, revision) => ({ expectation: { kind: "matches", value, revision } });
const watched = (watcher) =>
  [
    { kind: "put", key: "cas/0", value: "a", version: 1 },
    { kind: "put", key: "cas/0", value: "b", version: 2 },
    { kind: "granted", lock: "l", fence: 3 },
    { kind: "put", key: "fenced/l", value: "d", version: 1 },
    { kind: "released", lock: "l", fence: 3 },
    { kind: "granted", lock: "l", fence: 6 },
  ].map((change, index) => ({
    at: 90,
    kind: "watched",
    watcher,
    revision: index + 1,
    changes: [change],
  }));

/** A short run that passes every check. Each test spoils it in one way. */
function goodRun() {
  return [
    { at: 0, kind: "start", seed: 1, workloads: ["cas", "fenced"], faults: ["kill"] },
    topology(0),
    { at: 1, kind: "fault", name: "kill", phase: "begun" },
    { at: 2, kind: "exit", node: "n2", status: "SIGKILL", isOrdered: true },
    { at: 3, kind: "fault", name: "kill", phase: "recovered" },
    ...put(10, "cas/0", "a", written(1)),
    ...put(20, "cas/0", "b", written(2), matches("a", 1)),
    ...put(30, "cas/0", "c", { kind: "mismatch", actual: 2 }, matches("a", 1)),
    {
      at: 45,
      kind: "get",
      client: 2,
      key: "cas/0",
      calledAt: 40,
      output: { kind: "read", value: "b", revision: 2 },
    },
    ...put(50, "fenced/l", "d", written(4), { guard: { lock: "l", fence: 3 } }),
    { at: 60, kind: "hold", lock: "l", fence: 3, from: 48, until: 60 },
    { at: 80, kind: "hold", lock: "l", fence: 6, from: 70, until: 80 },
    { at: 81, kind: "resource", lock: "l", fence: 3, isAccepted: false, isHeld: false },
    ...watched("steady"),
    ...watched("resuming"),
    {
      at: 91,
      kind: "backup",
      name: "first",
      createdAt: 30,
      revision: 2,
      entries: [["cas/0", "b"]],
    },
    { at: 92, kind: "stateHashes", process: "n1", compared: 2, isDifferent: false },
    {
      at: 93,
      kind: "finalState",
      node: "n1",
      revision: 6,
      entries: Object.entries({ "cas/0": "b", "fenced/l": "d" }),
    },
    { at: 94, kind: "live", observer: "a", isPinned: false, isLive: true, revision: 6 },
    { at: 95, kind: "tenure", ttlMs: 6000, from: 0, isLost: false },
    { at: 100, kind: "end" },
  ];
}

const isLike = (entry, pattern) =>
  Object.entries(pattern).every(([field, value]) => entry[field] === value);
const changed = (pattern, changes) =>
  goodRun().map((entry) => (isLike(entry, pattern) ? { ...entry, ...changes } : entry));
const without = (pattern, history = goodRun()) =>
  history.filter((entry) => !isLike(entry, pattern));
const extended = (...entries) => [...goodRun(), ...entries];
const outcome = (check, history) => checkHistory(history).find(({ name }) => name === check);
const allFindings = (history) => checkHistory(history).flatMap(({ findings }) => findings);

test("a correct history passes every check", () => {
  expect(allFindings(goodRun())).toEqual([]);
});

test("a write with an unknown outcome may be committed or not", () => {
  expect(
    allFindings(changed({ kind: "putResult", value: "b" }, { output: { kind: "unknown" } })),
  ).toEqual([]);
  expect(
    allFindings(changed({ kind: "putResult", value: "c" }, { output: { kind: "unknown" } })),
  ).toEqual([]);
});

test("an interrupted run is checked as far as its watchers got", () => {
  const history = without({ kind: "end" }).filter(
    ({ kind, revision }) => kind !== "watched" || revision < 2,
  );
  expect(allFindings(history)).toEqual([
    "the run did not finish; the other checks cover what it recorded",
  ]);
});

const watchedAt = (revision, change) =>
  changed({ kind: "watched", revision }, { changes: [change] });
const resultOf = (value, output) => changed({ kind: "putResult", value }, { output });

test.each([
  ["writes", "acknowledged, but not in the log", extended(...put(95, "cas/1", "e", written(7)))],
  ["writes", "n1 has 1 wrong keys", changed({ kind: "finalState" }, { entries: [["cas/0", "b"]] })],
  ["writes", "but its client got", resultOf("d", { kind: "rejected", code: "no_leader" })],
  [
    "writes",
    "written twice",
    watchedAt(5, { kind: "put", key: "fenced/l", value: "d", version: 2 }),
  ],
  [
    "cas",
    "not linearizable",
    changed({ kind: "get" }, { output: { kind: "read", value: "a", revision: 1 } }),
  ],
  [
    "cas",
    "not linearizable",
    changed({ kind: "put", value: "b" }, { expectation: { kind: "absent" } }),
  ],
  ["cas", "not linearizable", changed({ kind: "put", value: "c" }, matches("b", 2))],
  ["locks", "two holders", changed({ kind: "hold", fence: 6 }, { from: 59 })],
  [
    "locks",
    "held with fence 3 after 6",
    changed({ kind: "hold", fence: 6 }, { from: 1, until: 2 }),
  ],
  ["locks", "the resource rejected the holder", changed({ kind: "resource" }, { isHeld: true })],
  ["locks", "granted while 3 held it", without({ kind: "watched", revision: 5 })],
  ["locks", "released without a grant", without({ kind: "watched", revision: 3 })],
  ["locks", "granted with fence 3 after 3", watchedAt(6, { kind: "granted", lock: "l", fence: 3 })],
  [
    "locks",
    "stale fence 1",
    changed({ kind: "put", value: "d" }, { guard: { lock: "l", fence: 1 } }),
  ],
  ["locks", "no watch saw the grant of 6", without({ kind: "watched", revision: 6 })],
  ["locks", "no lock was held", without({ kind: "hold" })],
  ["watches", "received version 2 of cas/0 after 0", without({ kind: "watched", revision: 1 })],
  ["watches", "differ at revision 6", without({ watcher: "resuming", revision: 5 })],
  ["watches", "received revision 6 after 6", extended(watched("steady")[5])],
  ["watches", "received revision 3 after 6", extended(watched("steady")[2])],
  ["watches", "only 1 of 2 watchers", without({ watcher: "resuming" })],
  ["backups", "but 4 was acknowledged before it", changed({ kind: "backup" }, { createdAt: 56 })],
  ["backups", "cas/0 is a, not b", changed({ kind: "backup" }, { entries: [["cas/0", "a"]] })],
  ["backups", "no backup was made", without({ kind: "backup" })],
  ["nodes", "n2 exited with 70", changed({ kind: "exit" }, { status: "70", isOrdered: false })],
  ["nodes", "the state of n1 differed", changed({ kind: "stateHashes" }, { isDifferent: true })],
  ["nodes", "no state hashes were compared", without({ kind: "stateHashes" })],
  ["faults", '"kill" was never completed', without({ phase: "recovered" })],
  ["run", "the fenced workload made no progress", resultOf("d", { kind: "unknown" })],
  ["run", "the cas workload made no progress", changed({ kind: "end" }, { at: 200_000 })],
  ["run", "n3 is not ready", extended({ at: 100, kind: "failure", detail: "n3 is not ready" })],
])("the %s check reports: %s", (check, finding, history) => {
  expect(outcome(check, history).findings).toContainEqual(expect.stringContaining(finding));
});

describe("ten seconds without a write", () => {
  const outage = (...entries) =>
    outcome("leader", extended(...entries, ...put(10_045, "cas/1", "e", written(7)))).findings;
  const three = { running: ["n1", "n2", "n3"] };

  test("fail while a majority is connected, and the finding gives the harness's stalls", () => {
    expect(
      outage(topology(100, { ...three, cut: [["n1", "n4"]] }), {
        at: 5000,
        kind: "stall",
        of: "disk",
        ms: 1500,
      }),
    ).toEqual([
      "no write for 10.00 s from 0.05 s (kill); the harness stalled 0.00 s in its event loop, 1.50 s on the disk",
    ]);
  });

  test("pass while no majority runs, or one of its links is cut", () => {
    expect(outage(topology(100, { running: ["n1", "n2"] }))).toEqual([]);
    expect(outage(topology(100, { ...three, cut: [["n3", "n1"]] }))).toEqual([]);
  });

  test("count from the moment that a majority returns", () => {
    expect(outage(topology(100, { running: [] }), topology(7051, three))).toEqual([]);
    expect(outage(topology(100, { running: [] }), topology(7049, three))).toHaveLength(1);
  });

  test("fail with two of three voters", () => {
    expect(outage(topology(100, { voters: three.running, running: ["n1", "n2"] }))).toHaveLength(1);
  });

  test("fail although an earlier write is acknowledged in the meantime", () => {
    const [call, result] = put(49, "cas/2", "f", written(8));
    expect(outage(call, { ...result, at: 2500 })).toEqual([expect.stringContaining("10.00 s")]);
  });

  test("fail if the run ends in them", () => {
    expect(outcome("leader", changed({ kind: "end" }, { at: 10_050 })).findings).toHaveLength(1);
  });
});

describe("memory", () => {
  /** An hour in which each part of the memory is above its base by what `extraAt` returns. */
  const hour = (extraAt) =>
    Array.from({ length: 60 }, (_, minute) => {
      const {
        heap = 0,
        buffers = 0,
        native = 0,
        free = 0,
        mapped = 0,
        files = 0,
      } = extraAt(minute);
      return {
        at: minute * 60_000,
        kind: "memory",
        heapMib: 40 + heap,
        buffersMib: 10 + buffers,
        mallocUsedMib: 30 + buffers + native,
        mallocFreeMib: 5 + free,
        residentMib: 120 + heap + buffers + native + free + mapped,
        files: 60 + files,
      };
    });
  const judged = (samples) => outcome("memory", extended(...samples));

  test.each([
    ["a cache that fills and is dropped", (minute) => ({ heap: (minute % 25) * 1.5 })],
    ["one sample during large writes", (minute) => ({ buffers: minute === 55 ? 130 : 0 })],
    ["free memory that levels off", (minute) => ({ free: Math.min(6 * minute, 200) })],
    ["one late step of free memory", (minute) => ({ free: minute > 45 ? 100 : 0 })],
  ])("%s passes", (_, extraAt) => {
    expect(judged(hour(extraAt)).findings).toEqual([]);
  });

  test.each([
    ["heap", 0.7, "grew by 21 MiB live; the limit is 20"],
    ["buffers", 0.7, "grew by 21 MiB live; the limit is 20"],
    ["native", 0.7, "grew by 21 MiB native; the limit is 20"],
    ["free", 3, "resident memory does not level off: 141, 186, 231, 276 MiB"],
    ["files", 2, "grew by 60 open files; the limit is 32"],
  ])("steady growth of %s fails", (part, perMinute, finding) => {
    expect(judged(hour((minute) => ({ [part]: minute * perMinute }))).findings).toEqual([finding]);
  });

  test.each([
    [
      "a leak that an early burst exceeds",
      (minute) => ({ heap: minute, buffers: minute === 5 ? 130 : 0 }),
      "grew by 30 MiB live; the limit is 20",
    ],
    [
      "a leak that only uses up free memory",
      (minute) => ({ native: minute, free: 100 - minute }),
      "grew by 30 MiB native; the limit is 20",
    ],
    [
      "a late step that is not free memory",
      (minute) => ({ mapped: minute > 45 ? 100 : 0 }),
      "grew by 100 MiB resident and not free; the limit is 64",
    ],
    ["a high plateau", () => ({ free: 400 }), "resident memory stays at 520 MiB; the limit is 512"],
  ])("%s fails", (_, extraAt, finding) => {
    expect(judged(hour(extraAt)).findings).toEqual([finding]);
  });

  test("a long run with missing or incomplete samples fails", () => {
    const flat = hour(() => ({}));
    expect(outcome("memory", changed({ kind: "end" }, { at: 3_600_000 })).findings).toEqual([
      "there is no sample for 60 minutes",
    ]);
    expect(judged(flat.toSpliced(40, 9)).findings).toEqual(["there is no sample for 10 minutes"]);
    expect(judged(flat.map((it) => ({ ...it, mallocUsedMib: undefined }))).findings).toEqual([
      "the samples do not say how many MiB native there are",
    ]);
  });
});

test("only the last line of a history may be incomplete", async () => {
  const directory = temporaryDirectory();
  writeFileSync(join(directory, "history.jsonl"), '{"at":1,"kind":"end"}\n{"at":2,"ki');
  expect(await readHistory(directory)).toEqual([{ at: 1, kind: "end" }]);
  writeFileSync(join(directory, "history.jsonl"), '{"at":2,"ki\n{"at":1,"kind":"end"}\n');
  await expect(readHistory(directory)).rejects.toThrow("line 1 of the history is damaged");
});

describe("what a client experiences", () => {
  /** A write every 500 ms for 30 s, except during `outage`. */
  const probed = (outage, ...entries) => [
    topology(0),
    ...Array.from({ length: 60 }, (_, index) => index + 1)
      .filter((count) => count * 500 < outage[0] || count * 500 >= outage[1])
      .flatMap((count) => put(count * 500, "probe/1", `v${count}`, written(count))),
    ...entries,
  ];
  const live = (at, changes) => ({
    at,
    kind: "live",
    observer: "a",
    isPinned: false,
    isLive: true,
    revision: 1,
    ...changes,
  });
  const lost = { at: 20_000, kind: "tenure", ttlMs: 6000, from: 0, isLost: true };
  const count = (check, outage, ...entries) =>
    outcome(check, probed(outage, ...entries)).findings.length;

  test("a live config may lack a write for 5 s, and longer only if it does not say live", () => {
    expect(
      [live(6000), live(6100), live(6100, { isLive: false })].map((sample) =>
        count("live", [0, 0], sample),
      ),
    ).toEqual([0, 1, 0]);
  });

  test("a live config with a choice of nodes finds a current one while the cluster commits", () => {
    const away = (isPinned) => [live(1000), live(20_000, { isLive: false, isPinned })];
    expect([count("live", [0, 0], ...away(false)), count("live", [0, 0], ...away(true))]).toEqual([
      1, 0,
    ]);
    expect(count("live", [2000, 10_000], ...away(false))).toBe(0);
  });

  test("a hold may be lost only if commits and faulty nodes used up half of its TTL", () => {
    expect([
      count("holders", [16_000, 18_000], lost),
      count("holders", [15_000, 19_000], lost),
    ]).toEqual([1, 0]);
    expect(
      count("holders", [16_000, 18_000], topology(15_000, { running: nodes.slice(1) }), lost),
    ).toBe(0);
  });
});
