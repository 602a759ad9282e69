import { problems } from "../../openapi/generated/problems.ts";
import { type Err, err } from "../../src/core/base/result.ts";
import type { Problem, ProblemCode } from "../contract/problem.ts";
import type { Reply } from "../contract/reply.ts";

/** The gRPC status codes in use, with the HTTP status that etcd's gateway maps each to. */
const codes = {
  unknown: { code: 2, status: 500 },
  invalidArgument: { code: 3, status: 400 },
  deadlineExceeded: { code: 4, status: 504 },
  notFound: { code: 5, status: 404 },
  permissionDenied: { code: 7, status: 403 },
  resourceExhausted: { code: 8, status: 429 },
  failedPrecondition: { code: 9, status: 400 },
  outOfRange: { code: 11, status: 400 },
  unimplemented: { code: 12, status: 501 },
  internal: { code: 13, status: 500 },
  unavailable: { code: 14, status: 503 },
  unauthenticated: { code: 16, status: 401 },
} as const;

/** Clients match on `error`. `detail` is for people. */
export type EtcdError = {
  readonly kind: keyof typeof codes;
  readonly error: string;
  readonly detail: string;
};

/** Maps the HTTP status of a `/v1` problem. Any other status becomes `invalidArgument`. */
const kindByStatus: { readonly [status: number]: EtcdError["kind"] } = {
  401: "unauthenticated",
  403: "permissionDenied",
  404: "notFound",
  409: "failedPrecondition",
  410: "outOfRange",
  412: "failedPrecondition",
  428: "failedPrecondition",
  429: "resourceExhausted",
  500: "internal",
  503: "unavailable",
  504: "deadlineExceeded",
  507: "resourceExhausted",
};

/** The error strings that etcd clients match on. */
const etcdMessages: { readonly [Code in ProblemCode]?: string } = {
  compacted: "etcdserver: mvcc: required revision has been compacted",
  future_revision: "etcdserver: mvcc: required revision is a future revision",
  lease_not_found: "etcdserver: requested lease not found",
  no_leader: "etcdserver: no leader",
  permission_denied: "etcdserver: permission denied",
  quota_exceeded: "etcdserver: mvcc: database space exceeded",
  unauthenticated: "etcdserver: invalid auth token",
};

export function rejectWithProblem({ code, detail }: Problem): Err<EtcdError> {
  const kind =
    code === "future_revision"
      ? "outOfRange"
      : (kindByStatus[problems[code].status] ?? "invalidArgument");
  return reject(kind, detail, etcdMessages[code]);
}

/** Pass `error` if etcd has a well-known string for this failure. */
export function reject(kind: EtcdError["kind"], detail: string, error = detail): Err<EtcdError> {
  return err({ kind, error, detail });
}

/**
 * Clients match `error` or `message` against etcd's texts, so Keyhold's own explanation has a field
 * of its own.
 */
function errorShape({ kind, error, detail }: EtcdError): object {
  return { error, code: codes[kind].code, message: error, ...(detail === error ? {} : { detail }) };
}

/** The last message of a failed stream, whose HTTP status has already been sent. */
export function streamErrorJson({ kind, error }: EtcdError): string {
  return JSON.stringify({
    error: { grpc_code: codes[kind].code, http_code: codes[kind].status, message: error },
  });
}

export function errorReply(error: EtcdError): Reply {
  const headers = ["Content-Type", "application/json"];
  return { status: codes[error.kind].status, headers, body: JSON.stringify(errorShape(error)) };
}
