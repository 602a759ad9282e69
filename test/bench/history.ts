/**
 * Measures the CPU time that a node spends on the same answer from a small and a large store: the
 * changes under a prefix, a rollback of those changes, and a listing of its folders. The two nodes
 * alternate, so that both see the same machine noise.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { createClient, type KeyholdClient, pagesOf, unwrap } from "../../openapi/client/index.ts";
import { transactionWritesMax, valueBytesMax } from "../../src/machine/limits.ts";
import { startBrowser } from "../api/ui/browser.ts";
import { cpuSecondsOf } from "../kit/cpu-time.ts";
import { TestCluster } from "../kit/test-cluster.ts";

export type HistoryOptions = {
  readonly keys: number;
  readonly consoleKeys: number;
  readonly requests: number;
};

const fewKeys = 10_000;
const folders = 100;
const changedKeys = 5;
const rounds = 3;
const writers = 8;

const print = (line: string) => process.stdout.write(`${line}\n`);
const keyAt = (folder: number, index: number) => `app/${100 + folder}/${1_000_000 + index}`;

/** One node, whose keys are spread evenly over the folders of `app/`. */
class Store {
  readonly client: KeyholdClient;
  readonly url: string;
  readonly #cluster: TestCluster;
  readonly #pid: number;
  #keysPerFolder = 0;
  /** The state before the changes that are measured. */
  before = { revision: 0, timeMs: 0 };

  static async start(): Promise<Store> {
    const cluster = await TestCluster.start({ nodes: 1 });
    return new Store(cluster, await cluster.leader());
  }

  private constructor(
    cluster: TestCluster,
    node: { readonly apiUrl: string; readonly pid: number },
  ) {
    this.#cluster = cluster;
    this.#pid = node.pid;
    this.url = node.apiUrl;
    this.client = createClient({ endpoints: [node.apiUrl], requestTimeoutMs: 60_000 });
  }

  /** Full transactions of small values in key order are the cheapest way to add keys. */
  async growTo(keys: number): Promise<void> {
    const first = this.#keysPerFolder;
    const added = Math.ceil(keys / folders) - first;
    let next = 0;
    const write = async () => {
      while (next < folders * added) {
        const length = Math.min(transactionWritesMax, folders * added - next);
        const writes = Array.from({ length }, () => {
          const index = next++;
          return { key: keyAt(Math.floor(index / added), first + (index % added)), value: 1 };
        });
        unwrap(await this.client.config.transact({ writes }));
      }
    };
    await Promise.all(Array.from({ length: writers }, write));
    this.#keysPerFolder = first + Math.max(0, added);
  }

  async change(): Promise<void> {
    const { revision } = unwrap(await this.client.config.list({ limit: 1 }));
    this.before = { revision, timeMs: Date.now() };
    await sleep(10);
    for (let index = 0; index < changedKeys; index++)
      unwrap(await this.client.config.put(keyAt(20 * index, 50), 2));
  }

  /** Large values slide the window much sooner than 100,000 revisions do. */
  async leaveWindow(): Promise<void> {
    const value = new Uint8Array(valueBytesMax);
    const revision = this.before.revision + changedKeys;
    while ((await this.client.config.get(keyAt(0, 0), { revision })).ok)
      unwrap(await this.client.config.put("neighbour/large", value));
  }

