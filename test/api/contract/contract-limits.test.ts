// Compares each limit in the OpenAPI spec with the constant that enforces it.

import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { createContract } from "../../../api/contract/contract.ts";
import { batchBytesMax } from "../../../api/limits/work-queues.ts";
import { batchOperationsMax } from "../../../api/rest/batches/batch-routes.ts";
import { targetsMax, watchIdLengthMax } from "../../../api/watch/watch-opening.ts";
import { document } from "../../../openapi/generated/document.ts";
import * as machine from "../../../src/core/machine/limits.ts";
import { rowsPerPageMax } from "../../../src/core/machine/reads/pages.ts";
import { waitersShownMax } from "../../../src/core/machine/reads/views.ts";
import { addressLengthMax } from "../../../src/core/raft/limits.ts";
import { nodeIdPattern } from "../../../src/core/raft/types.ts";
import { options } from "../../../src/node/settings/options.ts";
import { testLimits } from "../../kit/api/limits.ts";

const text = readFileSync(new URL("../../../openapi/keyhold.yaml", import.meta.url), "utf8");

/** The value at a path of the spec, following references. */
function at(...path: readonly (string | number)[]): unknown {
  let here: unknown = document;
  for (const part of path) {
    const { $ref } = here as { readonly $ref?: string };
    if ($ref !== undefined) here = at(...$ref.slice(2).split("/"));
    here = (here as Record<string | number, unknown>)[part];
  }
  return here;
}
const schema = (name: string, ...path: readonly (string | number)[]) =>
  at("components", "schemas", name, ...path);
const parameter = (name: string, field: string) =>
  at("components", "parameters", name, "schema", field);
/** The schema of a parameter. The operation is written as `get /v1/config/{key}`. */
function ofOperation(operation: string, name: string): Record<string, unknown> {
  const [verb = "", path = ""] = operation.split(" ");
  const parameters = at("paths", path, verb, "parameters") as readonly {
    readonly name?: string;
    readonly schema?: object;
  }[];
  return parameters.find((one) => one.name === name)?.schema as Record<string, unknown>;
}

