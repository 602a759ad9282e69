import { spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { at } from "../../../../src/core/base/assert.ts";
import { withStoppedNode } from "../../../../src/node/backup/stopped-node.ts";
import { type Call, call, type Reply } from "../../../cluster/rest.ts";
import { temporaryDirectory } from "../../../kit/temporary-directory.ts";
import { TestCluster } from "../../../kit/test-cluster.ts";
import { keyholdMain } from "../../../kit/test-node.ts";
import { transcript } from "../../../kit/transcript.ts";
import { until } from "../../../kit/until.ts";
import { make } from "../../core/machine/machine-fixture.ts";
import { newStore, snapshotOf } from "../../node/backup/saved-store.ts";
import { type Ended, keyhold as run } from "./command.ts";

let directory = "";
let cluster: TestCluster | undefined;
const running = (): TestCluster => {
  if (cluster === undefined) throw new Error("not started");
  return cluster;
};

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), "keyhold-snapshot-"));
  cluster = await TestCluster.start();
  await fill();
}, 60_000);

afterAll(async () => {
  await cluster?.[Symbol.asyncDispose]();
  rmSync(directory, { recursive: true, force: true });
});

const snapshot = (...args: readonly string[]): Promise<Ended> =>
  run(["snapshot", ...args], {
    cwd: directory,
    env: { KEYHOLD_ENDPOINTS: running().urls.join(), NO_COLOR: "1" },
  });

async function ask(request: Call, url = at(running().urls, 0)): Promise<Reply> {
  const reply = await call(url, { timeoutMs: 10_000, ...request });
  if (reply === undefined)
    throw new Error(`no answer to ${request.method ?? "GET"} ${request.path}`);
  return reply;
}

/** Creates a key with three versions, a large key, a leased key and a held lock. */
async function fill(): Promise<void> {
  for (const json of [1, 2, { pool: 20 }])
    await ask({ method: "PUT", path: "/v1/config/kept", json });
  await ask({ method: "PUT", path: "/v1/config/large", json: "x".repeat(300_000) });
  const lease = await ask({ method: "POST", path: "/v1/leases", json: { ttlMs: 600_000 } });
  await ask({
    method: "PUT",
    path: `/v1/config/leased?lease=${String(lease.body["leaseId"])}`,
    json: 1,
  });
  await ask({
    method: "POST",
    path: "/v1/locks/job/acquire",
    json: { ttlMs: 600_000, owner: "old" },
  });
}

const membersOf = ({ nodes, peerUrls }: TestCluster) =>
  nodes.map(({ id, apiUrl }, index) => `${id}=${at(peerUrls, index)}|${apiUrl}`).join();

