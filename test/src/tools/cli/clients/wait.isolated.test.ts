/** `keyhold clients --wait` against scripted lists, for the orders of events that are hard to cause. */
import { once } from "node:events";
import { createServer } from "node:http";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { awaitClients, ClientTracker } from "../../../../../src/tools/cli/clients/wait.ts";
import { byUrgency } from "../../../../../src/tools/shared/doctor/client-list.ts";
import { runInProcess } from "../in-process.ts";
import { page, rejecting, row } from "./kit.ts";

describe("from one list to the next", () => {
  const resultsOf = (...lists) => {
    const tracker = new ClientTracker();
    return lists.map((items) => tracker.update(page(items.toSorted(byUrgency)), 0).result);
  };
  const [a, b, behind] = [row("a", "current"), row("b", "current"), row("b", "behind")];
  const two = { prefixes: ["shop/", "shop/eu/"] };

  test.each([
    ["is in no list", [a]],
    ["has connected, but watches nothing that reports yet", [a, row("b", "unknown")]],
    ["still has its old connection", [a, b, behind]],
    ["has a namesake that is current", [a, { ...b, id: "other" }]],
  ])("a client that was behind is still awaited while it %s", (_, between) => {
    expect(resultsOf([a, behind], between, [a, b])).toEqual(["behind", "behind", "current"]);
  });

  test("a client that has moved counts as current only with all its watches, but rejects with any", () => {
    const before = [{ ...behind, ...two }];
    expect(resultsOf(before, [b], [{ ...b, ...two }])).toEqual(["behind", "behind", "current"]);
    expect(resultsOf(before, [rejecting("b", "shop/k")])).toEqual(["behind", "rejected"]);
  });

  test("a client that exits after it had the changes is not awaited", () => {
    expect(resultsOf([a, behind], [b])).toEqual(["behind", "current"]);
  });

  test("a client that connects during the wait is awaited too", () => {
    const lists = [[behind], [b, row("c", "behind")], [b, rejecting("c", "shop/k")]];
    expect(resultsOf(...lists)).toEqual(["behind", "behind", "rejected"]);
  });

  test("a client that reports that it cannot tell is awaited", () => {
    const uncertain = row("b", "unknown", { revision: 7 });
    expect(resultsOf([a, uncertain], [a, b])).toEqual(["behind", "current"]);
  });

  test("unknown clients neither confirm a change nor hold it up", () => {
    const old = row("old", "unknown");
    expect(resultsOf([], [old], [old, a])).toEqual(["no_reports", "no_reports", "current"]);
  });

  test.each([
    ["unreachable", ["unlisted", "unlisted", "current"]],
    ["refused", ["unlisted", "unlisted", "current"]],
  ])("with a member that is %s at first, the results are %j", (reason, results) => {
    const tracker = new ClientTracker();
    expect([
      tracker.update(page([a], { missing: [{ node: "n2", reason }] }), 0).result,
      tracker.update(page([a]), 7_999).result,
      tracker.update(page([a]), 8_000).result,
    ]).toEqual(results);
  });

  test("a member that replicates is awaited until its clients have had the time to leave it", () => {
    const tracker = new ClientTracker();
    const missing = [{ node: "n2", reason: "unreachable" }];
    const resultAt = (elapsedMs: number, ...replicating: string[]) =>
      tracker.update(page([a], { missing, replicating }), elapsedMs).result;
    expect([
      resultAt(0, "n1", "n2"),
      resultAt(60_000, "n1", "n2"),
      resultAt(67_999, "n1"),
      resultAt(68_000, "n1"),
    ]).toEqual(["unlisted", "unlisted", "unlisted", "current"]);
  });

  test("a member that goes silent after its clients were listed delays nothing", () => {
    const tracker = new ClientTracker();
    tracker.update(page([behind]), 0);
    const missing = [{ node: "n1", reason: "unreachable" }];
    expect(tracker.update(page([b], { missing, replicating: ["n1"] }), 1).result).toBe("current");
  });
});

