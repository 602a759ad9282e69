/** The operations through each client library on Node.js. `etcd-load.go` must do the same work. */
import { randomInt } from "node:crypto";
import { join } from "node:path";
import { at } from "../../../src/core/base/assert.ts";
import { lab } from "../../src/node/security/tls/lab.ts";
import type { Operation } from "../closed-loop.ts";
import { loadPackage } from "../compare/tools.ts";
import { HttpClient } from "../http-client.ts";
import { keyNames } from "../key-names.ts";
import { createWork, expectOk } from "../work.ts";
import { shape, type Work } from "./rows.ts";

type Target = {
  readonly urls: readonly string[];
  /** The node in the client's own zone. */
  readonly url: string;
  /** The checkout that has the SDK. */
  readonly root: string;
  readonly way?: string;
  /** The index of the node that the SDK draws. A few random clients would not show the average. */
  readonly home?: number;
};
type Client = Partial<Record<Work, Operation>>;

/** Each opens one client, with connections of its own. */
export const libraries = { sdk, rest, gateway, etcd3, consul, redlock };

const ttlMs = 30_000;
const value = "x".repeat(shape.bytes);
const nextKey = keyNames(shape.keys);
const ownKey = (caller: number): string =>
  `bench/${caller * shape.keysOfCaller + randomInt(shape.keysOfCaller)}`;

function lockWorks(cycle: (name: string) => Promise<void>): Client {
  return { lock: (caller) => cycle(`own/${caller}`), handoff: () => cycle("contended") };
}

async function sdk({ urls, url, root, way, home }: Target): Promise<Client> {
  const { createClient, unwrap } = await import(join(root, "openapi/dist/client/index.js"));
  const draws = home === undefined ? [] : [(home + 0.5) / urls.length];
  const choice =
    way === "preferred"
      ? { preferredEndpoint: url }
      : { environment: { random: () => draws.pop() ?? Math.random() } };
  // Clients without a `ca` share the connection pool of their process, also for plain HTTP.
  const { config, locks } = createClient({ endpoints: urls, ca: lab.cert, ...choice });
  const withLock = (name: string, body: (guard: unknown) => Promise<void>) =>
    unwrap(locks.using(name, { ttlMs, waitMs: ttlMs }, body));
  return {
    ...lockWorks((name) => withLock(name, async () => {})),
    get: () => unwrap(config.get(nextKey())),
    put: () => unwrap(config.put(nextKey(), value)),
    main: (caller) =>
      withLock(`own/${caller}`, async (guard) => {
        const key = ownKey(caller);
        const { modRevision } = await unwrap(config.get(key));
        await unwrap(config.put(key, value, { expect: { revision: modRevision }, guard }));
      }),
  };
}

function rest({ url }: Target): Client {
  const http = new HttpClient(url);
  const cycle = createWork("lock", shape);
  const call = (method: string, path: string, body?: unknown, headers = {}) =>
    expectOk(http, { method, path: `/v1/${path}`, body: JSON.stringify(body), headers });
  return {
    lock: (caller) => cycle(http, caller),
    get: () => call("GET", `config/${nextKey()}`),
    put: () => call("PUT", `config/${nextKey()}`, value),
    main: async (caller) => {
      const [lock, key] = [`own/${caller}`, ownKey(caller)];
      const granted = await call("POST", `locks/${lock}/acquire`, { ttlMs, waitMs: ttlMs });
      const { leaseId, fence } = JSON.parse(granted.body);
      const { modRevision } = JSON.parse((await call("GET", `config/${key}`)).body);
      const unchanged = { "if-match": `"${modRevision}"` };
      await call("PUT", `config/${key}?lock=${lock}&fence=${fence}`, value, unchanged);
      await call("POST", `locks/${lock}/release`, { leaseId, fence });
    },
  };
}

async function gateway({ url }: Target): Promise<Client> {
  const http = new HttpClient(url);
  const post = async (path: string, body: object) =>
    JSON.parse((await expectOk(http, { method: "POST", path, body: JSON.stringify(body) })).body);
  const { ID: lease } = await post("/v3/lease/grant", { TTL: 86_400 });
  return lockWorks(async (name) => {
    const { key } = await post("/v3/lock/lock", { name: btoa(name), lease });
    await post("/v3/lock/unlock", { key });
  });
}

function etcd3({ url }: Target): Client {
  const { Etcd3 } = loadPackage("etcd3");
  // Otherwise gRPC gives all clients of a process the same connection to a node.
  const etcd = new Etcd3({ hosts: url, grpcOptions: { "grpc.use_local_subchannel_pool": 1 } });
  const lockOf = (caller: number) => etcd.lock(`own/${caller}`).ttl(ttlMs / 1000);
  return {
    lock: (caller) => lockOf(caller).do(() => {}),
    get: () => etcd.get(nextKey()).string(),
    put: () => etcd.put(nextKey()).value(value).exec(),
    main: async (caller) => {
      const lock = await lockOf(caller).acquire();
      const key = ownKey(caller);
      const { kvs } = await etcd.get(key).exec();
      const { succeeded } = await etcd
        .if(key, "Mod", "==", kvs[0].mod_revision)
        .and(`own/${caller}`, "Lease", "==", await lock.leaseId())
        .then(etcd.put(key).value(value))
        .commit();
      await lock.release();
      if (!succeeded) throw new Error("the key has changed, or the lock is lost");
    },
  };
}

async function consul({ url }: Target): Promise<Client> {
  const http = new HttpClient(url);
  const call = async (method: string, path: string, body = "") =>
    JSON.parse((await expectOk(http, { method, path: `/v1/${path}`, body })).body);
  const read = async (query: string) => at(await call("GET", `kv/${query}`), 0);
  const { ID: Session } = await call("PUT", "session/create", '{"TTL":"24h","Checks":[]}');
  const withLock = async (name: string, body = async () => {}) => {
    // There is no queue. Contenders await the release with a blocking query, and then race.
    while (!(await call("PUT", `kv/${name}?acquire=${Session}`)))
      for (let entry = await read(name); entry.Session !== undefined;)
        entry = await read(`${name}?index=${entry.ModifyIndex}`);
    await body();
    if (!(await call("PUT", `kv/${name}?release=${Session}`))) throw new Error("the lock is lost");
  };
  return {
    ...lockWorks(withLock),
    get: () => read(`${nextKey()}?consistent`),
    put: () => call("PUT", `kv/${nextKey()}`, value),
    main: (caller) =>
      withLock(`own/${caller}`, async () => {
        const { Key, ModifyIndex } = await read(`${ownKey(caller)}?consistent`);
        const guard = { Verb: "check-session", Key: `own/${caller}`, Session };
        const write = { Verb: "cas", Key, Index: ModifyIndex, Value: btoa(value) };
        await call("PUT", "txn", JSON.stringify([{ KV: guard }, { KV: write }]));
      }),
  };
}

function redlock({ urls }: Target): Client {
  const { Redis } = loadPackage("ioredis");
  const { default: Redlock } = loadPackage("redlock");
  const servers = urls.map((url) => new Redis(url));
  const locks = new Redlock(servers);
  return lockWorks(async (name) => (await locks.acquire([name], ttlMs)).release());
}
