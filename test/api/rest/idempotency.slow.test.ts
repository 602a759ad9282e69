// Retries every operation that takes an `Idempotency-Key`. The retry must have no effect, and must
// return the first response.
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { OperationId } from "../../../api/contract/contract.ts";
import { type Answer, send, startApi, type TestApi } from "../../kit/api/harness.ts";
import { operationsWith, type Sample, samples, ttlMs } from "../../kit/api/samples.ts";
import { transcript } from "../../kit/transcript.ts";

let api: TestApi;

/** Gives the enclosing block a node of its own. */
function useNewNode() {
  beforeAll(async () => {
    api = await startApi();
  });
  afterAll(() => api.stop());
}

type Request = Sample & { readonly headers?: Readonly<Record<string, string>> };

function ask({ method, path, body, headers = {} }: Request): Promise<Answer> {
  return send(api, method, path, body === undefined ? { headers } : { headers, body });
}

/**
 * Sends a request twice with one key. The second response must equal the first, at the same
 * revision.
 */
async function twice(request: Request): Promise<Answer> {
  const named = {
    ...request,
    headers: {
      ...request.headers,
      "idempotency-key": `${request.method} ${request.path}`.slice(0, 128).replaceAll(" ", "-"),
    },
  };
  const first = await ask(named);
  expect(first.status, first.text).toBeLessThan(300);
  const second = await ask(named);
  // A grant reports its current remaining time (see remaining-time.isolated.test.ts).
  const remembered = ({ status, text }: typeof first) => [
    status,
    text.replace(/"remainingMs":\d+/, ""),
  ];
  expect(remembered(second)).toEqual(remembered(first));
  expect(second.headers["keyhold-revision"]).toBe(first.headers["keyhold-revision"]);
  return first;
}

const held = (name: string, body: object = {}) =>
  ask({
    method: "POST",
    path: `/v1/locks/${name}/acquire?holdMs=0`,
    body: { ttlMs, ...body },
  });

async function holdOf(name: string): Promise<object> {
  const { leaseId, fence } = (await ask({ method: "GET", path: `/v1/elections/${name}` })).body[
    "leader"
  ] as Answer["body"];
  return { leaseId, fence };
}

async function decideTwice(verb: string): Promise<Answer> {
  const changes = [{ key: verb, value: 1 }];
  const { id, revision } = (await ask({ ...samples.proposeChanges, body: { changes } })).body;
  return twice({ method: "POST", path: `/v1/change-requests/${id}/${verb}`, body: { revision } });
}

