// Runs all REST suites against one node, and then checks that the recorded responses are exactly
// those in the OpenAPI spec.

import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import {
  membershipErrors,
  type ProblemCode,
  serviceErrors,
} from "../../../api/contract/problem.ts";
import { problems } from "../../../openapi/generated/problems.ts";
import { responsesDocumented, responsesSeen } from "../../kit/api/contract-recorder.ts";
import { startApi, type TestApi } from "../../kit/api/harness.ts";
import { isShuffled } from "../../kit/replay.ts";
import { isFullSize, sized } from "../../kit/size.ts";
import { transcript } from "../../kit/transcript.ts";
import { describeAccess } from "../auth/access-suite.ts";
import { describeHostile } from "../http/hostile-suite.ts";
import { describeBatches } from "./batches/batch-suite.ts";
import { describeClients } from "./cluster/client-suite.ts";
import { describeIdentity } from "./cluster/identity-suite.ts";
import { describeMembers } from "./cluster/member-suite.ts";
import { describeOps } from "./cluster/ops-suite.ts";
import { describeSignOn } from "./cluster/sign-on-suite.ts";
import { describeSnapshots } from "./cluster/snapshot-suite.ts";
import { describeAdditions } from "./config/add-suite.ts";
import { describeConfig } from "./config/config-suite.ts";
import { describePast } from "./config/past-suite.ts";
import { describePatches } from "./config/patch-suite.ts";
import { describePolicies } from "./config/policy-suite.ts";
import { describeReferences } from "./config/resolve-suite.ts";
import { describeRollouts } from "./config/rollout-suite.ts";
import { describeSchemas } from "./config/schema-suite.ts";
import { describeTransactions } from "./config/transaction-suite.ts";
import { describeAudit } from "./events/audit-suite.ts";
import { describeChanges } from "./events/changes-suite.ts";
import { describeFailures } from "./failure-suite.ts";
import { describeCoordination } from "./locks/coordination-suite.ts";
import { describeJobs } from "./locks/job-suite.ts";
import { describeLeases } from "./locks/lease-suite.ts";
import { describeLocks } from "./locks/lock-suite.ts";
import { describeWaitingSets } from "./locks/set-suite.ts";

/** The codes that the API returns without calling the service. */
const edgeCodes = [
  "invalid_request",
  "not_found",
  "method_not_allowed",
  "too_large",
  "unsupported_media_type",
  "origin_not_allowed",
  "request_timeout",
  "rate_limited",
  "expectation_failed",
  "store_changed",
  "misdirected_request",
  "header_too_large",
  "internal",
  "not_ready",
  "reference_broken",
  "change_request_not_found",
  "forward_loop",
] as const satisfies readonly ProblemCode[];

/** The codes that only a leadership transfer returns. */
const transferCodes = [
  "no_transfer_target",
  "transfer_timed_out",
] as const satisfies readonly ProblemCode[];

/** On a shared node, a lease that expired during a later suite would raise the revision there. */
function suite(name: string, describeTests: (api: () => TestApi) => void): void {
  describe(name, () => {
    let api: TestApi;
    beforeAll(async () => {
      api = await startApi();
    });
    afterEach(() => {
      expect(api.service.pendingFaults).toBe(0);
    });
    afterAll(() => api.stop());
    describeTests(() => api);
  });
}

function describeSuites(): void {
  suite("config", describeConfig);
  suite("patches", describePatches);
  suite("additions", describeAdditions);
  suite("leases", describeLeases);
  suite("locks", describeLocks);
  suite("jobs", describeJobs);
  suite("ops", describeOps);
  suite("clients", describeClients);
  suite("batches", describeBatches);
  suite("server-sent events", describeChanges);
  suite("policies", describePolicies);
  suite("references", describeReferences);
  suite("transactions", describeTransactions);
  suite("coordination", describeCoordination);
  suite("history", describePast);
  describe("access", () => describeAccess(sized(10, 1)));
  describe("audit", describeAudit);
  suite("sign-on", describeSignOn);
  suite("identity", describeIdentity);
  // The remaining suites take half of the time.
  if (!isFullSize) return;
  suite("waiting sets", describeWaitingSets);
  suite("snapshots", describeSnapshots);
  suite("members", describeMembers);
  suite("hostile", describeHostile);
  suite("failures", describeFailures);
  suite("schemas", describeSchemas);
  suite("rollout", describeRollouts);
}

function describeContract(): void {
  test.runIf(isFullSize)("every documented response occurred at least once", () => {
    // Errors that are sent before routing are covered by connection-errors.isolated.test.ts.
    const missing = [...responsesDocumented()].filter(
      (name) => !responsesSeen().has(name) && !name.startsWith("refused "),
    );
    expect(missing).toEqual([]);
  });

  test("no undocumented response occurred", () => {
    const documented = responsesDocumented();
    const extra = [...responsesSeen()].filter((name) => !documented.has(name));
    expect(extra).toEqual([]);
  });

  test("the spec and the API have the same error codes", () => {
    const given = [
      ...[...Object.values(serviceErrors), ...Object.values(membershipErrors)].map(
        ({ code }) => code,
      ),
      ...transferCodes,
      ...edgeCodes,
    ];
    expect([...new Set(given)].sort()).toEqual(Object.keys(problems).sort());
  });
}

describe("REST", transcript, () => {
  describe("routes", { shuffle: isShuffled }, describeSuites);
  describe("the contract", describeContract);
});