const largestRevision = Number.MAX_SAFE_INTEGER;
const cases: readonly (readonly [what: string, inDocument: unknown, decides: unknown])[] = [
  ["a key", schema("Key", "maxLength"), machine.nameBytesMax],
  ["a prefix", parameter("Prefix", "maxLength"), machine.nameBytesMax],
  [
    "a key that is watched",
    schema("WatchTarget", "oneOf", 0, "properties", "key", "maxLength"),
    machine.nameBytesMax,
  ],
  [
    "a prefix that is watched",
    schema("WatchTarget", "oneOf", 1, "properties", "prefix", "maxLength"),
    machine.nameBytesMax,
  ],
  ["an owner", schema("Owner", "maxLength"), machine.labelBytesMax],
  [
    "a comment",
    ofOperation("put /v1/config/{key}", "Keyhold-Comment")["maxLength"],
    machine.commentBytesMax,
  ],
  [
    "an idempotency key",
    schema("IdempotencyKey", "pattern"),
    `^[!-~]{1,${machine.requestIdBytesMax}}$`,
  ],
  [
    "a position",
    schema("Position", "pattern"),
    `^[!-~]{1,${machine.requestIdBytesMax}}\\.[0-9]{1,15}$`,
  ],
  ["a store", schema("StoreId", "maxLength"), machine.requestIdBytesMax],
  [
    "the store of a watch",
    schema("WatchOpen", "properties", "storeId", "maxLength"),
    machine.requestIdBytesMax,
  ],
  ["the shortest TTL", schema("TtlMs", "minimum"), machine.leaseTtlMsMin],
  ["the longest TTL", schema("TtlMs", "maximum"), machine.leaseTtlMsMax],
  ["the longest wait", schema("WaitMs", "maximum"), machine.waitMsMax],
  ["how long an acquire is held", parameter("HoldMs", "maximum"), options.longPollMsMax.max],
  ["that, by default", parameter("HoldMs", "default"), options.longPollMsMax.default],
  [
    "leases of a keepalive",
    schema("LeaseKeepalive", "properties", "leaseIds", "maxItems"),
    machine.renewalsMax,
  ],
  ["targets of a watch", schema("WatchOpen", "properties", "targets", "maxItems"), targetsMax],
  ["the name of a watch", schema("WatchId", "maxLength"), watchIdLengthMax],
  [
    "operations of a batch",
    schema("BatchRequest", "properties", "operations", "maxItems"),
    batchOperationsMax,
  ],
  [
    "answers of a batch",
    schema("BatchAnswers", "properties", "answers", "maxItems"),
    batchOperationsMax,
  ],
  [
    "a comment in a batch",
    schema("PutConfigOperation", "properties", "comment", "maxLength"),
    machine.commentBytesMax,
  ],
  [
    "conditions of a transaction",
    schema("TransactionRequest", "properties", "conditions", "maxItems"),
    machine.conditionsMax,
  ],
  [
    "writes of a transaction",
    schema("TransactionRequest", "properties", "writes", "maxItems"),
    machine.transactionWritesMax,
  ],
  [
    "its other writes",
    schema("TransactionRequest", "properties", "otherwise", "maxItems"),
    machine.transactionWritesMax,
  ],
  [
    "a comment in a transaction",
    schema("TransactionWrite", "properties", "comment", "maxLength"),
    machine.commentBytesMax,
  ],
  ["holders of a lock", schema("HolderLimit", "maximum"), machine.holdersMax],
  [
    "locks that are acquired together",
    schema("LocksRequest", "properties", "names", "maxItems"),
    machine.locksTogetherMax,
  ],
  ["a lock-delay", schema("LockDelayMs", "maximum"), machine.lockDelayMsMax],
  [
    "the wait of a candidate",
    schema("CampaignRequest", "properties", "waitMs", "maximum"),
    machine.waitMsMax,
  ],
  [
    "steps of a rollout",
    schema("RolloutRequest", "properties", "steps", "maxItems"),
    machine.rolloutStepsMax,
  ],
  [
    "one of them",
    schema("RolloutStep", "properties", "forMs", "maximum"),
    machine.rolloutStepMsMax,
  ],
  ["its labels", schema("RolloutLabels", "maxProperties"), machine.rolloutLabelsMax],
  [
    "the value of a label",
    schema("RolloutLabels", "additionalProperties", "maxLength"),
    machine.labelBytesMax,
  ],
  [
    "grants of a role",
    schema("RoleRequest", "properties", "grants", "maxItems"),
    machine.grantsPerRoleMax,
  ],
  [
    "roles of a principal",
    schema("PrincipalRequest", "properties", "roles", "maxItems"),
    machine.rolesPerPrincipalMax,
  ],
  [
    "its leases",
    schema("PrincipalLimits", "properties", "leasesMax", "maximum"),
    machine.leasesMax,
  ],
  [
    "the label of a token",
    schema("TokenRequest", "properties", "label", "maxLength"),
    machine.labelBytesMax,
  ],
  ...[
    "AddRequest",
    "AddConfigOperation",
    "RollbackRequest",
    "PrefixRollbackRequest",
    "RolloutRequest",
  ].map(
    (name) =>
      [
        `the comment of ${name}`,
        schema(name, "properties", "comment", "maxLength"),
        machine.commentBytesMax,
      ] as const,
  ),
  [
    "the reason for asking a holder",
    schema("AskRequest", "properties", "reason", "maxLength"),
    machine.commentBytesMax,
  ],
  [
    "the holders that are asked",
    schema("HoldersAsked", "properties", "fences", "maxItems"),
    machine.holdersMax,
  ],
  [
    "the prefix of a grant",
    schema("Grant", "properties", "prefix", "maxLength"),
    machine.nameBytesMax,
  ],
  [
    "the prefix of a rollback",
    schema("PrefixRollbackRequest", "properties", "prefix", "maxLength"),
    machine.nameBytesMax,
  ],
  [
    "the comment of a patch",
    ofOperation("patch /v1/config/{key}", "Keyhold-Comment")["maxLength"],
    machine.commentBytesMax,
  ],
  [
    "a role or a principal",
    schema("IdentityName", "pattern"),
    expect.stringContaining(`{0,${machine.identityNameBytesMax - 1}}$`),
  ],
  ["the id of a node", schema("NodeId", "pattern"), nodeIdPattern.source],
  ["an address", schema("NodeUrl", "maxLength"), addressLengthMax],
  ["a revision", schema("Revision", "maximum"), largestRevision],
];
test.each(cases)("%s has the same limit in the spec and in the code", (_, inDocument, decides) => {
  expect(inDocument).toEqual(decides);
});

