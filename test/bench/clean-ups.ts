/** Measures what each kind of clean-up costs a small writer and the holders of short locks. */
import { execFile } from "node:child_process";
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { promisify } from "node:util";
import { createClient, type KeyholdClient, unwrap } from "../../openapi/client/index.ts";
import { TestCluster } from "../kit/test-cluster.ts";
import { keyholdMain } from "../kit/test-node.ts";
import { until } from "../kit/until.ts";
import { builtRelease } from "../upgrade/releases.ts";

export const shapeNames = ["large", "small"] as const;
type Shape = (typeof shapeNames)[number];

type Options = Readonly<Record<Shape, number>> & {
  readonly only: readonly string[];
  readonly shapes: readonly Shape[];
  readonly against?: string;
  readonly cli?: string;
};

/** A cluster of one build. */
type Site = {
  readonly client: KeyholdClient;
  readonly endpoints: readonly string[];
  readonly directory: string;
  readonly cli: (...args: readonly string[]) => Promise<unknown>;
};

type Run = Site & {
  readonly prefix: string;
  /** A revision at which the prefix was empty. */
  readonly revision: number;
  readonly keys: readonly string[];
  readonly fill: (keys: readonly string[], lease?: { readonly leaseId: string }) => Promise<void>;
};

/** Writes its data, and returns the work that is measured. */
type CleanUp = (run: Run) => Promise<() => Promise<unknown>>;

const holders = 10;
const ttlMs = 3_000;
const writePauseMs = 10;
/** A clean-up leaves a checkpoint behind, and a holder needs time to notice a loss. */
const aftermathMs = 1_500;
const timeoutMs = 120_000;

const inParts: Record<string, CleanUp> = {
  put: async (site) => () => site.fill(site.keys),
  async delete({ prefix, fill, keys, cli }) {
    await fill(keys);
    return () => cli("del", "--prefix", prefix, "--in-parts", "--yes");
  },
  async rollback({ prefix, fill, keys, cli, revision }) {
    await fill(keys);
    return () => cli("rollback", prefix, "--to", String(revision), "--in-parts");
  },
  async prune({ prefix, fill, keys, cli, directory }) {
    const file = join(directory, "kept.json");
    writeFileSync(file, '{"kept":1}');
    await fill(keys);
    return () => cli("apply", file, "--prefix", prefix, "--prune");
  },
  async mv({ prefix, fill, keys, cli }) {
    await fill(keys);
    return () => cli("mv", prefix, `moved/${prefix}`);
  },
  async purge({ fill, keys, cli }) {
    await fill(keys.map(() => "busy"));
    return () => cli("purge", "busy", "--all", "--yes");
  },
  async compact({ prefix, fill, keys, client }) {
    await fill(keys);
    unwrap(await client.config.deletePrefix(prefix, { inParts: true }));
    return () => compactAll(client);
  },
};

/** These are the known exceptions, and they concern only large values. */
const exceptions: Record<string, CleanUp> = {
  async "single-deletes"({ fill, keys, client }) {
    await fill(keys);
    return () => inWaves(keys, (key) => unwrap(client.config.delete(key)));
  },
  async "atomic-transaction"({ fill, keys, client }) {
    await fill(keys.slice(0, 64));
    const writes = keys.slice(0, 64).map((key) => ({ key, delete: true as const }));
    return () => unwrap(client.config.transact({ writes }));
  },
  async "atomic-prefix"({ prefix, fill, keys, client }) {
    await fill(keys.slice(0, 64));
    return () => unwrap(client.config.deletePrefix(prefix));
  },
  async "atomic-lease"({ fill, keys, client }) {
    const { leaseId } = unwrap(await client.leases.grant({ ttlMs: 3_600_000 }));
    await fill(keys, { leaseId });
    return async () => {
      unwrap(await client.leases.revoke(leaseId));
      // The keys are hidden at once, but a read at a revision sees each until it is deleted.
      await until("the keys are deleted", timeoutMs, async () => {
        const { revision } = unwrap(await client.cluster.status());
        const last = await client.config.get(keys.toSorted().at(-1) ?? "", { revision });
        return !last.ok && last.error.code === "key_not_found";
      });
    };
  },
};

const cleanUps = { ...inParts, ...exceptions };
export const cleanUpNames = Object.keys(cleanUps);

