/** Calls every method of the last release's client against a cluster of this checkout. */
import { expect, onTestFinished, test } from "vitest";
import { until } from "../kit/until.ts";
import { startNewestCluster } from "./newest-cluster.ts";
import { releasedSdk } from "./releases.ts";

const ttl = { ttlMs: 60_000 };
const job = { ...ttl, rerun: true };

/** The functions of a client by their paths, such as `config.schemas.set`. */
function methodsOf(object, prefix = "") {
  return Object.entries(object).flatMap(([name, value]) => {
    if (typeof value === "function") return [[prefix + name, value]];
    // The raw REST client is generated from the spec, which has its own comparison.
    return typeof value === "object" && name !== "rest"
      ? methodsOf(value, `${prefix}${name}.`)
      : [];
  });
}

async function startSite() {
  const { createClient } = await releasedSdk();
  const newest = await startNewestCluster();
  const unused = new Set();
  const connect = (token: string) => {
    const client = createClient({
      endpoints: newest.cluster.urls,
      requestTimeoutMs: 60_000,
      token,
    });
    onTestFinished(() => client.close());
    const methods = new Map(methodsOf(client));
    const start = (path: string, ...args) => {
      unused.delete(path);
      return methods.get(path)(...args);
    };
    /** Resolves with the value, or the first one of a list. */
    const call = async (path: string, ...args) => {
      const started = start(path, ...args);
      const result = await (Symbol.asyncIterator in started ? first(started) : started);
      expect.soft(result?.error, path).toBeUndefined();
      return result?.ok === true ? result.value : result;
    };
    /** The JSON of the value must contain `text`. */
    const shows = async (text: string, path: string, ...args) => {
      expect.soft(JSON.stringify(await call(path, ...args)), path).toContain(text);
    };
    return { methods, start, call, shows };
  };
  const admin = connect(newest.token);
  for (const path of admin.methods.keys()) unused.add(path);
  return { ...newest, ...admin, connect, unused };
}

async function first(items, matches = (_) => true) {
  for await (const item of items) if (matches(item)) return item;
  return undefined;
}

async function config({ call, shows, start }) {
  const { modRevision } = await call("config.put", "app/db", { host: "a" });
  await call("config.update", "app/db", ({ value }) => ({ ...value, port: 5 }));
  await shows('"port":5', "config.get", "app/db");
  await shows("app/db", "config.list", { prefix: "app/" });
  const watch = start("watch", { prefix: "app/" })[Symbol.asyncIterator]();
  const next = (kind) =>
    first({ [Symbol.asyncIterator]: () => ({ next: () => watch.next() }) }, (item) =>
      [kind, "failed"].includes(item.kind),
    );
  expect(await next("synced")).toMatchObject({ kind: "synced" });
  await call("config.put", "app/name", "shop");
  expect(JSON.stringify(await next("events"))).toContain("shop");
  await watch.return();
  await call("config.delete", "app/name");

  await call("config.patch", "app/db", { user: "u" });
  await shows("user", "config.getText", "app/db");
  await shows("user", "config.resolve", "app/db");
  await shows("user", "config.history", "app/db");
  await shows("app/", "config.changes", "app/");
  await shows("port", "config.diff", "app/db", { from: modRevision });
  await call("config.check", "app/db", {});
  await call("config.rollback", "app/db", { toRevision: modRevision });
  await call("config.transact", { writes: [{ key: "app/open", value: true }] });
  await call("config.rollbackPrefix", "app/", { toRevision: modRevision });
  await shows("2", "config.add", "count", 2);
  await call("config.put", "app/db", "replaced");
  await call("config.purge", "app/db", [modRevision]);
  for (const end of ["abort", "promote"]) {
    await call("config.rollouts.start", "app/db", end, { steps: [{ percent: 50 }] });
    await shows("60", "config.rollouts.raise", "app/db", { percent: 60 });
    await call(`config.rollouts.${end}`, "app/db");
  }
  const live = start("config.live", "app/");
  expect(await live.ready()).toMatchObject({ ok: true, value: { db: "promote" } });
  await call("config.put", "app/db", "changed");
  await until("the live config has the change", 30_000, () => live.value.db === "changed");
  await shows("app/", "cluster.clients", { prefix: "app/" });
  live.close();
  await call("config.deletePrefix", "app/");

  await call("config.schemas.set", "typed/", { type: "number" });
  await call("config.schemas.check", "typed/", { type: "number" });
  await shows("number", "config.schemas.get", "typed/");
  await shows("typed/", "config.schemas.list");
  await call("config.schemas.delete", "typed/");
  await call("config.policies.set", "small/", { keysMax: 77 });
  await call("config.policies.update", "small/", { keptVersionsMax: 3 });
  await shows("77", "config.policies.get", "small/");
  await shows("small/", "config.policies.list");
  await shows("small/", "config.policies.usage");
  await call("config.policies.delete", "small/");
  await call("cluster.compact", modRevision);
}