test.each([
  ["openapi/client/connection/batches.ts", `const operationsMax = ${batchOperationsMax};`],
  ["src/tools/cli/commands/lock.ts", `integer(1, ${machine.holdersMax})`],
])("%s, which cannot import the service, has a correct copy of its limit", (path, line) => {
  expect(readFileSync(new URL(`../../../${path}`, import.meta.url), "utf8")).toContain(line);
});

test("no list allows more items in a page than the rows that a read may scan", () => {
  const limit = Number(parameter("Limit", "maximum"));
  expect(limit).toBeLessThanOrEqual(rowsPerPageMax);
  for (const list of ["ConfigPage", "LeasePage", "LockPage"])
    expect(schema(list, "properties", "items", "maxItems")).toBe(limit);
});

test("limits in the spec's descriptions match the code", () => {
  const prose = text.replaceAll(/\s+/g, " ");
  expect(prose).toContain(`1 to ${machine.nameBytesMax} bytes of UTF-8`);
  expect(prose).toContain(`The limit is ${machine.valueBytesMax / 1024 / 1024} MiB`);
  expect(prose).toContain(`first ${waitersShownMax} waiters`);
  expect(prose).toContain(
    `${machine.leaseTtlMsMin} ms to ${machine.leaseTtlMsMax / 3_600_000} hours`,
  );
  expect(prose).toContain(`At most ${machine.labelBytesMax} bytes of UTF-8.`);
  expect(prose).toContain(
    `${batchOperationsMax} operations, in a body of at most ${batchBytesMax / 1024 / 1024} MiB`,
  );
  expect(prose).toContain(`may total ${testLimits.pageBytesMax / 1024 / 1024} MiB`);
  expect(prose).toContain(`about ${testLimits.pageBytesMax / 1024 / 1024} MiB of keys and values`);
});

test("the validators of every operation compile", () => {
  const { operations } = createContract(document);
  expect(operations.length).toBeGreaterThan(20);
  for (const operation of operations) {
    expect(() => operation.checkBody({}), operation.id).not.toThrow();
    expect(
      () => operation.parameters({ url: "/", headers: {} } as never, {}),
      operation.id,
    ).not.toThrow();
  }
});

test("request validation fills in the spec's defaults", () => {
  const contract = createContract(document);
  for (const [id, url, filled] of [
    ["listLocks", "/v1/locks", { limit: 100, consistency: "linearizable", prefix: "" }],
    ["listLeases", "/v1/leases", { limit: 100, consistency: "linearizable" }],
    ["listConfig", "/v1/config?prefix=a", { limit: 100, consistency: "linearizable", prefix: "a" }],
    ["acquireLock", "/v1/locks/a/acquire", { holdMs: 60_000 }],
  ] as const) {
    const read = contract.operation(id).parameters({ url, headers: {} } as never, { name: "a" });
    expect(read).toMatchObject({ ok: true, value: { query: filled } });
  }
});

test("every operation with a JSON response has an example", () => {
  const without = createContract(document).operations.filter(({ template, method }) => {
    const answers = ["paths", template, method.toLowerCase(), "responses"];
    const content = [...answers, Object.keys(at(...answers) as object)[0] ?? "", "content"];
    if (
      at(...content) === undefined ||
      at(...content, "application/json") === undefined ||
      !template.startsWith("/v1")
    )
      return false;
    return [["example"], ["examples"], ["schema", "example"]].every(
      (where) => at(...content, "application/json", ...where) === undefined,
    );
  });
  expect(without.map(({ id }) => id)).toEqual([]);
});
