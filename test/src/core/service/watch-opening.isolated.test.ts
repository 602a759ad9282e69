import { expect, test } from "vitest";
import { anyone } from "../../../../src/core/machine/caller.ts";
import { type Revision, toRevision } from "../../../../src/core/service/service.ts";
import { startRealNode } from "../../../kit/api/real-node.ts";
import { until } from "../../../kit/until.ts";

const targets = [{ kind: "config" as const, prefix: "" }];
const opening = { caller: anyone, targets, onReady: () => undefined };
const now = { ...opening, from: null };

test("a node that lost its log opens no watch or snapshot, because its state may be empty", async () => {
  const { node, stop } = await startRealNode(["n1", "n2"], {}, true);
  try {
    expect(node.status().quarantined).toBe(true);
    expect(node.openWatch(now)).toEqual({ ok: false, error: { kind: "recovering" } });
    expect(node.openSnapshot(targets, { caller: anyone })).toEqual({
      ok: false,
      error: { kind: "recovering" },
    });
  } finally {
    await stop();
  }
});

test("a watch from another store's revision fails with this store's ID", async () => {
  const { node, stop } = await startRealNode();
  try {
    expect(node.openWatch({ ...now, storeId: "another" })).toEqual({
      ok: false,
      error: { kind: "storeChanged", storeId: "store-test" },
    });
    expect(node.openWatch({ ...now, storeId: "store-test" }).ok).toBe(true);
    expect(node.openWatch({ ...now, storeId: null }).ok).toBe(true);
  } finally {
    await stop();
  }
});

test("a revision wait ends when the revision is reached, on timeout, or if too many are pending", async () => {
  const { node, stop } = await startRealNode(["n1"], { pendingReadsMax: 1 });
  try {
    await until(() => node.status().role === "leader");
    const present: Revision = node.position().revision;
    const next = toRevision(present + 1);
    expect(await node.whenReached(present, { timeoutMs: 0 })).toBe(true);
    expect(await node.whenReached(next, { timeoutMs: 20 })).toBe(false);
    expect(node.openWatch({ ...opening, from: toRevision(present + 2) })).toEqual({
      ok: false,
      error: { kind: "futureRevision", revision: present },
    });
    const waiting = node.whenReached(next, { timeoutMs: 5_000 });
    expect(await node.whenReached(next, { timeoutMs: 5_000 })).toBe(false);
    await node.execute<"leaseGrant">(
      { kind: "leaseGrant", ttlMs: 60_000, owner: null },
      { caller: anyone, requestId: null, timeoutMs: 5_000 },
    );
    expect(await waiting).toBe(true);
    expect(node.openWatch({ ...opening, from: toRevision(present + 2) }).ok).toBe(true);
    expect(node.status().pendingReads).toBe(0);
  } finally {
    await stop();
  }
});
