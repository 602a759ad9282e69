/** The state that the examples of the OpenAPI spec presuppose. */
import { expect } from "vitest";
import { digestOf, thisNode } from "../../src/core/service/service.ts";
import { type Method, send, type TestApi } from "../kit/api/harness.ts";

export async function call(
  api: TestApi,
  method: Method,
  path: string,
  body: object,
): Promise<void> {
  const { status, text } = await send(api, method, path, { body });
  expect(status, text).toBeLessThan(300);
}

/** Writes `payments/db/pool` until the next change gets this revision. */
export async function upTo(api: TestApi, revision: number): Promise<void> {
  const { body } = await send(api, "GET", "/v1/config?limit=1");
  const operations = Array.from({ length: revision - 1 - Number(body["revision"]) }, (_, size) => ({
    operation: "putConfig",
    key: "payments/db/pool",
    value: { size },
  }));
  if (operations.length > 0) await call(api, "POST", "/v1/batch", { operations });
}

/** A request that must get this revision, because a sample names it. */
export const at =
  (revision: number, method: Method, path: string, body: object) => async (api: TestApi) => {
    await upTo(api, revision);
    await call(api, method, path, body);
  };
const ttlMs = 60_000;

/**
 * What a sample needs in the store, by a text in it. Such a sample gets a store of its own. The
 * others share one, in the order of the spec.
 */
export const needs: readonly [RegExp, (api: TestApi) => Promise<void>][] = [
  [/if-match: "41"/, at(41, "PUT", "/v1/config/payments/db/pool", {})],
  [
    /elections\/scheduler\/(proclaim|resign)/,
    at(44, "POST", "/v1/elections/scheduler/campaign", { ttlMs }),
  ],
  [/groups\/workers\/leave/, at(44, "POST", "/v1/groups/workers/join", { member: "w1", ttlMs })],
  [
    /\bl44\b|locks\/orders\/42\/(?!acquire)/,
    at(44, "POST", "/v1/locks/orders/42/acquire", { ttlMs }),
  ],
  [/queue\/46/, at(46, "POST", "/v1/locks/orders/42/acquire?holdMs=0", { ttlMs, waitMs: ttlMs })],
  [
    /change-requests\/51/,
    at(51, "POST", "/v1/change-requests", { changes: [{ key: "a", value: 1 }] }),
  ],
  [/approve\/payments/, at(51, "PUT", "/v1/config/_staged/payments/db/pool", {})],
  [/jobs\/invoices(?!\/start)/, at(44, "POST", "/v1/jobs/invoices/start", { tick: 1, ttlMs })],
  [
    /jobs\/invoices\/retry|DELETE .*jobs\/invoices/,
    (api) => call(api, "POST", "/v1/jobs/invoices/finish", { fence: 44, outcome: "failed" }),
  ],
  [/from=42/, (api) => upTo(api, 44)],
  [/resolve\/payments\/app/, at(5, "PUT", "/v1/config/payments/app", {})],
  [/purge\/db\/password/, at(5, "PUT", "/v1/config/db/password", {})],
  // No later sample may make the node contact the member that this one adds.
  [/cluster\/members"/, async () => undefined],
  [/rollback\/payments/, (api) => upTo(api, 5)],
  [
    /rollouts\/.*\/(raise|promote|abort)/,
    at(5, "POST", "/v1/rollouts/payments/db/pool/start", { value: 1, steps: [{ percent: 5 }] }),
  ],
  [
    /billing\/limits|"principal":"billing"|identity\/tokens\//,
    async (api) => {
      await call(api, "PUT", "/v1/identity/principals/billing", { roles: [] });
      const token = {
        id: "3f9c2d71a0b54e88",
        principal: "billing",
        expiresAtMs: null,
        label: null,
      };
      await api.service.execute(
        { kind: "tokenCreate", ...token, digest: digestOf("s".repeat(43)) },
        { caller: thisNode, requestId: null, timeoutMs: 10_000 },
      );
    },
  ],
];
