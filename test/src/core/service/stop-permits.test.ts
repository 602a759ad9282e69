import { setImmediate } from "node:timers/promises";
import { expect, test } from "vitest";
import { err, ok } from "../../../../src/core/base/result.ts";
import { Autopilot } from "../../../../src/core/service/cluster/autopilot.ts";
import { announceShutdown, awaitStopPermit } from "../../../../src/server/await-stop-permit.ts";

/** `a` has led since time 0. A permit lasts 10.5 s. */
function leader(
  voters: string,
  { outgoing = "", learners = [] as string[], clusterSize = voters.length } = {},
) {
  const membership = {
    voters: [...voters],
    votersOutgoing: [...outgoing],
    learners,
    learnersNext: [],
    addresses: Object.fromEntries(
      [...voters, ...outgoing, ...learners].map((id) => [
        id,
        { peerUrl: `http://${id}`, apiUrl: `http://${id}:7001` },
      ]),
    ),
  };
  const status = {
    id: "a",
    role: "leader",
    leaderId: "a",
    currentTerm: 1,
    transferTo: null,
    membership,
    memberships: [],
    appliedIndex: 5000,
    commitIndex: 5000,
  };
  const troubles = {};
  const states = {};
  const started = [];
  const successors = [];
  const driver = {
    raft: {
      options: { id: "a", tickMs: 50, electionTicks: 10 },
      status,
      progress: () =>
        [...voters, ...outgoing, ...learners].map((id) => ({
          id,
          silentTicks: 0,
          flow: "replicate",
          matchIndex: 5000,
          lagTicks: 10,
          ...troubles[id],
        })),
      promotionError: () => null,
    },
    tables: { get: () => ({}) },
    appendClockEntry: () => 5000,
    changeMembership: ({ change }) => started.push(change),
    transferLeadership: ({ to }) => successors.push(to),
  };
  let size = voters.length;
  const autopilot = new Autopilot(
    {
      isEnabled: true,
      clusterSize: () => size,
      deadMs: 30_000,
      onChanged() {},
      stateOf: async ({ id }) => states[id] ?? "running",
    },
    driver as never,
    {
      monotonicMs: () => nowMs,
      isStopping: () => false,
      isUnavailable: () => states["a"] === "stopping",
      nextTick: async () => {},
    },
  );
  let nowMs = 0;
  const pass = (durationMs: number) => {
    nowMs += durationMs;
    autopilot.check(durationMs / 50, nowMs);
    return setImmediate();
  };
  void pass(0);
  void pass(10_500);
  size = clusterSize;
  return {
    status,
    troubles,
    states,
    started,
    successors,
    pass,
    respond: (request: object) => autopilot.respondToStop(request, nowMs),
    stop: async (name: string) => (await autopilot.respondToStop({ stop: name }, nowMs)).obstacle,
  };
}

const silent = { silentTicks: 11 };

test.each([
  { trouble: "is silent", b: silent },
  { trouble: "has never responded", b: { silentTicks: null } },
  { trouble: "receives a snapshot", b: { flow: "snapshot" } },
  { trouble: "lags", b: { matchIndex: 4999, lagTicks: 11 } },
])("one of three voters must not stop while another $trouble", async ({ b }) => {
  const { troubles, stop } = leader("abc");
  troubles["b"] = b;
  expect([await stop("c"), await stop("b")]).toEqual([
    expect.stringMatching(/lose its quorum.*: b$/),
    undefined,
  ]);
});

test("of voters that ask at the same time, only as many may stop as the cluster can spare", async () => {
  const { stop } = leader("abcde");
  expect(await Promise.all([..."edc"].map(stop))).toEqual([
    undefined,
    undefined,
    expect.stringMatching(/: d, e$/),
  ]);
  const oneDead = leader("abcde");
  oneDead.troubles["b"] = silent;
  expect(await Promise.all([..."ede"].map(oneDead.stop))).toEqual([
    undefined,
    expect.stringMatching(/: b, e$/),
    undefined,
  ]);
});

test("a permit expires, and its node then counts only if it responds", async () => {
  const { troubles, pass, stop } = leader("abc");
  await stop("c");
  await pass(10_450);
  expect(await stop("b")).toMatch(/: c$/);
  troubles["c"] = silent;
  await pass(50);
  expect(await stop("b")).toMatch(/: c$/);
  troubles["c"] = {};
  expect(await stop("b")).toBe(undefined);
});

