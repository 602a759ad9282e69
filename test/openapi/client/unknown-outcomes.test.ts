// An error that says "not written" must not be the result of a write that may have taken effect.
import { describe, expect, test } from "vitest";
import { json, problem } from "./fake-node.ts";
import { silence, withScript } from "./lock-script.ts";

const https = problem(400, "invalid_request", { detail: "This port serves HTTPS. Use https://." });
const failure = (code: string) => () =>
  Promise.reject(Object.assign(new TypeError("fetch failed"), { cause: { code } }));
const down = failure("ECONNREFUSED");
const blocked = json(403, { code: "blocked", detail: "blocked" });
const unknown = problem(504, "outcome_unknown");
const forgotten = problem(504, "outcome_unknown", { forgotten: true });

/** The endpoints respond to the attempts in turn, and the last response repeats. */
async function put(responses, endpoints = ["http://a", "http://b"]) {
  const { client, finish } = withScript({ k: responses }, { endpoints });
  return (await finish(client.config.put("k", 1))).error;
}

describe.each([
  ["a port that serves HTTPS", https, "invalid_request"],
  ["a host that is not allowed", problem(421, "misdirected_request"), "misdirected_request"],
  ["an origin that is not allowed", problem(403, "origin_not_allowed"), "origin_not_allowed"],
  ["a full node", problem(429, "limit_reached", { limit: "waitersPerNode" }), "limit_reached"],
  ["a proxy's own error", blocked, "blocked"],
  ["a proxy's limit on the size", json(413, "too large"), "bad_response"],
  ["a revoked token", problem(401, "unauthenticated"), "unauthenticated"],
  ["a lost permission", problem(403, "permission_denied"), "permission_denied"],
  ["a node without a leader", problem(503, "no_leader"), "no_leader"],
  ["a node that is down", down, "unreachable"],
])("%s", (_, response, code) => {
  test("is the error of a write that no node can have executed", async () => {
    expect((await put([down, response])).code).toBe(code);
  });

  test.each([
    ["no response", silence],
    ["a connection reset", failure("ECONNRESET")],
    ["status 504", unknown],
  ])("leaves the outcome unknown after %s", async (_, first) => {
    for (const endpoints of [["http://a"], ["http://a", "http://b"]])
      expect((await put([first, response], endpoints)).code).toBe("outcome_unknown");
  });
});

test("an error of the write itself settles an unknown outcome", async () => {
  expect((await put([unknown, problem(412, "revision_mismatch")])).code).toBe("revision_mismatch");
});

test("a read that got no response fails with the error of its retry", async () => {
  const { client, finish } = withScript({ k: [silence, https] });
  expect((await finish(client.config.get("k"))).error.code).toBe("invalid_request");
});

test("an unknown outcome quotes the error of an endpoint, whichever came first", async () => {
  for (const responses of [
    [unknown, https],
    [https, unknown],
  ])
    expect((await put(responses)).detail).toContain("This port serves HTTPS");
});

test("a proxy's error, which may hide a write, is not replaced by a node's rejection", async () => {
  expect((await put([blocked, problem(503, "no_leader")])).code).toBe("blocked");
});

test.each([
  ["ends", "each endpoint has rejected it", [https, https]],
  ["ends", "one endpoint has rejected it and the other is down", [https, down]],
  ["continues", "only one endpoint has rejected it", [https]],
  ["continues", "a proxy before one endpoint has rejected it", [blocked]],
  ["continues", "both endpoints were down", [down, down]],
  ["continues", "one endpoint has rejected it and the other may only be slow", [https, silence]],
  ["continues", "the cluster has forgotten its position", [forgotten]],
  ["ends", "the cluster may have executed and forgotten it", [unknown, forgotten]],
])("a write %s if %s", async (expected, _, responses) => {
  const script = { k: [...responses, json(200, { key: "k", modRevision: 8 })] };
  const { client, finish } = withScript(script, { endpoints: ["http://a", "http://b"] });
  expect((await finish(client.config.put("k", 1))).ok).toBe(expected === "continues");
});