describe("a client that has left", () => {
  const minute = 60_000;
  const started = (name: string, atMinute: number, more = {}) =>
    row(name, "current", { connectedAtMs: atMinute * minute, ...more });
  const left = (client: object, atMinute: number, closed = false) => ({
    ...client,
    state: "unknown",
    departure: { atMs: atMinute * minute, closed },
  });
  const awaited = (items, departed, tracker = new ClientTracker()) =>
    tracker
      .update(page(items, { departed }), 0)
      .items.filter(({ state }) => state === "behind")
      .map(({ id }) => id);
  const [old, other] = [started("old", 0), started("other", 0)];
  const lost = left(old, 60);

  test.each([
    ["has closed", [other], [left(old, 60, true)]],
    ["is back", [started("old", 60, { startedAtMs: 0 })], [lost]],
    ["has closed a later connection", [other], [left(started("old", 58), 59, true), lost]],
    ["was replaced after its end", [started("new", 61)], [lost]],
    ["was replaced just before its end", [started("new", 56)], [lost]],
    [
      "was replaced, after a short run of another",
      [started("new", 63)],
      [lost, left(started("run", 61), 62, true)],
    ],
    ["was replaced twice", [started("third", 63)], [lost, left(started("second", 61), 62)]],
    [
      "was replaced by one with a further layer",
      [started("new", 61, { prefixes: ["shop/", "eu/"] })],
      [lost],
    ],
  ])("is not awaited if it %s", (_, items, departed) => {
    expect(awaited(items, departed)).toEqual([]);
  });

  test.each([
    ["started with it", [started("other", 0.1)], [left(old, 1)]],
    ["started long before its end", [started("other", 54)], [lost]],
    ["has only reconnected", [started("other", 61, { startedAtMs: 0 })], [lost]],
    ["has reconnected without its age", [started("other", 61)], [lost, left(other, 60.5)]],
    ["came later, but has closed", [other], [lost, left(started("new", 61), 62, true)]],
    ["watches another prefix", [started("new", 61, { prefixes: ["shop/eu/"] })], [lost]],
    ["does not report", [started("new", 61, { state: "unknown" })], [lost]],
    ["replaces a client that closed", [started("new", 61)], [lost, left(other, 60.5, true)]],
    [
      "has the name of another lost client",
      [started("other", 61, { id: "new" })],
      [lost, left(other, 59)],
    ],
  ])("is awaited if the other client %s", (_, items, departed) => {
    expect(awaited(items, departed)).toEqual(["old"]);
  });

  test.each([
    ["another has started", [started("new", 61)], []],
    ["it has closed a later connection", [other], [left(started("old", 61), 61, true)]],
  ])("is awaited while it retries without its permission, although %s", (_, items, later) => {
    const retrying = { ...lost, departure: { ...lost.departure, retrying: true } };
    const tracker = new ClientTracker();
    expect(awaited(items, [retrying, ...later], tracker)).toEqual(["old"]);
    expect(awaited(items, [lost, ...later], tracker)).toEqual([]);
  });

  test("is still awaited after its node has forgotten it", () => {
    const tracker = new ClientTracker();
    awaited([other], [lost], tracker);
    expect(awaited([other], [], tracker)).toEqual(["old"]);
  });

  test("is not awaited once it has closed, although it was behind", () => {
    const tracker = new ClientTracker();
    expect(awaited([{ ...old, state: "behind" }, other], [], tracker)).toEqual(["old"]);
    expect(awaited([other], [left(old, 60, true)], tracker)).toEqual([]);
  });
});

const problem = (status: number, code: string) => ({
  type: `urn:keyhold:problem:${code}`,
  title: code,
  status,
  code,
  detail: `It is ${code}.`,
});

/** Runs the command against a node without keys that sends `responses` in order, and then repeats the last. */
async function clients(line: string, ...responses) {
  const queries: object[] = [];
  const server = createServer(({ url }, response) => {
    const { pathname, searchParams } = new URL(url, "http://node");
    const isList = pathname === "/v1/clients";
    if (isList) queries.push(Object.fromEntries(searchParams));
    const next = () => (responses.length > 1 ? responses.shift() : responses[0]);
    const body = isList ? next() : { items: [], revision: 7, cursor: null };
    if (body === "silence") return;
    response.writeHead(body.status ?? 200, { "content-type": "application/json" });
    response.end(JSON.stringify(body));
  }).listen(0, "127.0.0.1");
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, "listening");
  const endpoint = `http://127.0.0.1:${server.address().port}`;
  return { ...(await runInProcess([endpoint], "clients", line.split(" "))), queries };
}

const [current, behind] = [page([row("web", "current")]), page([row("web", "behind")])];

test("every later list is as of the first one's revision", async () => {
  expect(await clients("shop/ --wait 1m", behind, current)).toEqual({
    status: 0,
    stdout: "1 client has all changes to shop/, up to revision 7\n",
    stderr: expect.not.stringContaining("Warning"),
    queries: [
      { prefix: "shop/", limit: "1000" },
      { prefix: "shop/", limit: "1000", revision: "7" },
    ],
  });
});

test("without a prefix, it waits for the clients of all keys", async () => {
  expect(await clients("--wait 1m", current)).toMatchObject({
    stdout: "1 client has all changes up to revision 7\n",
    queries: [{ prefix: "" }],
  });
});

