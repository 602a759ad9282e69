import { expect, test } from "vitest";
import { anyone } from "../../../../src/core/machine/caller.ts";
import type { MembershipChange, NodeId } from "../../../../src/core/service/service.ts";
import { toNodeId } from "../../../../src/core/service/service.ts";
import { startRealNode } from "../../../kit/api/real-node.ts";
import { until } from "../../../kit/until.ts";

const soon = { caller: anyone, timeoutMs: 5_000 };
const [n1, n4, n5] = [toNodeId("n1"), toNodeId("n4"), toNodeId("n5")];
const address = { peerUrl: "http://127.0.0.1:4", apiUrl: "http://127.0.0.1:14" };
const add = (id: NodeId, at = address): MembershipChange => ({
  kind: "addLearner",
  id,
  address: at,
});

async function started() {
  const running = await startRealNode();
  // A leader changes no membership until it has committed an entry of its own term.
  await until(() => running.node.status().commitIndex > 0);
  const change = (what: MembershipChange) => running.node.changeMembership(what, soon);
  return { ...running, change };
}

test("a retried change has the same result, and a member's ID or address cannot be reused", async () => {
  const { node, change, stop } = await started();
  try {
    expect(await change(add(n4))).toMatchObject({ kind: "made", membership: { learners: ["n4"] } });
    expect(await change(add(n4))).toEqual({ kind: "unchanged" });
    const elsewhere = { ...address, apiUrl: "http://127.0.0.1:15" };
    expect(await change(add(n4, elsewhere))).toEqual({
      kind: "refused",
      refusal: { kind: "alreadyMember", as: "learner", address },
    });
    expect(await change(add(n5, elsewhere))).toEqual({
      kind: "refused",
      refusal: { kind: "addressTaken", by: n4 },
    });
    expect(await change({ kind: "remove", id: n4 })).toMatchObject({ kind: "made" });
    expect(await change({ kind: "remove", id: n4 })).toEqual({ kind: "unchanged" });
    expect(await change(add(n4))).toEqual({ kind: "refused", refusal: { kind: "idReused" } });
    expect(await change(add(n5))).toMatchObject({ kind: "made" });
    expect(node.status().members.map(({ id }) => id)).toEqual(["n1", "n5"]);
  } finally {
    await stop();
  }
});

test("a non-member cannot be promoted, removed or replaced", async () => {
  const { change, stop } = await started();
  try {
    for (const what of [
      { kind: "promote", id: n4 },
      { kind: "remove", id: n4 },
      { kind: "replace", id: n4, by: n1 },
    ] as const) {
      expect(await change(what), what.kind).toEqual({
        kind: "refused",
        refusal: { kind: "notMember" },
      });
    }
    expect(await change({ kind: "replace", id: n1, by: n4 })).toEqual({
      kind: "refused",
      refusal: { kind: "notLearner" },
    });
  } finally {
    await stop();
  }
});

test("a member's addresses must be HTTP or HTTPS URLs", async () => {
  const { change, stop } = await started();
  const cases = [
    { given: { peerUrl: "http://127.0.0.1:70000" }, field: "peerUrl", why: "is not a valid URL" },
    { given: { apiUrl: "127.0.0.1" }, field: "apiUrl", why: "is not a valid URL" },
    {
      given: { apiUrl: "ftp://127.0.0.1:4" },
      field: "apiUrl",
      why: "is not an HTTP or HTTPS URL",
    },
  ];
  try {
    for (const { given, field, why } of cases) {
      const refusal = { kind: "badAddress", field, why };
      expect(await change(add(n4, { ...address, ...given }))).toEqual({ kind: "refused", refusal });
    }
    expect(
      await change(add(n4, { peerUrl: "https://127.0.0.1:4", apiUrl: "https://127.0.0.1:14" })),
    ).toMatchObject({
      kind: "made",
    });
  } finally {
    await stop();
  }
});

test("a transfer to the current leader succeeds immediately, and there is no other target", async () => {
  const { node, stop } = await started();
  try {
    const { term } = node.status();
    expect(await node.transferLeadership(n1, soon)).toEqual({
      kind: "transferred",
      leaderId: n1,
      term,
    });
    expect(await node.transferLeadership(n4, soon)).toEqual({ kind: "noTarget" });
    expect(await node.transferLeadership(null, soon)).toEqual({ kind: "noTarget" });
  } finally {
    await stop();
  }
});
