import { expect, test } from "vitest";
import {
  addressChecker,
  addressMismatch,
  isUnreachable,
  reachabilityWarning,
} from "../../../../src/node/settings/address-warnings.ts";

const member = (port: number) => ({
  id: "n1",
  peerUrl: `http://10.0.0.1:${port}`,
  apiUrl: "http://10.0.0.1:7001",
});
const settings = {
  nodeId: "n1",
  initialCluster: "",
  members: [],
  peerHost: "10.0.0.1",
  peerPort: 7101,
  apiHost: "10.0.0.1",
  apiPort: 7001,
};

test("addresses that differ from the membership's are reported with a fix", () => {
  const named = { ...settings, initialCluster: "given", members: [member(7101)] };
  expect(addressMismatch(named, member(7101))).toBe(undefined);
  expect(addressMismatch(named, member(8101))).toMatch(
    /knows n1 at the peer address http:\/\/10.0.0.1:8101, but initialCluster names .*:7101: .*member update/,
  );
  // With a forwarded port, only the advertised address matters.
  expect(addressMismatch({ ...named, peerPort: 9, peerHost: "0.0.0.0" }, member(7101))).toBe(
    undefined,
  );
});

test("a joined node is checked by its listen addresses", () => {
  expect(addressMismatch(settings, member(7101))).toBe(undefined);
  expect(addressMismatch({ ...settings, peerPort: 7102 }, member(7101))).toContain(
    "it listens on 10.0.0.1, port 7102",
  );
});

test("the warning names the consequence of each wrong address", () => {
  const noLeader = "may never find a leader";
  expect(addressMismatch({ ...settings, peerPort: 7102 }, member(7101))).toContain(noLeader);
  const api = addressMismatch({ ...settings, apiPort: 7009 }, member(7101));
  expect(api).toContain(
    "at the API address http://10.0.0.1:7001, but it listens on 10.0.0.1, port 7009: other nodes cannot",
  );
  expect(api).not.toContain(noLeader);
});

for (const [host, port, url, missed] of [
  ["127.0.0.1", 7101, "http://127.0.0.1:7101", false],
  ["127.0.0.1", 7101, "http://localhost:7101", false],
  ["127.0.0.1", 31101, "http://127.0.0.1:7101", true],
  ["127.0.0.1", 7101, "http://10.0.0.4:7101", true],
  ["::1", 7101, "http://n4:7101", true],
  ["10.0.0.4", 7101, "http://10.0.0.5:7101", true],
  ["0.0.0.0", 7101, "http://10.0.0.4:8101", false],
  ["10.0.0.4", 7101, "http://n4:8101", false],
  ["::2", 7101, "http://[::2]:7101", false],
  ["127.0.0.1", 0, "http://127.0.0.1:7001", false],
] as const) {
  test(`a listener on ${host} ${port} ${missed ? "misses" : "may receive"} connections to ${url}`, () => {
    expect(isUnreachable({ host, port }, url)).toBe(missed);
  });
}

const two = [
  member(7101),
  { id: "n2", peerUrl: "http://10.0.0.2:7101", apiUrl: "http://10.0.0.2:7001" },
];
for (const [name, changed, advice] of [
  [
    "loopback",
    { members: two, peerHost: "127.0.0.1" },
    /the peer address .* listens on 127.0.0.1, .*KEYHOLD_PEER_HOST/,
  ],
  ["a loopback API", { members: two, apiHost: "127.0.0.1" }, /the API address .*KEYHOLD_API_HOST/],
  ["its address", { members: two }, undefined],
  ["every address", { members: two, peerHost: "0.0.0.0", apiHost: "::" }, undefined],
  ["loopback, alone", { members: [member(7101)], peerHost: "127.0.0.1" }, undefined],
  [
    "loopback, to join others",
    { peerHost: "127.0.0.1", joinUrls: ["http://10.0.0.1:7101"] },
    /n1 joins members.*KEYHOLD_PEER_HOST/,
  ],
  [
    "loopback, to join loopback",
    { peerHost: "127.0.0.1", apiHost: "::1", joinUrls: ["http://[::1]:7101"] },
    undefined,
  ],
] as const) {
  test(`listening on ${name} ${advice === undefined ? "gives no warning" : "gives a warning"}`, () => {
    const text = reachabilityWarning({ ...settings, joinUrls: [], ...changed });
    if (advice === undefined) expect(text).toBe(undefined);
    else expect(text).toMatch(advice);
  });
}

test("a mismatch is logged once, and never in a cluster of one", () => {
  const warnings: string[] = [];
  const check = addressChecker({ ...settings, peerCertFile: "" }, (advice) =>
    warnings.push(advice),
  );
  check({ addresses: { n1: member(9) } });
  expect(warnings).toEqual([]);
  const both = { addresses: { n1: member(9), n2: member(7102) } };
  check(both);
  check(both);
  expect(warnings.length).toBe(1);
});

test("a node with a peer certificate warns once about stored http:// members, until they are replaced", () => {
  const warnings: string[] = [];
  const check = addressChecker({ ...settings, peerCertFile: "n1.crt" }, (warning) =>
    warnings.push(warning),
  );
  const secure = (port: number) => ({ ...member(port), peerUrl: `https://10.0.0.1:${port}` });
  check({ addresses: { n1: secure(7101), n2: member(7102) } });
  check({ addresses: { n1: secure(7101), n2: member(7102) } });
  check({ addresses: { n1: secure(7101), n3: secure(7103) } });
  expect(warnings).toEqual([expect.stringMatching(/NOT ENCRYPTED.*: http:\/\/10.0.0.1:7102\./)]);
});
