import { createHmac } from "node:crypto";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import {
  FetchedKeys,
  fileOrigin,
  parseKeySet,
  urlOrigin,
} from "../../../../../src/node/security/jwt/key-set.ts";
import { memoryDirectory } from "../../../../kit/temporary-directory.ts";
import { until } from "../../../../kit/until.ts";
import { standIn } from "../../backup/s3-stand-in.ts";
import { encoded, newProvider, newVerifier, provider } from "./provider.ts";

const ann = { ok: true, value: { jwtPrincipal: "jwt:ann", expiresAtMs: 4_102_444_800_000 } };
const expiredAt = (expiredAtMs: number) => ({
  ok: false,
  error: { kind: "unauthenticated", expiredAtMs },
});
const nobody = { ok: false, error: { kind: "unauthenticated" } };
const notYet = { ok: false, error: { kind: "overloaded", limit: "jwtKeys", max: 0 } };
const [forger, next] = [newProvider("one"), newProvider("two")];
const [, claims] = provider.tokenOf().split(".");
const symmetric = `${encoded({ alg: "HS256", kid: "one" })}.${claims}`;

test.each(["ES256", "RS256", "EdDSA"] as const)(
  "a token that is signed with %s names its principal",
  async (alg) => {
    const { keys, tokenOf } = newProvider("k", alg);
    expect(
      await newVerifier({ keys: { current: keys } }).verify(tokenOf({ aud: ["other", "keyhold"] })),
    ).toEqual(ann);
  },
);

test.each([
  ["another issuer", provider.tokenOf({ iss: "https://other.example.org" }), '"iss"'],
  ["another audience", provider.tokenOf({ aud: "billing" }), '"aud"'],
  ["no audience", provider.tokenOf({ aud: undefined }), '"aud"'],
  ["no end", provider.tokenOf({ exp: undefined }), '"exp"'],
  ["an end that has passed", provider.tokenOf({ exp: 1 }), "expired"],
  ["a beginning in the future", provider.tokenOf({ nbf: 4_000_000_000 }), '"nbf"'],
  ["a subject that is no text", provider.tokenOf({ sub: ["ann"] }), '"sub"'],
  ["a subject that is no name", provider.tokenOf({ sub: "a\u0000\ud800" }), '"sub"'],
  ["the signature of another key", forger.tokenOf(), "signature is invalid"],
  [
    "a key of its own in its header",
    forger.tokenOf({}, { jwk: forger.jwk }),
    "signature is invalid",
  ],
  ["an unknown key", next.tokenOf(), "not among"],
  ["no signature", `${encoded({ alg: "none" })}.${claims}.`, "algorithm"],
  [
    "the public key as a shared secret",
    `${symmetric}.${createHmac("sha256", provider.jwks).update(symmetric).digest("base64url")}`,
    "algorithm",
  ],
  ["no issuer", provider.tokenOf({ iss: undefined }), '"iss"'],
  ["a header that is no JSON", `AAAA.${claims}.AAAA`, "malformed"],
  ["nothing but dots", "..", "malformed"],
])("a token with %s is rejected, and the reason is logged", async (_, token, why) => {
  const told: string[] = [];
  expect(await newVerifier({ onRejected: (reason) => told.push(reason) }).verify(token)).toEqual(
    why.includes("expired") ? expiredAt(1_000) : nobody,
  );
  expect(told).toEqual([expect.stringContaining(why)]);
});

test.each([
  ["repo:o/r", "jwt:repo:o+2Fr"],
  ["repo:o+2Fr", "jwt:repo:o+2B2Fr"],
  ["auth0|7", "jwt:auth0+7C7"],
])("the subject %s is the principal %s", async (sub, jwtPrincipal) => {
  expect(await newVerifier().verify(provider.tokenOf({ sub }))).toMatchObject({
    value: { jwtPrincipal },
  });
});

test("an unusable key triggers a refresh", async () => {
  const broken = parseKeySet(JSON.stringify({ keys: [{ ...provider.jwk, x: "AA" }] }));
  const keys = {
    current: broken.ok ? broken.value : expect.unreachable(),
    async refresh() {
      keys.current = provider.keys;
      return true;
    },
  };
  expect(await newVerifier({ keys }).verify(provider.tokenOf())).toEqual(ann);
});

