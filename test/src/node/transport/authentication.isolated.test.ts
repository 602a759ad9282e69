import { afterEach, describe, expect, test } from "vitest";
import { toNodeId } from "../../../../src/core/raft/types.ts";
import {
  authenticateRequest,
  Challenges,
  challengeIn,
  isAuthenticResponse,
  type PeerAccess,
  signRequest,
  signResponse,
} from "../../../../src/node/transport/authentication.ts";
import { identityHeaders, streamPath } from "../../../../src/node/transport/handshake.ts";
import { challengePath } from "../../../../src/node/transport/peer-request.ts";
import { until } from "../../../kit/until.ts";
import { connect, openRecorded, type Recorded, testAccess, testClaim } from "./http-harness.ts";
import {
  bareRequest,
  type Closable,
  deafServer,
  provenHeaders,
  rawAnswer,
  rawHeaders,
} from "./raw-peer.ts";

const n2 = toNodeId("n2");
const opened: Recorded[] = [];
const closables: Closable[] = [];

async function open(...parameters: Parameters<typeof openRecorded>): Promise<Recorded> {
  const recorded = await openRecorded(...parameters);
  opened.push(recorded);
  return recorded;
}

afterEach(async () => {
  for (const closable of closables.splice(0)) closable.close();
  await Promise.all(opened.splice(0).map(({ transport }) => transport.close()));
});

const guessed: PeerAccess = { kind: "secret", secret: "another-secret-of-thirty-two-characters" };
const call = { method: "POST", path: streamPath, headers: rawHeaders("n1", "n2") };

describe("a request", () => {
  function prove(access: PeerAccess = testAccess) {
    const challenges = new Challenges(() => 0);
    const { headers, nonce } = signRequest(access, call, challenges.issue());
    return { challenges, nonce, call: { ...call, headers } };
  }

  test("authenticates once, and its response is signed for its nonce", () => {
    const { challenges, nonce, call: proven } = prove();
    expect(authenticateRequest(testAccess, proven, challenges)).toBe(nonce);
    expect(authenticateRequest(testAccess, proven, challenges)).toBe(undefined);
  });

  test("does not contain the secret", () => {
    expect(JSON.stringify(prove().call)).not.toContain(
      testAccess.kind === "secret" ? testAccess.secret : "",
    );
  });

  const changes: readonly {
    readonly name: string;
    readonly change: (headers: Record<string, string>) => object;
  }[] = [
    {
      name: "another sender",
      change: (headers) => ({ headers: { ...headers, "keyhold-from": "n3" } }),
    },
    {
      name: "another receiver",
      change: (headers) => ({ headers: { ...headers, "keyhold-to": "n3" } }),
    },
    {
      name: "another start",
      change: (headers) => ({ headers: { ...headers, "keyhold-start": "2" } }),
    },
    {
      name: "another run",
      change: (headers) => ({ headers: { ...headers, "keyhold-run": "other" } }),
    },
    {
      name: "an address added",
      change: (headers) => ({ headers: { ...headers, "keyhold-peer-url": "http://evil" } }),
    },
    { name: "another path", change: () => ({ path: "/raft/v1/snapshot" }) },
    { name: "another method", change: () => ({ method: "PUT" }) },
    {
      name: "another nonce",
      change: (headers) => ({ headers: { ...headers, "keyhold-nonce": "A".repeat(22) } }),
    },
    { name: "no proof", change: ({ "keyhold-proof": _, ...headers }) => ({ headers }) },
  ];
  for (const { name, change } of changes) {
    test(`with ${name} is rejected`, () => {
      const { challenges, call: proven } = prove();
      expect(
        authenticateRequest(testAccess, { ...proven, ...change(proven.headers) }, challenges),
      ).toBe(undefined);
    });
  }

  test("with another secret is rejected, and does not consume the challenge", () => {
    const { challenges, call: proven } = prove(guessed);
    expect(authenticateRequest(testAccess, proven, challenges)).toBe(undefined);
    expect(challenges.redeem(String(proven.headers["keyhold-challenge"]))).toBe(true);
  });

  test("with a challenge of another server process is rejected", () => {
    expect(authenticateRequest(testAccess, prove().call, new Challenges(() => 0))).toBe(undefined);
  });
});

test("a challenge is valid for 30 s, however many others are issued", () => {
  let nowMs = 1000;
  const challenges = new Challenges(() => nowMs);
  const [first, second] = [challenges.issue(), challenges.issue()];
  for (let others = 0; others < 1000; others += 1) challenges.issue();
  nowMs = 31_000;
  expect(challenges.redeem(first)).toBe(true);
  expect(challenges.redeem(first)).toBe(false);
  nowMs = 31_001;
  expect(challenges.redeem(second)).toBe(false);
  for (const made of ["", ".", "1.2.3", `${"9".repeat(400)}.x.y`])
    expect(challenges.redeem(made)).toBe(false);
});