test("a permit is not renewed once another voter has failed", async () => {
  const { troubles, stop } = leader("abc");
  expect(await stop("c")).toBe(undefined);
  troubles["b"] = silent;
  expect(await stop("c")).toMatch(/: b$/);
});

test("a new leader grants no permit until those of its predecessor have expired", async () => {
  const { status, pass, stop } = leader("abc");
  status.currentTerm = 2;
  expect(await stop("c")).toMatch(/^the leader is new/);
  await pass(10_500);
  expect(await stop("c")).toBe(undefined);
});

test("a leader that waits for a dead voter offers its role to one staying voter at a time", async () => {
  const { status, troubles, successors, pass, stop } = leader("abcdefg");
  Object.assign(troubles, { e: silent, f: silent, g: silent });
  await pass(29_950);
  await stop("a");
  await pass(50);
  await stop("b");
  expect(successors).toEqual([]);

  await stop("a");
  status.transferTo = "c";
  await stop("a");
  expect(successors).toEqual(["c"]);
  status.transferTo = null;
  await stop("a");
  await stop("a");
  expect(successors).toEqual(["c", "d"]);
});

test("voters that all wait for a dead one do not pass the leadership around", async () => {
  const cluster = leader("abc");
  cluster.troubles["c"] = silent;
  await cluster.pass(30_000);
  cluster.status.currentTerm = 2;
  expect([await askTogether(cluster, "ab"), cluster.successors]).toEqual(["ab", []]);
});

test("a joint membership needs both of its quorums", async () => {
  const { troubles, stop } = leader("abd", { outgoing: "abc" });
  troubles["c"] = silent;
  expect(await stop("b")).toMatch(/: c$/);
});

test("the only voter may stop, also under a new leader, but neither of two", async () => {
  const { status, stop } = leader("a");
  status.currentTerm = 2;
  expect(await stop("a")).toBe(undefined);
  expect(await Promise.all([..."abab"].map(leader("ab").stop))).toEqual(
    Array(4).fill(expect.stringMatching(/only 2 voters/)),
  );
});

/** All voters ask every second for ten minutes, and stay down once they may. Returns the rest. */
async function askTogether({ troubles, pass, stop }: ReturnType<typeof leader>, names: string) {
  let running = [...names];
  for (let second = 0; second < 600; second++) {
    for (const name of running) if ((await stop(name)) === undefined) troubles[name] = silent;
    running = running.filter((name) => troubles[name] === undefined);
    await pass(1_000);
  }
  return running.join("");
}

test.each([
  ["cba", "ba"],
  ["edcba", "cba"],
  ["gfedcba", "dcba"],
])("if the voters %s keep asking together, %s keep running", async (names, running) => {
  expect(await askTogether(leader(names), names)).toBe(running);
});

test.each(["ba", "cba", "edcba"])(
  "after a request to shut down, all of %s may stop",
  async (names) => {
    const cluster = leader(names);
    await cluster.respond({ shutdown: "b" });
    expect(await askTogether(cluster, names)).toBe("");
  },
);

test("a follower notes a shutdown, and honours it as leader for one minute", async () => {
  const { status, troubles, pass, respond, stop } = leader("abc");
  troubles["b"] = silent;
  Object.assign(status, { role: "follower", leaderId: "b" });
  expect(await respond({ shutdown: "c" })).toEqual({
    isShuttingDown: true,
    knownLeaderUrl: "http://b",
  });
  Object.assign(status, { role: "leader", leaderId: "a", currentTerm: 2 });
  await pass(59_950);
  expect(await stop("c")).toBe(undefined);
  await pass(20_000);
  expect(await stop("c")).toMatch(/: b$/);
});

test("a name that is no member's finds no leader to permit it, and cannot shut the cluster down", async () => {
  const { respond } = leader("abc");
  expect(await respond({ stop: "x" })).toHaveProperty("leaderUrl", undefined);
  expect(await respond({ stop: "c" })).not.toHaveProperty("leaderUrl");
  expect((await respond({ shutdown: "x" })).isShuttingDown).toBe(false);
});

test("only a voter that has a leader names it", async () => {
  const { status, respond } = leader("bcd", { learners: ["a"] });
  Object.assign(status, { role: "follower", leaderId: "b" });
  expect((await respond({})).knownLeaderUrl).toBe(undefined);
  status.membership.voters.push("a");
  expect((await respond({})).knownLeaderUrl).toBe("http://b");
  status.leaderId = null;
  expect((await respond({})).knownLeaderUrl).toBe(undefined);
});

