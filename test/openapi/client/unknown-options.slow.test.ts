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
  const warnings: string[] = [];
  const client = createClient({
    endpoints: [api.url],
    environment: { warn: (message) => warnings.push(message) },
  });
  onTestFinished(client.close);
  return { client, warnings };
}

const names =
  "ifRevision if_match If-None-Match expectedVersion revision modRevision version cas NX ttl ttlMs TTL_SECONDS";

test.each(`${names} expiresIn EX lease fence dryRun prevValue`.split(" "))(
  "a put with %s rejects and writes nothing",
  async (name) => {
    const { client } = connect();
    await expect(client.config.put("never", 1, { [name]: 7 })).rejects.toThrow(`"${name}"`);
    expect(await client.config.get("never")).toMatchObject({ error: { code: "key_not_found" } });
  },
);

test("every method of the client reports an unknown condition in its options", async () => {
  const { client, warnings } = connect();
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
    transaction: { writes: [] },
  };
  const silent: string[] = [];
  for (const [name, method] of methods(client, "")) {
    const { parameters } = name
      .split(".")
      .reduce((part, step) => Reflect.get(part, step), clientSignatures as { parameters?: object });
    const options = { ifRevision: 7, ...(name === "config.diff" && { from: 1 }) };
    const token = name === "locks.resume" ? object : { principal: "p" };
    const args = Object.keys(parameters ?? {}).map(
      (one) => ({ ...samples, token, options })[one] ?? "a",
    );
    const thrown = await (async () => method(...args))().then(() => "", String);
    const report = `${name} does not support the option "ifRevision"`;
    if (![thrown, ...warnings].some((text) => text.includes(report))) silent.push(name);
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

test("harmless extra properties are ignored", async () => {
  const { client, warnings } = connect();
  const extra = {
    traceId: "t",
    iframe: true,
    version: "2.1.0",
    appVersion: 3,
    throttle: 1,
    ttlMs: undefined,
  };
  await must(client.config.put("harmless", 1, extra as object));
  const entry = await must(client.config.get("harmless"));
  await must(
    client.config.transact({
      writes: [{ ...entry, key: "copy", leaseId: undefined, comment: undefined } as never],
    }),
  );
  expect(warnings).toEqual([]);
});

test("a read and a release warn, and still run", async () => {
  const { client, warnings } = connect();
  const options = { ttlMs: 60_000, waitMs: 0, timeoutMs: 9_000 };
  for (const _ of [1, 2])
    expect(await client.config.get("none", options)).toMatchObject({
      error: { code: "key_not_found" },
    });
  await must((await must(client.locks.acquire("shared-options", options))).release(options));
  expect(warnings.map((text) => text.split(" ")[0])).toEqual(["config.get", "hold.release"]);
});
