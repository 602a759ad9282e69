import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { hostLookups } from "../../../../openapi/client/connection/host-fetch.ts";
import { type Query, serializeFailingNames } from "../../../../openapi/client/connection/lookup.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** A resolver whose queries end when the test answers them, with an address or an error code. */
function resolver(wrap = (query: Query) => query) {
  const open: { name: string; end: (answer: string) => void }[] = [];
  const query: Query = (name) =>
    new Promise((resolve, reject) => {
      const end = (answer: string) =>
        answer.startsWith("E")
          ? reject({ code: answer })
          : resolve([{ address: answer, family: 4 }]);
      open.push({ name, end });
    });
  const lookups = hostLookups(wrap(query));
  const answer = async (name: string, given: string) => {
    const index = open.findIndex((one) => one.name === name);
    open.splice(index, 1)[0].end(given);
    await vi.advanceTimersByTimeAsync(0);
  };
  const ask = (name: string, method: "addressesOf" | "currentAddressesOf" = "addressesOf") => {
    const seen = { outcome: "waiting" };
    lookups[method](name).then(
      ([first]) => Object.assign(seen, { outcome: first?.address }),
      ({ code }) => Object.assign(seen, { outcome: code }),
    );
    return seen;
  };
  const resolve = async (name: string, given: string, method?: "currentAddressesOf") => {
    const seen = ask(name, method);
    await answer(name, given);
    return seen.outcome;
  };
  return { ask, answer, resolve, inFlight: () => open.map(({ name }) => name) };
}

test("retries share the query in flight, and wait for a first answer however slow it is", async () => {
  const { ask, answer, inFlight } = resolver();
  const asked = [ask("a"), ask("a"), ask("a")];
  await vi.advanceTimersByTimeAsync(30_000);
  expect(inFlight()).toEqual(["a"]);
  await answer("a", "10.0.0.1");
  expect(asked.map(({ outcome }) => outcome)).toEqual(["10.0.0.1", "10.0.0.1", "10.0.0.1"]);
});

test("a changed address is used at once, an outage keeps the last one, and a deleted name loses it", async () => {
  const { resolve } = resolver();
  const outcomes: string[] = [];
  for (const given of ["10.0.0.1", "10.0.0.2", "EAI_AGAIN", "ENOTFOUND", "EAI_AGAIN"])
    outcomes.push(await resolve("a", given));
  expect(outcomes).toEqual(["10.0.0.1", "10.0.0.2", "10.0.0.2", "ENOTFOUND", "EAI_AGAIN"]);
});

test("a slow query yields the last address, and its late answer serves the next connection", async () => {
  const { ask, answer, resolve } = resolver();
  await resolve("a", "10.0.0.1");
  const first = ask("a");
  await vi.advanceTimersByTimeAsync(100);
  await answer("a", "10.0.0.2");
  const second = ask("a");
  await vi.advanceTimersByTimeAsync(100);
  expect([first.outcome, second.outcome]).toEqual(["10.0.0.1", "10.0.0.2"]);
});

test("discovery never gets an earlier address, and does not wait twice for a name that fails slowly", async () => {
  const { ask, answer, resolve } = resolver();
  await resolve("a", "10.0.0.1");
  const first = ask("a", "currentAddressesOf");
  await vi.advanceTimersByTimeAsync(10_000);
  await answer("a", "EAI_AGAIN");
  const second = ask("a", "currentAddressesOf");
  await vi.advanceTimersByTimeAsync(100);
  expect([first.outcome, second.outcome]).toEqual(["EAI_AGAIN", "EAI_AGAIN"]);
  await answer("a", "10.0.0.3");
  expect(await resolve("a", "10.0.0.2", "currentAddressesOf")).toBe("10.0.0.2");
});

test("in the SDK, names that failed share one thread until they resolve again", async () => {
  const { ask, answer, resolve, inFlight } = resolver(serializeFailingNames);
  for (const name of ["a", "b"]) await resolve(name, "EAI_AGAIN");
  for (const name of ["a", "b", "living"]) ask(name);
  await vi.advanceTimersByTimeAsync(0);
  expect(inFlight()).toEqual(["living", "a"]);
  await answer("a", "10.0.0.1");
  ask("a");
  expect(inFlight()).toEqual(["living", "b", "a"]);
});
