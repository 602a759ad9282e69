/** Whom a JWT stands for with single sign-on. test/src/tools/console has the flows against a real provider. */
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { createClient, type KeyholdClient, unwrap } from "../../../openapi/client/index.ts";
import { JwtVerifier } from "../../../src/node/security/jwt/verifier.ts";
import { type GuardedApi, sendAs, startGuardedApi } from "../../kit/api/guarded-api.ts";
import { send } from "../../kit/api/harness.ts";
import { newProvider, provider, rules, signOnRules } from "../../src/node/security/jwt/provider.ts";

const ci = newProvider("one");
const ciRules = {
  ...rules,
  issuer: "https://ci.example.org",
  principalPrefix: "ci:",
  groups: { claim: "groups", prefix: "group-ci:" },
};

let guarded: GuardedApi;
let admin: KeyholdClient;
const clients: KeyholdClient[] = [];

function connect(token: string): KeyholdClient {
  const client = createClient({ endpoints: [guarded.on.url], token, requestTimeoutMs: 50_000 });
  clients.push(client);
  return client;
}

const withClaims = (claims: object) => connect(provider.tokenOf(claims));
const editor = (sub: string, email: string) =>
  withClaims({ sub, email, email_verified: true, groups: ["web"] });
const codeOf = (result: { ok: true } | { ok: false; error: { code: string } }) =>
  result.ok ? "ok" : result.error.code;

beforeAll(async () => {
  const verifier = new JwtVerifier(
    [
      { rules: signOnRules, keys: { current: provider.keys } },
      { rules: ciRules, keys: { current: ci.keys } },
    ],
    { wallTimeMs: Date.now, onRejected: () => undefined },
  );
  guarded = await startGuardedApi({ verifyJwt: (token) => verifier.verify(token) });
  admin = connect(guarded.admin);
  const verbs = ["read", "write", "delete"] as const;
  unwrap(await admin.identity.putRole("editor", [{ kind: "config", verbs, prefix: "" }]));
  unwrap(await admin.identity.putPrincipal("group:web", ["editor"]));
  unwrap(await admin.identity.putPrincipal("group:+2Fb+C3+BCro", ["admin"]));
  unwrap(await admin.identity.putPrincipal("jwt:boss", ["admin"]));
  unwrap(await admin.config.policies.set("prod/", { approvalRequired: true }));
});
afterAll(async () => {
  for (const client of clients) client.close();
  await guarded.on.stop();
});

test.each([
  [{ groups: ["web", "web", 7, "unknown"] }, ["editor"]],
  [{ groups: "web" }, ["editor"]],
  [{ groups: ["/büro", "web"] }, ["admin", "editor"]],
  [{ groups: [...Array.from({ length: 300 }, (_, i) => `a${i}`), "web"] }, ["editor"]],
  [{ sub: "boss", groups: ["web"] }, ["admin", "editor"]],
  [{ preferred_username: "boss", groups: ["web"] }, ["editor"]],
  [{ groups: ["+2Fb+C3+BCro", "admin", "jwt:boss", "WEB"] }, "unauthenticated"],
  [{ sub: "group:web" }, "unauthenticated"],
  [{ sub: "admin" }, "unauthenticated"],
])("claims give only the roles of their subject and groups (%#)", async (claims, expected) => {
  const self = await withClaims(claims).identity.whoami();
  expect(self.ok ? self.value.roles : self.error.code).toEqual(expected);
});

test.each([
  [{ email: "ann@example.org", email_verified: true }, "ann@example.org (jwt:1)"],
  [{ email: "boss@example.org", preferred_username: "ann" }, "ann (jwt:1)"],
  [{ preferred_username: "boss (jwt:boss)" }, "jwt:1"],
])("history names the claims %j as %s", async (claims, author) => {
  const { config } = withClaims({ sub: "1", groups: ["web"], ...claims });
  unwrap(await config.put("named", author));
  expect(unwrap(await config.get("named")).author).toBe(author);
});

test("a person with a new name, or with a token, still cannot approve their own request", async () => {
  const changes = [{ key: "prod/renamed", value: 1 }];
  const request = unwrap(await editor("2", "old@example.org").config.requests.propose(changes));
  unwrap(await admin.identity.putPrincipal("jwt:2", ["editor"]));
  const { token } = unwrap(await admin.identity.createToken({ principal: "jwt:2" }));
  const renamed = editor("2", "new@example.org").config;
  expect([
    codeOf(await renamed.requests.approve(request)),
    codeOf(await connect(token).config.requests.approve(request)),
    codeOf(await renamed.requests.withdraw(request)),
  ]).toEqual(["approval_required", "approval_required", "ok"]);
});

test("two people with one name and one group are two", async () => {
  const [first, second] = ["3", "4"].map((sub) => editor(sub, "kim@example.org").config);
  const request = unwrap(await first.requests.propose([{ key: "prod/shared", value: 1 }]));
  expect(codeOf(await second.requests.withdraw(request))).not.toBe("ok");
  unwrap(await second.requests.approve(request));
  expect(unwrap(await admin.config.get("prod/shared")).review).toMatchObject({
    proposer: "kim@example.org (jwt:3)",
    decidedBy: "kim@example.org (jwt:4)",
  });
});

