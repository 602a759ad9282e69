import { expect, test, vi } from "vitest";
import { connect } from "../../../openapi/client/watches/connector.ts";
import { ManualClock } from "./manual-clock.ts";

/** Connects through scripted links, and returns the kinds of those that it opened. */
async function linksOpened({ isRefused = false, failures = 0, hasHadSocket = undefined }) {
  const links = [];
  const stop = new AbortController();
  let tokens = 0;
  const authorization = () => `Bearer ${++tokens}`;
  const open = (kind) => {
    const state = isRefused ? "closed" : "connecting";
    if (
      links.push({
        kind,
        state,
        takesWatch: false,
        authorization: authorization(),
        close() {},
      }) > 2
    )
      stop.abort();
    return links.at(-1);
  };
  const health = {
    current: "node",
    hasHadSocket,
    find: (_, fits) => links.find(fits),
    dialsOf: () => ({
      dials: { forWatches: { failures } },
      dialFailure: { cause: "rejected", detail: "400" },
    }),
  };
  const onChange = (notify) => {
    Object.assign(links.at(-1), { state: "open", takesWatch: true });
    notify();
    return () => {};
  };
  const connection = { health, onChange, dial: () => open("socket"), open: () => open("stream") };
  const settings = {
    authorization,
    rotatesToken: true,
    attemptTimeoutMs: 1_000,
    environment: { clock: new ManualClock() },
  };
  const session = await connect({
    transport: { connection, settings },
    signal: stop.signal,
    request: () => ({}),
  });
  expect(session.ok).toBe(!isRefused);
  return links.map(({ kind }) => kind);
}

vi.mock("../../../openapi/client/watches/session.ts", async (original) => ({
  ...(await original()),
  WatchSession: class {},
}));

test("a watch uses the socket that it dialed, although each call returns a new token", async () => {
  expect(await linksOpened({})).toEqual(["socket"]);
});

test("where a socket has worked, a watch falls back only after a second failure", async () => {
  const refused = (failures, hasHadSocket) =>
    linksOpened({ isRefused: true, failures, hasHadSocket });
  expect(await refused(1, false)).toEqual(["socket", "stream"]);
  expect(await refused(1, true)).toEqual(["socket"]);
  expect(await refused(2, true)).toEqual(["socket", "stream"]);
});
