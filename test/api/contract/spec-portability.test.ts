/**
 * Checks the spec for what third-party code generators need.
 */
import { expect, test } from "vitest";
import { normalizeKeyPath } from "../../../api/contract/key-path.ts";
import { document } from "../../../openapi/generated/document.ts";

type Node = Record<string, unknown>;

function nodesOf(node: unknown, path = ""): [string, Node][] {
  if (typeof node !== "object" || node === null) return [];
  return [
    [path, node as Node],
    ...Object.entries(node).flatMap(([name, inner]) => nodesOf(inner, `${path}/${name}`)),
  ];
}

test("every integer fits 32 bits or is marked int64", () => {
  const integers = nodesOf(document).filter(([, { type }]) => [type].flat().includes("integer"));
  const unmarked = integers.filter(
    ([, { format, maximum }]) => format !== "int64" && !(Number(maximum) < 2 ** 31),
  );
  expect(integers.length).toBeGreaterThan(100);
  expect(unmarked.map(([path]) => path)).toEqual([]);
});

test("no property has a default, which openapi-typescript would turn into a required field", () => {
  const properties = nodesOf(document).filter(([path]) => /\/properties\/[^/]+$/.test(path));
  expect(properties.filter(([, schema]) => "default" in schema).map(([path]) => path)).toEqual([]);
});

test("no operation uses one name for two parameters, which are all arguments of one method", () => {
  const components = document["components"] as { parameters: Record<string, Node> };
  const namesOf = ({ parameters = [] }: Node) =>
    (parameters as Node[]).map(
      ({ name, $ref }) => name ?? components.parameters[String($ref).replace(/.*\//, "")]?.["name"],
    );
  const repeated = Object.values(document["paths"] as Record<string, Node>).flatMap((item) =>
    (Object.values(item) as Node[]).flatMap((operation) => {
      const names = [...namesOf(item), ...namesOf(operation)];
      return new Set(names).size < names.length ? [operation["operationId"]] : [];
    }),
  );
  expect(repeated).toEqual([]);
});

test("no schema has both `oneOf` and properties, which Redocly's generators would drop", () => {
  const mixed = nodesOf(document).filter(
    ([, schema]) => "oneOf" in schema && "properties" in schema,
  );
  expect(mixed.map(([path]) => path)).toEqual([]);
});

test("the JSON body of every operation is an object or any value, so that it gets one class", () => {
  const { schemas } = document["components"] as { schemas: Record<string, Node> };
  const bodies = nodesOf(document).filter(([path]) => /requestBody.*json\/schema$/.test(path));
  const unions = bodies.filter(([, schema]) => {
    const named = schemas[String(schema["$ref"]).replace(/.*\//, "")] ?? schema;
    return "oneOf" in named || "anyOf" in named;
  });
  expect(bodies.length).toBeGreaterThan(30);
  expect(unions.map(([path]) => path)).toEqual([]);
});

const resolved = (node) =>
  node?.$ref
    ?.split("/")
    .slice(1)
    .reduce((inner, name) => inner[name], document) ?? node;
const operations = nodesOf(document["paths"]).filter(([, node]) => "operationId" in node);

test("every operation declares the errors that precede routing, under their status or by default", () => {
  const problemsOf = (response) => JSON.stringify(resolved(response) ?? {}).match(/\w+Problem\b/g);
  for (const [path, { responses }] of operations)
    for (const [status, refusal] of Object.entries(document["x-refused"]))
      expect(problemsOf(responses[status] ?? responses.default), `${path} ${status}`).toEqual(
        expect.arrayContaining(problemsOf(refusal)),
      );
});

test("no success has two media types, which generators turn into a union or a Blob", () => {
  const successes = nodesOf(document["paths"]).filter(([path]) => /\/2\d\d\/content$/.test(path));
  expect(successes.length).toBeGreaterThan(90);
  expect(successes.filter(([, content]) => Object.keys(content).length > 1)).toEqual([]);
});

test("every key or lock name in a path may have its slashes raw", () => {
  const named = Object.entries(document["paths"] as Record<string, Node>).filter(([, item]) =>
    /parameters\/(Key|LockName)"/.test(JSON.stringify(item["parameters"] ?? [])),
  );
  expect(named.length).toBeGreaterThan(25);
  for (const [template, { parameters: _, ...operations }] of named) {
    const path = (name: string) =>
      template.replace(/\{(key|name)\}/, name).replace("{ticket}", "1");
    for (const method of Object.keys(operations))
      expect(normalizeKeyPath(method.toUpperCase(), path("a/b"))).toEqual({
        ok: true,
        value: path("a%2Fb"),
      });
  }
});