  async cpuMsOf(work: () => Promise<unknown>): Promise<number> {
    const before = cpuSecondsOf(this.#pid);
    await work();
    return 1000 * (cpuSecondsOf(this.#pid) - before);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.client.close();
    await this.#cluster[Symbol.asyncDispose]();
  }
}

async function countChanges({ client }: Store, since: object): Promise<number> {
  let count = 0;
  for await (const page of pagesOf((next) => client.config.changes("app/", { ...since, ...next })))
    count += unwrap(page).items.length;
  return count;
}

async function countRestored(
  { client }: Store,
  target: { readonly toRevision: number } | { readonly toTimeMs: number },
): Promise<number> {
  return unwrap(await client.config.rollbackPrefix("app/", { ...target, dryRun: true })).restored
    .length;
}

async function countFolders({ client }: Store): Promise<number> {
  let count = 0;
  for await (const page of pagesOf((next) =>
    client.config.list({ prefix: "app/", delimiter: "/", ...next }),
  ))
    count += unwrap(page).prefixes?.length ?? 0;
  return count;
}

type Read = readonly [name: string, expected: number, read: (store: Store) => Promise<number>];

const historyReads: readonly Read[] = [
  [
    "changes since a time",
    changedKeys,
    (store) => countChanges(store, { sinceMs: store.before.timeMs }),
  ],
  [
    "changes since a revision",
    changedKeys,
    (store) => countChanges(store, { sinceRevision: store.before.revision }),
  ],
  [
    "rollback plan to a time",
    changedKeys,
    (store) => countRestored(store, { toTimeMs: store.before.timeMs }),
  ],
  [
    "rollback plan to a revision",
    changedKeys,
    (store) => countRestored(store, { toRevision: store.before.revision }),
  ],
];

export async function runHistory({ keys, consoleKeys, requests }: HistoryOptions): Promise<void> {
  await using small = await Store.start();
  await using large = await Store.start();
  await small.growTo(fewKeys);
  await large.growTo(consoleKeys);
  await measureConsole(large, consoleKeys);
  print(`writing ${keys} keys ...`);
  await large.growTo(keys);

  const compare = async ([name, expected, read]: Read, where = "") => {
    const cpuMsOf = (store: Store) =>
      store.cpuMsOf(async () => {
        for (let request = 0; request < requests; request++) {
          const count = await read(store);
          if (count !== expected) throw new Error(`${name}: ${count} items, not ${expected}`);
        }
      });
    // The first round warms up the code.
    for (const store of [small, large]) await cpuMsOf(store);
    let [smallMs, largeMs] = [0, 0];
    for (let round = 0; round < rounds; round++) {
      smallMs += (await cpuMsOf(small)) / (rounds * requests);
      largeMs += (await cpuMsOf(large)) / (rounds * requests);
    }
    print(
      `${name}${where}: ${smallMs.toFixed(2)} ms of CPU with ${fewKeys} keys, ${largeMs.toFixed(2)} ms with ${keys}, ratio ${(largeMs / smallMs).toFixed(2)}`,
    );
  };
  for (const store of [small, large]) await store.change();
  await compare([`listing of ${folders} folders`, folders, countFolders]);
  for (const read of historyReads) await compare(read);
  for (const store of [small, large]) await store.leaveWindow();
  for (const read of historyReads) await compare(read, ", below the window");
}

/** Opens each view until it shows its content and has stopped loading. */
async function measureConsole(store: Store, keys: number): Promise<void> {
  const steps = [{ percent: 10 }];
  unwrap(await store.client.config.rollouts.start(keyAt(folders - 1, 0), 2, { steps }));
  await using browser = await startBrowser();
  const views = { activity: ".revision-entry", rollouts: ".rollout" };
  for (const [view, content] of Object.entries(views)) {
    await using page = await browser.newPage();
    let requests = 0;
    page.on("request", (request) => {
      if (new URL(request.url()).pathname.startsWith("/v1/")) requests += 1;
    });
    const startMs = performance.now();
    const cpuMs = await store.cpuMsOf(async () => {
      await page.goto(`${store.url}/ui#${view}`);
      await page.locator(content).first().waitFor();
      await page.getByText("Loading ...").waitFor({ state: "detached" });
    });
    print(
      `console, ${view}, ${keys} keys: ${Math.round(performance.now() - startMs)} ms, ${requests} API requests, ${Math.round(cpuMs)} ms of the node's CPU`,
    );
  }
}
