/** A client without the `json` option never reads an integer as another one. */
import { expect, test } from "vitest";
import { must, withTestCluster } from "./test-cluster-clients.ts";

const connect = withTestCluster();
const quiet = { environment: { warn() {} } };
const store = (key: string, text: string) =>
  must(connect().config.put(key, Buffer.from(text), { contentType: "application/json" }));
const rounded = { detail: expect.stringMatching(/would round.*json option/) };

test.each([
  "1234567890123456789",
  '{"a": [-9007199254740993]}',
  "9223372036854775808",
  "9".repeat(400),
])("a get of a long integer fails, and the other reads of its batch do not: %#", async (text) => {
  await Promise.all([store("id", text), store("other", "1")]);
  for (const callsOver of ["rest", "socket"]) {
    const { config } = connect({ callsOver });
    expect(await Promise.all([config.get("id"), config.get("other")])).toMatchObject([
      { error: { code: "bad_response", ...rounded } },
      { value: { value: 1 } },
    ]);
  }
});

test.each([
  "9007199254740992",
  "1000000000000000000",
  JSON.stringify(2 ** 63),
  "0.1234567890123456789",
  "1234567890123456789.5",
  "1.234567890123456789e18",
  '{"1234567890123456789":"\\" 1234567890123456789"}',
])("%s is readable", async (text) => {
  await store("fine", text);
  expect((await must(connect().config.get("fine"))).value).toEqual(JSON.parse(text));
});

test("no other read rounds it", async () => {
  const client = connect(quiet);
  const { config } = client;
  await store("bot/channel", "1234567890123456789");
  const { reads } = await must(config.transact({ writes: [], reads: ["bot/channel"] }));
  const results = [
    reads[0],
    await config.list({ prefix: "bot/" }),
    await config.history("bot/channel"),
    await config.resolve("bot/channel"),
    await config.live("bot/").ready(),
    (await Array.fromAsync(client.watch({ prefix: "bot/" }))).at(-1),
  ];
  for (const { error } of results) expect(error).toMatchObject(rounded);
});

test("a running live config keeps the key's last value, and follows the others", async () => {
  await store("app/id", "1");
  const live = connect(quiet).config.live("app/");
  await must(live.ready());
  await store("app/id", "1234567890123456789");
  const { modRevision } = await store("app/size", "2");
  expect(await must(live.ready({ minRevision: modRevision }))).toEqual({ id: 1, size: 2 });
  expect(live.status.rejected).toMatchObject([{ name: "id", ...rounded }]);
});

test("a patch and getText keep every digit, and json: JSON rounds on request", async () => {
  const { config } = connect();
  await store("user", '{"id":1234567890123456789}');
  await must(config.patch("user", { size: 2 }));
  expect((await must(config.getText("user"))).text).toBe('{"id":1234567890123456789,"size":2}');
  const { value } = await must(connect({ json: JSON }).config.get("user"));
  expect(String(value.id)).toBe("1234567890123456800");
});