async function coordination({ call, shows, asAdmin }) {
  const { leaseId } = await call("leases.grant", ttl);
  await call("leases.keepAlive", leaseId);
  await shows("60000", "leases.get", leaseId);
  await shows(leaseId, "leases.list");
  await call("leases.revoke", leaseId);

  const hold = await call("locks.acquire", "job", { ...ttl, owner: "worker" });
  await shows("worker", "locks.inspect", "job");
  await shows("job", "locks.list");
  const wait = { ...ttl, waitMs: 60_000 };
  const { ticket } = await asAdmin("POST /v1/locks/job/acquire?holdMs=0", wait);
  await call("locks.cancelWait", "job", ticket);
  await call("locks.askForRelease", "job");
  const handedOver = call("locks.using", "job", wait, async ({ fence }) => fence);
  expect(await hold.release()).toMatchObject({ ok: true });
  expect(await handedOver).toBeGreaterThan(hold.fence);
  await asAdmin("POST /v1/locks/stuck/acquire", ttl);
  await call("locks.break", "stuck");

  const tried = await call("locks.tryAcquire", "tried", ttl);
  expect((await call("locks.resume", tried.handOver().value)).fence).toBe(tried.fence);
  await call("locks.acquireAll", ["a", "b"], ttl);
  await shows("led", "elections.lead", "boss", { ...ttl, candidate: "a" }, async () => "led");
  const leader = await call("elections.campaign", "boss", { ...ttl, candidate: "first" });
  await call("elections.proclaim", leader, "second");
  await shows("second", "elections.leader", "boss");
  await shows("second", "elections.observe", "boss");
  await call("groups.join", "workers", { ...ttl, member: "w1" }, async () => {
    await shows("w1", "groups.members", "workers");
    await shows("w1", "groups.observe", "workers");
  });
  await call("barriers.arrive", "ready", { parties: 1, waitMs: 30_000 });
}

async function jobs({ call, shows, start }) {
  await shows("done", "jobs.run", "report", { ...job, tick: 1 }, () => "done");
  const failed = await start("jobs.run", "report", { ...job, tick: 2 }, () => {
    throw new Error("out of paper");
  });
  expect(failed.error?.code).toBe("job_failed");
  await shows("out of paper", "jobs.get", "report");
  await shows("report", "jobs.list");
  await call("jobs.retry", "report");
  await shows("pausedAt", "jobs.pause", "report");
  await call("jobs.resume", "report");
  await call("jobs.remove", "report");

  await call("jobs.run", "manual", { ...job, tick: 1 }, () => {});
  const { tick } = await call("jobs.trigger", "manual");
  const cancelled = await start("jobs.run", "manual", { ...job, tick }, async (_, { signal }) => {
    await call("jobs.cancel", "manual");
    await until("the run is told to stop", 30_000, () => signal.aborted);
  });
  expect(cancelled.error?.code).toBe("job_cancelled");

  let hasRun = false;
  const options = { ...job, cron: "* * * * * *", onRun: () => (hasRun = true) };
  const schedule = start("jobs.schedule", "often", options, () => undefined);
  await until("the scheduled job has run", 30_000, () => hasRun);
  await schedule.stop();
}

async function identityAndChangeRequests({ call, shows, connect, asAdmin }) {
  await shows("admin", "identity.whoami");
  await shows("true", "identity.can", { verb: "write", kind: "config", name: "a" });
  const verbs = ["read", "write", "delete"];
  await call("identity.putRole", "editor", [{ kind: "config", prefix: "", verbs }]);
  await shows("editor", "identity.roles");
  await call("identity.putPrincipal", "ann", ["editor"]);
  await call("identity.limitPrincipal", "ann", { leasesMax: 100 });
  await shows("ann", "identity.principals");
  const { id, token } = await call("identity.createToken", { principal: "ann" });
  await shows(id, "identity.tokens");

  const ann = connect(token);
  const storedAt = async (key) => (await asAdmin(`GET /v1/config/${key}`)).value;
  for (const decision of ["reject", "withdraw", "approve"]) {
    const proposed = await ann.call("config.requests.propose", [{ key: "prod/b", value: 2 }]);
    const amended = await ann.call("config.requests.amend", proposed, [
      { key: "prod/b", value: 3 },
    ]);
    await shows("prod/b", "config.requests.list");
    const latest = await ann.call("config.requests.refresh", amended);
    await (decision === "withdraw" ? ann.call : call)(`config.requests.${decision}`, latest);
    await shows("prod/b", "config.requests.get", latest.id);
    await shows("ann", "config.requests.records", { state: "decided" });
    expect(await storedAt("prod/b")).toBe(decision === "approve" ? 3 : undefined);
  }

  await call("identity.revokeToken", id);
  await call("identity.deletePrincipal", "ann");
  await call("identity.deleteRole", "editor");
  await shows("action", "identity.audit");
}

async function membership({ call, shows, cluster, catchUp, asAdmin }) {
  await shows((await asAdmin("GET /v1/cluster")).storeId, "cluster.storeId");
  await shows("enabled", "cluster.backups");
  await call("cluster.transfer", { to: "n1" });
  const add = async (id: string) => {
    const { node, member } = await cluster.newcomer(id);
    await call("cluster.addLearner", member);
    await catchUp(node);
    await call("cluster.update", id, { apiUrl: member.apiUrl.replace("127.0.0.1", "localhost") });
  };
  await add("n4");
  await call("cluster.promote", "n4");
  await call("cluster.remove", "n4");
  await add("n5");
  await call("cluster.replace", "n3", { by: "n5" });
  const { members } = await call("cluster.status", { endpoint: cluster.urls[0] });
  expect(members.map(({ id, kind }) => `${id} ${kind}`)).toEqual([
    "n1 voter",
    "n2 voter",
    "n5 voter",
  ]);
}

test("the released SDK runs every method", { timeout: 300_000 }, async () => {
  const site = await startSite();
  for (const part of [config, coordination, jobs, identityAndChangeRequests, membership])
    await part(site);
  await site.call("shutdown", { interrupt: true, timeoutMs: 1_000 });
  site.start("close");
  expect([...site.unused], "methods that were not called").toEqual([]);
});
