// One valid request for each operation in the OpenAPI spec.
import type { OperationId } from "../../../api/contract/contract.ts";
import { document } from "../../../openapi/generated/document.ts";
import type { Method } from "./harness.ts";

/** A valid request. The resource that it names need not exist. */
export type Sample = { readonly method: Method; readonly path: string; readonly body?: object };

/** A lease that expired during a later test would raise the revision that it checks. */
export const ttlMs = 3_600_000;
const grants = [{ kind: "config", verbs: ["read"], prefix: "samples/" }];
const learner = { id: "n9", peerUrl: "http://127.0.0.1:9", apiUrl: "http://127.0.0.1:19" };

/** By operation id. */
export const samples: Readonly<Record<OperationId, Sample>> = {
  listConfig: { method: "GET", path: "/v1/config" },
  getConfig: { method: "GET", path: "/v1/config/k" },
  listConfigChanges: { method: "GET", path: "/v1/changes" },
  getConfigHistory: { method: "GET", path: "/v1/history/k" },
  putConfig: { method: "PUT", path: "/v1/config/k", body: {} },
  addConfig: { method: "POST", path: "/v1/add/k", body: {} },
  checkConfig: { method: "POST", path: "/v1/check/k", body: {} },
  getRawConfig: { method: "GET", path: "/v1/raw/k" },
  resolveConfig: { method: "GET", path: "/v1/resolve/k" },
  getPolicies: { method: "GET", path: "/v1/policies" },
  patchConfig: { method: "PATCH", path: "/v1/config/k", body: {} },
  deleteConfig: { method: "DELETE", path: "/v1/config/k" },
  deletePrefix: { method: "DELETE", path: "/v1/config?prefix=gone/" },
  listLeases: { method: "GET", path: "/v1/leases" },
  grantLease: { method: "POST", path: "/v1/leases", body: { ttlMs } },
  getLease: { method: "GET", path: "/v1/leases/l1" },
  revokeLease: { method: "DELETE", path: "/v1/leases/l1" },
  keepAliveLease: { method: "POST", path: "/v1/leases/l1/keepalive" },
  listLocks: { method: "GET", path: "/v1/locks" },
  getLock: { method: "GET", path: "/v1/locks/n" },
  acquireLock: { method: "POST", path: "/v1/locks/n/acquire", body: { ttlMs } },
  releaseLock: { method: "POST", path: "/v1/locks/n/release", body: { leaseId: "l1", fence: 1 } },
  verifyLock: { method: "POST", path: "/v1/locks/n/verify", body: { fence: 1 } },
  cancelWait: { method: "DELETE", path: "/v1/locks/n/queue/1" },
  breakLock: { method: "DELETE", path: "/v1/locks/n/holder" },
  askForRelease: { method: "POST", path: "/v1/locks/n/ask", body: {} },
  listJobs: { method: "GET", path: "/v1/jobs" },
  getJob: { method: "GET", path: "/v1/jobs/j" },
  putJob: {
    method: "PUT",
    path: "/v1/jobs/j",
    body: { schedule: { cron: "0 3 * * *", timeZone: "UTC", nextTick: 2 } },
  },
  startJob: { method: "POST", path: "/v1/jobs/j/start", body: { tick: 1, ttlMs } },
  finishJob: { method: "POST", path: "/v1/jobs/j/finish", body: { fence: 1, outcome: "failed" } },
  retryJob: { method: "POST", path: "/v1/jobs/j/retry", body: {} },
  pauseJob: { method: "POST", path: "/v1/jobs/j/pause", body: {} },
  resumeJob: { method: "POST", path: "/v1/jobs/j/resume", body: {} },
  triggerJob: { method: "POST", path: "/v1/jobs/j/trigger", body: {} },
  cancelJob: { method: "POST", path: "/v1/jobs/j/cancel", body: {} },
  deleteJob: { method: "DELETE", path: "/v1/jobs/j" },
  acquireLocks: { method: "POST", path: "/v1/acquire", body: { names: ["n1", "n2"], ttlMs } },
  keepAliveLeases: { method: "POST", path: "/v1/keepalive", body: { leaseIds: ["l1"] } },
  getElection: { method: "GET", path: "/v1/elections/e" },
  campaign: { method: "POST", path: "/v1/elections/e/campaign?holdMs=0", body: { ttlMs } },
  proclaim: {
    method: "POST",
    path: "/v1/elections/e/proclaim",
    body: { leaseId: "l1", fence: 1, value: "v" },
  },
  resign: { method: "POST", path: "/v1/elections/e/resign", body: { leaseId: "l1", fence: 1 } },
  listGroup: { method: "GET", path: "/v1/groups/g" },
  joinGroup: { method: "POST", path: "/v1/groups/g/join", body: { member: "m", ttlMs } },
  leaveGroup: {
    method: "POST",
    path: "/v1/groups/g/leave",
    body: { member: "m", leaseId: "l1", fence: 1 },
  },
  arriveAtBarrier: { method: "POST", path: "/v1/barriers/b?holdMs=0", body: { parties: 2 } },
  diffConfig: { method: "GET", path: "/v1/diff/k?from=0" },
  rollbackConfig: { method: "POST", path: "/v1/rollback/k", body: { toRevision: 1 } },
  purgeConfig: { method: "POST", path: "/v1/purge/k", body: { all: true } },
  rollbackPrefix: {
    method: "POST",
    path: "/v1/rollback",
    body: { prefix: "samples/", toRevision: 0, fromRevision: 0 },
  },
  startRollout: {
    method: "POST",
    path: "/v1/rollouts/k/start",
    body: { value: 100, steps: [{ percent: 1 }] },
  },
  raiseRollout: { method: "POST", path: "/v1/rollouts/k/raise", body: { percent: 75 } },
  promoteRollout: { method: "POST", path: "/v1/rollouts/k/promote", body: {} },
  abortRollout: { method: "POST", path: "/v1/rollouts/k/abort", body: {} },
  listChangeRequests: { method: "GET", path: "/v1/change-requests" },
  proposeChanges: {
    method: "POST",
    path: "/v1/change-requests",
    body: { changes: [{ key: "proposed", value: 1 }] },
  },
  approveChangeRequest: decision("approve"),
  rejectChangeRequest: decision("reject"),
  withdrawChangeRequest: decision("withdraw"),
  refreshChangeRequest: decision("refresh"),
  getChangeRequest: { method: "GET", path: "/v1/change-requests/1" },
  listChangeRecords: { method: "GET", path: "/v1/change-records" },
  dumpConfig: { method: "GET", path: "/v1/dump" },
  compactHistory: { method: "POST", path: "/v1/compact", body: { revision: 0 } },
  runBatch: {
    method: "POST",
    path: "/v1/batch",
    body: { operations: [{ operation: "getConfig", key: "k" }] },
  },
  streamChanges: { method: "GET", path: "/v1/watch?waitMs=0" },
  // The id of another store ends the stream.
  openWatch: {
    method: "POST",
    path: "/v1/watch",
    body: { watchId: "w", targets: [{ kind: "config", key: "k" }], from: "now", storeId: "other" },
  },
  runTransaction: { method: "POST", path: "/v1/txn", body: {} },
  getCluster: { method: "GET", path: "/v1/cluster" },
  listNodes: { method: "GET", path: "/v1/cluster/nodes" },
  listClients: { method: "GET", path: "/v1/clients" },
  addMember: { method: "POST", path: "/v1/cluster/members", body: learner },
  updateMember: {
    method: "PATCH",
    path: "/v1/cluster/members/n8",
    body: { apiUrl: learner.apiUrl },
  },
  promoteMember: { method: "POST", path: "/v1/cluster/members/n8/promote" },
  removeMember: { method: "DELETE", path: "/v1/cluster/members/n8" },
  replaceMember: { method: "POST", path: "/v1/cluster/members/n1/replace", body: { by: "n8" } },
  transferLeadership: { method: "POST", path: "/v1/cluster/transfer", body: {} },
  getSnapshot: { method: "GET", path: "/v1/snapshot" },
  getFullSnapshot: { method: "GET", path: "/v1/snapshot/full" },
  getBackups: { method: "GET", path: "/v1/backups" },
  getSelf: { method: "GET", path: "/v1/identity/self" },
  getPermission: { method: "GET", path: "/v1/identity/permission?verb=read&kind=config" },
  listRoles: { method: "GET", path: "/v1/identity/roles" },
  putRole: { method: "PUT", path: "/v1/identity/roles/sample", body: { grants } },
  deleteRole: { method: "DELETE", path: "/v1/identity/roles/sample" },
  listPrincipals: { method: "GET", path: "/v1/identity/principals" },
  putPrincipal: { method: "PUT", path: "/v1/identity/principals/sample", body: { roles: [] } },
  limitPrincipal: {
    method: "PUT",
    path: "/v1/identity/principals/sample/limits",
    body: { leasesMax: 9 },
  },
  deletePrincipal: { method: "DELETE", path: "/v1/identity/principals/sample" },
  listTokens: { method: "GET", path: "/v1/identity/tokens" },
  createToken: { method: "POST", path: "/v1/identity/tokens", body: { principal: "sample" } },
  revokeToken: { method: "DELETE", path: "/v1/identity/tokens/0" },
  listAudit: { method: "GET", path: "/v1/audit" },
  getSignOn: { method: "GET", path: "/sign-on" },
  getSignOnTokens: { method: "POST", path: "/sign-on/token" },
  revokeSignOnToken: { method: "POST", path: "/sign-on/revocation" },
  getLiveness: { method: "GET", path: "/livez" },
  getReadiness: { method: "GET", path: "/readyz" },
  getMetrics: { method: "GET", path: "/metrics" },
  getOpenApi: { method: "GET", path: "/openapi.json" },
};

function decision(verb: string): Sample {
  return { method: "POST", path: `/v1/change-requests/1/${verb}`, body: { revision: 1 } };
}

/** The operations to which the spec gives this shared parameter, such as `IfMatch`. */
export function operationsWith(parameter: string): readonly OperationId[] {
  return Object.values(document["paths"])
    .flatMap((item) => Object.values(item))
    .filter(({ parameters }) => parameters?.some(({ $ref }) => $ref?.endsWith(`/${parameter}`)))
    .map(({ operationId }) => operationId);
}
