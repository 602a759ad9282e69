import { expect, test } from "vitest";
import { baseAt, logWrite } from "../../../../contracts/entries.ts";
import { seed } from "../../../../kit/replay.ts";
import { sized } from "../../../../kit/size.ts";
import { memoryDirectory } from "../../../../kit/temporary-directory.ts";
import { randomStreams } from "../../../../simulation/world/random.ts";
import { pageBytesOf, pageKinds, pagesIn } from "./pages.ts";
import { checkpoint, createSample, openSample } from "./sample-store.ts";
import { searchDamage } from "./search.ts";
import { copiers, copyAfter, inflict, startOn } from "./trial.ts";

test.each([
  { when: "stopped", cases: sized(48, 720), found: pageKinds },
  { when: "running", cases: sized(12, 144), found: ["names", "branch", "leaf", "overflow"] },
])(
  "random damage to the file of a $when node never becomes data",
  async ({ when, cases, found }) => {
    const trials = await searchDamage({ parent: memoryDirectory(), seed, when, cases });
    expect(trials.filter(({ outcome }) => outcome === "failed")).toEqual([]);
    const quarantined = trials.filter(({ outcome }) => outcome.endsWith("quarantined"));
    expect(quarantined.map(({ kind }) => kind)).toEqual(expect.arrayContaining([...found]));
  },
  600_000,
);

async function sampled() {
  const random = randomStreams(1).workload;
  const sample = await createSample(memoryDirectory(), false, random);
  const file = sample.files.at(-1);
  const pages = pagesIn(file);
  const renamed = (table: string) => {
    const { nodes } = pages.find(({ kind }) => kind === "names");
    const { dataAt } = nodes.find(({ key }) => key === `table.${table}\0`);
    return { at: dataAt - 2, bytes: Buffer.of(file[dataAt - 2] ^ 1) };
  };
  const leaf = pages.find(({ kind, tree }) => kind === "leaf" && tree === "locks").at;
  return { sample, directory: sample.directory, random, file, renamed, leaf };
}

test.each([
  { compacted: 0, outcome: "right" },
  { compacted: 1, outcome: "quarantined" },
])(
  "if the tables look empty and $compacted entries were compacted, the store is $outcome",
  async ({ compacted, outcome }) => {
    const { sample, directory, random, file } = await sampled();
    if (compacted > 0) {
      await using storage = await openSample(directory, false);
      const write = logWrite({ compactTo: baseAt(compacted, 1) });
      await new Promise((done) => storage.writeLog(write, done));
    }
    // The page of table names, as it was before the first checkpoint.
    const namesIn = (bytes: Buffer) => pagesIn(bytes).find(({ kind }) => kind === "names").at;
    const [first] = sample.files;
    const bytes = first.subarray(namesIn(first) + 8, namesIn(first) + pageBytesOf(first));
    inflict(directory, { at: namesIn(file) + 8, bytes });
    expect(await startOn(sample, directory, random)).toBe(outcome);
  },
);

const quietDamage = {
  "a row has the flag for duplicates": ({ file, leaf }) => ({
    at: leaf + 24 + file.readUInt16LE(leaf + 26) + 4,
    bytes: Buffer.of(4),
  }),
  "a table has lost its name": ({ renamed }) => renamed("locks"),
  "a page has lost a row": ({ file, leaf }) => ({
    at: leaf + 20,
    bytes: Buffer.of(file[leaf + 20] - 2),
  }),
  "one row has replaced another": ({ file, leaf }) => ({
    at: leaf + 26,
    bytes: file.subarray(leaf + 24, leaf + 26),
  }),
};

test.each(
  Object.keys(copiers).flatMap((copy) => Object.keys(quietDamage).map((what) => [copy, what])),
)("a %s fails and leads to quarantine if, under the running node, %s", async (copy, what) => {
  const store = await sampled();
  const { sample, directory, random } = store;
  expect(await copyAfter(sample, directory, quietDamage[what](store), copiers[copy])).toBe(
    "stopped",
  );
  expect(await startOn(sample, directory, random)).toBe("quarantined");
});

test.each(["locks", "audit"])(
  "a checkpoint fails and leads to quarantine if the table %s has lost its name",
  async (table) => {
    const { sample, directory, random, renamed } = await sampled();
    let onFatal: unknown;
    const failure = new Promise((resolve) => {
      onFatal = resolve;
    });
    {
      await using storage = await openSample(directory, false, { onFatal });
      inflict(directory, renamed(table));
      const result = await Promise.race([failure, checkpoint(storage, {}, random)]);
      expect(result.message).toContain("the table is missing");
    }
    expect(await startOn(sample, directory, random)).toBe("quarantined");
  },
);

/** Gives the first key of a leaf this size under a running node, and returns why a scan stops it. */
async function failureAfterKeySize(size: number, range: object) {
  const { sample, directory, random, file } = await sampled();
  const { nodes } = pagesIn(file).find(({ kind, tree }) => kind === "leaf" && tree === "locks");
  const failures = [];
  {
    await using storage = await openSample(directory, false, {
      onFatal: (error) => failures.push(error),
    });
    inflict(directory, { at: nodes[0].at + 6, bytes: Buffer.of(size & 255, size >> 8) });
    expect(() => [...storage.tables.range("locks", range)]).toThrow("corrupt record");
  }
  expect(await startOn(sample, directory, random)).toBe("quarantined");
  return { failure: failures[0], key: nodes[0].key };
}

test("an impossible key size stops the node at once, even if only keys are read", async () => {
  // This still fits lmdb's buffer, so the test's heap stays intact.
  const { failure } = await failureAfterKeySize(4027, { isKeysOnly: true, limit: 1_000 });
  expect(failure.atOnce).toBe(true);
});

test("a key that runs on into its row is reported without that row", async () => {
  const { failure, key } = await failureAfterKeySize(4026, {});
  expect(failure.atOnce).toBe(false);
  expect(failure.message).toContain(key);
  expect(failure.message + failure.cause.key).not.toContain("text");
  expect(failure.cause.key.at(-1)).toBe("\ufffd");
});
