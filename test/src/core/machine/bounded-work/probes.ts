/** One valid use of every command and every query, aimed at the keys under `jobs/` where it can be. */
import { at } from "../../../../../src/core/base/assert.ts";
import type { CommandBody } from "../../../../../src/core/machine/command.ts";
import { locksTogetherMax, rangeDeleteKeysMax } from "../../../../../src/core/machine/limits.ts";
import type { Query } from "../../../../../src/core/machine/query.ts";
import { readMeta } from "../../../../../src/core/machine/state/meta.ts";
import { toRevision } from "../../../../../src/core/machine/types.ts";
import { toNodeId } from "../../../../../src/core/raft/types.ts";
import { bytes, leaseId, type MachineFixture, make } from "../machine-fixture.ts";

const member = toNodeId("n1");
const none = { kind: "none" } as const;
const digest = "x".repeat(43);

/** Yields commands that succeed in this order. It receives the result of each. */
export function* commands(machine: MachineFixture): Generator<CommandBody, void, never> {
  const json = (key: string, text: string) => ({
    ...make.put(key, text),
    contentType: "application/json",
  });
  yield json("jobs/0", "1");
  yield make.add("jobs/0", 1);
  const { modRevision: endRevision } = yield json("jobs/0", "3");
  yield { kind: "configPurge", key: "jobs/0", versions: [{ isStaged: false, endRevision }] };
  yield make.rollout("jobs/0", "4");
  yield make.raiseRollout("jobs/0", 60);
  yield make.endRollout("jobs/0", "promoted");
  yield make.transaction([], { "jobs/00": "a", "jobs/01": "b" });
  yield make.remove("jobs/00");

  const change = { key: "jobs/02", value: bytes("1") };
  const { revision } = yield {
    kind: "reviewPropose",
    changes: [{ ...change, precondition: none, contentType: "application/json", comment: null }],
    comment: null,
    rollout: null,
    amends: null,
  };
  yield {
    kind: "reviewDecide",
    state: "approved",
    revision,
    size: 1,
    reason: null,
    changes: [change],
  };

  const lease = (yield make.lease(60_000)).leaseId;
  yield make.put("jobs/03", "leased", { lease });
  yield make.renew(lease);
  const { fence } = yield make.acquireWith(lease, "a");
  const { ticket } = yield make.acquire("a", { waitMs: 60_000 });
  yield make.ask("a");
  yield { ...make.release("a", lease, fence), kind: "lockProclaim", owner: "me" };
  yield make.cancel("a", ticket);
  yield make.release("a", lease, fence);
  yield make.acquireAll(["b", "c"]);
  const others = Array.from({ length: locksTogetherMax - 1 }, (_, number) => `set/${number}`);
  yield { ...make.acquire("b", { waitMs: 60_000 }), others };
  yield make.breakLock("b");
  yield make.revoke(lease);

  // Each run rewrites the key of `locks.once`, and the record is full from the tenth on.
  const name = "jobs/report";
  yield json(`${name}/last-run`, '{"tick":0,"attempt":1,"fence":1,"outcome":"succeeded"}');
  yield { kind: "jobPut", name, schedule: { cron: "* * * * *", timeZone: "UTC", nextTick: 1 } };
  for (let tick = 1; tick <= 11; tick++) {
    const run = yield make.startJob(name, tick);
    yield make.finishJob(name, run.fence, "failed", "x".repeat(512));
  }
  yield { kind: "jobRetry", name, tick: null };
  const reason = "x".repeat(1_024);
  yield make.startJob(name, 12);
  yield { kind: "jobPause", name, by: null, reason };
  yield { kind: "jobTrigger", name, by: null, reason };
  yield { kind: "jobCancel", name, by: null, reason, tick: null };
  yield { kind: "jobResume", name, reason };
  yield make.startJob("jobs/kept", 1);
  yield { kind: "jobDelete", name };

  yield { kind: "identityBegin", id: "t1", digest, label: null };
  yield { kind: "rolePut", name: "r", grants: [{ kind: "config", verbs: ["read"], prefix: "" }] };
  yield { kind: "principalPut", name: "ann", roles: [] };
  yield { kind: "principalLimit", name: "ann", leasesMax: 1 };
  yield { kind: "tokenCreate", id: "t2", principal: "ann", digest, expiresAtMs: null, label: null };
  yield { kind: "tokenRevoke", id: "t2" };
  yield { kind: "principalDelete", name: "ann" };
  yield { kind: "roleDelete", name: "r" };
  yield { kind: "identityRecover", member, principal: "bob", id: "t3", digest };

  const { quotaBytes, clusterVersion: version } = readMeta(machine.tables);
  yield {
    kind: "memberHello",
    id: member,
    instanceId: "i",
    version,
    stateBytesMax: quotaBytes,
    protections: ["encryption"],
    masterKeyIds: ["0123abcd"],
  };
  yield { kind: "membershipAsk", ids: [member] };
  yield { kind: "stateCheck", member, previous: null, slice: { table: "config", below: null } };
  yield { kind: "stateReport", member, hashed: null };
  yield { kind: "historyPin", revision: toRevision(machine.revision), member };

  // One entry deletes as many rules as it can, and each has an audit record.
  for (let first = 0; first < rangeDeleteKeysMax; first += 50) {
    const keys = Array.from({ length: 50 }, (_, i) => [`_policies/teams/${first + i}/`, "{}"]);
    yield make.transaction([], Object.fromEntries(keys));
  }
  yield make.removeRange("_policies/teams/");

  yield make.put("_policies/jobs/", '{"keptVersionsMax":0,"keysMax":1000000}');
  yield make.removeRange("jobs/", { inParts: true });
  yield make.put(
    "_policies/jobs/",
    '{"keptVersionsMax":0,"keysMax":1000000,"approvalRequired":true}',
  );
  yield { ...make.removeRange("jobs/", { inParts: true }), override: "x".repeat(256) };
  yield { kind: "historyCompact", revision: toRevision(machine.revision) };
}

