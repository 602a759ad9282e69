// The response of every operation when the cluster or the node fails.
import { describe, expect, onTestFinished, test, vi } from "vitest";
import type { OperationId } from "../../../api/contract/contract.ts";
import { parseLeaseId, toRevision, toTicket } from "../../../src/core/service/service.ts";
import { ownApi } from "../../kit/api/call-client.ts";
import { responsesDocumented } from "../../kit/api/contract-recorder.ts";
import type { Fault } from "../../kit/api/faulty-service.ts";
import { type RequestOptions, send, type TestApi } from "../../kit/api/harness.ts";
import { operationsWith, samples } from "../../kit/api/samples.ts";

const of = (...ids: readonly OperationId[]) => ids.map((id) => ({ id, ...samples[id] }));

const reads = of(
  "listConfig",
  "getConfig",
  "getRawConfig",
  "resolveConfig",
  "diffConfig",
  "dumpConfig",
  "getElection",
  "listGroup",
  "getConfigHistory",
  "listConfigChanges",
  "getPolicies",
  "listLeases",
  "getLease",
  "listLocks",
  "getLock",
  "listJobs",
  "getJob",
);
/** Reads that cannot wait for a revision. */
const plainReads = of(
  "streamChanges",
  "getSnapshot",
  "getFullSnapshot",
  "verifyLock",
  "checkConfig",
  "getSelf",
  "getPermission",
  "listRoles",
  "listPrincipals",
  "listTokens",
  "listAudit",
  "listChangeRequests",
  "listChangeRecords",
  "getChangeRequest",
);
const acquires = of("acquireLock", "acquireLocks", "campaign", "joinGroup");
const rollbacks = of("rollbackConfig", "rollbackPrefix");
const rolloutEnds = of("promoteRollout", "abortRollout");
const decisions = of(
  "approveChangeRequest",
  "rejectChangeRequest",
  "withdrawChangeRequest",
  "refreshChangeRequest",
);
const allNamed = of(...operationsWith("IdempotencyKey"));
const writes = [
  ...allNamed,
  ...of("keepAliveLease", "keepAliveLeases", "compactHistory", "purgeConfig"),
];
const documented = responsesDocumented();
/** The writes for which the spec lists this status and code. */
const writesWith = (error: string) => writes.filter(({ id }) => documented.has(`${id} ${error}`));
const statuses = of("getCluster", "listNodes", "getBackups");
const leaseId = parseLeaseId("l1") ?? ("l1" as never);

const faults: readonly {
  readonly fault: Fault;
  readonly code: string;
  readonly status: number;
  /** By default, every write for which the spec lists the error. */
  readonly samples?: ReturnType<typeof of>;
}[] = [
  {
    fault: { kind: "noLeader" },
    code: "no_leader",
    status: 503,
    samples: [...reads, ...plainReads, ...writes],
  },
  {
    fault: { kind: "overloaded", limit: "pendingProposalsMax", max: 9 },
    code: "overloaded",
    status: 503,
    samples: [...reads, ...plainReads, ...writes],
  },
  {
    fault: { kind: "recovering" },
    code: "recovering",
    status: 503,
    samples: [...reads, ...plainReads],
  },
  {
    fault: { kind: "shuttingDown" },
    code: "shutting_down",
    status: 503,
    samples: [...reads, ...plainReads, ...writes],
  },
  {
    fault: { kind: "upgradeInProgress", needs: 2, clusterVersion: 1 },
    code: "upgrade_in_progress",
    status: 503,
    samples: writes,
  },
  { fault: { kind: "outcomeUnknown" }, code: "outcome_unknown", status: 504, samples: writes },
  {
    fault: { kind: "revisionNotReached", wanted: toRevision(9), actual: toRevision(1) },
    code: "revision_not_reached",
    status: 504,
    samples: reads,
  },
  {
    fault: { kind: "compacted", compactRevision: toRevision(7) },
    code: "compacted",
    status: 410,
    samples: [...reads.slice(0, 5), ...rollbacks, ...of("purgeConfig")],
  },
  {
    fault: { kind: "futureRevision", revision: toRevision(7) },
    code: "future_revision",
    status: 400,
    samples: [...reads.slice(0, 5), ...rollbacks, ...of("deletePrefix")],
  },
  {
    fault: { kind: "requestForgotten", requestId: "r" },
    code: "outcome_unknown",
    status: 504,
    samples: allNamed,
  },
  {
    fault: { kind: "requestMismatch", requestId: "r" },
    code: "request_mismatch",
    status: 422,
    samples: allNamed,
  },
  {
    fault: { kind: "limitReached", limit: "leases", max: 100_000 },
    code: "limit_reached",
    status: 429,
  },
  {
    fault: { kind: "quotaExceeded", used: 99, limit: 100 },
    code: "quota_exceeded",
    status: 507,
  },
  {
    fault: { kind: "leaseNotFound", leaseId },
    code: "lease_not_found",
    status: 404,
  },
  { fault: { kind: "alreadyHeld", leaseId }, code: "already_held", status: 409, samples: acquires },
  {
    fault: { kind: "leaseGone", leaseId },
    code: "lease_gone",
    status: 410,
    samples: of("campaign"),
  },
  {
    fault: { kind: "waitCancelled", ticket: toTicket(1) },
    code: "wait_cancelled",
    status: 409,
    samples: of("campaign"),
  },
  {
    fault: { kind: "revisionMismatch", actual: null },
    code: "revision_mismatch",
    status: 412,
    samples: [...rolloutEnds, ...of("startRollout", "raiseRollout", "deletePrefix")],
  },
  {
    fault: { kind: "reviewConflict", cause: "pending", key: "k" },
    code: "revision_mismatch",
    status: 412,
    samples: [...decisions, ...of("proposeChanges")],
  },
  {
    fault: { kind: "notProposer", key: "k" },
    code: "permission_denied",
    status: 403,
    samples: decisions,
  },
  {
    fault: { kind: "keyNotFound" },
    code: "key_not_found",
    status: 404,
    samples: of("approveChangeRequest"),
  },
  {
    fault: { kind: "rolloutUnhealthy", healthKey: "h" },
    code: "rollout_unhealthy",
    status: 409,
    samples: of("approveChangeRequest"),
  },
  {
    fault: { kind: "rangeTooLarge", keysMax: 1, bytesMax: 1, keyBytesMax: 1 },
    code: "too_large",
    status: 413,
    samples: of("deletePrefix"),
  },
  {
    fault: { kind: "approvalRequired", prefix: "" },
    code: "approval_required",
    status: 409,
  },
  {
    fault: { kind: "notHolder", fence: null },
    code: "not_holder",
    status: 409,
    samples: of("deletePrefix"),
  },
  {
    fault: { kind: "preconditionRequired", prefix: "" },
    code: "precondition_required",
    status: 428,
  },
  {
    fault: { kind: "schemaViolation", violations: [] },
    code: "schema_violation",
    status: 422,
  },
  {
    fault: { kind: "prefixFull", prefix: "", unit: "keys", used: 1, limit: 1 },
    code: "prefix_full",
    status: 507,
  },
];

