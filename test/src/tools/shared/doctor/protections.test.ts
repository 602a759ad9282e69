import { expect, test } from "vitest";
import { findingsOf } from "../../../../../src/tools/shared/doctor/findings.ts";
import { viewFrom } from "../../../../../src/tools/shared/doctor/view.ts";
import { ordinaryStatus } from "../../../../kit/status.ts";

/** The findings after the quorum's, while n1 and n2 have no protection and n3 is down. */
function findings(clusterRequires) {
  const members = ["n1", "n2", "n3"].map((id) => ({
    id,
    kind: "voter",
    apiUrl: `http://${id}`,
    peerUrl: "",
    matchIndex: 9,
  }));
  const statuses = ["n1", "n2"].map((nodeId) => ({
    ...ordinaryStatus,
    nodeId,
    role: nodeId === "n1" ? "leader" : "follower",
    leaderId: "n1",
    members,
    encryptsAtRest: false,
    requiresAuthentication: false,
    clusterRequires,
  }));
  return findingsOf(viewFrom(statuses[0], statuses), ["http://n1"]).slice(1);
}

test.each([
  ["encryption", "encryption at rest is OFF on n1, n2 "],
  ["authentication", "authentication is OFF on n1, n2 "],
])("doctor names the members without %s while the one that has it is down", (protection, what) => {
  expect(findings([protection])).toMatchObject([
    { help: expect.stringContaining(`start the node, which needs ${protection};`) },
    { level: "warning", what: expect.stringContaining(what) },
  ]);
});

test("doctor mentions no protection in a cluster that requires none", () => {
  expect(findings([])).toMatchObject([{ help: expect.stringContaining("start the node;") }]);
});