test("an email address is accepted only if the provider has verified it", async () => {
  const verifier = newVerifier({}, { principalClaim: "email" });
  expect(await verifier.verify(provider.tokenOf({ email: "ann" }))).toEqual(nobody);
  expect(await verifier.verify(provider.tokenOf({ email: "ann", email_verified: true }))).toEqual(
    ann,
  );
});

test("a cached token becomes invalid when it expires or its key is removed", async () => {
  let nowMs = 99_999;
  const keys = { current: provider.keys };
  const verifier = newVerifier({ keys, wallTimeMs: () => nowMs });
  const [short, long] = [provider.tokenOf({ exp: 100 }), provider.tokenOf()];
  expect([(await verifier.verify(short)).ok, await verifier.verify(long)]).toEqual([true, ann]);
  nowMs = 100_000;
  expect(await verifier.verify(short)).toEqual(expiredAt(100_000));
  keys.current = next.keys;
  expect(await verifier.verify(long)).toEqual(nobody);
  expect(await verifier.verify(next.tokenOf())).toEqual(ann);
  expect(await verifier.verify(long)).toEqual(nobody);
});

test("a flood of forged tokens is bounded, and does not delay one that is known, or comes from elsewhere", async () => {
  const [verifier, known] = [newVerifier(), provider.tokenOf()];
  await verifier.verify(known);
  const flood = Array.from({ length: 300 }, (_, jti) => verifier.verify(forger.tokenOf({ jti })));
  expect(await Promise.race([flood[0], verifier.verify(known)])).toEqual(ann);
  expect(
    await Promise.race([flood[5], verifier.verify(provider.tokenOf({ jti: "new" }), "elsewhere")]),
  ).toEqual(ann);
  const kinds = (await Promise.all(flood)).map((verdict) => !verdict.ok && verdict.error.kind);
  expect(kinds).toEqual([...Array(256).fill("unauthenticated"), ...Array(44).fill("overloaded")]);
});

test.each(["", "null", '{"keys":1}', '{"keys":[{"kty":"oct","k":"c2VjcmV0"}]}'])(
  "%j is not a set of public keys",
  (text) => {
    expect(parseKeySet(text).error).toContain(
      text.includes("oct") ? "contains a private key" : "is not a JWK Set",
    );
  },
);