test("a learner may stop, and is not promoted while it does", async () => {
  const { troubles, started, pass, stop } = leader("abc", {
    learners: ["d.i0123abcd"],
    clusterSize: 5,
  });
  troubles["b"] = silent;
  expect(await stop("d")).toBe(undefined);
  await pass(10_450);
  expect(started).toEqual([]);
  await pass(50);
  expect(started).toEqual([{ kind: "promote", id: "d.i0123abcd" }]);
});

test("a new leader does not raise the quorum with a learner that its predecessor may have let stop", async () => {
  const { status, started, pass, stop } = leader("abc", {
    learners: ["d.i0123abcd"],
    clusterSize: 5,
  });
  // With d as a fourth voter, these two permits would leave no majority.
  expect([await stop("d"), await stop("b")]).toEqual([undefined, undefined]);
  status.currentTerm = 2;
  await pass(0);
  await pass(10_450);
  expect(started).toEqual([]);
  await pass(50);
  expect(started).toEqual([{ kind: "promote", id: "d.i0123abcd" }]);
});

test.each(["a", "ab", "abce"])("a new leader of the voters %s promotes at once", async (voters) => {
  const { status, started, pass } = leader(voters, { learners: ["d.i0123abcd"], clusterSize: 5 });
  status.currentTerm = 2;
  await pass(0);
  expect(started).toEqual([{ kind: "promote", id: "d.i0123abcd" }]);
});

test.each(["stopping", "unreachable"])(
  "a voter that replicates, has no permit and is %s does not count",
  async (state) => {
    const { states, stop } = leader("abc");
    states["b"] = state;
    expect(await stop("c")).toMatch(/: b$/);
    states["b"] = "running";
    expect(await stop("c")).toBe(undefined);
  },
);

test("a leader that is stopping does not count itself", async () => {
  const { states, stop } = leader("abc");
  states["a"] = "stopping";
  expect(await stop("c")).toMatch(/: a$/);
});

test("a voter's response does not count if it had a permit when it was queried", async () => {
  const { pass, stop } = leader("abc");
  await stop("b");
  const blocker = stop("c");
  await pass(20_000);
  expect(await blocker).toMatch(/: b$/);
});

test("a leader that steps down while it queries the voters grants no permit", async () => {
  const { status, stop } = leader("abc");
  const blocker = stop("c");
  status.role = "follower";
  expect(await blocker).toMatch(/leader is changing/);
});

test("a learner is promoted only if it responds that it is running, and is still needed then", async () => {
  const id = "d.i0123abcd";
  const { status, states, started, pass } = leader("abc", { learners: [id], clusterSize: 4 });
  states[id] = "stopping";
  await pass(60_000);
  states[id] = "running";
  const queried = pass(500);
  status.membership.voters.push("e");
  await queried;
  expect(started).toEqual([]);
  status.membership.voters.pop();
  await pass(500);
  expect(started).toEqual([{ kind: "promote", id }]);
});

const own = "https://127.0.0.1:7101";
const members = ["a", "b", "c.i0123abcd"].map((id) => ({
  id,
  peerUrl: id[0],
  apiUrl: `http://${id[0]}:7001`,
}));

/**
 * Node `c` asks its peers `a` and `b` in virtual time. `respond` gives a peer's roster, or undefined
 * if it is down. `dnsError` gives the error of every name lookup, if they fail.
 */
async function waiting(
  respond: (url: string, nowMs: number, request: { shutdown?: string }) => object | undefined,
  {
    name = "c",
    run = awaitStopPermit,
    stateOf = async (_id: string, _nowMs: number): Promise<string> => "running",
    dnsError = (_nowMs: number): string | undefined => undefined,
  } = {},
) {
  let nowMs = 0;
  const blockers: string[] = [];
  const asked = new Set<string>();
  const ports = {
    resolve: async (url) =>
      url !== own && dnsError(nowMs)
        ? err({ code: dnsError(nowMs), detail: "the lookup failed" })
        : ok([url]),
    discover: async (url, request) => {
      if (request.stop ?? request.shutdown) asked.add(url);
      const roster = respond(url, nowMs, request);
      return roster
        ? ok({ kind: "established", roster: { clusterName: "k", members, ...roster } })
        : err({ detail: `${url} is down` });
    },
    monotonicMs: () => nowMs,
    stateOf: ({ id }) => stateOf(id, nowMs),
    pause: async (delayMs) => {
      nowMs += delayMs;
    },
  };
  const config = {
    clusterName: "k",
    tickMs: 20,
    electionTicks: 50,
    peerHost: "::",
    peerPort: 7101,
    discovery: { peerUrls: ["a", "b"], self: { id: name, peerUrl: "https://c:7101" } },
  };
  const outcome = await run(config as never, ports as never, (blocker) => blockers.push(blocker));
  return { ...outcome, nowMs, blockers, asked: [...asked] };
}

