import { expect, onTestFinished, test } from "vitest";
import { ok } from "../../../../src/core/base/result.ts";
import { readMeta } from "../../../../src/core/machine/state/meta.ts";
import { changeMembership } from "../../../../src/core/service/cluster/cluster-changes.ts";
import { newStore } from "../../node/backup/saved-store.ts";
import { hostCredentials } from "../../node/security/tls/lab.ts";
import { connect, openRecorded } from "../../node/transport/http-harness.ts";

/** Two members at `http://127.0.0.1`, whose certificates name only `localhost`. n1 leads. */
async function cluster() {
  const credentials = await hostCredentials("localhost");
  const nodes = {
    n1: await openRecorded("n1", { credentials }),
    n2: await openRecorded("n2", { credentials }),
  };
  for (const { transport } of Object.values(nodes)) onTestFinished(() => transport.close());
  const urlOf = (id, origin) => `${origin}:${new URL(nodes[id].address.peerUrl).port}`;
  const addresses = {
    n1: { peerUrl: urlOf("n1", "http://127.0.0.1") },
    n2: { peerUrl: urlOf("n2", "http://127.0.0.1") },
  };
  const meta = { ...readMeta(newStore().tables), clusterVersion: 6 };
  const leader = {
    authorizer: { mayChangeCluster: async () => ok(null) },
    clock: { monotonicMs: () => 0 },
    network: nodes.n1.transport,
    driver: {
      raft: { status: { role: "leader", memberships: [{ membership: { addresses } }] } },
      tables: { get: () => meta },
      changeMembership: ({ change, settle }) => {
        addresses[change.id] = change.address;
        settle({ kind: "made" });
      },
    },
  };
  const update = (id, origin) =>
    changeMembership(
      leader,
      { kind: "update", id, address: { peerUrl: urlOf(id, origin) } },
      { caller: {}, timeoutMs: 40_000 },
    );
  return { nodes, addresses, update };
}

const rejects = (id) => ({
  refusal: {
    kind: "memberUnreachable",
    why: expect.stringMatching(`would reject ${id}, .*not valid for 127.0.0.1.*First run ${id}`),
  },
});

test.each([
  ["n1", "n2"],
  ["n2", "n1"],
])(
  "%s cannot move to TLS while the certificate of %s does not name the host of its URL",
  async (id, other) => {
    const { update } = await cluster();
    expect(await update(id, "https://localhost")).toMatchObject(rejects(other));
  },
);

test("members move to TLS once their URLs have the hosts of their certificates, and cannot leave those hosts", async () => {
  const { nodes, addresses, update } = await cluster();
  for (const id of ["n1", "n2"])
    expect(await update(id, "http://localhost")).toEqual({ kind: "made" });
  expect(await update("n2", "https://localhost")).toEqual({ kind: "made" });
  nodes.n2.transport.setPeers(new Map(Object.entries(addresses)));
  await connect(nodes.n1, "n2", addresses.n2.peerUrl);
  expect(await update("n1", "http://127.0.0.1")).toMatchObject(rejects("n1"));
  expect(await update("n1", "https://localhost")).toEqual({ kind: "made" });
});