test("keys at a URL are fetched when a token needs them, not too often, and outlast an outage of the provider", async () => {
  let [answer, asked, nowMs] = [{ status: 500, text: "" }, 0, 0];
  const server = createServer((_, response) => {
    asked += 1;
    response.writeHead(answer.status, { connection: "close" }).end(answer.text);
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const failures: string[] = [];
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
  const keys = new FetchedKeys({
    origin: urlOrigin(url),
    nowMs: () => nowMs,
    onFailed: (why) => failures.push(why),
  });
  onTestFinished(() => {
    keys.close();
    server.close();
  });
  const verifier = newVerifier({ keys });
  expect(await verifier.verify(provider.tokenOf())).toMatchObject({
    error: { kind: "overloaded", limit: "jwtKeys" },
  });
  [answer, nowMs] = [{ status: 200, text: provider.jwks }, 5_000];
  expect(await verifier.verify(provider.tokenOf())).toEqual(ann);
  answer = { status: 200, text: next.jwks };
  expect([await verifier.verify(next.tokenOf()), asked]).toEqual([notYet, 2]);
  nowMs = 10_000;
  expect([await verifier.verify(next.tokenOf()), asked]).toEqual([ann, 3]);
  for (const text of ["<html>", next.jwks, "<html>", " ".repeat(300_000)]) {
    answer = { status: 200, text };
    await keys.reload();
  }
  expect(await verifier.verify(next.tokenOf())).toEqual(ann);
  expect(failures).toEqual([
    "the response has status 500",
    'it is not a JWK Set: {"keys": [...]}',
    'it is not a JWK Set: {"keys": [...]}',
    "the response is larger than 262144 bytes",
  ]);
});

/** Keys with the intervals of a URL, whose fetches end when the test says so. */
function manualKeys(text?: string) {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  const state = {
    nowMs: 0,
    fetches: [] as { resolve(text: string): void; reject(error: Error): void }[],
  };
  const fetch = () =>
    new Promise<string>((resolve, reject) => state.fetches.push({ resolve, reject }));
  const origin = { ...urlOrigin("http://127.0.0.1/"), fetch };
  const keys = new FetchedKeys(
    { origin, nowMs: () => state.nowMs, onFailed: () => undefined },
    text,
  );
  onTestFinished(() => {
    keys.close();
    vi.useRealTimers();
  });
  const verifier = newVerifier({ keys });
  /** Verifies `token`, and runs `meanwhile` when the verifier waits for a fetch. */
  const verify = async (token: string, meanwhile: () => unknown = () => undefined) => {
    const refresh = keys.refresh.bind(keys);
    const spy = vi.spyOn(keys, "refresh").mockImplementation((keyId) => {
      setImmediate(meanwhile);
      return refresh(keyId);
    });
    return verifier.verify(token).finally(() => spy.mockRestore());
  };
  return { state, verify };
}

test("a request does not wait for a slow provider, and its retry finds the keys", async () => {
  const { state, verify } = manualKeys();
  expect(await verify(provider.tokenOf(), () => vi.advanceTimersByTime(2_500))).toEqual(notYet);
  expect(await verify(provider.tokenOf(), () => state.fetches[0].resolve(provider.jwks))).toEqual(
    ann,
  );
  expect(state.fetches).toHaveLength(1);
});

test("an unknown key gets 401 only after a fetch that began later than its first use", async () => {
  const { state, verify } = manualKeys();
  const token = next.tokenOf();
  expect(await verify(token, () => state.fetches[0].resolve(provider.jwks))).toEqual(notYet);
  state.nowMs = 5_000;
  expect(await verify(token, () => state.fetches[1].reject(new Error("down")))).toEqual(notYet);
  state.nowMs = 10_000;
  expect(await verify(token, () => state.fetches[2].resolve(provider.jwks))).toEqual(nobody);
  expect([await verify(token), state.fetches.length]).toEqual([nobody, 3]);
});

test("a withdrawn key gets 401 even while the provider is silent", async () => {
  const { state, verify } = manualKeys(provider.jwks);
  expect(await verify(next.tokenOf(), () => state.fetches[0].resolve(next.jwks))).toEqual(ann);
  state.nowMs = 5_000;
  expect(await verify(provider.tokenOf(), () => vi.advanceTimersByTime(2_001))).toEqual(nobody);
});

test.each([0, 1, 2])("a set of three keys is rejected if key %i is private or symmetric", (at) => {
  for (const secret of [
    { ...provider.jwk, d: "AA" },
    { kty: "oct", k: "AA" },
  ]) {
    const keys = Array(3).fill(provider.jwk).with(at, secret);
    expect(parseKeySet(JSON.stringify({ keys }))).toEqual({
      ok: false,
      error: "it contains a private key: list public keys only",
    });
  }
});

test("a key that is removed from a file is withdrawn at the next poll, and a broken file is reported once", async () => {
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
  onTestFinished(() => void vi.useRealTimers());
  const [path, events] = [join(memoryDirectory(), "keys"), []];
  const keys = new FetchedKeys(
    {
      origin: fileOrigin(path),
      nowMs: () => 0,
      onFailed: () => events.push("failed"),
      onReplaced: () => events.push("replaced"),
    },
    provider.jwks,
  );
  const [verifier, token] = [newVerifier({ keys }), provider.tokenOf()];
  for (const text of ["{", "{", provider.jwks, "{"]) {
    writeFileSync(path, text);
    await keys.reload();
  }
  expect([await verifier.verify(token), events]).toEqual([ann, ["failed", "failed"]]);

  writeFileSync(path, next.jwks);
  vi.advanceTimersByTime(5_000);
  await until(() => events.includes("replaced"));
  expect(await verifier.verify(token)).toEqual(nobody);
});

test("each fetch of the keys sends the token that is in its file, if that is one line", async () => {
  const { url } = await standIn(({ request, response }) =>
    response.end(request.headers.authorization),
  );
  const keysTokenFile = join(memoryDirectory(), "token");
  const { fetch } = urlOrigin(url, { keysTokenFile });
  for (const token of ["first", "second"]) {
    writeFileSync(keysTokenFile, `${token}\n`);
    expect(await fetch()).toBe(`Bearer ${token}`);
  }
  writeFileSync(keysTokenFile, "two\nlines");
  await expect(fetch()).rejects.toThrow("must contain one line");
});
