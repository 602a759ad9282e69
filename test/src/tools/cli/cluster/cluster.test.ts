import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import type { ClusterStatus } from "../../../../../openapi/client/index.ts";
import {
  clusterVariables,
  defaultEndpoints,
  resolveConnection,
} from "../../../../../src/tools/cli/cluster/connection.ts";
import {
  contextsFile,
  readContexts,
  writeContexts,
} from "../../../../../src/tools/cli/cluster/contexts.ts";
import { findingsOf } from "../../../../../src/tools/shared/doctor/findings.ts";
import {
  type ClusterView,
  failuresLeft,
  healthOf,
  viewFrom,
  viewOf,
} from "../../../../../src/tools/shared/doctor/view.ts";
import { ordinaryStatus } from "../../../../kit/status.ts";

describe("connection settings", () => {
  let directory = "";
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), "keyhold-contexts-"));
  });
  afterEach(() => rmSync(directory, { recursive: true }));

  test("precedence is flags, variables, the current context, then the default", () => {
    const env = { XDG_CONFIG_HOME: directory };
    expect(resolveConnection({}, env)).toEqual({
      ok: true,
      value: { endpoints: defaultEndpoints, from: "the default" },
    });
    const contexts = { prod: { endpoints: ["http://p"] }, test: { endpoints: ["http://t"] } };
    writeContexts(contextsFile(env), { current: "prod", contexts });
    const found = (flags: Parameters<typeof resolveConnection>[0], more: object = {}) => {
      const connection = resolveConnection(flags, { ...env, ...more });
      return connection.ok ? connection.value.endpoints.join() : connection.error;
    };
    expect(found({})).toBe("http://p");
    expect(found({}, { KEYHOLD_CONTEXT: "test" })).toBe("http://t");
    expect(found({}, { KEYHOLD_CONTEXT: "-", KEYHOLD_ENDPOINTS: "http://a, http://b" })).toBe(
      "http://a,http://b",
    );
    expect(found({ context: "test" }, { KEYHOLD_ENDPOINTS: "http://a" })).toBe("http://t");
    expect(found({ context: "test", endpoints: ["http://f"] })).toContain("pass only one");
    expect(found({ endpoints: ["http://f"] })).toBe("http://f");
    expect(found({ context: "toString" })).toBe(
      "context toString does not exist; known contexts: prod, test",
    );
  });

  describe("with saved contexts", () => {
    const contexts = {
      prod: { endpoints: ["http://p1:7001", "http://p2:7001"], token: "of-prod", ca: "/prod.crt" },
      local: { endpoints: ["http://localhost:7001"] },
      routed: { endpoints: ["https://proxy/staging"] },
    };
    const resolved = (flags: Parameters<typeof resolveConnection>[0], variables: object) =>
      resolveConnection(flags, { XDG_CONFIG_HOME: directory, ...variables });
    beforeEach(() =>
      writeContexts(contextsFile({ XDG_CONFIG_HOME: directory }), { current: "prod", contexts }),
    );

    test.each([
      ["", "http://s1:7001", "the current context, prod"],
      ["", "http://p1:7002", "the current context, prod"],
      ["local", "http://p1:7001", "KEYHOLD_CONTEXT, local"],
      ["routed", "https://proxy/prod", "KEYHOLD_CONTEXT, routed"],
    ])("KEYHOLD_CONTEXT=%s conflicts with %s, unless a flag decides", (name, urls, chosen) => {
      const variables = { KEYHOLD_CONTEXT: name, KEYHOLD_ENDPOINTS: urls };
      expect(resolved({}, variables)).toEqual({
        ok: false,
        error: expect.stringContaining(`KEYHOLD_ENDPOINTS and ${chosen}, name different clusters`),
      });
      expect(resolved({ context: "prod" }, variables).ok).toBe(true);
      expect(resolved({ endpoints: [urls] }, variables).ok).toBe(true);
    });

    test.each([
      ["", "http://p2:7001,http://p1:7001"],
      ["", "http://P2:7001/"],
      ["", "http://p3:7001,http://p2:7001"],
      ["local", "http://127.0.0.1:7001"],
    ])("KEYHOLD_CONTEXT=%s agrees with %s", (name, urls) => {
      expect(resolved({}, { KEYHOLD_CONTEXT: name, KEYHOLD_ENDPOINTS: urls })).toMatchObject({
        value: { endpoints: urls.split(",") },
      });
    });

    test("KEYHOLD_ENDPOINTS works where the contexts cannot be read", () => {
      writeFileSync(join(directory, "file"), "");
      const variables = { XDG_CONFIG_HOME: join(directory, "file"), KEYHOLD_ENDPOINTS: "http://a" };
      expect(resolved({}, variables)).toMatchObject({ value: { endpoints: ["http://a"] } });
    });

    test.each([
      [{ endpoints: ["http://u:pw@x"], ca: "/x.crt" }, "of-variable", "of-variable"],
      [{ context: "prod" }, "", "of-prod"],
      [{ context: "prod" }, "of-variable", "of-variable"],
      [{ context: "local" }, "of-variable", "of-variable"],
    ])(
      "a program inherits the cluster of %j, with KEYHOLD_TOKEN=%s",
      (flags, KEYHOLD_TOKEN, token) => {
        const outer = {
          KEYHOLD_ENDPOINTS: "http://other",
          KEYHOLD_CA_FILE: "/other.crt",
          KEYHOLD_TOKEN,
        };
        const parent = resolved(flags, outer);
        if (!parent.ok) throw new Error(parent.error);
        const variables = clusterVariables(parent.value);
        expect(resolved({}, { ...outer, ...variables })).toEqual({
          ok: true,
          value: { ...parent.value, token, from: "KEYHOLD_ENDPOINTS" },
        });
        expect(JSON.stringify(variables)).not.toContain(token);
      },
    );
  });

  test("a context has its own CA, the variable applies to plain endpoints, and --ca overrides both", () => {
    const env = { XDG_CONFIG_HOME: directory, KEYHOLD_CA_FILE: "variable.crt" };
    writeContexts(contextsFile(env), {
      current: null,
      contexts: { own: { endpoints: ["https://o"], ca: "own.crt" } },
    });
    const caOf = (flags: Parameters<typeof resolveConnection>[0]) => {
      const connection = resolveConnection(flags, env);
      return connection.ok ? connection.value.ca : connection.error;
    };
    expect(caOf({ context: "own" })).toBe("own.crt");
    expect(caOf({ endpoints: ["https://u"] })).toBe("variable.crt");
    expect(caOf({ context: "own", ca: "flag.crt" })).toBe("flag.crt");
  });

  test("a corrupt contexts file is reported, not treated as empty", () => {
    const file = join(directory, "contexts.json");
    for (const text of [
      "{",
      "[]",
      '{"current":1,"contexts":{}}',
      '{"current":null,"contexts":{"a":{}}}',
    ]) {
      writeFileSync(file, text);
      expect(readContexts(file), text).toEqual({
        ok: false,
        error: `${file} is not a valid contexts file; fix it, or delete it and run \`keyhold context set\` again`,
      });
    }
  });
});

