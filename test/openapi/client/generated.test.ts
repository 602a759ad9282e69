import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { parse } from "yaml";
import { errorTable } from "../../../openapi/client/errors.ts";
import { document } from "../../../openapi/generated/document.ts";
import { problems, watchErrorCodes } from "../../../openapi/generated/problems.ts";

type Schema = { readonly enum?: readonly string[]; readonly allOf?: readonly unknown[] };
const source = parse(
  readFileSync(new URL("../../../openapi/keyhold.yaml", import.meta.url), "utf8"),
  {
    merge: true,
  },
) as {
  readonly components: {
    readonly schemas: Record<string, Schema>;
    readonly responses: Record<string, { description: string }>;
  };
};
const { schemas, responses } = source.components;

test("the client knows every problem code and every watch code of keyhold.yaml", () => {
  const codes = [...(schemas["ErrorCode"]?.enum ?? []), ...(schemas["WatchErrorCode"]?.enum ?? [])];
  expect(codes).toEqual(expect.arrayContaining(["key_not_found", "slow_consumer"]));
  expect(codes.filter((code) => !Object.hasOwn(errorTable, code))).toEqual([]);
});

test("the client's table has only codes that a node or the client can produce", () => {
  const own = ["unreachable", "aborted", "bad_response", "lock_lost", "invalid_value"];
  own.push("job_failed", "job_timed_out", "job_interrupted", "job_missed", "job_unrecorded");
  own.push("work_failed");
  own.push("job_cancelled");
  const known = new Set<string>([...Object.keys(problems), ...watchErrorCodes, ...own]);
  expect(Object.keys(errorTable).filter((code) => !known.has(code))).toEqual([]);
});

test("every problem code has a matching HTTP status", () => {
  expect(problems.revision_mismatch.status).toBe(412);
  expect(problems.outcome_unknown.status).toBe(504);
  expect(Object.values(problems).filter(({ status }) => status < 400 || status > 508)).toEqual([]);
});

test("every problem schema is used by a response, and its response names its code", () => {
  const text = JSON.stringify(responses);
  for (const [code, { schema }] of Object.entries(problems)) {
    expect(text).toContain(`"#/components/schemas/${schema}"`);
    expect(
      Object.values(responses).some(({ description }) => description.includes(`\`${code}\``)),
    ).toBe(true);
  }
});

test("every response of every operation documents the position headers", () => {
  const paths = document["paths"] as Record<
    string,
    Record<string, { responses?: Record<string, { headers?: object; $ref?: string }> }>
  >;
  const shared = (document["components"] as { responses: Record<string, { headers: object }> })
    .responses;
  const naked: string[] = [];
  for (const [path, item] of Object.entries(paths)) {
    for (const [method, operation] of Object.entries(item)) {
      for (const [status, response] of Object.entries(operation.responses ?? {})) {
        const headers =
          response.$ref === undefined
            ? response.headers
            : shared[response.$ref.split("/").at(-1) ?? ""]?.headers;
        const names = Object.keys(headers ?? {});
        if (
          ![
            "Keyhold-Revision",
            "Keyhold-Term",
            "Keyhold-Served-By",
            "Keyhold-Store",
            "Keyhold-Position",
          ].every((name) => names.includes(name))
        ) {
          naked.push(`${method} ${path} ${status}`);
        }
      }
    }
  }
  expect(naked).toEqual([]);
});

test("every mutation takes an Idempotency-Key, or documents why it is safe to retry without one", () => {
  const paths = document["paths"] as Record<string, Record<string, NamedOperation>>;
  const mutations = Object.values(paths).flatMap((item) =>
    ["put", "post", "delete", "patch"].flatMap((method) => item[method] ?? []),
  );
  const wrong = mutations.filter(({ parameters = [], ...operation }) => {
    const takes = (name: string) =>
      parameters.some(({ $ref }) => $ref === `#/components/parameters/${name}`);
    const isNamed = takes("IdempotencyKey");
    return isNamed !== takes("RequestSince") || isNamed === (operation["x-repeat"] !== undefined);
  });
  expect(wrong.map(({ operationId }) => operationId)).toEqual([]);
  expect(mutations.length).toBeGreaterThan(20);
});

type NamedOperation = {
  readonly operationId: string;
  readonly "x-repeat"?: string;
  readonly parameters?: readonly { readonly $ref?: string }[];
};