test("one subject at two issuers is two principals, with their own roles, leases and requests", async () => {
  const claims = { sub: "5", groups: ["web"], preferred_username: "kim" };
  const [person, job] = [
    withClaims(claims),
    connect(ci.tokenOf({ ...claims, iss: ciRules.issuer })),
  ];
  expect(codeOf(await job.identity.whoami())).toBe("unauthenticated");
  unwrap(await admin.identity.putPrincipal("group-ci:web", ["editor"]));
  unwrap(await admin.identity.putRole("holder", [{ kind: "lease", verbs: ["write"], prefix: "" }]));
  for (const name of ["jwt:5", "ci:5"]) unwrap(await admin.identity.putPrincipal(name, ["holder"]));

  const request = unwrap(await person.config.requests.propose([{ key: "prod/two", value: 1 }]));
  expect(codeOf(await job.config.requests.withdraw(request))).not.toBe("ok");
  unwrap(await job.config.requests.approve(request));
  expect(unwrap(await admin.config.get("prod/two")).review).toMatchObject({
    proposer: "kim (jwt:5)",
    decidedBy: "ci:5",
  });

  const [personToken, jobToken] = [
    provider.tokenOf(claims),
    ci.tokenOf({ ...claims, iss: ciRules.issuer }),
  ];
  const grant = (token: string) =>
    send(guarded.on, "POST", "/v1/leases", {
      headers: { authorization: `Bearer ${token}`, "idempotency-key": "same" },
      body: { ttlMs: 60_000 },
    });
  const [first, second] = [(await grant(personToken)).body, (await grant(jobToken)).body];
  expect((await grant(personToken)).body["leaseId"]).toBe(first["leaseId"]);
  expect(second["leaseId"]).not.toBe(first["leaseId"]);
  const revoke = { method: "DELETE", path: `/v1/leases/${first["leaseId"]}` } as const;
  await sendAs(guarded.on, jobToken, revoke);
  expect((await sendAs(guarded.on, personToken, { ...revoke, method: "GET" })).status).toBe(200);
});

const self = { method: "GET", path: "/v1/identity/self" } as const;
const denials = (principal: string) =>
  guarded.on.logged.filter(
    ({ message, fields }) => message.includes("valid JWT") && fields["principal"] === principal,
  );

test("a valid token without a principal is told what arrived, and so is the log, once", async () => {
  const token = provider.tokenOf({ sub: "6", preferred_username: "lee", groups: ["/web", "a\nb"] });
  await sendAs(guarded.on, token, self);
  const groups = ["group:+2Fweb", "group:a+0Ab"];
  expect((await sendAs(guarded.on, token, self)).body).toMatchObject({
    status: 401,
    principal: "jwt:6",
    groups,
    detail: expect.stringMatching(/jwt:6 does not exist.*group:\+2Fweb, group:a\+0Ab\./),
  });
  expect(denials("jwt:6")).toMatchObject([{ fields: { displayName: "lee", groups } }]);
});

test("a denial names at most 50 groups, or says why there are none", async () => {
  const groups = Array.from({ length: 60 }, (_, i) => `g${i}`);
  const many = await sendAs(guarded.on, provider.tokenOf({ sub: "7", groups }), self);
  expect(many.body["groups"]).toHaveLength(50);
  expect(many.body["detail"]).toContain(" and 10 more.");
  const none = await sendAs(guarded.on, provider.tokenOf({ sub: "8", roles: ["web"] }), self);
  const note = 'It has no groups in the claim "groups". It has: iss, aud, sub, exp, roles.';
  expect(none.body["detail"]).toContain(`does not exist. ${note}`);
  expect(denials("jwt:8")).toMatchObject([{ fields: { note } }]);
});

test("the claims of a forged token reach neither its sender nor the log", async () => {
  const { status, text } = await sendAs(guarded.on, ci.tokenOf({ sub: "forged" }), self);
  expect(status).toBe(401);
  expect(text + JSON.stringify(guarded.on.logged)).not.toContain("forged");
});

test("deleting a group's principal ends the access of a token that is still valid", async () => {
  unwrap(await admin.identity.putPrincipal("group:temporary", ["editor"]));
  const { config } = withClaims({ groups: ["temporary"] });
  unwrap(await config.put("temporary", 1));
  unwrap(await admin.identity.deletePrincipal("group:temporary"));
  expect(codeOf(await config.put("temporary", 2))).toBe("unauthenticated");
});

test("a node without a leader does not claim that a principal is missing", async () => {
  const spy = vi
    .spyOn(guarded.on.service, "identify")
    .mockResolvedValue({ ok: false, error: { kind: "noLeader" } });
  onTestFinished(() => spy.mockRestore());
  const { body } = await sendAs(guarded.on, provider.tokenOf({ sub: "new" }), self);
  expect([body["code"], body["principal"]]).toEqual(["no_leader", undefined]);
});
