import { expect, test } from "vitest";
import { anyone } from "../../../../src/core/machine/caller.ts";
import type { Query, ReadOptions } from "../../../../src/core/service/service.ts";
import { toRevision } from "../../../../src/core/service/service.ts";
import { startRealNode } from "../../../kit/api/real-node.ts";

const fresh: ReadOptions = {
  caller: anyone,
  consistency: "linearizable",
  minRevision: null,
  timeoutMs: 5_000,
};

test("a query that throws fails alone, and the node keeps running", async () => {
  const { node, stop } = await startRealNode();
  try {
    const hostile: readonly Query[] = [
      { kind: "lockList", prefix: "", after: "\ud800", limit: 10 },
      { kind: "lockList", prefix: "\udc00", after: null, limit: 10 },
      {
        kind: "configList",
        prefix: "",
        after: "x".repeat(5_000),
        revision: null,
        limit: 10,
        bytesMax: 10,
      },
      { kind: "lock", name: "\ud800", queueLimit: 10 },
    ];
    for (const query of hostile) {
      for (const options of [
        fresh,
        { ...fresh, consistency: "stale" as const },
        { ...fresh, minRevision: toRevision(0) },
      ]) {
        await node
          .read(query as Extract<Query, { kind: "lockList" }>, options)
          .catch(() => undefined);
      }
    }
    await expect(
      node.read<"lockList">({ kind: "lockList", prefix: "", after: "\ud800", limit: 10 }, fresh),
    ).rejects.toThrow();
    const put = {
      kind: "configPut" as const,
      key: "k",
      value: Buffer.from("1"),
      contentType: "application/json",
    };
    const rest = {
      precondition: { kind: "none" as const },
      leaseId: null,
      author: null,
      comment: null,
    };
    const written = await node.execute<"configPut">(
      { ...put, ...rest },
      { caller: anyone, requestId: null, timeoutMs: 5_000 },
    );
    expect(written.ok).toBe(true);
    expect(
      (await node.read<"config">({ kind: "config", key: "k", revision: null }, fresh)).ok,
    ).toBe(true);
  } finally {
    await stop();
  }
});

test("a watch callback that throws is reported, and the other watches are still notified", async () => {
  const { node, failures, stop } = await startRealNode();
  try {
    const targets = [{ kind: "config" as const, prefix: "" }];
    const failing = node.openWatch({
      caller: anyone,
      targets,
      from: null,
      onReady: () => {
        throw new Error("planted");
      },
    });
    expect(failing.ok).toBe(true);
    const called = new Promise<void>((resolve) => {
      node.openWatch({ caller: anyone, targets, from: null, onReady: resolve });
    });
    const body = {
      kind: "configPut" as const,
      key: "k",
      value: Buffer.from("1"),
      contentType: "application/json",
    };
    const rest = {
      precondition: { kind: "none" as const },
      leaseId: null,
      author: null,
      comment: null,
    };
    await node.execute<"configPut">(
      { ...body, ...rest },
      { caller: anyone, requestId: null, timeoutMs: 5_000 },
    );
    await called;
    expect(failures).toEqual([new Error("planted")]);
  } finally {
    await stop();
  }
});
