import { expect, onTestFinished, test } from "vitest";
import { callsOf, outcomeOf } from "../../../kit/api/calls.ts";
import { startGuardedApi } from "../../../kit/api/guarded-api.ts";
import { send, type TestApi } from "../../../kit/api/harness.ts";
import { atEachPosition } from "../../../kit/api/positions.ts";

/** The transaction that moves a staged value to its key. */
function approval(key: string, write: object, stagedRevision: number) {
  return {
    conditions: [{ key: `_staged/${key}`, expect: stagedRevision }],
    writes: [
      { key, ...write },
      { key: `_staged/${key}`, delete: true },
    ],
  };
}

export function describeRollouts(api: () => TestApi): void {
  const { get, post, put, remove, written } = callsOf(api);

  const start = (key: string, more = {}) =>
    post(`rollouts/${key}/start`, { value: 2, steps: [{ percent: 10 }], ...more });

  test("a rollout is stored beside the value until it is promoted or aborted", async () => {
    expect(await outcomeOf(start("rolled/a"))).toBe("key_not_found");
    await put("rolled/a", 1);
    for (const [end, value] of [
      ["abort", 1],
      ["promote", 2],
    ] as const) {
      await start("rolled/a", { labels: { ring: "0" } });
      expect((await get("config/rolled/a")).body).toMatchObject({
        value: 1,
        rollout: { value: 2, percent: 10, labels: { ring: "0" } },
      });
      await post(`rollouts/rolled/a/${end}`);
      const { body } = await get("config/rolled/a");
      expect([body["value"], body["rollout"]]).toEqual([value, undefined]);
      expect(await outcomeOf(post(`rollouts/rolled/a/${end}`))).toBe("rollout_not_found");
    }
  });

  test("a rollout is checked against its health key, schemas and policies, and a new schema against rollouts", async () => {
    await put("rolled/b", 1);
    expect(await outcomeOf(start("rolled/b", { healthKey: "rolled/none" }))).toBe(
      "rollout_unhealthy",
    );
    expect(await outcomeOf(start("rolled/b", { steps: [{ percent: 1 }, { percent: 2 }] }))).toBe(
      "invalid_request",
    );
    await start("rolled/b");
    expect(await outcomeOf(put("_schemas/rolled/b", { type: "integer", maximum: 1 }))).toBe(
      "schema_violation",
    );
    await put("_schemas/rolled/b", { type: "integer", maximum: 500 });
    expect(await outcomeOf(start("_schemas/rolled/b"))).toBe("invalid_request");
    expect(await outcomeOf(start("rolled/b", { value: 501 }))).toBe("schema_violation");
    await put("_policies/rolled/b", { bytesMax: 3 });
    expect(await outcomeOf(start("rolled/b", { value: 500 }))).toBe("prefix_full");
    await put("_policies/rolled/b", { bytesMax: 1_000, preconditionRequired: true });
    expect(await outcomeOf(start("rolled/b"))).toBe("precondition_required");
    expect(await outcomeOf(post("rollouts/rolled/b/promote"))).toBe("precondition_required");
    expect(await outcomeOf(post("rollouts/rolled/b/raise", { percent: 20 }))).toBe(
      "precondition_required",
    );
  });

  test("a raise keeps the value, the labels and the health key, and must go higher", async () => {
    const raise = (body: object) => post("rollouts/rolled/e/raise", body);
    await put("rolled/e", 1);
    await put("rolled/health", true);
    expect(await outcomeOf(raise({}))).toBe("rollout_not_found");
    const kept = { value: 2, labels: { ring: "0" }, healthKey: "rolled/health" };
    await start("rolled/e", { ...kept, steps: [{ percent: 5, forMs: 600_000 }, { percent: 20 }] });
    expect((await raise({})).body).toMatchObject({ key: "rolled/e", percent: 20 });
    for (const body of [{}, { percent: 20 }, { percent: 0 }])
      expect((await raise(body)).body).toMatchObject({ code: "rollout_not_raised", percent: 20 });
    expect(await outcomeOf(raise({ percent: 101 }))).toBe("invalid_request");
    const { modRevision } = (await raise({ percent: 100, comment: "all well" })).body;
    expect((await get("config/rolled/e")).body).toMatchObject({
      value: 1,
      modRevision,
      comment: "all well",
      rollout: { ...kept, percent: 100, step: 2 },
    });
    await post("rollouts/rolled/e/abort");
  });

  test("a rollout with falling steps or the key's own value can neither start nor be proposed", async () => {
    await put("rolled/f", { size: 1 });
    const falling = [{ percent: 50, forMs: 60_000 }, { percent: 10 }];
    for (const [value, steps, detail] of [
      [2, falling, "Step 2 has a lower percentage than step 1"],
      [{ size: 1 }, [{ percent: 10 }], "the one that the key already has"],
    ] as const) {
      const refusal = { code: "invalid_request", detail: expect.stringContaining(detail) };
      expect((await start("rolled/f", { value, steps })).body).toMatchObject(refusal);
      const proposal = { changes: [{ key: "rolled/f", value }], rollout: { steps } };
      expect((await post("change-requests", proposal)).body).toMatchObject(refusal);
    }
  });

  test("only the last step may be endless, and no label may be too long", async () => {
    await put("rolled/d", 1);
    const timed = { percent: 5, forMs: 60_000 };
    const outcomes = [];
    for (const steps of atEachPosition({ percent: 5 }, [timed, timed]))
      outcomes.push(await outcomeOf(start("rolled/d", { steps })));
    expect(outcomes).toEqual(["invalid_request", "invalid_request", 200]);
    await post("rollouts/rolled/d/abort");

    // It has too many bytes, but not too many characters for the schema.
    for (const [a, b, c] of atEachPosition("鍵".repeat(100), ["x", "y"]))
      expect((await start("rolled/d", { labels: { a, b, c } })).body["errors"]).toMatchObject([
        { path: "body/labels" },
      ]);
  });

  test("a no-op patch ends a rollout", async () => {
    await put("rolled/c", { size: 1 });
    await start("rolled/c");
    await send(api(), "PATCH", "/v1/config/rolled/c", { body: { size: 1 } });
    expect((await get("config/rolled/c")).body).not.toHaveProperty("rollout");
  });

  test("a rule for all keys does not apply to reserved keys", async () => {
    const toRevision = await written("spared", 1);
    await put("_schemas/_", { type: "object" });
    expect(await outcomeOf(put("_staged/spared", 2))).toBe(201);
    const deleted = async (prefix: string) =>
      (await post("rollback", { prefix, toRevision })).body["deleted"];
    expect([await deleted(""), await deleted("_schemas/")]).toEqual([[], ["_schemas/_"]]);
  });

  test("no operation changes a protected key without an approval", async () => {
    const toRevision = await written("two/k", 0);
    await start("two/k");
    await put("_policies/two/", { approvalRequired: true });
    const ways = [
      ...[
        put("two/k", 5),
        remove("config/two/k"),
        send(api(), "PATCH", "/v1/config/two/k", { body: {} }),
      ],
      ...[
        post("add/two/k"),
        post("barriers/two/k", { parties: 1 }),
        post("txn", { writes: [{ key: "two/k", value: 5 }] }),
      ],
      ...[
        post("rollback/two/k", { toRevision }),
        post("rollback", { prefix: "two/", toRevision }),
        start("two/k"),
        post("rollouts/two/k/promote"),
        post("rollouts/two/k/raise", { percent: 20 }),
      ],
      // Without authentication there is no second principal.
      post("txn", approval("two/k", { value: 5 }, await written("_staged/two/k", 5))),
    ];
    expect(new Set(await Promise.all(ways.map(outcomeOf)))).toEqual(new Set(["approval_required"]));
    expect(await outcomeOf(post("rollouts/two/k/abort"))).toBe(200);
  });

  test("without authentication, a change request for unprotected keys can end in each way", async () => {
    for (const verb of ["approve", "reject", "withdraw"]) {
      const changes = [{ key: `decided/${verb}`, value: 1 }];
      const { id, revision } = (await post("change-requests", { changes })).body;
      const listed = await send(api(), "GET", `/v1/change-requests?id=${id}`);
      expect(listed.body["items"]).toMatchObject([{ proposer: null, changes }]);
      const refreshed = await post(`change-requests/${id}/refresh`, { revision });
      const decision = { revision: refreshed.body["revision"] };
      expect(await outcomeOf(post(`change-requests/${id}/${verb}`, decision))).toBe(200);
      const record = await send(api(), "GET", `/v1/change-requests/${id}`);
      expect(record.body["state"]).toContain(verb);
    }
    const written = await send(api(), "GET", "/v1/config?prefix=decided/");
    expect(written.body["items"]).toMatchObject([{ key: "decided/approve" }]);
  });

  test("another principal approves exactly what was staged", async () => {
    const guarded = await startGuardedApi();
    onTestFinished(() => guarded.on.stop());
    const ann = callsOf(() => guarded.on, guarded.admin);
    const bob = callsOf(
      () => guarded.on,
      await guarded.principal(
        [{ kind: "config", verbs: ["read", "write", "delete"], prefix: "" }],
        "bob",
      ),
    );
    await ann.put("_policies/k", { approvalRequired: true });
    const revision = await bob.written("_staged/k", 2);
    const approve = (calls, write) => outcomeOf(calls.post("txn", approval("k", write, revision)));
    expect(await approve(bob, { value: 2 })).toBe("approval_required");
    const { leaseId } = (await ann.post("leases", { ttlMs: 60_000 })).body;
    for (const other of [
      { value: 3 },
      { value: 2, leaseId },
      { value: "2", contentType: "text/plain" },
    ])
      expect(await approve(ann, other)).toBe("approval_required");
    expect(await approve(ann, { value: 2 })).toBe(200);
    expect([
      (await ann.get("config/k")).body["value"],
      (await ann.get("config/_staged/k")).status,
    ]).toEqual([2, 404]);
    const deletion = await ann.written("_staged/k", null, {
      "content-type": "application/vnd.keyhold.deletion+json",
    });
    await bob.post("txn", approval("k", { delete: true }, deletion));
    expect((await ann.get("config/k")).status).toBe(404);
  });
}
