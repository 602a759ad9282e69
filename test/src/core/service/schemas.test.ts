import { afterEach, beforeEach, expect, test } from "vitest";
import type { Result } from "../../../../src/core/base/result.ts";
import { anyone } from "../../../../src/core/machine/caller.ts";
import type { CommandBody } from "../../../../src/core/machine/command.ts";
import type { ServiceError } from "../../../../src/core/service/service.ts";
import { certified, make } from "../machine/machine-fixture.ts";
import { NodeCluster } from "./node-cluster.ts";

let cluster: NodeCluster;
beforeEach(() => {
  cluster = new NodeCluster();
});
afterEach(() => cluster.stop());

type End = Result<unknown, ServiceError>;
/** Executes a command on the node with this number, and returns its result. */
async function run(node: number, body: CommandBody, force = false): Promise<End | undefined> {
  let end: End | undefined;
  const options = { caller: anyone, requestId: null, timeoutMs: 60_000, force };
  const executed: Promise<End> = cluster
    .member(node)
    .node.execute<"configPut">(body as ReturnType<typeof make.put>, options);
  void executed.then((result) => {
    end = result;
  });
  for (let tick = 0; tick < 500 && end === undefined; tick++) await cluster.tick(1);
  return end;
}

const violation = {
  ok: false,
  error: { kind: "schemaViolation", violations: [{ key: "n/1", prefix: "n/", path: "" }] },
};

test("a node that has not applied the first schema still enforces it", async () => {
  cluster.member(2).away = true;
  expect(await run(0, make.put("_schemas/n/", '{"type":"number"}'))).toMatchObject({ ok: true });
  expect(cluster.member(2).node.position().revision).toBe(0);
  // The node's proposal reaches the leader before the schema reaches the node.
  const late = run(2, make.put("n/1", '"text"'));
  cluster.member(2).away = false;
  expect(await late).toMatchObject(violation);
  expect(await run(2, make.put("n/1", "1"))).toMatchObject({ ok: true });
});

test("a node that has not applied a schema's deletion does not enforce the schema", async () => {
  await run(0, make.put("_schemas/n/", '{"type":"number"}'));
  expect(await run(2, make.put("n/1", '"text"'))).toMatchObject(violation);
  cluster.member(2).away = true;
  await run(0, make.remove("_schemas/n/"));
  const late = run(2, make.put("n/1", '"text"'));
  cluster.member(2).away = false;
  expect(await late).toMatchObject({ ok: true });
});

test("a new schema is checked against existing values page by page, and against concurrent writes", async () => {
  for (let i = 0; i < 150; i++)
    await run(0, make.put(`n/${String(i).padStart(3, "0")}`, i === 149 ? '"last"' : "1"));
  const numbers = make.put("_schemas/n/", '{"type":"number"}');
  expect(await run(1, numbers)).toMatchObject({
    ok: false,
    error: { violations: [{ key: "n/149", message: "must be number" }] },
  });
  await run(0, make.put("n/149", "1"));
  const [schema, value] = await Promise.all([run(1, numbers), run(0, make.put("n/new", '"text"'))]);
  // One of them was first, and the other is rejected.
  expect([schema, value].map((end) => end?.ok || end?.error.kind).toSorted()).toEqual([
    "schemaViolation",
    true,
  ]);
});

test("policies set together or concurrently stay within their limit", async () => {
  const policies = (from: number, count: number) =>
    make.transaction(
      [],
      Object.fromEntries(Array.from({ length: count }, (_, i) => [`_policies/${from + i}/`, "{}"])),
    );
  expect(await run(0, policies(0, 62))).toMatchObject({ ok: true });
  expect(await run(0, policies(100, 3))).toMatchObject({
    ok: false,
    error: { kind: "schemaViolation" },
  });
  const ends = await Promise.all([200, 201, 202, 203].map((from) => run(1, policies(from, 1))));
  expect(ends.map((end) => end?.ok || end?.error.kind)).toEqual([
    true,
    true,
    "schemaViolation",
    "schemaViolation",
  ]);
  expect(
    await run(0, make.transaction([], { "_policies/0/": null, "_policies/new/": "{}" })),
  ).toMatchObject({ ok: true });
});

test("a schema under constant writes is rejected with a hint, and can be set with force", async () => {
  for (let i = 0; i < 100; i++) await run(0, make.put(`n/${i}`, "1"));
  let isOver = false;
  const others = (async () => {
    for (let i = 0; !isOver; i++) await run(0, make.put(`n/${i % 100}`, "2"));
  })();
  const numbers = make.put("_schemas/n/", '{"type":"number"}');
  expect(await run(1, numbers)).toMatchObject({
    ok: false,
    error: {
      kind: "schemaViolation",
      violations: [{ key: "_schemas/n/", message: expect.stringContaining("with force") }],
    },
  });
  expect(await run(1, numbers, true)).toMatchObject({ ok: true });
  isOver = true;
  await others;
});

test("policies set together or concurrently count toward the same limit", async () => {
  const policies = (name: string, length: number) =>
    make.transaction(
      [],
      Object.fromEntries(Array.from({ length }, (_, i) => [`_policies/${name}${i}`, "{}"])),
    );
  const ends = await Promise.all([
    run(0, policies("a", 20)),
    run(0, policies("b", 20)),
    run(0, policies("c", 25)),
  ]);
  expect(ends.map((end) => end?.ok || end?.error.kind)).toEqual([true, true, "schemaViolation"]);
  expect(await run(0, policies("c", 24))).toMatchObject({ ok: true });
  expect(await run(0, policies("c", 1)), "one that is there").toMatchObject({ ok: true });
  expect(await run(0, policies("d", 1))).toMatchObject({ error: { kind: "schemaViolation" } });
});

test("a dry run on a node without a quorum gives no verdict", async () => {
  cluster.member(2).loses = () => true;
  await run(0, make.put("_schemas/n/", '{"type":"number"}'));
  const checked = cluster
    .member(2)
    .node.check(make.put("n/1", '"text"'), { caller: anyone, timeoutMs: 50 });
  await cluster.tick(20);
  expect(await checked).toMatchObject({ error: { kind: "noLeader" } });
});

test("a node that has not applied a grant accepts the write that it allows", async () => {
  cluster.member(2).away = true;
  await run(0, { kind: "principalPut", name: "ann", roles: ["admin"] });
  const written = cluster.member(2).node.execute(make.put("a", "1"), {
    caller: certified("ann"),
    requestId: null,
    timeoutMs: 60_000,
  });
  cluster.member(2).away = false;
  await cluster.tick(50);
  expect(await written).toMatchObject({ ok: true });
});

test("the 257th schema is rejected, and one of 256 can be replaced", async () => {
  for (const part of [0, 1, 2, 3]) {
    const schemas = Array.from({ length: 64 }, (_, i) => [`_schemas/${part}/${i}/`, "{}"]);
    expect(await run(0, make.transaction([], Object.fromEntries(schemas)), true)).toMatchObject({
      ok: true,
    });
  }
  expect(JSON.stringify(await run(0, make.put("_schemas/new/", "{}")))).toContain("limit of 256");
  expect(await run(0, make.put("_schemas/0/0/", "true"))).toMatchObject({ ok: true });
});

test("concurrent additions to a counter with a schema all succeed", async () => {
  await run(0, make.put("_schemas/n/", '{"type":"number"}'));
  const ends = await Promise.all(Array.from({ length: 20 }, () => run(0, make.add("n/1", 1))));
  expect(ends.filter((end) => !end?.ok)).toEqual([]);
});