describe("cluster health", () => {
  const status = (nodeId: string) =>
    ({
      ...ordinaryStatus,
      nodeId,
      role: nodeId === "n1" ? "leader" : "follower",
      leaderId: "n1",
      storeId: "s1",
      quarantined: false,
      stateBytes: 10,
      stateBytesMax: 100,
    }) as ClusterStatus;
  const view = (up: readonly boolean[], leaderId: string | null = "n1"): ClusterView => ({
    reported: { ...status("n1"), joint: false },
    leaderId,
    voters: up.length,
    votersUp: up.filter((is) => is).length,
    members: up.map((isUp, index) => {
      const id = `n${index + 1}`;
      const member = {
        id,
        kind: "voter" as const,
        apiUrl: `http://${id}`,
        peerUrl: "",
        matchIndex: 9,
        lagEntries: 0,
        version: 1,
      };
      return { ...member, own: isUp ? status(id) : undefined };
    }),
  });

  test.each([
    [
      [true, true, true],
      "n1",
      1,
      "3 of 3 voters are reachable: the cluster can tolerate 1 failure",
    ],
    [
      [true, true, false],
      "n1",
      0,
      "2 of 3 voters are reachable: one more failure may lose the quorum",
    ],
    [
      [true, false, false],
      null,
      -1,
      "1 of 3 voters are reachable: there is no quorum, so writes fail",
    ],
    [
      [true, true, true, true, false],
      "n1",
      1,
      "4 of 5 voters are reachable: the cluster can tolerate at least 1 failure",
    ],
    [[true, true, true], null, 1, "3 of 3 voters are reachable, but no leader is elected yet"],
    [
      [true, true, true, true, true],
      "n1",
      2,
      "5 of 5 voters are reachable: the cluster can tolerate 2 failures",
    ],
  ] as const)("%j", (up, leaderId, left, sentence) => {
    const seen = view(up, leaderId);
    expect([failuresLeft(seen), healthOf(seen)]).toEqual([left, sentence]);
  });

  test("doctor explains why a member does not vote", () => {
    const healthy = view([true, true, true]);
    const changes = [
      {},
      { own: { ...status("n2"), voteWithheld: "its disk hangs" } },
      { own: undefined, waiting: "waiting for n1" },
    ];
    const members = healthy.members.map((member, index) => ({ ...member, ...changes[index] }));
    expect(findingsOf({ ...healthy, members }, ["http://n1"]).slice(1)).toMatchObject([
      {
        level: "wrong",
        what: "n3 does not vote, because it is not part of a cluster yet",
        help: "waiting for n1",
      },
      { level: "warning", what: "n2 does not vote: its disk hangs" },
    ]);
  });

  test.each([
    [3, ["n3"], "the state of n3 differs from that of n1 at log index 7", "n3 is probably corrupt"],
    [
      3,
      ["n2", "n3"],
      "the state of n2, n3 differs from that of n1 at log index 7",
      "n1 is probably corrupt",
    ],
    [
      2,
      ["n2"],
      "the state of n2 differs from that of n1 at log index 7",
      "no majority shows which is corrupt",
    ],
  ])(
    "doctor suspects the minority when, of %i members, %j differ from the leader",
    (size, differing, what, help) => {
      const healthy = view(Array(size).fill(true));
      const members = healthy.members.map((one) => ({
        ...one,
        own: {
          ...status(one.id),
          stateMismatch: differing.includes(one.id) ? { index: 7, leaderId: "n1" } : null,
        },
      }));
      expect(
        findingsOf({ ...healthy, members }, ["http://n1"]).filter(({ level }) => level === "wrong"),
      ).toEqual([{ level: "wrong", what, help: expect.stringContaining(help) }]);
    },
  );

  test.each([
    [
      "at a member's address",
      "http://n3",
      { clusterId: "c2", storeId: "s2" },
      "n3 at http://n3 belongs to another cluster: c2",
    ],
    [
      "at another endpoint",
      "http://n4",
      { clusterId: "c2", storeId: "s2" },
      "n4 at http://n4 belongs to another cluster: c2",
    ],
    [
      "with another store",
      "http://n3",
      { storeId: "s2" },
      "c1 with store s2, not c1 with store s1",
    ],
    [
      "that only a member sees",
      "http://n2",
      { foreignPeers: [{ id: "n5", clusterId: "c0", peerUrl: "http://p5" }] },
      "n5 at http://p5 belongs to another cluster: c0",
    ],
    [
      "that rejects the token",
      "http://n3",
      null,
      "http://n3 rejects credentials that this cluster accepts",
    ],
    [
      "that has diverged",
      "http://n3",
      { diverged: true, stateMismatch: { index: 7, leaderId: "n1" } },
      "a majority contradicts the state of n3",
    ],
  ])(
    "doctor names a node %s, and does not call it unreachable",
    async (_name, url, change, what) => {
      const common = {
        clusterId: "c1",
        storeId: "s1",
        appliedIndex: 9,
        members: view([true, true, true]).members,
      };
      const statusAt = async ({ endpoint = "http://n1" } = {}) =>
        endpoint === url && change === null
          ? { ok: false, error: { code: "unauthenticated" } }
          : {
              ok: true,
              value: {
                ...status(endpoint.slice(-2)),
                ...common,
                ...(endpoint === url ? change : {}),
              },
            };
      const endpoints = ["http://n1", url];
      const seen = await viewOf(
        { cluster: { status: statusAt, backups: async () => ({ ok: false }) } },
        endpoints,
      );
      expect(findingsOf(seen.value, endpoints).slice(1)).toMatchObject([
        { level: "wrong", what: expect.stringContaining(what) },
      ]);
    },
  );

  test("doctor warns of a node that has skipped an entry", () => {
    const healthy = view([true, true, true]);
    const members = healthy.members.map((one, at) => ({
      ...one,
      own: { ...one.own, skippedEntries: [undefined, 0, 2][at] },
    }));
    expect(findingsOf({ ...healthy, members }, ["http://n1"]).slice(1)).toMatchObject([
      { level: "warning", what: "n3 has skipped committed entries that it could not read: 2" },
    ]);
  });

  test("doctor suggests replacing a member only while there is a quorum", () => {
    const advice = (seen: ClusterView) => findingsOf(seen, ["http://n1"])[1]?.help;
    expect(advice(view([true, true, false]))).toContain("member replace");
    expect(advice(view([true, false, false], null))).toContain("regain a quorum first");
  });

  test.each([
    ["follows no leader", { role: "preCandidate", leaderId: null, appliedIndex: 1_920 }],
    [
      "does not follow the leader n1",
      { role: "leader", term: 1, leaderId: "n2", appliedIndex: 1_920 },
    ],
  ])("a voter that responds but %s is named, and does not count", (why, change) => {
    const members = view([true, true, true]).members.map((one) => {
      const matchIndex = one.id === "n2" ? 0 : 2_000;
      return { ...one, matchIndex, lagEntries: 2_000 - matchIndex };
    });
    const common = { members, term: 2, commitIndex: 2_000, appliedIndex: 2_000 };
    const statuses = members.map(({ id }) => ({
      ...status(id),
      ...common,
      ...(id === "n2" ? change : {}),
    }));
    const seen = viewFrom(statuses[1], statuses);
    expect(seen.members.map(({ lagEntries }) => lagEntries)).toEqual([0, 80, 0]);
    expect(findingsOf(seen, ["http://n1"])).toMatchObject([
      {
        level: "warning",
        what: `2 of 3 voters are reachable and current (n2 ${why}): one more failure will lose the quorum`,
      },
      { level: "warning", what: `n2 responds to clients, but ${why}` },
    ]);
  });

  test("doctor warns about http:// peer URLs only when a node has a peer certificate", () => {
    const healthy = view([true, true, true]);
    const problems = (hasPeerCertificate: boolean, plain: readonly string[]) => {
      const members = healthy.members.map((one) => ({
        ...one,
        peerUrl: `${plain.includes(one.id) ? "http" : "https"}://${one.id}:7101`,
        own: { ...status(one.id), hasPeerCertificate },
      }));
      return findingsOf({ ...healthy, members }, ["http://n1"]).filter(
        ({ level }) => level !== "ok",
      );
    };
    expect(problems(true, ["n1", "n3"])).toMatchObject([
      { what: expect.stringMatching(/NOT ENCRYPTED.*n1, n3$/) },
    ]);
    expect([problems(true, []), problems(false, ["n1", "n2", "n3"])]).toEqual([[], []]);
  });

  test("doctor warns when only some members require authentication", () => {
    const healthy = view([true, true, true]);
    const problems = (open: readonly string[]) => {
      const members = healthy.members.map((one) => ({
        ...one,
        own: {
          ...status(one.id),
          requiresAuthentication: !open.includes(one.id),
          clusterRequires: open.length < 3 ? ["authentication"] : [],
        },
      }));
      return findingsOf({ ...healthy, members }, ["http://n1"]).filter(
        ({ level }) => level !== "ok",
      );
    };
    expect(problems(["n2"])).toMatchObject([{ what: expect.stringContaining("OFF on n2") }]);
    expect([problems([]), problems(["n1", "n2", "n3"])]).toEqual([[], []]);
  });

  test("doctor finds nothing in a healthy cluster, and names the problems of an unhealthy one", () => {
    expect(findingsOf(view([true, true, true]), ["http://n1"]).map(({ level }) => level)).toEqual([
      "ok",
    ]);
    const [majority, silent, ...others] = findingsOf(view([true, true, false]), ["http://n1"]);
    expect([majority?.level, silent?.what, others]).toEqual([
      "warning",
      "n3 is unreachable at http://n3",
      [],
    ]);
    const full = view([true, true, true]);
    const nearly = { ...full, reported: { ...full.reported, stateBytes: 85 } };
    const expiring = {
      ...full,
      members: full.members.map((one) => ({
        ...one,
        own: { ...status(one.id), certificateDaysLeft: one.id === "n2" ? 3 : 14 },
      })),
    };
    expect(
      findingsOf(expiring, ["http://n1"])
        .map(({ what }) => what)
        .slice(1),
    ).toEqual(["a certificate of n2 expires in 3 days"]);
    const token = { id: "t1", principal: "web", expiresAt: "2999-01-01T00:00:00.000Z" };
    const tokensOn = { n1: [token], n2: [{ expiresAt: "2001-01-01T00:00:00.000Z" }, token] };
    const members = full.members.map((one) => ({
      ...one,
      own: { ...status(one.id), expiringTokens: tokensOn[one.id] },
    }));
    expect(findingsOf({ ...full, members }, ["http://n1"]).slice(1)).toMatchObject([
      {
        level: "warning",
        what: `the token t1 of web is in use, and expires at ${token.expiresAt}`,
      },
      { level: "warning", what: "a token is in use, and expired at 2001-01-01T00:00:00.000Z" },
    ]);
    expect(findingsOf(nearly, ["http://proxy"]).map(({ what }) => what)).toEqual([
      "3 of 3 voters are reachable: the cluster can tolerate 1 failure",
      "the store is 85% full",
      "not the API URL of any member: http://proxy",
    ]);
  });
});
