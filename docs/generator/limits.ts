import { jsonDepthMax } from "../../api/contract/json-text.ts";
import { defaultApiLimits as api } from "../../api/limits/defaults.ts";
import { batchBytesMax } from "../../api/limits/work-queues.ts";
import { batchOperationsMax } from "../../api/rest/batches/batch-routes.ts";
import { snapshotDownloadsMax } from "../../api/rest/cluster/backup-routes.ts";
import { clientListsMax } from "../../api/rest/cluster/client-routes.ts";
import { windowSharesMax } from "../../api/watch/watch-credit.ts";
import { narrowedTargetsMax, targetsMax } from "../../api/watch/watch-opening.ts";
import { reportCharactersMax, reportsPerSecondMax } from "../../api/watch/watch-reports.ts";
import * as machine from "../../src/core/machine/limits.ts";
import { membersMax } from "../../src/core/raft/limits.ts";
import { partBytesMax } from "../../src/core/service/config/prefix-delete.ts";
import { depthMax, fileBytesMax } from "../../src/node/formats/reading.ts";
import { bytes, count, duration, table } from "./markdown.ts";

const groups: Record<string, Record<string, string>> = {
  Requests: {
    Value: `${bytes(machine.valueBytesMax)}, or less with \`KEYHOLD_VALUE_BYTES_MAX\``,
    "JSON nesting in batches, transactions, rollouts, patches and references (a single put has no limit)":
      count(jsonDepthMax),
    "Key or lock name": bytes(machine.nameBytesMax),
    "Owner, client name or content type": bytes(machine.labelBytesMax),
    Comment: bytes(machine.commentBytesMax),
    "`Idempotency-Key`": bytes(machine.requestIdBytesMax),
    Batch: `${batchOperationsMax} operations, ${bytes(batchBytesMax)}`,
    Transaction: `${machine.conditionsMax} conditions, ${machine.transactionWritesMax} writes, ${bytes(batchBytesMax)}`,
    "Prefix delete": `${count(machine.rangeDeleteKeysMax)} keys; ${bytes(machine.rangeDeleteKeyBytesMax)} of key names; ${bytes(machine.rangeDeleteBytesMax)} of values if it has more than ${machine.transactionWritesMax} keys`,
    "One part of a larger prefix delete": `${machine.rangeDeletePartKeysMax} keys and ${bytes(partBytesMax)} of values, with [exceptions](../internals/flow-control.md#work-in-parts)`,
    "Config file read by the CLI": `${bytes(fileBytesMax)}, nested ${depthMax} levels deep`,
    "Any other request body": bytes(api.bodyBytesMax),
    "Request headers": `${api.headersMax}, ${bytes(api.headerBytesMax)} in total`,
    "Time to send the headers, and the body": `${duration(api.headersTimeoutMs)}, ${duration(api.bodyTimeoutMs)}`,
  },
  "Locks and leases": {
    "Lease TTL": `${duration(machine.leaseTtlMsMin)} to ${duration(machine.leaseTtlMsMax)}`,
    "Wait for a lock": duration(machine.waitMsMax),
    "Lock delay": duration(machine.lockDelayMsMax),
    "Leases, including those of waiters": count(machine.leasesMax),
    "Keys, holds and waits on one lease": count(machine.holdingsPerLeaseMax),
    "Holders of one lock": count(machine.holdersMax),
    "Waiters for one lock": count(machine.queueLengthMax),
    "Locks acquired together": count(machine.locksTogetherMax),
    "Reentrant acquires of one hold": count(machine.holdCountMax),
    "Scheduled jobs": `${count(machine.jobsMax)}, each with its last ${machine.jobRunsMax} runs and ${bytes(machine.jobErrorBytesMax)} of each error`,
    "Waiting triggers and retries of a job": count(machine.jobRequestsMax),
  },
  Cluster: {
    Members: count(membersMax),
    "History of each key, unless a policy sets it": `${count(machine.versionsKeptDefault)} versions; ${machine.deletedKeptMs / 86_400_000} days after a delete`,
    "Records of decided change requests": `${machine.changeRequestKeptMs / 86_400_000} days; at most ${count(machine.changeRequestsDecidedMax)}, and 1/${1 / machine.changeRequestQuotaShare} of the quota`,
    "Window for watches and reads at a revision": `${count(machine.revisionsKeptMax)} revisions, ${bytes(machine.historyBytesMax)} of superseded values`,
    "Requests remembered for idempotency": `${count(machine.requestsMax)}, for ${duration(machine.requestAgeMsMax)}`,
    Schemas: `${machine.schemasMax}, ${bytes(machine.schemaBytesMax)} each`,
    Policies: count(machine.policiesMax),
    "Active rollouts": `${machine.rolloutsMax}, each started with ${machine.rolloutStepsMax} steps and a value of ${bytes(machine.rolloutBytesMax)}`,
    Roles: `${count(machine.rolesMax)}, each with ${machine.grantsPerRoleMax} grants`,
    Principals: `${count(machine.principalsMax)}, each with ${machine.rolesPerPrincipalMax} roles`,
    Tokens: count(machine.tokensMax),
    "Audit records": `${count(machine.auditRecordsMax)} in each of four groups. A group takes about 3 MB, or 41 MB if all are large changes of roles.`,
    "Permissions in one audit record": `${bytes(machine.auditedListBytesMax)} of added ones, and as much of removed ones, the widest first`,
  },
  Watches: {
    "Targets of one watch": count(targetsMax),
    "Targets after prefixes are narrowed to the caller's grants": count(narrowedTargetsMax),
    "Unacknowledged messages of one watch": count(api.watch.windowPackets),
    "Unacknowledged events of one watch": `${bytes(api.watch.windowBytes)}, divided by the watches on its socket; at least ${bytes(api.watch.windowBytes / windowSharesMax)}`,
    "Report of one watch": `32 rejected keys, ${count(reportCharactersMax)} characters of key names, ${reportsPerSecondMax} a second`,
    "Message from a Socket.IO client": bytes(api.watch.messageBytesMax),
  },
  "Calls on one Socket.IO connection": {
    "Unanswered calls": count(api.calls.inFlightMax),
    "Unanswered renewals and releases, counted separately": count(api.calls.exemptMax),
    "Long polls, counted separately": count(api.calls.exemptMax),
    "Result of one call": bytes(api.calls.answerBytesMax),
    "Results of reads that wait to be sent": bytes(api.calls.unsentBytesMax),
    "Leases with notices": count(api.watch.leasesPerSocketMax),
    "Jobs with notices": `${count(api.calls.jobsPerSocketMax)}; ${count(api.calls.jobsMax)} for all connections of a node`,
  },
  "Each node": {
    "Client connections": `${count(api.connectionsMax)}, or fewer if \`ulimit -n\` is low`,
    "Socket.IO clients": count(api.watch.socketsMax),
    "Key names in the reports of all clients": `${count(api.watch.reportedCharactersMax)} characters. Further reports count as \`incomplete\``,
    "Lists of clients in progress": `${clientListsMax}, and as many for other members`,
    "Downloads of a full snapshot": count(snapshotDownloadsMax),
    "Waiting lock acquires": count(api.waitersMax),
    "Buffered output for all Socket.IO clients": bytes(api.watch.sendingBytesMax),
    "Buffered REST responses": bytes(api.responses.sendingBytesMax),
    "Incomplete request bodies": bytes(api.bodies.unfinishedBytesMax),
  },
};

export const limitsPage: string = `# Limits

These limits are fixed, except where a row says what changes them. Rate limits, queue sizes and the storage quota are
[settings](settings.md).

${Object.entries(groups)
  .map(([title, limits]) => `## ${title}\n\n${table(["Limit", "Value"], Object.entries(limits))}`)
  .join("\n\n")}

## Slow clients

A node serves the requests of one connection in order, and reads snapshots page by page as the client consumes them. It disconnects a REST
client that reads nothing for ${duration(api.responses.slowReaderMs)}, or for ${duration(api.responses.slowReaderContendedMs)} when other clients are waiting for buffer space. For Socket.IO clients the times are
${duration(api.watch.slowConsumerMs)} and ${duration(api.watch.slowConsumerContendedMs)}.
`;
