/** Which stored values keep a live config from starting, and what it offers meanwhile. */
import { describe, expect, test } from "vitest";
import { z } from "zod";
import { until } from "../../kit/until.ts";
import { must, withTestCluster } from "./test-cluster-clients.ts";

const connect = withTestCluster();
const broken = { $ref: "keyhold:nowhere" };
let count = 0;

async function open(values: object, options: object) {
  const { config } = connect({ environment: { warn() {} } });
  const prefix = `shop${++count}/`;
  const put = (name: string, value: unknown) => must(config.put(prefix + name, value));
  for (const [name, value] of Object.entries(values)) await put(name, value);
  return { live: config.live(prefix, options), put };
}

describe.each([
  ["fails the schema", "20"],
  ["has a broken reference", broken],
])("if one key %s", (_, size) => {
  const schema = z.object({ host: z.string(), size: z.number() });
  const defaults = { host: "localhost", size: 10 };

  test("the defaults are readable only until the stored values have arrived", async () => {
    const { live, put } = await open({ host: "db1", size }, { schema, defaults });
    expect(live.value).toEqual(defaults);
    expect(await live.ready()).toMatchObject({ error: { code: "invalid_value" } });
    await live.ready({ minRevision: (await put("host", "db2")).modRevision });
    expect(() => live.value).toThrow(/^invalid_value: .*size/);
    expect(live.status).toMatchObject({ state: "connecting", source: "nothing" });

    await put("size", 20);
    await until(() => live.status.state === "live");
    expect([live.value, live.status.source]).toEqual([{ host: "db2", size: 20 }, "cluster"]);
  });

  test("a config without defaults has no value", async () => {
    const { live } = await open({ host: "db1", size }, { schema });
    expect((await live.ready()).ok).toBe(false);
    expect(live.value).toBeUndefined();
  });
});

const host = z.object({ host: z.string() });
const mail = z.object({ mail: host });
const kinds = z.discriminatedUnion("host", [
  z.object({ host: z.literal("a") }),
  z.object({ host: z.literal("b"), secret: z.string().optional() }),
]);
const keepsAll = { "~standard": { version: 1, vendor: "test", validate: (value) => ({ value }) } };

test.each([
  ["at the top", { host: "a", secret: broken }, host, { host: "a" }],
  ["in a folder", { host: "a", "mailer/secret": broken }, host, { host: "a" }],
  ["in an object", { "mail/host": "a", "mail/secret": broken }, mail, { mail: { host: "a" } }],
  ["in one case of a union", { host: "a", secret: broken }, kinds, { host: "a" }],
])(
  "a broken key that the schema strips %s is not rejected",
  async (_, values, schema, expected) => {
    const { live } = await open(values, { schema });
    expect([await must(live.ready()), live.status.rejected]).toEqual([expected, []]);
  },
);

test.each([
  ["there is no schema", "secret", {}],
  ["it is optional", "secret", { schema: host.extend({ secret: z.string().optional() }) }],
  ["the schema is loose", "secret", { schema: host.loose() }],
  ["the schema returns its input unread", "secret", { schema: keepsAll }],
  ["this case of a union has it", "secret", { schema: kinds }],
  ["an object declares it", "mail/host", { schema: z.object({ mail: host.partial().optional() }) }],
  [
    "it is merged into a map",
    "db/secret",
    { schema: z.object({ db: z.unknown() }), merge: "deep" },
  ],
])("a broken key prevents the start if %s", async (_, name, options) => {
  const { live } = await open({ host: "b", db: {}, [name]: broken }, options);
  expect(await live.ready()).toMatchObject({ error: { issues: [{ path: [name] }] } });
});

test("a broken key is rejected once another key makes the schema read it", async () => {
  const { live, put } = await open({ host: "a", secret: broken }, { schema: kinds });
  await must(live.ready());
  await put("host", "b");
  await until(() => live.status.rejected.length > 0);
  expect(live.status.rejected).toMatchObject([{ name: "secret" }]);
});