describe("a cluster is saved, lost and restored", transcript, () => {
  test("verify checks both stores of a directory that a restore could not choose from", async () => {
    const names = [
      "keyhold-20260101T000000000Z-a-r900.snapshot",
      "keyhold-20260102T000000000Z-b-r5.snapshot",
    ];
    const backups = mkdtempSync(join(directory, "backups-"));
    await snapshot("save", join(backups, "saved"));
    for (const name of names) {
      writeFileSync(join(backups, name), readFileSync(join(backups, "saved")));
      writeFileSync(join(backups, `${name}.verified`), "");
    }
    const verified = await snapshot("verify", backups);
    expect(verified).toMatchObject({
      status: 0,
      stderr: expect.stringContaining("Name the file of a backup"),
    });
    expect(verified.stdout.match(/keyhold-\d\S+snapshot/g)).toEqual(names);
    writeFileSync(join(backups, at(names, 1)), "damaged");
    expect(await snapshot("verify", backups)).toMatchObject({ status: 2 });
    rmSync(backups, { recursive: true });
  });

  test("an incomplete or invalid snapshot is rejected in one sentence, and nothing is created", async () => {
    expect(await snapshot("save", "whole")).toMatchObject({
      status: 0,
      stderr: expect.stringMatching(/^whole: revision \d+, 3 keys/),
    });
    expect((await snapshot("inspect", "whole")).stdout).toMatch(
      /complete, checksum verified[\s\S]*3, 1 attached to a lease[\s\S]*1 held/,
    );
    const whole = readFileSync(join(directory, "whole"));
    const flipped = Buffer.from(whole);
    const offset = flipped.indexOf("xxxx") + 100_000;
    flipped.writeUInt8(flipped.readUInt8(offset) ^ 1, offset);
    const cases = [
      { name: "half", bytes: whole.subarray(0, whole.length / 2), says: "is incomplete" },
      {
        name: "without-end",
        bytes: whole.subarray(0, whole.lastIndexOf("\n", whole.length - 2) + 1),
        says: "is incomplete",
      },
      { name: "flipped", bytes: flipped, says: "is corrupt: the checksum does not match" },
      {
        name: "longer",
        bytes: Buffer.concat([whole, whole]),
        says: "is corrupt: it has data after the end marker",
      },
      { name: "foreign", bytes: Buffer.from('{"a":1}\n'), says: "is not a Keyhold snapshot" },
      { name: "empty", bytes: Buffer.alloc(0), says: "is not a Keyhold snapshot" },
      {
        name: "later",
        bytes: Buffer.from('{"kind":"keyhold","format":2}\n'),
        says: "has format 2",
      },
    ];
    for (const { name, bytes, says } of cases) {
      writeFileSync(join(directory, name), bytes);
      const restored = await snapshot(
        "restore",
        name,
        "--to",
        "never",
        "--members",
        membersOf(running()),
      );
      expect(restored, name).toEqual({
        status: 2,
        stdout: "",
        stderr: expect.stringContaining(`${name} ${says}`),
      });
    }
    expect((await snapshot("inspect", "absent")).stderr).toContain("cannot read absent");
    expect(readdirSync(directory)).not.toContain("never");
  });

  test("a save to a full disk keeps the old file and leaves no other", async () => {
    writeFileSync(join(directory, "daily"), "yesterday");
    const before = readdirSync(directory);
    const limited = [
      "-c",
      `ulimit -f 64; exec "$0" "$@"`,
      process.execPath,
      keyholdMain,
      "snapshot",
      "save",
      "daily",
    ];
    const env = { ...process.env, KEYHOLD_ENDPOINTS: running().urls.join(), NO_COLOR: "1" };
    const { status, stderr } = spawnSync("bash", limited, {
      cwd: directory,
      env,
      encoding: "utf8",
    });
    expect({ status, stderr }).toEqual({
      status: 73,
      stderr: expect.stringContaining("no snapshot was saved: cannot write daily"),
    });
    expect(readFileSync(join(directory, "daily"), "utf8")).toBe("yesterday");
    expect(readdirSync(directory)).toEqual(before);
  });

  test("a restored cluster continues from the snapshot, with higher revisions and fencing tokens", async () => {
    const old = running();
    const lockBefore = await ask({ path: "/v1/locks/job" });
    const keptBefore = await ask({ path: "/v1/config/kept" });
    let saved: Ended | undefined;
    const saving = snapshot("save", "live").then((ended) => {
      saved = ended;
    });
    // Written in sequence, so `second` always equals `first` or is one lower.
    for (let round = 1; saved === undefined; round++) {
      for (const key of ["first", "second"])
        await ask({ method: "PUT", path: `/v1/config/${key}`, json: round });
    }
    await saving;
    expect(saved).toMatchObject({ status: 0 });
    const [survivor, ...lost] = old.nodes;
    await Promise.all(lost.map((node) => node.kill()));
    const last = ["save", "last", "--endpoints", survivor?.apiUrl ?? ""];
    expect(await snapshot(...last, "--timeout", "1s")).toMatchObject({ status: 5 });
    expect(await snapshot(...last, "--stale")).toMatchObject({
      status: 0,
      stderr: expect.stringMatching(/^last: revision \d+, 5 keys/),
    });
    await survivor?.kill();

    const restore = ["restore", "live", "--to", "restored", "--members", membersOf(old)];
    expect(await snapshot(...restore)).toMatchObject({
      status: 0,
      stdout: "restored/n1\nrestored/n2\nrestored/n3\n",
    });
    expect(await snapshot(...restore)).toMatchObject({
      status: 2,
      stderr: expect.stringContaining("restored/n1 exists"),
    });
    const nodes = old.nodes.map((node) => {
      const dataDir = join(directory, "restored", node.id);
      return node.with({ dataDir, environment: { KEYHOLD_DATA_DIR: dataDir } });
    });
    const { node: newcomer, member } = await old.newcomer("n4");
    try {
      for (const node of nodes) node.start();
      await Promise.all(nodes.map((node) => node.untilReady()));
      const kept = await ask({ path: "/v1/config/kept" });
      const { modRevision } = keptBefore.body as { modRevision: number };
      expect(kept.body).toEqual(keptBefore.body);
      const [first, second] = [
        await ask({ path: "/v1/config/first" }),
        await ask({ path: "/v1/config/second" }),
      ];
      expect([0, 1]).toContain(
        Number(first.body["value"] ?? 0) - Number(second.body["value"] ?? 0),
      );
      expect((await ask({ path: "/v1/config/leased" })).status).toBe(404);
      expect((await ask({ path: `/v1/config/kept?revision=${modRevision}` })).body["code"]).toBe(
        "compacted",
      );
      expect((await ask({ path: "/v1/history/kept" })).body["items"]).toMatchObject([
        { version: 3 },
        { version: 2 },
        { value: 1 },
      ]);

      const [holder] = lockBefore.body["holders"] as readonly { readonly fence: number }[];
      const acquire = (name: string) =>
        ask({
          method: "POST",
          path: `/v1/locks/${name}/acquire`,
          json: { ttlMs: 60_000, waitMs: 0 },
        });
      expect((await acquire("job")).body["code"]).toBe("lock_held");
      const taken = await acquire("other");
      expect(taken.body["fence"]).toBeGreaterThan(holder?.fence ?? Number.NaN);
      const again = await snapshot("restore", "live", "--to", "again", "--members", membersOf(old));
      expect(Number(/revision (\d+)/.exec(again.stderr)?.[1])).toBeGreaterThan(
        Number(taken.body["fence"]),
      );
      expect(taken.body["storeId"]).not.toBe(
        (
          JSON.parse(readFileSync(join(directory, "live"), "utf8").split("\n", 1)[0] ?? "") as {
            storeId: string;
          }
        ).storeId,
      );
      const overwritten = await ask({
        method: "PUT",
        path: "/v1/config/kept",
        json: 4,
        headers: { "if-match": `"${modRevision}"` },
      });
      expect(overwritten).toMatchObject({ status: 200, body: { version: 4 } });

      // It has no restored data directory, so the cluster must send it the initial state.
      await ask({ method: "POST", path: "/v1/cluster/members", json: member });
      newcomer.start();
      const headers = { "keyhold-store": String(taken.body["storeId"]) };
      const copy = await until("the newcomer has the store", 20_000, async () => {
        const reply = await call(newcomer.apiUrl, {
          path: "/v1/config/large?consistency=stale",
          headers,
        });
        // It knows its store id before it has any data.
        expect(reply?.status).not.toBe(412);
        return reply?.status === 200 ? reply : undefined;
      });
      expect(copy.body["value"]).toHaveLength(300_000);
    } finally {
      await Promise.all([...nodes, newcomer].map((node) => node.kill()));
    }
  }, 120_000);
});

