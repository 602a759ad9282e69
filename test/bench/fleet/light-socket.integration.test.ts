import { Socket } from "node:net";
import { afterEach, expect, test, vi } from "vitest";
import { createClient, unwrap } from "../../../openapi/client/index.ts";
import { createTestCluster } from "../../../src/server/test-cluster.ts";
import { until } from "../../kit/until.ts";
import { useLightSockets } from "./light-socket.ts";
import { startSdkApplication } from "./sdk-application.ts";
import { Tally } from "./tally.ts";

afterEach(() => {
  vi.restoreAllMocks();
});

/** The upgrade request and the unmasked messages of a client's WebSocket. */
function decode(sent: Buffer) {
  let position = sent.indexOf("\r\n\r\n") + 4;
  const withoutId = (text: string) => text.replace(/id=[\w-]+&/, "id=ID&");
  const request = withoutId(sent.toString("latin1", 0, position).replace(/Key: \S+/, "Key: KEY"));
  const messages = [];
  while (position < sent.length) {
    const short = sent[position + 1] & 127;
    const start = position + (short === 126 ? 8 : 6);
    const end = start + (short === 126 ? sent.readUInt16BE(position + 2) : short);
    const payload = sent.subarray(start, end).map((byte, at) => byte ^ sent[start - 4 + (at % 4)]);
    if (sent[position] === 0x81) messages.push(withoutId(payload.toString()));
    position = end;
  }
  return { request: request.split("\r\n").sort(), messages };
}

test("a light socket and a minimal application send a node what the SDK's own socket sends", async () => {
  await using cluster = await createTestCluster();
  const { endpoints } = cluster;
  const admin = createClient({ endpoints });
  using _ = { [Symbol.dispose]: admin.close };
  await unwrap(admin.config.put("app/large", "v".repeat(100_000)));

  const record = async (lockName: string, minimal = false) => {
    await unwrap(admin.config.put("app/mark", 1));
    const write = vi.spyOn(Socket.prototype, "write");
    const sent = () => {
      const { calls, contexts } = write.mock;
      const socket = contexts[calls.findIndex(([data]) => /^GET \/v1\/socket/.test(String(data)))];
      const own = calls.filter((_, index) => contexts[index] === socket);
      return decode(Buffer.concat(own.map(([data]) => Buffer.from(data))));
    };
    const plan = {
      endpoints,
      lockName,
      ttlMs: 15_000,
      ca: "",
      token: "khk_unused",
      socketRenewals: true,
    };
    const application = startSdkApplication({ ...plan, minimal }, new Tally());
    let recorded: ReturnType<typeof sent>;
    try {
      await until(() => application.isLive() && application.fence() !== undefined);
      expect(application.mark()).toBe(1);
      await unwrap(admin.config.put("app/mark", 2));
      await until(() => application.mark() === 2);
      await until(() => sent().messages.some((text) => text.includes('"leaseIds"')));
    } finally {
      // Which of its last packets the library flushes before a socket is closed is up to it.
      recorded = sent();
      application.close();
    }
    const { request, messages } = recorded;
    write.mockRestore();
    expect(messages).toContainEqual(expect.stringContaining('"report":{"revision":'));
    // How often a message repeats, and which one names the lease or has a report, depends on timing.
    // So do pings, and whether the first call on the socket is the acquire or a renewal.
    const kinds = messages
      .filter((text) => !text.includes('["ping"'))
      .map((text) => text.replace(/,"leaseIds":\[.+?\]/, "").replace(/,"report":\{.+?\}/, ""))
      .map((text) => text.replace(/\[\{\\"id\\":.*(acquireLock|keepAliveLease).*\}\]/, "[CALL]"));
    return { request, messages: [...new Set(kinds)].sort() };
  };

  const own = await record("lock/own");
  using _light = useLightSockets();
  expect(await record("lock/light")).toEqual(own);
  expect(await record("lock/minimal", true)).toEqual(own);
  expect(own.messages).toContainEqual(expect.stringContaining('42/watch,0["watch:open"'));

  const live = admin.config.live("app/");
  expect(await unwrap(live.ready())).toEqual({ mark: 2 });
});
