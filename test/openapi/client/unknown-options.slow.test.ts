import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { clientSignatures } from "../../../openapi/client/arguments/signatures.ts";
import { createClient } from "../../../openapi/client/index.ts";
import { startApi, type TestApi } from "../../kit/api/harness.ts";
import { must } from "./test-cluster-clients.ts";

let api: TestApi;
beforeAll(async () => {
  api = await startApi();
});
afterAll(() => api.stop());

function connect() {
  const client = createClient(api.url);
  onTestFinished(client.close);
  return { client };
}

test("a call with an unknown option changes nothing", async () => {
  const { config } = connect().client;
  const { modRevision: toRevision } = await must(config.put("spared/old", 1));
  await must(config.put("spared/new", 1));
  const calls = {
    preview: () => config.deletePrefix("spared/", { preview: true }),
    excludes: () => config.rollbackPrefix("spared/", { toRevision, excludes: ["spared/new"] }),
    gaurd: () => config.put("spared/new", 2, { gaurd: null }),
    deletes: () => config.requests.propose([{ key: "spared/new", value: 1, deletes: true }]),
  };
  for (const [option, call] of Object.entries(calls))
    await expect(call()).rejects.toThrow(`does not support the option "${option}"`);
  expect((await must(config.list({ prefix: "spared/" }))).items).toMatchObject([
    { version: 1 },
    { version: 1 },
  ]);
});

test("every method of the client throws for an unknown option", async () => {
  const { client } = connect();
  client.close();
  const methods = (part: object, path: string): [string, (...args: unknown[]) => unknown][] =>
    Object.entries(part).flatMap(([name, one]) =>
      typeof one === "function" ? [[path + name, one]] : methods(one, `${path}${name}.`),
    );
  const fields = "id name fence leaseId revision by verb kind leasesMax".split(" ");
  const object = Object.fromEntries(fields.map((field) => [field, 1]));
  const samples: Record<string, unknown> = {
    ...Object.fromEntries(["work", "job", "compute"].map((name) => [name, () => 1])),
    ...Object.fromEntries(["names", "versions", "changes", "grants", "roles"].map((n) => [n, []])),
    ...Object.fromEntries(
      "request hold member urls replacement query limits rules"
        .split(" ")
        .map((name) => [name, object]),
    ),
    ...{ by: 1, ticket: 1, revision: 1 },
    transaction: { writes: [] },
  };
  const silent: string[] = [];
  for (const [name, method] of methods(client, "")) {
    const { parameters } = name
      .split(".")
      .reduce((part, step) => Reflect.get(part, step), clientSignatures as { parameters?: object });
    const options = { mine: 7, ...(name === "config.diff" && { from: 1 }) };
    const token = name === "locks.resume" ? object : { principal: "p" };
    const args = Object.keys(parameters ?? {}).map(
      (one) => ({ ...samples, token, options })[one] ?? "a",
    );
    const thrown = await (async () => method(...args))().then(() => "", String);
    const report = `${name} does not support the option "mine"`;
    if (!thrown.includes(report)) silent.push(name);
  }
  expect(silent).toEqual(["close"]);
});

test("a supported condition in the wrong shape or place rejects", async () => {
  const { client } = connect();
  const { config } = client;
  const calls = [
    () => config.put("k", 1, { expect: { modRevision: 7 } as never }),
    () => config.put("k", 1, { guard: { ok: true } as never }),
    () => config.rollouts.start("k", 1, { steps: [], expect: {} as never }),
    () => config.update("k", () => 1, { expect: "absent" } as never),
    () => config.transact({ writes: [{ key: "k", value: 1, expect: "absent" } as never] }),
    () => config.transact({ compare: [], writes: [] } as never),
    () => client.identity.createToken({ principal: "p", ttlMs: 1_000 } as never),
  ];
  for (const call of calls) await expect(call()).rejects.toThrow(TypeError);
});

test("an option that is undefined counts as left out, unless it is a condition", async () => {
  const { config } = connect().client;
  const options = { comment: undefined, signal: undefined, traceId: undefined };
  expect(await config.put("harmless", 1, options as object)).toMatchObject({ ok: true });
});

test("the methods of a hold throw for an unknown option, and keep the lock", async () => {
  const hold = await must(connect().client.locks.acquire("options", { ttlMs: 60_000 }));
  for (const method of ["verify", "release"] as const)
    await expect(async () => hold[method]({ waitMs: 0 })).rejects.toThrow(
      `hold.${method} does not support the option "waitMs"`,
    );
  await must(hold.verify({ timeoutMs: 9_000 }));
  await must(hold.release({ timeoutMs: 9_000 }));
});
