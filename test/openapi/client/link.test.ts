import { expect, test } from "vitest";
import { Link } from "../../../openapi/client/connection/link.ts";
import { toSettings } from "../../../openapi/client/options.ts";
import { ManualClock } from "./manual-clock.ts";

/** An open link whose node owes the response to a ping. */
function start({ handshakeMs = 0, lastRoundTrip = { ms: 0 } } = {}) {
  const clock = new ManualClock();
  const [handlers, pings, network] = [{}, [], { bytes: 0 }];
  const socket = {
    emit: (_name, _body, ack) => pings.push(ack),
    on: (name, handler) => Object.assign(handlers, { [name]: handler }),
    bytesReceived: () => network.bytes,
    onClose() {},
    close() {},
  };
  const settings = toSettings({ endpoints: ["http://a"], environment: { clock } });
  const link = new Link({
    settings,
    socket,
    lastRoundTrip,
    links: { areCongested: () => false },
    onChange() {},
  });
  clock.advance(handshakeMs);
  handlers.hello({ limits: {}, calls: {} });
  link.ping();
  return { clock, link, handlers, pings, network };
}

test("a silent link is late after 3 s, and closed after 15 s", () => {
  const { clock, link } = start();
  const states = [2_999, 1, 11_999, 1].map((ms) => {
    clock.advance(ms);
    return link.state;
  });
  expect(states).toEqual(["open", "late", "late", "closed"]);
});

test("a link on which bytes keep arriving is not silent", () => {
  const { clock, link, network } = start();
  for (let second = 0; second < 20; second++) {
    network.bytes += 1_000;
    clock.advance(1_000);
    expect(link.state).toBe("open");
  }
});

test("after a large message that took 8 s, the timeout is long enough for another", () => {
  const { clock, link, handlers, pings } = start();
  clock.advance(8_000);
  handlers["watch:events"]({ ack: true, batches: ["x".repeat(100_000)] });
  pings.shift()();
  expect([link.state, link.timeoutMs, pings]).toEqual(["open", 16_000, []]);

  clock.advance(4_000);
  const timeouts = [false, true].map((isAccepted) => {
    link.addWatch({ isAccepted: () => isAccepted });
    return link.timeoutMs;
  });
  expect(timeouts, "only an accepted watch can get one").toEqual([3_000, 16_000]);
});

test("one slow ping is taken for a pause, and two for distance", () => {
  const { clock, link, pings } = start();
  const timeouts = [8_000, 5_000].map((ms) => {
    link.ping();
    clock.advance(ms);
    pings.shift()();
    return link.timeoutMs;
  });
  expect(timeouts).toEqual([3_000, 10_000]);
});

test.each([
  [5, 3_000],
  [Number.POSITIVE_INFINITY, 8_000],
])("after a round trip of %d ms, a handshake of 4 s gives a timeout of %i ms", (ms, timeoutMs) => {
  expect(start({ handshakeMs: 4_000, lastRoundTrip: { ms } }).link.timeoutMs).toBe(timeoutMs);
});

test.each([
  ["responds meanwhile", true, "open", 0],
  ["stays silent", false, "late", 1],
])("a slow node that is suspected and %s", (_, responds, state, pinged) => {
  const { clock, link, pings } = start();
  clock.advance(1_200);
  pings.shift()();
  link.suspect();
  clock.advance(500);
  if (responds) link.heard();
  clock.advance(2_500);
  expect([link.state, pings.length]).toEqual([state, pinged]);
});

test.each([
  [10, "open"],
  [900, "late"],
])("with changes every %i ms and no response to a ping, a link ends up %s", (gapMs, state) => {
  const { clock, link, handlers, network } = start();
  for (let ms = 0; ms < 6_000 && link.state === "open"; ms += gapMs) {
    network.bytes += 100;
    handlers["watch:events"]({ batches: [] });
    clock.advance(gapMs);
  }
  expect(link.state).toBe(state);
});