export async function runCleanUps(options: Options): Promise<void> {
  const { only, shapes, against } = options;
  await using own = await startSite(keyholdMain, options);
  await using release = against ? await startSite(builtRelease(against).main, options) : undefined;

  printRow("clean-up", "values", "build", "longest write", "lost locks", "duration");
  for (const shape of shapes)
    for (const [name, cleanUp] of Object.entries(cleanUps)) {
      if (!only.includes(name) || (name in exceptions && shape === "small")) continue;
      for (const site of release ? [own, release] : [own]) {
        const { longestMs, lost, durationMs, errors } = await run(cleanUp, site, shape, options);
        const build = site === own ? "working tree" : String(against);
        const [longest, duration] = [`${longestMs.toFixed()} ms`, `${durationMs.toFixed()} ms`];
        printRow(name, shape, build, longest, `${lost} of ${holders}`, duration, ...errors);
        if (site === own && name in inParts && lost + errors.size > 0) process.exitCode = 1;
      }
    }
}

function printRow(...cells: readonly string[]): void {
  const row = cells.map((cell, column) => cell.padEnd(column === 0 ? 19 : 14)).join(" ");
  process.stdout.write(`${row.trimEnd()}\n`);
}

async function startSite(main: string, options: Options): Promise<Site & AsyncDisposable> {
  const cliMain = options.cli === undefined ? main : builtRelease(options.cli).main;
  const directory = mkdtempSync(join(tmpdir(), "keyhold-bench-"));
  const cluster = await TestCluster.start({ main, dataDir: directory });
  const endpoints = cluster.urls;
  const client = createClient({ endpoints, requestTimeoutMs: timeoutMs });
  const env = { KEYHOLD_ENDPOINTS: endpoints.join(), XDG_CONFIG_HOME: directory };
  return {
    client,
    endpoints,
    directory,
    cli: (...args) =>
      promisify(execFile)(process.execPath, [cliMain, ...args], { env, maxBuffer: 2 ** 30 }),
    async [Symbol.asyncDispose]() {
      await client.close();
      await cluster[Symbol.asyncDispose]();
    },
  };
}

/** Each run has its own prefix, and leaves no history for the next one to compact. */
async function run(cleanUp: CleanUp, site: Site, shape: Shape, options: Options): Promise<Cost> {
  const { client, endpoints } = site;
  const revision = await newRevision(client);
  const prefix = `old-${revision}/`;
  const work = await cleanUp({
    ...site,
    prefix,
    revision,
    keys: Array.from({ length: options[shape] }, (_, index) => prefix + index),
    fill: (keys, lease) => fill(client, shape, keys, lease),
  });
  const cost = await costOf(work, endpoints);
  await compactAll(client);
  return cost;
}

async function newRevision({ config }: KeyholdClient): Promise<number> {
  return unwrap(await config.put("mark", 1)).modRevision;
}

async function compactAll(client: KeyholdClient): Promise<void> {
  const revision = await newRevision(client);
  unwrap(await client.cluster.compact(revision));
  await until("history is compacted", timeoutMs, async () => {
    return unwrap(await client.cluster.status()).compactRevision >= revision;
  });
}

async function fill(
  { config }: KeyholdClient,
  shape: Shape,
  keys: readonly string[],
  lease: { readonly leaseId?: string } = {},
): Promise<void> {
  const value = "x".repeat(shape === "large" ? 1_000_000 : 100);
  const put = (key: string) =>
    unwrap(config.put(key, value, { contentType: "text/plain", ...lease }));
  await inWaves(keys, put, shape === "large" ? 2 : 256);
}

async function inWaves(
  keys: readonly string[],
  send: (key: string) => Promise<unknown>,
  size = 256,
): Promise<void> {
  for (let first = 0; first < keys.length; first += size)
    await Promise.all(keys.slice(first, first + size).map(send));
}

type Cost = { longestMs: number; lost: number; durationMs: number; readonly errors: Set<string> };

async function costOf(work: () => Promise<unknown>, endpoints: readonly string[]): Promise<Cost> {
  const client = createClient({ endpoints, requestTimeoutMs: timeoutMs });
  using _ = { [Symbol.dispose]: () => client.close() };
  const cost: Cost = { longestMs: 0, lost: 0, durationMs: 0, errors: new Set() };
  for (let holder = 0; holder < holders; holder++) {
    // The previous run has left its locks to expire.
    const hold = await unwrap(client.locks.acquire(`job-${holder}`, { ttlMs, waitMs: timeoutMs }));
    hold.onState((state) => {
      if (state === "lost") cost.lost += 1;
    });
  }

  let isOver = false;
  const keepWriting = async () => {
    for (; !isOver; await delay(writePauseMs)) {
      const sentMs = performance.now();
      const put = await client.config.put("probe", sentMs);
      if (!put.ok) cost.errors.add(`a write failed: ${put.error.code}`);
      cost.longestMs = Math.max(cost.longestMs, performance.now() - sentMs);
    }
  };
  const writing = keepWriting();
  const startedMs = performance.now();
  await work().catch((error) => cost.errors.add(String(error)));
  cost.durationMs = performance.now() - startedMs;
  await delay(aftermathMs);
  isOver = true;
  await writing;
  // A copy, because closing the client ends the holds.
  return { ...cost };
}