test("a rejection on a later page fails the wait, and a member missing from any page is named", async () => {
  const missing = [{ node: "n3", reason: "refused" }];
  const first = page([row("a", "current"), row("b", "unknown")], { cursor: "c", missing });
  const ended = await clients("--wait 1m", first, page([rejecting("web", "shop/k")]));
  expect(ended.status).toBe(10);
  expect(ended.stdout).toMatch(
    /^NAME.*\nweb +rejected .* shop\/k \(keeps its last valid value\)\n$/,
  );
  expect(ended.stderr).toContain("1 client rejects shop/k: web");
  expect(ended.stderr).toContain("n3 responded with an error");
  expect(ended.stderr).toMatch(/1 client is unknown.*: b on n1/);
});

test("a rejection that names no key fails the wait", async () => {
  const ended = await clients("--wait 1m", page([row("web", "rejected", { incomplete: true })]));
  expect(ended.status).toBe(10);
  expect(ended.stderr).toContain("1 client rejects the config as a whole: web");
});

test("the message of a large failure names ten clients and three keys, and the table all", async () => {
  const fleet = Array.from({ length: 12 }, (_, n) => rejecting(`w${n}`, "a", "b", "c", "d"));
  const { stdout, stderr } = await clients("--wait 1m", page(fleet));
  expect(stderr).toContain(
    "reject c: w0, w1, w2, w3, w4, w5, w6, w7, w8, w9 and 2 more; and 1 more key.",
  );
  expect(stdout).toMatch(/\nw11 .* d \(/);
});

test.each([
  [124, "after 0 ms, 1 client has not confirmed revision 7: web on n1", behind],
  [3, "no client reports on shop/", page([row("web", "unknown")])],
  [124, "may lack the changes", { ...current, missing: [{ node: "n2", reason: "unreachable" }] }],
  [8, "permission_denied", problem(403, "permission_denied")],
])("it exits with %i and says: %s", async (status, text, response) => {
  expect(await clients("shop/ --wait 0s", response)).toMatchObject({
    status,
    stderr: expect.stringContaining(text),
  });
});

test("it outlasts an outage at its start, and one in its middle", async () => {
  const down = problem(503, "no_leader");
  const outage = [down, down, down, down, down, down, down, down];
  const responses = [...outage, behind, ...outage, current];
  const { status, stderr } = await clients("--wait 1m --timeout 300ms", ...responses);
  expect({ status, stderr }).toEqual({ status: 0, stderr: expect.not.stringContaining("failed") });
});

test("a node that goes silent does not prolong the wait", async () => {
  const ended = await clients("--wait 500ms --timeout 24h", behind, "silence");
  expect(ended.status).toBe(124);
  expect(ended.stderr).toContain("web on n1");
});

test("it fails at once if its token is revoked, or the store is replaced", async () => {
  expect((await clients("--wait 24h", behind, problem(403, "permission_denied"))).status).toBe(8);
  expect(await clients("--wait 24h", behind, { ...current, storeId: "s2" })).toMatchObject({
    status: 1,
    stderr: expect.stringContaining("store was replaced"),
  });
});

test("a client's name and keys stay text, in the table and in the message", async () => {
  const hostile = "\u001b[2J\nforged\u202e";
  const { stdout, stderr } = await clients("--wait 0s", page([rejecting(hostile, hostile)]));
  for (const text of [stdout, stderr]) {
    expect(text.split("\\u001b[2J\\nforged\\u202e")).toHaveLength(3);
    expect(text).not.toContain("\u001b");
  }
});

test("the plain list succeeds beside a rejection and a silent member, and its JSON has both", async () => {
  const missing = [{ node: "n2", reason: "unreachable" }];
  const items = [row("a", "unknown"), row("b", "current"), row("c", "behind"), rejecting("d", "k")];
  const { status, stdout, stderr, queries } = await clients("-o json", page(items, { missing }));
  expect(status).toBe(0);
  expect(JSON.parse(stdout)).toEqual({
    storeId: "s1",
    revision: 7,
    items: items.toReversed(),
    missing,
  });
  expect(stderr).toBe("Warning: n2 did not respond, so its clients are not listed.");
  expect(queries).toEqual([{ limit: "1000" }]);
});

test("the time of a silent member's clients, and of the notice, counts from the first list", async () => {
  let nowMs = 60_000;
  using _clock = vi.spyOn(performance, "now").mockImplementation(() => nowMs);
  const value = { ...current, missing: [{ node: "n2", reason: "unreachable" }] };
  const cluster = { clients: async () => ({ ok: true, value }) };
  const elapsed: number[] = [];
  const onWaiting = (_, elapsedMs) => {
    elapsed.push(elapsedMs);
    nowMs += 4_000;
  };
  const waited = await awaitClients({ cluster }, { prefix: "", waitMs: 3_600_000, onWaiting });
  expect([waited.value.result, elapsed]).toEqual(["current", [0, 4_000]]);
});
