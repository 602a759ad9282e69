import type { ConcurrencyLimit } from "../../api/contract/problem.ts";
import type { WatchLimit } from "../../api/watch/watch-opening.ts";
import { errorTable, type KeyholdErrorCode } from "../../openapi/client/errors.ts";
import { problems } from "../../openapi/generated/problems.ts";
import type { LimitName } from "../../src/core/machine/command.ts";
import type { OverloadLimit } from "../../src/core/service/pending-limits.ts";
import { code, table } from "./markdown.ts";

type HttpCode = keyof typeof problems;

/** What to do, where the error's title does not make it obvious. */
const advice: Partial<Record<HttpCode, string>> = {
  invalid_request: "See `detail` or `errors`. Unknown query parameters are rejected too.",
  permission_denied: "The response names the action and the resource.",
  origin_not_allowed: "Add the page's host to `KEYHOLD_ALLOWED_HOSTS`.",
  misdirected_request: "Add the `Host` to `KEYHOLD_ALLOWED_HOSTS`.",
  method_not_allowed: "Use a method from `Allow`.",
  not_holder: "Stop the protected work.",
  out_of_range: "The response has the counter's value.",
  approval_required: "Propose the change for approval.",
  reference_broken: "It is missing, circular or too deep, or has other fields.",
  not_caught_up: "Try again when `lagEntries` is small.",
  id_reused: "Choose a new ID.",
  compacted: "Read the current state, or watch from a snapshot.",
  lease_gone: "Start again with a new `Idempotency-Key`.",
  revision_mismatch: "Read the key and decide again.",
  store_changed: "The cluster was recreated or restored; your locks and leases are gone.",
  too_large: "See [Limits](limits.md).",
  unsupported_media_type:
    "Send `application/json` in UTF-8, without `Content-Encoding`. A config value may have any type but the form type that `curl -d` defaults to.",
  request_mismatch: "Use a new `Idempotency-Key`.",
  schema_violation: "See `violations`.",
  precondition_required: "Send `If-Match` or `If-None-Match`.",
  limit_reached: "See [below](#limit_reached).",
  internal: "Search the node's log for the response's `Keyhold-Request-Id`.",
  overloaded: "See [below](#overloaded).",
  not_ready: "Only `/readyz` returns it, as its result. Retry any other 503.",
  outcome_unknown: "Retry with the same `Idempotency-Key`, or read.",
  revision_not_reached: "Try another node.",
  quota_exceeded: "Delete data, or raise `KEYHOLD_MAP_BYTES_MAX`.",
  prefix_full: "Delete keys under the prefix.",
};

const overloads: Record<OverloadLimit, string> = {
  backlogMax: "Load shedding: `KEYHOLD_BACKLOG_MAX` requests have been waiting for a second.",
  connections: "The node has its maximum of client connections.",
  connectionsPerAddress:
    "Your address uses its share of them (`KEYHOLD_ADDRESS_CONNECTIONS_PERCENT`).",
  sockets: "The node has its maximum of Socket.IO clients.",
  sendingBytes: "Too many response bytes are waiting for clients to read them.",
  unfinishedBodyBytes: "Too many bytes of incomplete request bodies are buffered.",
  pendingProposalsMax: "Too many writes are in flight (`KEYHOLD_PENDING_PROPOSALS_MAX`).",
  pendingBytesMax: "The writes in flight are too large (`KEYHOLD_PENDING_BYTES_MAX`).",
  pendingReadsMax: "Too many reads are in flight (`KEYHOLD_PENDING_READS_MAX`).",
  uncommittedLimit:
    "The cluster cannot commit fast enough: the write timed out behind others, or the leader reached `KEYHOLD_UNCOMMITTED_BYTES_MAX`. Check the followers.",
  applyLag: "The leader has too many committed entries left to apply.",
  requestTimeoutMs: "The request timed out in a queue on the node.",
  batchWaitingBytes: "Too many bytes of batches, transactions and large JSON bodies are queued.",
  batchTimeoutMs: "Such a request, or an operation in a batch, timed out before it started.",
  batchAnswerBytes:
    "The result does not fit into the batch's response or the socket's output. Send this read as a separate request.",
  clientLists: "Too many lists of clients are waiting for other members or for reports.",
  snapshotDownloads: "Too many downloads of a full snapshot are in progress on this node.",
  callsInFlight:
    "Too many calls on one Socket.IO connection have no answer yet. With the title `Client has a backlog`, the call waited too long in the SDK.",
  followsMs: "A write that this one `follows` was rejected, or has not reached the log in time.",
  heavyRequestsMax:
    "An expensive request, such as a rollback or a wide transaction, waited half its timeout for a slot.",
  refusalsAtOnceMax:
    "Too many denied requests are waiting for the node to confirm that its permissions are current.",
  jwtChecks: "Too many JWTs are waiting for verification.",
  jwtKeys:
    "The node does not have the JWT's key, and has not been able to fetch its issuer's keys since it first saw that key.",
  schemaCheckMs: "Schema validation did not finish within the request's timeout.",
  schemaRestMs: "A schema recently exceeded its time limit and is suspended for `retryAfterMs`.",
  schemaRoundsMax: "Schemas or values kept changing while the write was being validated.",
};

