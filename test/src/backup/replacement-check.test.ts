import { readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { directoryLocation } from "../../../src/backup/directory-location.ts";
import { LocationUnavailable } from "../../../src/backup/location.ts";
import { verdictIn } from "../../../src/backup/replaced-store.ts";
import { noVerdict, ReplacementCheck } from "../../../src/backup/replacement-check.ts";
import { takeOver } from "../../../src/backup/takeover.ts";
import { memoryDirectory } from "../../kit/temporary-directory.ts";

const stores = {
  old: { revision: 40 },
  restored: { from: "old", revision: 2_000_000_000 },
  again: { from: "old", revision: 3_000_000_000 },
  third: { from: "restored", revision: 4_000_000_000 },
  unrelated: { from: "other", revision: 9_000_000_000 },
};

/** A node of a store after its first check. */
async function started(directory, storeId, state = {}) {
  const node = {
    term: 2,
    hasQuorum: true,
    isCutOff: false,
    replacedBy: null,
    errors: [],
    ...state,
  };
  const real = directoryLocation(directory);
  const cutOff = () => Promise.reject(new LocationUnavailable("no route"));
  const check = new ReplacementCheck({
    location: {
      ...real,
      async list(prefix) {
        if (node.isCutOff) return cutOff();
        return node.looksEmpty ? [] : real.list(prefix);
      },
      write: (...file) => (node.isReadOnly ? cutOff() : real.write(...file)),
    },
    intervalMs: 1000,
    quorumTimeoutMs: 1000,
    clocksMs: () => (node.clocksMs ?? [0, 0]).map((ms) => ms + 1e6),
    term: () => node.term,
    termBeforeStart: 1,
    store: () => ({ storeId, from: undefined, ...(node.store ?? stores[storeId]) }),
    hasQuorum: async () => node.hasQuorum,
    verdict: node.verdict ?? {
      ...noVerdict,
      url: node.knowsLocation ? directory : "",
      replacedBy: node.replacedBy,
    },
    async onVerdict(verdict) {
      Object.assign(node, {
        verdict,
        replacedBy: verdict.replacedBy,
        knowsLocation: verdict.url === directory,
      });
    },
    logger: { info() {}, warn() {}, error: (_, message) => node.errors.push(message) },
    signal: new AbortController().signal,
  });
  node.check = async () => {
    await check.check();
    await check.checkQuorum();
    node.rivals = check.status.rivalStores ?? [];
    return node;
  };
  return node.check();
}

async function locationOf(...storeIds) {
  const directory = memoryDirectory();
  for (const storeId of storeIds) await started(directory, storeId);
  return directory;
}

const take = (directory, storeId, wallTimeMs = 0) =>
  takeOver(directoryLocation(directory), storeId, { wallTimeMs });

test.each([
  ["old", ["old", "restored"], "restored"],
  ["old", ["old", "restored", "third"], "third"],
  ["restored", ["old", "restored", "again"], "again"],
  ["restored", ["old", "restored"], null],
  ["again", ["old", "restored", "again"], null],
  ["old", ["old", "unrelated"], null],
])("a node of %s that starts beside %j is replaced by %s", async (storeId, earlier, replacedBy) => {
  const node = await started(await locationOf(...earlier), storeId);
  expect(node).toMatchObject({ replacedBy, rivals: [] });
  expect(node.errors).toEqual(replacedBy === null ? [] : [expect.stringContaining(replacedBy)]);
});

test("the nodes of a store record it once, also when they start together", async () => {
  const directory = await locationOf("old");
  await Promise.all([started(directory, "restored"), started(directory, "restored")]);
  await started(directory, "restored", { store: { from: "old", revision: 2_000_000_007 } });
  expect(readdirSync(directory).sort()).toEqual([
    "keyhold-store-old",
    "keyhold-store-restored-from-old-r2000000000",
  ]);
});

test("a node that has not received the restored state takes no earlier store for a later one", async () => {
  const directory = await locationOf("old", "restored", "third");
  const node = await started(directory, "third", { store: { revision: 0 } });
  expect(node).toMatchObject({ replacedBy: null, rivals: [] });
});

test("a learner whose store is still being restored records nothing, and reports no rival", async () => {
  const directory = await locationOf("old", "restored");
  const before = readdirSync(directory);
  const node = await started(directory, "third", { store: { revision: 0, awaitsState: true } });
  expect(node).toMatchObject({ replacedBy: null, rivals: [] });
  expect(readdirSync(directory)).toEqual(before);
});

test("a rehearsal in the same location stops neither a serving store nor its next start, and both report it", async () => {
  const directory = memoryDirectory();
  const production = await started(directory, "old");
  const rehearsal = await started(directory, "restored");
  for (const node of [production, await production.check().then(() => started(directory, "old"))])
    expect(await node.check()).toMatchObject({ replacedBy: null, rivals: ["restored"] });
  expect(await rehearsal.check()).toMatchObject({ replacedBy: null, rivals: ["old"] });

  // A real restore after the rehearsal still counts.
  await started(directory, "again");
  expect((await started(directory, "old")).replacedBy).toBe("again");
});

test("a store that has outlived another one records that again if the file is missing", async () => {
  const directory = memoryDirectory();
  const production = await started(directory, "old");
  await started(directory, "restored");
  production.isReadOnly = true;
  await production.check();
  production.isReadOnly = false;
  expect((await production.check()).replacedBy).toBe(null);
  expect(readdirSync(directory)).toContain("keyhold-store-old-outlives-restored");

  for (const name of readdirSync(directory).filter((each) => each.includes("restored")))
    rmSync(join(directory, name));
  expect(await production.check()).toMatchObject({ replacedBy: null, rivals: [] });
});

test("a store that cannot write its location reports a rehearsal there, and stops after a whole restart", async () => {
  const directory = memoryDirectory();
  const production = await started(directory, "old");
  await started(directory, "restored");
  production.isReadOnly = true;
  expect(await production.check()).toMatchObject({ replacedBy: null, rivals: ["restored"] });

  const restarted = await started(directory, "old", { ...production, check: null, term: 3 });
  expect((await restarted.check()).replacedBy).toBe("restored");
});

test("a node that restarts during a rehearsal serves again once another node has seen it", async () => {
  const directory = memoryDirectory();
  const running = await started(directory, "old");
  await started(directory, "restored");
  const restarted = await started(directory, "old");
  expect(restarted.replacedBy).toBe("restored");
  await running.check();
  expect((await restarted.check()).replacedBy).toBe(null);
});

test("a store that is new to the location outlives the later stores in it", async () => {
  const directory = await locationOf("restored");
  for (const _ of ["first start", "second start"])
    expect(await (await started(directory, "old")).check()).toMatchObject({
      replacedBy: null,
      rivals: ["restored"],
    });
});

test("an old node is replaced although the files of its store were deleted", async () => {
  const directory = memoryDirectory();
  const { knowsLocation } = await started(directory, "old");
  await started(directory, "restored");
  rmSync(join(directory, "keyhold-store-old"));
  expect((await started(directory, "old", { knowsLocation })).replacedBy).toBe("restored");
});

test("a running node without a quorum is replaced, and stays so when its peers return", async () => {
  const directory = memoryDirectory();
  const survivor = await started(directory, "old", { hasQuorum: false });
  await started(directory, "restored");
  expect((await survivor.check()).replacedBy).toBe("restored");
  Object.assign(survivor, { hasQuorum: true, term: 3 });
  expect((await survivor.check()).replacedBy).toBe("restored");
});

test.each([
  ["has kept its leader", 1, null],
  ["has had to elect a leader", 2, "restored"],
])(
  "a node restarts during an outage and a drill, and its cluster %s in term %i: it is replaced by %s",
  async (_, term, replacedBy) => {
    const directory = memoryDirectory();
    const { verdict } = await started(directory, "old", { term: 1 });
    const first = await started(directory, "old", { verdict, term, isCutOff: true });
    await started(directory, "restored");
    first.isCutOff = false;
    expect((await first.check()).replacedBy).toBe(replacedBy);
  },
);

test("a takeover holds after its files are deleted, until there is another one", async () => {
  const directory = memoryDirectory();
  const node = await started(directory, "old");
  await started(directory, "restored");
  await node.check();
  await take(directory, "restored", 1000);
  expect((await node.check()).replacedBy).toBe("restored");
  for (const part of ["-owns-", "keyhold-"]) {
    for (const name of readdirSync(directory))
      if (name.includes(part)) rmSync(join(directory, name));
    expect((await node.check()).replacedBy).toBe("restored");
  }
  await take(directory, "old", 2000);
  expect((await node.check()).replacedBy).toBe(null);
});

test("of two takeovers at the same time, one store serves", async () => {
  const directory = await locationOf("old", "restored", "again");
  await Promise.allSettled([take(directory, "restored"), take(directory, "again")]);
  const serving = [];
  for (const id of ["old", "restored", "again"])
    if ((await started(directory, id)).replacedBy === null) serving.push(id);
  expect(serving).toHaveLength(1);
});

test("a takeover does not stop an unrelated cluster in the same location", async () => {
  const directory = await locationOf("old", "restored", "unrelated");
  await take(directory, "restored");
  expect((await started(directory, "unrelated")).replacedBy).toBe(null);
});

test("a node that starts while the location is unreachable serves until it can look", async () => {
  const node = await started(await locationOf("old", "restored"), "old", { isCutOff: true });
  expect(node).toMatchObject({ replacedBy: null, errors: [] });
  node.isCutOff = false;
  expect((await node.check()).replacedBy).toBe("restored");
});

test("an old node that starts before its location is mounted is replaced once it is", async () => {
  const unmounted = { knowsLocation: true, looksEmpty: true, isReadOnly: true };
  const node = await started(await locationOf("old", "restored"), "old", unmounted);
  expect((await node.check()).replacedBy).toBe(null);
  Object.assign(node, { looksEmpty: false, isReadOnly: false });
  expect((await node.check()).replacedBy).toBe("restored");
});

test.each([
  ["a takeover", (directory) => take(directory, "old")],
  [
    "the file that 0.4.0 asked for",
    (directory) => writeFileSync(join(directory, "keyhold-store-old-outlives-restored"), ""),
  ],
])(
  "a replaced node stays so beside an unreachable or empty location, until %s",
  async (_, settle) => {
    const directory = memoryDirectory();
    const node = await started(directory, "old", { replacedBy: "restored", isCutOff: true });
    node.isCutOff = false;
    for (const _ of ["empty", "recorded"]) expect((await node.check()).replacedBy).toBe("restored");
    expect(node.errors).toEqual([expect.stringContaining(`take-over ${directory} --store old`)]);
    await settle(directory);
    expect((await node.check()).replacedBy).toBe(null);
  },
);

test.each([
  [[60_000, 0], 2, "restored"],
  [[0, 60_000], 3, "restored"],
  [[2000, 2000], 3, null],
])(
  "a node that resumes at %j ms in term %i is replaced by %s, until a node that ran has looked",
  async (clocksMs, term, replacedBy) => {
    const directory = memoryDirectory();
    const [paused, running] = [await started(directory, "old"), await started(directory, "old")];
    await started(directory, "restored");
    Object.assign(paused, { clocksMs, term });
    for (const _ of [1, 2]) expect((await paused.check()).replacedBy).toBe(replacedBy);
    for (const node of [running, paused]) expect((await node.check()).replacedBy).toBe(null);
  },
);

test("a node stays replaced when a suspended majority resumes in the same term", async () => {
  const directory = memoryDirectory();
  const node = await started(directory, "old");
  node.hasQuorum = false;
  await started(directory, "restored");
  await node.check();
  node.hasQuorum = true;
  for (const _ of [1, 2]) expect((await node.check()).replacedBy).toBe("restored");
});

test.each([
  [null, 1, null],
  [null, 2, "restored"],
  ["restored", 1, "restored"],
])(
  "a node that 0.4.0 found replaced by %s is upgraded during an outage, finds term %i, and is replaced by %s",
  async (before, term, after) => {
    const directory = await locationOf("old");
    const verdict = verdictIn({ storeId: "old", url: directory, replacedBy: before });
    const node = await started(directory, "old", {
      verdict,
      replacedBy: before,
      term,
      isCutOff: true,
    });
    await started(directory, "restored");
    node.isCutOff = false;
    expect((await node.check()).replacedBy).toBe(after);
  },
);

test("a takeover writes nothing for a mistyped store, or if it would stop more than it announced", async () => {
  const directory = await locationOf("old", "restored");
  const attempt = (storeId, options) =>
    takeOver(directoryLocation(directory), storeId, { wallTimeMs: 0, ...options });
  await expect(attempt("typo")).rejects.toThrow("no file of store typo");
  await expect(attempt("typo", { from: "old" })).rejects.toThrow("no file of store typo");
  await expect(
    attempt("restored", { announce: () => started(directory, "again") }),
  ).rejects.toThrow("also stop store again");
  expect(readdirSync(directory).join()).not.toContain("-owns-");
});

test("a takeover records whom it replaces, and which later stores it outlives", async () => {
  const directory = await locationOf("old", "restored", "again");
  const before = readdirSync(directory);
  await take(directory, "restored", 7);
  expect(
    readdirSync(directory)
      .filter((name) => !before.includes(name))
      .sort(),
  ).toEqual(
    ["outlives-again", "owns-7", "owns-7-not-again", "owns-7-not-old"].map(
      (end) => `keyhold-store-restored-${end}`,
    ),
  );
});

test("a store that was replaced stays so when the later store's files are deleted", async () => {
  const directory = await locationOf("old", "restored");
  const node = await started(directory, "old");
  for (const name of readdirSync(directory))
    if (name.includes("restored")) rmSync(join(directory, name));
  expect((await node.check()).replacedBy).toBe("restored");
});

test("a replaced store does not serve again when an unrelated store takes the location over", async () => {
  const directory = await locationOf("old", "restored");
  const node = await started(directory, "old");
  for (const name of readdirSync(directory)) rmSync(join(directory, name));
  await started(directory, "unrelated");
  await take(directory, "unrelated");
  expect((await node.check()).replacedBy).toBe("restored");
});
