// Records the data of the release in this checkout, by running it. Run `make build` first.
//
//     node test/upgrade/make-fixtures.ts [single | killed | upgraded]
import { execFileSync } from "node:child_process";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { at } from "../../src/core/base/assert.ts";
import { projectRoot } from "../kit/project-root.ts";
import { keyholdMain as main, type TestNode } from "../kit/test-node.ts";
import { until } from "../kit/until.ts";
import { type Fixture, itemsIn, masterKey, nodesOf, send, unpackFixture } from "./fixture.ts";
import { populateLaterFeatures, populateLocksAndConfig, type Recorded } from "./populate.ts";
import { saveRecording } from "./recordings.ts";

const [only] = process.argv.slice(2);
const { version } = JSON.parse(readFileSync(join(projectRoot(), "package.json"), "utf8"));
const hourMs = 3_600_000;

async function record(
  suffix: string,
  plan: Pick<Fixture, "ids" | "basePort">,
  run: (nodes: readonly TestNode[], root: string) => Promise<Recorded>,
): Promise<void> {
  if (only !== undefined && only !== suffix) return;
  const root = mkdtempSync(join(tmpdir(), "keyhold-fixture-"));
  const nodes = nodesOf(plan, root);
  try {
    const recorded = await run(nodes, root);
    const paths = [...plan.ids, "saved", "backups"].filter((path) => existsSync(join(root, path)));
    const items = paths.flatMap((path) => itemsIn(root, path));
    saveRecording(`${version}-${suffix}`, { ...plan, ...recorded, items });
  } catch (error) {
    for (const node of nodes) process.stderr.write(node.output);
    throw error;
  } finally {
    for (const node of nodes) await node.kill();
    rmSync(root, { recursive: true });
  }
}

async function start(
  nodes: readonly TestNode[],
  environment: Record<string, string> = {},
): Promise<string> {
  for (const node of nodes) node.start(main, environment);
  for (const node of nodes) await node.untilReady();
  return at(nodes, 0).apiUrl;
}

function merged(first: Recorded, second: Recorded): Recorded {
  return {
    reads: { ...first.reads, ...second.reads },
    writes: { ...first.writes, ...second.writes },
  };
}

async function populate(url: string): Promise<Recorded> {
  return merged(await populateLocksAndConfig(url), await populateLaterFeatures(url));
}

function encrypted(root: string): Record<string, string> {
  writeFileSync(join(root, "key"), masterKey, { mode: 0o600 });
  return { KEYHOLD_ENCRYPTION_KEY_FILE: join(root, "key") };
}

/** One encrypted node that is stopped in order, with snapshots of each kind and its backups. */
async function single(nodes: readonly TestNode[], root: string): Promise<Recorded> {
  const key = encrypted(root);
  const url = await start(nodes, key);
  const recorded = await populate(url);

  mkdirSync(join(root, "saved"));
  execFileSync(process.execPath, [main, "snapshot", "save", "saved/encrypted"], {
    cwd: root,
    env: { ...key, KEYHOLD_ENDPOINTS: url },
  });
  // The CLI does not save an encrypted cluster in clear text.
  for (const [file, path] of Object.entries({ full: "snapshot/full", "keys-only": "snapshot" }))
    writeFileSync(join(root, "saved", file), await (await fetch(`${url}/v1/${path}`)).text());

  const location = join(root, "backups");
  mkdirSync(location);
  await at(nodes, 0).stop();
  await start(nodes, { ...key, KEYHOLD_BACKUP_TO: location, KEYHOLD_BACKUP_INTERVAL_MS: "5000" });
  await until(
    "a backup is verified",
    60_000,
    () => readdirSync(location).some((name) => name.endsWith(".verified")) || undefined,
  );
  await at(nodes, 0).stop();
  return recorded;
}

/**
 * Three nodes that are killed one by one. The first lags behind what the others have compacted. The
 * second holds the last acknowledged writes but has not applied them all. The leader also holds
 * entries that were never committed.
 */
async function killed(nodes: readonly TestNode[]): Promise<Recorded> {
  const url = await start(nodes, { KEYHOLD_LOG_ENTRIES_MAX: "100", KEYHOLD_ELECTION_TICKS: "100" });
  const { leaderId } = (await send(url, "GET /v1/cluster")).body;
  const leader = at(
    nodes.filter(({ id }) => id === leaderId),
    0,
  );
  const [follower, lagging] = nodes.filter((node) => node !== leader) as [TestNode, TestNode];
  await send(leader.apiUrl, "PUT /v1/config/counter", 0);
  await lagging.kill();
  for (let count = 1; count <= 150; count++)
    await send(leader.apiUrl, "PUT /v1/config/counter", count);
  const { reads, writes } = await populate(leader.apiUrl);
  const last = await send(leader.apiUrl, "POST /v1/locks/last/acquire", { ttlMs: hourMs });
  await follower.kill();
  const unanswered = [
    send(leader.apiUrl, "PUT /v1/config/uncommitted", true),
    send(leader.apiUrl, "POST /v1/locks/uncommitted/acquire", { ttlMs: hourMs }),
  ].map((request) => request.catch(() => undefined));
  // Nothing reports that an uncommitted entry has reached the disk. The tests check that the
  // fixture has them.
  await delay(700);
  await leader.kill();
  await Promise.all(unanswered);
  return {
    reads,
    writes: { ...writes, last },
    roles: { leader: leader.id, follower: follower.id, lagging: lagging.id },
  };
}

/** A node of 0.1.0 that was upgraded and used. Its log still starts at index 1. */
async function upgraded(nodes: readonly TestNode[], root: string): Promise<Recorded> {
  const before = unpackFixture("fa7984d-single", root);
  const after = await populateLaterFeatures(await start(nodes, encrypted(root)));
  await at(nodes, 0).kill();
  return merged(before, after);
}

// Below the ports that other tests pick.
const three = ["n1", "n2", "n3"];
await record("single", { ids: ["n1"], basePort: 9700 }, single);
await record("killed", { ids: three, basePort: 9710 }, killed);
// The port is that of the fixture from which it starts.
await record("upgraded", { ids: ["n1"], basePort: 9400 }, upgraded);
