import { expect, test } from "vitest";
import { loadSettings } from "../../../../src/node/settings/settings.ts";

function load(env: Record<string, string>) {
  return loadSettings({
    flags: {},
    env: {
      KEYHOLD_INSECURE: "true",
      KEYHOLD_PEER_HOST: "0.0.0.0",
      KEYHOLD_API_HOST: "0.0.0.0",
      ...env,
    },
    configFile: undefined,
    readText: (path) => (path === "five" ? "\ufeff5\r\n" : "many"),
    hostName: "KH-1.local",
  });
}

test("a node finds its name, its URLs and the cluster size from its host name and the list of peers", () => {
  expect(load({ KEYHOLD_PEERS: "kh-0.db, kh-1.db,[::2]:9000" })).toMatchObject({
    value: {
      discovery: {
        peerUrls: ["http://kh-0.db:7101", "http://kh-1.db:7101", "http://[::2]:9000"],
        self: { id: "kh-1", peerUrl: "http://kh-1.db:7101", apiUrl: "http://kh-1.db:7001" },
        clusterSize: 3,
        mayFound: true,
      },
    },
  });
});

test("the cluster size may come from a file with a byte order mark and a line break", () => {
  expect(load({ KEYHOLD_PEERS: "all", KEYHOLD_CLUSTER_SIZE_FILE: "five" })).toMatchObject({
    value: { discovery: { clusterSize: 5 } },
  });
});

test.each([
  ["a", true],
  ["b", false],
])(
  "with an initial cluster and join together, node %s may found the cluster: %s",
  (id, mayFound) => {
    const env = {
      KEYHOLD_NODE_ID: id,
      KEYHOLD_INITIAL_CLUSTER: "a=http://a:1|http://a:2",
      KEYHOLD_JOIN: "http://a:1",
    };
    expect(load(env)).toMatchObject({
      value: { discovery: { peerUrls: ["http://a:1"], clusterSize: 1, mayFound } },
    });
  },
);

test.each([
  [{ KEYHOLD_PEERS: "all" }, "clusterSize"],
  [{ KEYHOLD_PEERS: "a,,b" }, "peers"],
  [{ KEYHOLD_PEERS: "https://a:1,b" }, "peers"],
  [{ KEYHOLD_PEERS: "all", KEYHOLD_CLUSTER_SIZE_FILE: "other" }, "clusterSizeFile"],
  [{ KEYHOLD_PEERS: "a,b", KEYHOLD_ADVERTISE_API_URL: "a:7001" }, "advertiseApiUrl"],
  [{ KEYHOLD_PEERS: "a,b", KEYHOLD_NODE_ID: "a.i0123abcd" }, "nodeId"],
  [{ KEYHOLD_ROLE: "learner" }, "role"],
])("%j is rejected with an error about %s", (env, option) => {
  expect(load(env)).toMatchObject({ ok: false, error: { option, exitCode: 2 } });
});