export function describeFailures(api: () => TestApi): void {
  for (const { fault, code, status, samples = writesWith(`${status} ${code}`) } of faults) {
    test(`${code} is ${status} for every operation that can return it`, async () => {
      expect(samples).not.toEqual([]);
      for (const { method, path, body } of samples) {
        api().service.failNext(fault);
        const answer = await send(api(), method, path, body === undefined ? {} : { body });
        expect(answer.body["code"], `${method} ${path}`).toBe(code);
        expect(answer.status).toBe(status);
        expect(answer.headers["content-type"]).toBe("application/problem+json");
        if (status === 503 || status === 429) expect(answer.headers["retry-after"]).toBe("1");
      }
    });
  }

  test("a watch over POST is rejected with a status before its stream starts", async () => {
    const { path, body } = samples.openWatch;
    const codeOf = async (options: RequestOptions) =>
      (await send(api(), "POST", path, options)).body["code"];
    const confirm = vi.spyOn(api().service, "confirmCurrent");
    onTestFinished(() => confirm.mockRestore());
    for (const { fault, code } of faults.slice(0, 4)) {
      confirm.mockResolvedValueOnce({ ok: false, error: fault as never });
      expect(await codeOf({ body })).toBe(code);
    }
    confirm.mockRejectedValueOnce(new Error("unexpected"));
    expect(await codeOf({ body })).toBe("internal");
    expect(await codeOf({ body: {} })).toBe("invalid_request");
    expect(await codeOf({ body: { watchId: "w".repeat(100_000) } })).toBe("too_large");
    expect(await codeOf({ body: "a=1" })).toBe("unsupported_media_type");
  });

  test("an exceeded quota is logged once, with the usage and the limit", async () => {
    // On the shared node, other tests may have caused this warning more than 30 seconds ago.
    const own = await ownApi({ monotonicMs: () => 0 });
    for (let i = 0; i < 2; i++) {
      own.service.failNext({ kind: "quotaExceeded", used: 99, limit: 100 });
      expect((await send(own, "PUT", "/v1/config/k", { body: {} })).status).toBe(507);
    }
    const told = own.logged.filter(
      ({ fields }) => "code" in fields && fields.code === "quota_exceeded",
    );
    expect(told).toEqual([
      {
        level: "warn",
        message: expect.stringContaining("quota"),
        fields: expect.objectContaining({ used: expect.any(Number) }),
      },
    ]);
  });

  describe("an unexpected error", () => {
    test("is a 500 without details, and the log has the cause", async () => {
      for (const { id, method, path, body } of [...reads, ...plainReads, ...writes, ...statuses]) {
        const loggedBefore = api().logged.length;
        api().service.failNext(new Error("secret detail"));
        const answer = await send(api(), method, path, body === undefined ? {} : { body });
        expect(answer.status, id).toBe(500);
        expect(answer.body["code"]).toBe("internal");
        expect(answer.text).not.toContain("secret");
        expect(answer.text).not.toContain("    at ");
        const logged = api().logged.slice(loggedBefore);
        const errors = logged.filter(({ level }) => level === "error");
        expect(errors, id).toMatchObject([{ fields: { err: { message: "secret detail" } } }]);
      }
    });
  });

  test("an invalid parameter or body is 400 for every operation", async () => {
    for (const { id, method, path, body } of [...reads, ...plainReads, ...writes, ...statuses]) {
      const answer = await send(
        api(),
        method,
        `${path}${path.includes("?") ? "&" : "?"}colour=red`,
        body === undefined ? {} : { body },
      );
      expect(answer.body["code"], id).toBe("invalid_request");
      expect(answer.body["detail"]).toBe(
        "The query parameter colour is not a parameter of this operation.",
      );
    }
  });

  test("a JSON body that is too large, has the wrong type or is compressed is rejected by every operation", async () => {
    for (const { id, method, path } of [...plainReads, ...writes].filter(
      ({ body }) => body !== undefined,
    )) {
      const large = {
        headers: { "content-type": "application/json" },
        body: Buffer.alloc(2 * 1024 * 1024, 32),
      };
      expect((await send(api(), method, path, large)).body["code"], id).toBe("too_large");
      const form = {
        headers: { "content-type": "application/x-www-form-urlencoded" },
        body: "a=1",
      };
      expect((await send(api(), method, path, form)).body["code"], id).toBe(
        "unsupported_media_type",
      );
    }
  });
}
