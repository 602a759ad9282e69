import { expect, test } from "vitest";
import { toNodeId } from "../../../src/core/raft/types.ts";
import { transportLog } from "../../../src/server/transport-log.ts";

const n2 = toNodeId("n2");
const refused = "connect ECONNREFUSED 127.0.0.1:7102";

function recorded() {
  const lines: string[] = [];
  const clock = { ms: 0 };
  const write = (level: string) => (fields: object, message: string) => {
    const { reason, suppressed } = { reason: "", suppressed: 0, ...fields };
    lines.push(`${level} ${message}: ${reason} +${suppressed}`);
  };
  const logger = {
    debug: () => undefined,
    info: write("info"),
    warn: write("warn"),
    error: write("error"),
  };
  const note = transportLog(logger, () => clock.ms);
  const close = (reason: string, status?: number) =>
    note({ kind: "outgoingClosed", peer: n2, reason, status });
  const open = () => note({ kind: "outgoingOpened", peer: n2 });
  return { lines, clock, note, close, open };
}

test("reconnects to a dead peer are logged every 30 seconds, with a count", () => {
  const { lines, clock, close, open } = recorded();
  open();
  for (; clock.ms < 60_000; clock.ms += 200) close(refused);
  expect(lines).toEqual([
    `info stream closed: ${refused} +0`,
    `info stream closed: ${refused} +149`,
  ]);
});

test("a new reason is logged at once, and two alternating reasons are rate-limited", () => {
  const { lines, clock, close, open } = recorded();
  open();
  for (; clock.ms < 10_000; clock.ms += 200) {
    close(refused);
    close("socket hang up");
  }
  expect(lines).toEqual([
    `info stream closed: ${refused} +0`,
    "info stream closed: socket hang up +0",
  ]);
});

test("the close of a long-lived stream is logged, and a flapping stream is rate-limited", () => {
  const { lines, clock, close, open } = recorded();
  open();
  close(refused);
  clock.ms = 6000;
  open();
  close(refused);
  expect(lines.length).toBe(2);
  for (; clock.ms < 10_000; clock.ms += 50) {
    open();
    close(refused);
  }
  expect(lines.length).toBe(2);
});

test("reasons that all differ do not fill the log", () => {
  const { lines, clock, close, open } = recorded();
  open();
  for (; clock.ms < 29_000; clock.ms += 100) close(`refused with 404: ${clock.ms}`);
  expect(lines.length).toBe(8);
});

test("connection failures are not logged in the first three seconds", () => {
  const { lines, clock, close } = recorded();
  for (; clock.ms < 4000; clock.ms += 100) close(refused);
  expect(lines).toEqual([`info stream closed: ${refused} +0`]);
});

test("a mismatched peer secret is logged at once as a warning, with the fix", () => {
  const { lines, close } = recorded();
  close("the caller did not prove that it knows the peer secret", 401);
  close("the caller did not prove that it knows the peer secret", 401);
  expect(lines).toEqual([
    expect.stringMatching(/^warn .*different peer secrets.*KEYHOLD_PEER_SECRET/),
  ]);
});