const limitsReached: Record<LimitName | ConcurrencyLimit["limit"] | WatchLimit, string> = {
  leases: "Leases in the cluster",
  leasesPerPrincipal: "Leases of your principal",
  queueLength: "Waiters for one lock",
  holdingsPerLease: "Keys, holds and waits on one lease",
  holdCount: "Reentrant acquires of one hold",
  rollouts: "Active rollouts",
  jobs: "Scheduled jobs in the cluster",
  jobRequests: "The triggers and retries that wait for one job",
  roles: "Roles",
  principals: "Principals",
  tokens: "Tokens",
  waitersPerNode: "Waiting acquires on this node",
  waitersPerPrincipal: "`KEYHOLD_PRINCIPAL_WAITERS_MAX`",
  watchesPerNode: "`KEYHOLD_WATCHES_MAX`",
  watchesPerPrincipal: "`KEYHOLD_PRINCIPAL_WATCHES_MAX`",
  watchesPerSocket: "`KEYHOLD_WATCHES_PER_CONNECTION_MAX`",
  narrowedTargets: "Targets of a watch after narrowing to your grants",
  watchTargetCharacters: "Total length of all watch targets on this node",
};

// `retryable` marks what a node sends. `unreachable` ends the SDK's retries of failed connections.
const isRetryable = (name: KeyholdErrorCode) =>
  errorTable[name].retryable || name === "unreachable";
const byLimit = (texts: Record<string, string>) =>
  Object.entries(texts).map(([limit, text]) => [code(limit), text]);

const httpCodes = (Object.keys(problems) as HttpCode[]).toSorted(
  (a, b) => problems[a].status - problems[b].status || (a < b ? -1 : 1),
);

/** The titles of codes such as `key_not_found` only repeat them, so they share a row. */
const notFound = httpCodes.filter((name) => name.endsWith("_not_found") && !(name in advice));

function httpTable(names: readonly HttpCode[]): string {
  const rows = names.flatMap((name) => {
    const { status, title } = problems[name];
    if (!notFound.includes(name))
      return [[String(status), code(name), `${title}. ${advice[name] ?? ""}`.trim()]];
    return name === notFound[0]
      ? [[String(status), notFound.map(code).join(", "), "The resource does not exist."]]
      : [];
  });
  return table(["Status", "Code", "Meaning"], rows);
}

const otherCodes = (Object.keys(errorTable) as KeyholdErrorCode[]).filter(
  (name) => !Object.hasOwn(problems, name),
);
const otherRows = otherCodes.map((name) => [code(name), errorTable[name].meaning]);

export const errorsPage: string = `# Errors

Every error is \`application/problem+json\`. Match on \`code\`, which never changes; \`title\` and \`detail\` may be reworded.

## HTTP errors to retry

The SDK retries these until its deadline. Other clients should [retry them too](../guides/retries.md#which-failures-can-be-retried).

${httpTable(httpCodes.filter(isRetryable))}

## HTTP errors not to retry

${httpTable(httpCodes.filter((name) => !isRetryable(name)))}

## Watch and SDK errors

These have no HTTP status. Retry only ${otherCodes.filter(isRetryable).map(code).join(" and ")}.
A watch that fails with \`slow_consumer\` can be reopened after the last revision that it received.

${table(["Code", "Meaning"], otherRows)}

## overloaded

\`limit\` names the cause and \`max\` its value.

${table(["`limit`", "Cause"], byLimit(overloads))}

## limit_reached

Release or delete something first. \`max\` has the value of the limit.

${table(["`limit`", "Counts"], byLimit(limitsReached))}
`;
