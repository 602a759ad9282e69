// The calls of etcd's JSON gateway: the message that each one reads, and the function that runs it.
import { err, ok, type Result } from "../../src/core/base/result.ts";
import { tooManyOpen } from "../contract/problem.ts";
import type { Reply } from "../contract/reply.ts";
import { type Call, leaveRevisionZero } from "./call.ts";
import { authenticate, authenticateRequest, memberList, status } from "./cluster.ts";
import { deleteRange } from "./delete-range.ts";
import {
  campaign,
  campaignRequest,
  electionRequest,
  leader,
  observe,
  proclaim,
  proclaimRequest,
  resign,
  resignRequest,
} from "./elections.ts";
import { type EtcdError, reject, rejectWithProblem } from "./errors.ts";
import { compaction, compactionRequest, put, transaction, transactionRequest } from "./kv.ts";
import {
  grant,
  grantRequest,
  keepAlive,
  leaseRequest,
  leases,
  revoke,
  timeToLive,
  timeToLiveRequest,
} from "./leases.ts";
import { lock, lockRequest, unlock, unlockRequest } from "./locks.ts";
import { type MessageSource, MessageStream } from "./message-stream.ts";
import { deleteRequest, putRequest } from "./operations.ts";
import { message, messageText, type Reader, readMessage } from "./proto-json.ts";
import { range, rangeRequest } from "./range.ts";
import { watch, watchRequest } from "./watch.ts";

type CallTraits = {
  /** It needs no token. */
  readonly isOpen?: boolean;
  /** Its response can have megabytes, so it waits for the budget of unsent responses. */
  readonly isLarge?: boolean;
  /** It holds many operations, so it is scheduled as bulk work. */
  readonly isBulk?: boolean;
  /**
   * The request may contain values. Other requests have a small size limit, because many of them
   * stay in memory while they wait.
   */
  readonly takesValues?: boolean;
  /** It may wait for a lock, which does not count as load. */
  readonly waitsForOthers?: boolean;
  /** It can run at revision 0, because it creates a revision or has no caller. */
  readonly mayBeFirst?: boolean;
};

export type GatewayCall = CallTraits & {
  readonly handle: (json: unknown, call: Call) => Promise<Result<Reply, EtcdError>>;
};

/** The endpoints, by their path under `/v3`. */
export const gatewayCalls: { readonly [path: string]: GatewayCall } = {
  "/kv/range": unary(rangeRequest, range, { isLarge: true }),
  "/kv/put": unary(putRequest, put, { takesValues: true, mayBeFirst: true }),
  "/kv/deleterange": unary(deleteRequest, deleteRange),
  "/kv/txn": unary(transactionRequest, transaction, {
    isLarge: true,
    isBulk: true,
    takesValues: true,
  }),
  "/kv/compaction": unary(compactionRequest, compaction),
  "/lease/grant": unary(grantRequest, grant, { mayBeFirst: true }),
  "/lease/keepalive": unary(leaseRequest, keepAlive),
  ...atBothPaths("/lease/revoke", unary(leaseRequest, revoke)),
  ...atBothPaths("/lease/timetolive", unary(timeToLiveRequest, timeToLive)),
  ...atBothPaths("/lease/leases", unary(message({}), leases, { isLarge: true })),
  "/watch": streamed(watchRequest, watch),
  "/lock/lock": unary(lockRequest, lock, { waitsForOthers: true }),
  "/lock/unlock": unary(unlockRequest, unlock),
  "/election/campaign": unary(campaignRequest, campaign, { waitsForOthers: true }),
  "/election/leader": unary(electionRequest, leader),
  "/election/observe": streamed(electionRequest, observe),
  "/election/proclaim": unary(proclaimRequest, proclaim),
  "/election/resign": unary(resignRequest, resign),
  "/maintenance/status": unary(message({}), status),
  "/cluster/member/list": unary(message({}), memberList),
};

/** Handles every other path under `/v3`. */
export const unsupportedCall = unary(
  message({}),
  async () =>
    reject(
      "unimplemented",
      "Keyhold does not serve this etcd call. Manage users, members and snapshots with the keyhold CLI.",
    ),
  { mayBeFirst: true },
);

export const signIn = unary(authenticateRequest, authenticate, { isOpen: true, mayBeFirst: true });

/** A call with one request and one response. */
function unary<Request>(
  reader: Reader<Request>,
  handle: (request: Request, call: Call) => Promise<Result<object, EtcdError>>,
  traits: CallTraits = {},
): GatewayCall {
  return {
    ...traits,
    async handle(json, call) {
      const request = readMessage(reader, json);
      if (!request.ok) return request;
      if (!traits.mayBeFirst) await leaveRevisionZero(call);
      const result = await handle(request.value, call);
      return result.ok
        ? ok({ status: 200, headers: jsonHeaders, body: messageText(result.value) })
        : result;
    },
  };
}

/** An endpoint that streams its responses. */
function streamed<Request>(
  reader: Reader<Request>,
  open: (request: Request, call: Call) => Promise<Result<MessageSource, EtcdError>>,
): GatewayCall {
  return {
    async handle(json, call) {
      const request = readMessage(reader, json);
      if (!request.ok) return request;
      await leaveRevisionZero(call);
      const { context, caller } = call;
      const stream = await context.watches.openStream(caller, async () => {
        const source = await open(request.value, call);
        return source.ok ? ok(new MessageStream(source.value, context)) : source;
      });
      if (stream.ok)
        return ok({ status: 200, headers: jsonHeaders, body: "", stream: stream.value });
      return "limit" in stream.error
        ? rejectWithProblem(tooManyOpen(stream.error))
        : err(stream.error);
    },
  };
}

/** Some clients still use the older path. */
function atBothPaths(path: string, call: GatewayCall): { readonly [path: string]: GatewayCall } {
  return { [path]: call, [`/kv${path}`]: call };
}

export const jsonHeaders = ["Content-Type", "application/json"];