/** The setup and the request of each case, in an order in which they succeed. */
const stories: Partial<Record<OperationId, () => Promise<unknown>>> = {
  putConfig: () => twice(samples.putConfig),
  patchConfig: async () => {
    const { headers } = await ask({ method: "PUT", path: "/v1/config/p", body: { a: 1 } });
    const patch = {
      method: "PATCH",
      path: "/v1/config/p",
      body: { a: 2 },
      headers: { "if-match": String(headers["etag"]) },
    } as const;
    await twice(patch);
  },
  deleteConfig: () => twice(samples.deleteConfig),
  deletePrefix: async () => {
    await ask({ method: "PUT", path: "/v1/config/gone/k", body: {} });
    expect((await twice(samples.deletePrefix)).body["deleted"]).toBe(1);
  },
  addConfig: () => twice(samples.addConfig),
  runTransaction: () =>
    twice({ ...samples.runTransaction, body: { writes: [{ key: "t", value: 1 }] } }),
  grantLease: () => twice(samples.grantLease),
  revokeLease: async () => {
    const { body } = await ask(samples.grantLease);
    await twice({ method: "DELETE", path: `/v1/leases/${body["leaseId"]}` });
  },
  acquireLock: () => twice(samples.acquireLock),
  releaseLock: async () => {
    const { leaseId, fence } = (await held("released")).body;
    await twice({ method: "POST", path: "/v1/locks/released/release", body: { leaseId, fence } });
  },
  cancelWait: async () => {
    await held("waited");
    const { ticket } = (await held("waited", { waitMs: ttlMs })).body;
    await twice({ method: "DELETE", path: `/v1/locks/waited/queue/${ticket}` });
  },
  askForRelease: async () => {
    await held("asked");
    await twice({ method: "POST", path: "/v1/locks/asked/ask", body: {} });
  },
  putJob: () => twice(samples.putJob),
  startJob: () => twice(samples.startJob),
  finishJob: async () => {
    const { runs } = (await ask(samples.getJob)).body;
    await twice({ ...samples.finishJob, body: { fence: runs[0].fence, outcome: "failed" } });
  },
  retryJob: () => twice(samples.retryJob),
  pauseJob: () => twice(samples.pauseJob),
  resumeJob: () => twice(samples.resumeJob),
  triggerJob: () => twice(samples.triggerJob),
  cancelJob: () => twice(samples.cancelJob),
  deleteJob: () => twice(samples.deleteJob),
  acquireLocks: () => twice(samples.acquireLocks),
  campaign: () => twice(samples.campaign),
  proclaim: async () =>
    twice({ ...samples.proclaim, body: { ...(await holdOf("e")), value: "v" } }),
  resign: async () => twice({ ...samples.resign, body: await holdOf("e") }),
  joinGroup: () => twice(samples.joinGroup),
  leaveGroup: async () =>
    twice({ ...samples.leaveGroup, body: { ...(await holdOf("g/m")), member: "m" } }),
  rollbackConfig: () => twice(samples.rollbackConfig),
  rollbackPrefix: async () => {
    const { modRevision } = (await ask({ method: "PUT", path: "/v1/config/samples/new", body: {} }))
      .body;
    await twice({
      ...samples.rollbackPrefix,
      body: { prefix: "samples/", toRevision: 0, fromRevision: modRevision },
    });
  },
  startRollout: () => twice(samples.startRollout),
  raiseRollout: () => twice(samples.raiseRollout),
  promoteRollout: () => twice(samples.promoteRollout),
  abortRollout: async () => {
    // The promotion has given the key the sample's value.
    await ask({ ...samples.startRollout, body: { ...samples.startRollout.body, value: 101 } });
    await twice(samples.abortRollout);
  },
  proposeChanges: async () => {
    const { id, revision } = (await twice(samples.proposeChanges)).body;
    const body = { changes: [{ key: "amended", value: 2 }], amends: { id, revision } };
    await twice({ method: "POST", path: "/v1/change-requests?", body });
  },
  approveChangeRequest: () => decideTwice("approve"),
  rejectChangeRequest: () => decideTwice("reject"),
  withdrawChangeRequest: () => decideTwice("withdraw"),
  refreshChangeRequest: () => decideTwice("refresh"),
  breakLock: () => twice(samples.breakLock),
  putRole: () => twice(samples.putRole),
  putPrincipal: () => twice(samples.putPrincipal),
  limitPrincipal: () => twice(samples.limitPrincipal),
  createToken: async () => {
    const request = { ...samples.createToken, headers: { "idempotency-key": "token" } };
    const { id } = (await ask(request)).body;
    // The secret is not stored, so the retry can only name the unusable token.
    expect((await ask(request)).body).toMatchObject({
      code: "request_mismatch",
      detail: expect.stringContaining(String(id)),
    });
    expect((await ask(samples.listTokens)).body["items"]).toMatchObject([{ id }]);
  },
  revokeToken: async () => {
    const { id } = (await ask(samples.createToken)).body;
    await twice({ method: "DELETE", path: `/v1/identity/tokens/${id}` });
  },
  deletePrincipal: () => twice(samples.deletePrincipal),
  deleteRole: () => twice(samples.deleteRole),
};

describe("in the life of one store", transcript, () => {
  useNewNode();
  for (const [id, story] of Object.entries(stories))
    test(`${id} runs once`, async () => void (await story()));
});

describe("without a story, on a key that exists", () => {
  useNewNode();
  const others = operationsWith("IdempotencyKey").filter((id) => !(id in stories));
  test.each(others)("%s runs once", async (id) => {
    await ask(samples.putConfig);
    await twice(samples[id]);
  });
});

describe("patches", () => {
  useNewNode();

  test("a retried patch applies to the version that the first attempt saw, despite later writes", async () => {
    const path = "/v1/config/met";
    const { headers } = await ask({ method: "PUT", path, body: { a: 1 } });
    const patch = {
      method: "PATCH",
      path,
      body: { a: 2 },
      headers: { "if-match": String(headers["etag"]), "idempotency-key": "met" },
    } as const;
    const first = await ask(patch);
    await ask({ method: "PUT", path, body: { a: 3 } });
    expect((await ask(patch)).text).toBe(first.text);
    expect((await ask({ method: "GET", path })).body["value"]).toEqual({ a: 3 });
    await ask({ method: "DELETE", path });
    expect((await ask(patch)).text).toBe(first.text);
    const other = await ask({ ...patch, body: { a: 9 } });
    expect(other.body["code"]).toBe("request_mismatch");
    const anywhere = await ask({ ...patch, headers: { "idempotency-key": "anywhere" } });
    expect([anywhere.status, anywhere.body["code"]]).toEqual([400, "invalid_request"]);
  });

  test("a no-op patch creates no version, and its retry gets the same response after other writes", async () => {
    const path = "/v1/config/unchanged";
    const { headers } = await ask({ method: "PUT", path, body: { a: 1 } });
    const etag = String(headers["etag"]);
    const patch = (name: string) =>
      ask({
        method: "PATCH",
        path,
        body: { a: 1 },
        headers: { "if-match": etag, "idempotency-key": name },
      });
    const first = await patch("unchanged");
    expect([first.status, first.headers["etag"]]).toEqual([200, etag]);
    const other = await ask({ method: "PUT", path, body: { a: 2 } });
    expect(other.body["version"]).toBe(2);
    const repeat = await patch("unchanged");
    expect([repeat.status, repeat.text]).toEqual([200, first.text]);
    const late = await patch("unchanged-late");
    expect([late.status, late.body["actual"]]).toEqual([412, other.body["modRevision"]]);
  });
});
