/**
 * This file lists what etcd's clients can call, by path, and what answers it.
 */
import { err, ok, type Result } from "../../src/base/result.ts";
import { tooManyOpen } from "../contract/problem.ts";
import type { Reply } from "../http/reply.ts";
import { openInPlace } from "../limits/places.ts";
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
import { grant, grantRequest, keepAlive, leaseRequest, leases, revoke, timeToLive, timeToLiveRequest } from "./leases.ts";
import { lock, lockRequest, unlock, unlockRequest } from "./locks.ts";
import { type MessageSource, MessageStream } from "./message-stream.ts";
import { deleteRequest, putRequest } from "./operations.ts";
import { message, messageText, type Reader, readMessage } from "./proto-json.ts";
import { range, rangeRequest } from "./range.ts";
import { watch, watchRequest } from "./watch.ts";

/** A call that can be made; `isLarge`: its answer may have megabytes, and waits until others have read theirs. */
export type GatewayCall = {
  readonly handle: (json: unknown, call: Call) => Promise<Result<Reply, EtcdError>>;
  readonly isLarge: boolean;
  /** Its request may hold values. Other requests are small, since many of them stay in memory for as long as they wait. */
  readonly takesValues: boolean;
  /** It keeps a lock, or gives it back: answered also when its principal has used up its budget. */
  readonly isAlwaysServed: boolean;
  /** It may stay in the queue of a lock, which is no load. */
  readonly waitsForOthers: boolean;
};

/** By path below `/v3`. */
export const gatewayCalls: { readonly [path: string]: GatewayCall } = {
  "/kv/range": unary(rangeRequest, range, { isLarge: true }),
  "/kv/put": unary(putRequest, put, { takesValues: true, mayBeFirst: true }),
  "/kv/deleterange": unary(deleteRequest, deleteRange),
  "/kv/txn": unary(transactionRequest, transaction, { isLarge: true, takesValues: true }),
  "/kv/compaction": unary(compactionRequest, compaction),
  "/lease/grant": unary(grantRequest, grant, { mayBeFirst: true }),
  "/lease/keepalive": unary(leaseRequest, keepAlive, { isAlwaysServed: true }),
  ...atBothPaths("/lease/revoke", unary(leaseRequest, revoke, { isAlwaysServed: true })),
  ...atBothPaths("/lease/timetolive", unary(timeToLiveRequest, timeToLive)),
  ...atBothPaths("/lease/leases", unary(message({}), leases, { isLarge: true })),
  "/watch": streamed(watchRequest, watch),
  "/lock/lock": unary(lockRequest, lock, { waitsForOthers: true }),
  "/lock/unlock": unary(unlockRequest, unlock, { isAlwaysServed: true }),
  "/election/campaign": unary(campaignRequest, campaign, { waitsForOthers: true }),
  "/election/leader": unary(electionRequest, leader),
  "/election/observe": streamed(electionRequest, observe),
  "/election/proclaim": unary(proclaimRequest, proclaim),
  "/election/resign": unary(resignRequest, resign, { isAlwaysServed: true }),
  "/maintenance/status": unary(message({}), status),
  "/cluster/member/list": unary(message({}), memberList),
};

/** Stands in for every other path under `/v3`. */
export const unsupportedCall = unary(
  message({}),
  async () =>
    reject("unimplemented", "Keyhold does not serve this etcd call. Manage users, members and snapshots with the keyhold CLI."),
  { mayBeFirst: true },
);

/** The only call that takes no token. */
export const signIn = unary(authenticateRequest, authenticate, { mayBeFirst: true });

/** A call with one request and one response. `mayBeFirst`: it can run at revision 0, because it creates a revision or has no caller. */
function unary<Request>(
  reader: Reader<Request>,
  answer: (request: Request, call: Call) => Promise<Result<object, EtcdError>>,
  { isLarge = false, takesValues = false, isAlwaysServed = false, waitsForOthers = false, mayBeFirst = false } = {},
): GatewayCall {
  return {
    isLarge,
    takesValues,
    isAlwaysServed,
    waitsForOthers,
    async handle(json, call) {
      const request = readMessage(reader, json);
      if (!request.ok) return request;
      if (!mayBeFirst) await leaveRevisionZero(call);
      const answered = await answer(request.value, call);
      return answered.ok ? ok({ status: 200, headers: jsonHeaders, body: messageText(answered.value) }) : answered;
    },
  };
}

/** A call whose answers have no end. */
function streamed<Request>(
  reader: Reader<Request>,
  open: (request: Request, call: Call) => Promise<Result<MessageSource, EtcdError>>,
): GatewayCall {
  return {
    isLarge: false,
    takesValues: false,
    isAlwaysServed: false,
    waitsForOthers: false,
    async handle(json, call) {
      const request = readMessage(reader, json);
      if (!request.ok) return request;
      await leaveRevisionZero(call);
      const { context, caller } = call;
      const stream = await openInPlace({ places: context.watches, caller }, async () => {
        const source = await open(request.value, call);
        return source.ok ? ok(new MessageStream(source.value, context)) : source;
      });
      if (stream.ok) return ok({ status: 200, headers: jsonHeaders, body: "", stream: stream.value });
      return "limit" in stream.error ? rejectWithProblem(tooManyOpen(stream.error)) : err(stream.error);
    },
  };
}

/** Some clients still use the older path. */
function atBothPaths(path: string, call: GatewayCall): { readonly [path: string]: GatewayCall } {
  return { [path]: call, [`/kv${path}`]: call };
}

/** The headers of every answer. */
export const jsonHeaders = ["Content-Type", "application/json"];