test.each([
  [[], ["job"]],
  [["--delay-locks"], ["job"]],
  [["--free-locks"], []],
])("an offline restore with %j delays the locks %j", async (flags, delayed) => {
  const [machine, file] = [newStore(), join(temporaryDirectory(), "store.keyhold")];
  machine.do(make.acquire("job"));
  writeFileSync(file, snapshotOf(machine).join(""));

  const members = "n1=http://127.0.0.1:7101|http://127.0.0.1:7001";
  const args = ["snapshot", "restore", file, "--to", `${file}.restored`, "--members", members];
  expect(await run([...args, ...flags])).toMatchObject({ status: 0 });
  const locks = await withStoppedNode(`${file}.restored/n1`, undefined, async ({ tables }) =>
    [...tables.range("locks", {})].map(([name]) => name),
  );
  expect(locks).toEqual(delayed);
});

test("an offline restore fails if KEYHOLD_BACKUP_TO has a later store, unless that is abandoned", async () => {
  const [file, location] = [join(temporaryDirectory(), "earlier.keyhold"), temporaryDirectory()];
  writeFileSync(file, snapshotOf(newStore()).join(""));
  const members = "n1=http://127.0.0.1:7101|http://127.0.0.1:7001";
  const restore = (to, env) =>
    run(["snapshot", "restore", file, "--to", to, "--members", members], {
      env: { KEYHOLD_BACKUP_TO: location, ...env },
    });
  const addBackup = (storeId, revision) => {
    const path = join(location, `keyhold-20260101T000000000Z-${storeId}-r${revision}.snapshot`);
    for (const each of [path, `${path}.verified`]) writeFileSync(each, "");
  };
  // An operator who names a file has chosen among the backups of its store.
  addBackup("old", 999);
  expect(await restore(`${file}.chosen`)).toMatchObject({
    status: 0,
    stderr: expect.stringContaining("KEYHOLD_TAKE_OVER_FROM=old"),
  });

  const later = "b".repeat(16);
  addBackup(later, 999_999);
  writeFileSync(join(location, `keyhold-store-${later}-owns-1-not-old`), "");
  const to = `${file}.restored`;
  expect(await restore(to)).toMatchObject({
    status: 2,
    stderr: expect.stringContaining(`set KEYHOLD_ABANDON_STORE=${later}`),
  });
  expect(await restore(to, { KEYHOLD_BACKUP_TO: join(location, "unmounted") })).toMatchObject({
    status: 5,
    stderr: expect.stringContaining("the directory does not exist"),
  });
  expect(existsSync(to)).toBe(false);
  expect(await restore(to, { KEYHOLD_ABANDON_STORE: later })).toMatchObject({ status: 0 });
});
