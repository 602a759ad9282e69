/**
 * This file tells etcd's clients about the node and its cluster, and lets them sign in.
 */
import { ok, type Result } from "../../src/base/result.ts";
import { authenticateCaller } from "../auth/authenticate.ts";
import { type Call, headerOf, idOf, rejectWithServiceError } from "./call.ts";
import { type EtcdError, reject } from "./errors.ts";
import { message, type Read, text } from "./proto-json.ts";

/** The version of etcd whose gateway this is like: clients choose by it what they ask for, and under which path. */
const version = "3.5.0";

/** What `GET /version` answers. */
export const versions = { etcdserver: version, etcdcluster: version };

/** Answers `/maintenance/status`. */
export async function status(_request: unknown, call: Call): Promise<Result<object, EtcdError>> {
  const seen = call.context.service.statusFor(call);
  if (!seen.ok) return rejectWithServiceError(seen.error);
  const { leaderId, commitIndex, appliedIndex, term, stateBytes, members, nodeId } = seen.value;
  return ok({
    header: headerOf(call),
    version,
    dbSize: stateBytes,
    dbSizeInUse: stateBytes,
    leader: leaderId === null ? "0" : idOf(leaderId),
    raftIndex: commitIndex,
    raftTerm: term,
    raftAppliedIndex: appliedIndex,
    isLearner: members.find(({ id }) => id === nodeId)?.kind === "learner",
  });
}

/** Answers `/cluster/member/list`. */
export async function memberList(_request: unknown, call: Call): Promise<Result<object, EtcdError>> {
  const seen = call.context.service.statusFor(call);
  if (!seen.ok) return rejectWithServiceError(seen.error);
  const members = seen.value.members.map(({ id, address, kind }) => ({
    ID: idOf(id),
    name: id,
    peerURLs: [address.peerUrl],
    clientURLs: [address.apiUrl],
    isLearner: kind === "learner",
  }));
  return ok({ header: headerOf(call), members });
}

/** What `/auth/authenticate` takes: the name of a principal, and one of its tokens as the password. */
export const authenticateRequest = message({ name: text, password: text });

/** Answers `/auth/authenticate` with the token itself, which the client sends from then on. */
export async function authenticate(
  { name, password }: Read<typeof authenticateRequest>,
  call: Call,
): Promise<Result<object, EtcdError>> {
  const { context, leftMs } = call;
  if (context.auth === "off")
    return reject(
      "failedPrecondition",
      "Authentication is not enabled on this node.",
      "etcdserver: authentication is not enabled",
    );
  const found = await authenticateCaller(`Bearer ${password}`, null, context, leftMs());
  if (found.ok && found.value.kind === "principal" && found.value.name === name)
    return ok({ header: headerOf(call), token: password });
  // Clients expect 400 here, which by itself is not logged as a refusal.
  context.responder.logIfDenied(call.response, 401);
  const detail = "Authentication failed. The password must be a Keyhold token of the named principal.";
  return reject("invalidArgument", detail, "etcdserver: authentication failed, invalid user ID or password");
}
