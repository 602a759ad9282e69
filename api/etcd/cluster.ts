import { ok, type Result } from "../../src/core/base/result.ts";
import { authenticateCaller } from "../auth/authenticate.ts";
import { type Call, headerOf, idOf, rejectWithServiceError } from "./call.ts";
import { type EtcdError, reject } from "./errors.ts";
import { message, type Read, text } from "./proto-json.ts";

/** The etcd version that the gateway imitates. Clients use it to choose features and paths. */
const version = "3.5.0";

/** The body of `GET /version`. */
export const versions = { etcdserver: version, etcdcluster: version };

export async function status(_request: unknown, call: Call): Promise<Result<object, EtcdError>> {
  const found = call.context.service.statusFor(call);
  if (!found.ok) return rejectWithServiceError(found.error);
  const { leaderId, commitIndex, appliedIndex, term, stateBytes, members, nodeId } = found.value;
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

export async function memberList(
  _request: unknown,
  call: Call,
): Promise<Result<object, EtcdError>> {
  const found = call.context.service.statusFor(call);
  if (!found.ok) return rejectWithServiceError(found.error);
  const members = found.value.members.map(({ id, address, kind }) => ({
    ID: idOf(id),
    name: id,
    peerURLs: [address.peerUrl],
    clientURLs: [address.apiUrl],
    isLearner: kind === "learner",
  }));
  return ok({ header: headerOf(call), members });
}

/** `name` is a principal, and `password` is one of its tokens. */
export const authenticateRequest = message({ name: text, password: text });

/** Returns the password itself as the token for later requests. */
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
  // Clients expect a 400 here, which would not be logged as a denial.
  context.responder.logIfDenied(call.response, 401);
  const detail =
    "Authentication failed. The password must be a Keyhold token of the named principal.";
  return reject(
    "invalidArgument",
    detail,
    "etcdserver: authentication failed, invalid user ID or password",
  );
}