describe("a response", () => {
  const answer = {
    status: 410,
    headers: identityHeaders({
      clusterId: "test",
      nodeId: n2,
      access: testAccess,
      self: testClaim("n2"),
    }),
  };
  const proven = { ...answer, body: '{"code":"member_removed"}' };
  const headers = signResponse(testAccess, proven, "nonce");

  test("is accepted for the nonce of its request", () => {
    expect(isAuthenticResponse(testAccess, { ...proven, headers }, "nonce")).toBe(true);
  });

  for (const [name, changed] of [
    ["another status", { status: 200 }],
    ["another body", { body: '{"code":"other"}' }],
    ["another claim", { headers: { ...headers, "keyhold-start": "9" } }],
    ["no proof", { headers: answer.headers }],
  ] as const) {
    test(`with ${name} is rejected`, () => {
      expect(isAuthenticResponse(testAccess, { ...proven, headers, ...changed }, "nonce")).toBe(
        false,
      );
    });
  }

  test("to another request is rejected", () => {
    expect(isAuthenticResponse(testAccess, { ...proven, headers }, "other")).toBe(false);
  });
});

describe("the peer port", () => {
  test("rejects a replayed request", async () => {
    const node = await open("n2");
    const headers = await provenHeaders(node.address.peerUrl, call);
    const [first, again] = [
      await bareRequest(node.address.peerUrl, { ...call, headers }),
      await bareRequest(node.address.peerUrl, { ...call, headers }),
    ];
    expect([first.status, again.status]).toEqual([200, 401]);
  });

  test("reveals to an unauthenticated client nothing about the cluster, the node or the secret", async () => {
    const node = await open("n2");
    const challenge = await bareRequest(node.address.peerUrl, {
      method: "GET",
      path: challengePath,
      headers: {},
    });
    const refused = await bareRequest(node.address.peerUrl, call);
    expect(challenge.status).toBe(200);
    expect(refused.status).toBe(401);
    for (const answer of [challenge, refused]) {
      expect(Object.keys(answer.headers).filter((name) => name.startsWith("keyhold-"))).toEqual(
        answer === challenge ? ["keyhold-challenge"] : [],
      );
      expect(answer.body).not.toMatch(/test-cluster|folder-n2|"n2"/);
    }
  });

  test.each([
    ["/v1/config/app/theme", {}, 401],
    ["/ui", { "sec-fetch-mode": "navigate" }, 403],
  ])("sends a client that requests %s to the API port", async (path, headers, status) => {
    const node = await open("n2");
    const refused = await bareRequest(node.address.peerUrl, { method: "GET", path, headers });
    expect(refused).toMatchObject({ status, body: expect.stringContaining("use its API port") });
    expect((await bareRequest(node.address.peerUrl, call)).body).toContain("same peer secret");
  });

  test("of a node without a secret accepts no requests, and says what to set", async () => {
    const node = await open("n2", { access: { kind: "closed" } });
    const refused = await bareRequest(node.address.peerUrl, call);
    expect([refused.status, refused.body.includes("set KEYHOLD_PEER_SECRET")]).toEqual([401, true]);
  });

  test("requires no authentication in insecure mode", async () => {
    const access: PeerAccess = { kind: "open" };
    const [a, b] = [await open("n1", { access }), await open("n2", { access })];
    await connect(a, "n2", b.address.peerUrl);
    expect(b.received).toEqual([]);
  });

  test("a node that does not know the secret is sent nothing, and cannot tell us that we were removed", async () => {
    const told: string[] = [];
    const node = await open("n1", { onRejectedPermanently: (by) => told.push(by) });
    const liar = await open("n2", { access: { kind: "open" }, isRemoved: () => true });
    node.transport.setPeers(new Map([[n2, liar.address]]));
    await until(
      () => node.transport.stats().get(n2)?.lastError?.includes("refused with 410") === true,
    );
    const deaf = await deafServer(rawAnswer("n2"), guessed);
    closables.push(deaf);
    node.transport.setPeers(new Map([[n2, { peerUrl: deaf.url, apiUrl: "" }]]));
    await until(
      () =>
        node.transport
          .stats()
          .get(n2)
          ?.lastError?.includes("the response failed authentication") === true,
    );
    expect([told, node.transport.stats().get(n2)?.connected]).toEqual([[], false]);
  });

  test("sends the challenge for the next request with each response", async () => {
    const node = await open("n2");
    const bare = { ...call, method: "GET" };
    const first = await bareRequest(node.address.peerUrl, {
      ...bare,
      headers: await provenHeaders(node.address.peerUrl, bare),
    });
    const next = signRequest(testAccess, bare, challengeIn(first.headers) ?? "").headers;
    const second = await bareRequest(node.address.peerUrl, { ...bare, headers: next });
    expect([first.status, second.status]).toEqual([405, 405]);
  });
});