/** The first page of every query, about now and about the oldest revision of the window. */
export function queries(machine: MachineFixture): readonly Query[] {
  const { compactRevision, revision: newest } = readMeta(machine.tables);
  const [prefix, key] = ["jobs/", "jobs/100000"];
  const page = { after: null, limit: 1_000, bytesMax: 1024 * 1024 };
  const past = [compactRevision, Math.ceil((compactRevision + newest) / 2)].map(toRevision);
  const identities = ["roleList", "principalList", "tokenList"] as const;
  return [
    ...[null, ...past].flatMap((revision): Query[] => [
      { kind: "config", key, revision },
      { kind: "configList", prefix, revision, ...page },
      { kind: "configList", prefix: "", delimiter: "/", revision, ...page },
    ]),
    ...past.flatMap((revision): Query[] => [
      { kind: "configVersion", key, revision },
      { kind: "rollbackPlan", prefix, toRevision: revision, fromRevision: null, ...page },
      { kind: "restorableKeys", prefix, revision, ...page },
      { kind: "configChanges", prefix, since: { revision, wallTimeMs: 0 }, ...page },
      {
        kind: "configChanges",
        prefix,
        since: { revision, wallTimeMs: 0 },
        ...page,
        filter: { rules: true, author: "nobody" },
      },
    ]),
    { kind: "configHistory", key, before: null, ...page },
    { kind: "purgePlan", key, values: null, after: null },
    { kind: "rangeDeletePlan", command: make.removeRange(prefix, { inParts: true }) },
    { kind: "deletePartEnd", prefix, bytesMax: 1024 * 1024 },
    { kind: "oldestChanges" },
    { kind: "policies" },
    { kind: "lease", leaseId: leaseId("l1") },
    { kind: "leaseList", ...page },
    { kind: "lock", name: "c", queueLimit: 100 },
    { kind: "fence", name: "c", fence: at(past, 1) },
    { kind: "lockList", prefix: "", ...page },
    { kind: "job", name: "jobs/kept" },
    { kind: "changeRequestList", id: null, before: null, limit: page.limit },
    { kind: "jobList", prefix: "", ...page },
    ...identities.map((kind) => ({ kind, ...page })),
    { kind: "auditList", before: null, principal: null, action: null, ...page },
    { kind: "adminToken" },
    { kind: "self" },
    { kind: "permission", required: { kind: "config", verb: "read", exact: key } },
  ];
}
