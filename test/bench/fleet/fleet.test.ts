import { Socket } from "node:net";
import { afterEach, expect, test, vi } from "vitest";
import { createClient, unwrap } from "../../../openapi/client/index.ts";
import { createTestCluster } from "../../../src/server/test-cluster.ts";
import { until } from "../../kit/until.ts";
import { useLightSockets } from "./light-socket.ts";
import { checkLive, checkLocks, checkMemory, limitsOf } from "./report.ts";
import { startSdkApplication } from "./sdk-application.ts";
import { Tally } from "./tally.ts";
import { nowMs } from "./workload.ts";

afterEach(() => {
  vi.restoreAllMocks();
  vi.useRealTimers();
});

/** The upgrade request and the unmasked messages of a client's WebSocket. */
function decode(sent: Buffer) {
  let position = sent.indexOf("\r\n\r\n") + 4;
  const request = sent.toString("latin1", 0, position).replace(/Key: \S+/, "Key: KEY");
  const messages = [];
  while (position < sent.length) {
    const short = sent[position + 1] & 127;
    const start = position + (short === 126 ? 8 : 6);
    const end = start + (short === 126 ? sent.readUInt16BE(position + 2) : short);
    const payload = sent.subarray(start, end).map((byte, at) => byte ^ sent[start - 4 + (at % 4)]);
    if (sent[position] === 0x81) messages.push(payload.toString());
    position = end;
  }
  return { request: request.split("\r\n").sort(), messages };
}

test("a light socket sends a node what the SDK's own socket sends", async () => {
  await using cluster = await createTestCluster();
  const { endpoints } = cluster;
  const admin = createClient({ endpoints });
  using _ = { [Symbol.dispose]: admin.close };
  await unwrap(admin.config.put("app/large", "v".repeat(100_000)));

  const record = async (lockName: string) => {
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
    const application = startSdkApplication(plan, new Tally());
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
    // How often a message repeats, and whether the first one names the lease, depends on timing.
    // So do pings, and whether the first call on the socket is the acquire or a renewal.
    const kinds = messages
      .filter((text) => !text.includes('["ping"'))
      .map((text) => text.replace(/,"leaseIds":\[.+?\]/, ""))
      .map((text) => text.replace(/\[\{\\"id\\":.*(acquireLock|keepAliveLease).*\}\]/, "[CALL]"));
    return { request, messages: [...new Set(kinds)].sort() };
  };

  const own = await record("lock/own");
  using _light = useLightSockets();
  expect(await record("lock/light")).toEqual(own);
  expect(own.messages).toContainEqual(expect.stringContaining('42/watch,0["watch:open"'));

  const live = admin.config.live("app/");
  expect(await unwrap(live.ready())).toEqual({ mark: 2 });
});

test("an application is stale if it is live without a mark that is 5 s old", () => {
  vi.useFakeTimers();
  const tally = new Tally();
  const away = { isLive: () => false, mark: () => 1 };
  const current = { isLive: () => true, mark: () => 2 };
  const behind = { isLive: () => true, mark: () => 1 };
  tally.applications.push(away, current, behind);
  tally.require(2, nowMs());

  vi.advanceTimersByTime(4_900);
  tally.compare(behind);
  expect(tally.counts).toEqual({ compared: 1 });
  expect(checkLive(tally.counts).passed).toBe(true);

  vi.advanceTimersByTime(200);
  expect(tally.counts).toEqual({ compared: 3, stale: 1 });
  expect(checkLive(tally.counts).passed).toBe(false);

  tally.compare({ ...away, isLive: () => true });
  expect(tally.counts.stale).toBe(2);
});

test("a mark has arrived when the last application has it or a later one", () => {
  vi.useFakeTimers();
  const tally = new Tally();
  const [quick, slow, beganMs] = [{}, {}, nowMs()];
  const receive = (application, mark) => {
    vi.advanceTimersByTime(10);
    tally.noteChange(Object.assign(application, { mark: () => mark }));
  };
  receive(quick, 1);
  receive(slow, 1);
  receive(quick, 2);
  receive(slow, 3);
  receive(quick, 3);
  expect(tally.arrivedAtMs.slice(1).map((ms) => Math.round(ms - beganMs))).toEqual([20, 40, 50]);
});

test("a run fails with a lost, expired or regranted lock, too much memory, or no comparison", () => {
  const passed = (lost: number, held: [string, number][]) =>
    checkLocks(lost, new Map([["a", 7]]), new Map(held)).every((check) => check.passed);
  expect(passed(0, [["a", 7]])).toBe(true);
  expect(passed(1, [["a", 7]])).toBe(false);
  expect(passed(0, [])).toBe(false);
  expect(passed(0, [["a", 8]])).toBe(false);
  expect([checkMemory(512, 512).passed, checkMemory(512.1, 512).passed]).toEqual([true, false]);
  expect(checkLive({}).passed).toBe(false);
});

test("a phase names a saturated machine and a stalled generator as its limits", () => {
  const nodes = [{ cpuSeconds: 4 }, { cpuSeconds: 5 }];
  const costs = { nodes, seconds: 10, generatorCpuSeconds: 9, generatorStallMs: 100 };
  expect(limitsOf(costs, 4)).toEqual([]);
  expect(limitsOf(costs, 2)).toEqual([expect.stringMatching(/saturated.* 50 %/)]);
  expect(limitsOf({ ...costs, generatorStallMs: 4_000 }, 4)).toEqual([
    expect.stringContaining("the generator stalled"),
  ]);
});