test("a node waits for its permit for as long as a leader denies it, also through an election", async () => {
  const result = await waiting((url, nowMs) => {
    const leaderUrl = nowMs < 60_000 ? "a" : nowMs < 65_000 ? undefined : "b";
    return url === leaderUrl
      ? { leaderUrl, obstacle: nowMs < 120_000 ? "d is down" : undefined }
      : {};
  });
  expect(result).toEqual({
    kind: "permitted",
    nowMs: 120_000,
    blockers: ["d is down"],
    asked: ["a", "b"],
  });
});

test.each([
  { peers: "are down", roster: undefined, failures: ["a is down", "b is down"] },
  { peers: "have no leader", roster: {}, failures: [] },
  { peers: "have a leader that gives no permits", roster: { knownLeaderUrl: "a" }, failures: [] },
])("a node stops waiting after 10 s if its peers $peers", async ({ roster, failures }) => {
  expect(await waiting(() => roster)).toMatchObject({
    kind: "unavailable",
    nowMs: 10_000,
    failures,
  });
});

const ledByA = (url: string) => (url === "a" ? { leaderUrl: "a" } : { knownLeaderUrl: "a" });

test("a node that has a leader waits through an outage of DNS", async () => {
  const dnsError = (nowMs: number) => (nowMs < 300_000 ? "EAI_AGAIN" : undefined);
  expect(await waiting(ledByA, { dnsError })).toMatchObject({
    kind: "permitted",
    nowMs: 300_000,
    blockers: ["the leader at a has not answered the request"],
  });
});

test("a node waits for a leader that replicates to it, but is too slow to respond", async () => {
  expect(
    await waiting((url, nowMs) => (url === "a" && nowMs < 300_000 ? undefined : ledByA(url))),
  ).toMatchObject({ kind: "permitted", nowMs: 300_000 });
});

test("a node stops waiting, without a permit, once its peers' names have been deleted", async () => {
  expect(await waiting(ledByA, { dnsError: () => "ENOTFOUND" })).toMatchObject({
    kind: "unavailable",
    nowMs: 10_000,
  });
});

test.each([
  { leader: "names no obstacle", roster: { leaderUrl: "a" } },
  { leader: "is shutting down", roster: { leaderUrl: "a", isShuttingDown: true } },
])("a name that is no member's gets no permit from a leader that $leader", async ({ roster }) => {
  expect(await waiting(() => roster, { name: "x" })).toMatchObject({
    kind: "notMember",
    names: ["a", "b", "c"],
  });
});

test.each(["b", own])("a node needs no leader if %s knows of a shutdown", async (knowing) => {
  expect(await waiting((url) => ({ isShuttingDown: url === knowing }))).toMatchObject({
    kind: "permitted",
    nowMs: 0,
  });
});

test.each([
  { peers: "accept it", name: "c", accepts: true, kind: "permitted" },
  { peers: "do not accept it", name: "c", accepts: false, kind: "unavailable" },
  { peers: "do not know the name", name: "x", accepts: false, kind: "notMember" },
])(
  "a shutdown goes to all members, and is $kind if they $peers",
  async ({ name, accepts, kind }) => {
    const respond = (_url, _nowMs, { shutdown }) => ({
      isShuttingDown: accepts && shutdown === name,
    });
    expect(await waiting(respond, { name, run: announceShutdown })).toMatchObject({
      kind,
      asked: ["a", "b", "c"],
    });
  },
);

test("a shutdown is not sent to a cluster of another name", async () => {
  expect(await waiting(() => ({ clusterName: "other" }), { run: announceShutdown })).toMatchObject({
    kind: "unavailable",
    asked: [],
  });
});
