import { expect, test } from "vitest";
import type { GroupMember, KeyholdClient } from "../../../openapi/client/index.ts";
import { waitersOf, withTestCluster } from "./test-cluster-clients.ts";

const connect = withTestCluster();

type Member = { readonly member: string; readonly about?: string; readonly ttlMs?: number };

/** A member that stays until `leave` is called. */
function joined(client: KeyholdClient, group: string, options: Member) {
  const stop = new AbortController();
  const membership = client.groups.join(
    group,
    { ttlMs: 60_000, signal: stop.signal, ...options },
    async (hold) => {
      await new Promise<void>((resolve) => {
        for (const signal of [hold.signal, stop.signal])
          signal.addEventListener("abort", () => resolve());
      });
      return "left";
    },
  );
  return { membership, leave: () => stop.abort() };
}

const namesOf = (members: readonly GroupMember[]) => members.map(({ member }) => member).join();

test("members see each other in name order, until they leave or crash", async () => {
  const seen: string[] = [];
  const observing = new AbortController();
  const observer = (async () => {
    for await (const item of connect().groups.observe("g/one", { signal: observing.signal })) {
      seen.push(item.kind === "members" ? namesOf(item.members) : item.kind);
    }
  })();
  await expect.poll(() => seen).toEqual([""]);
  const doomed = connect();
  const bob = joined(doomed, "g/one", { member: "bob", about: "http://bob", ttlMs: 3_000 });
  await expect.poll(() => seen.at(-1)).toBe("bob");
  const ada = joined(connect(), "g/one", { member: "ada" });
  await expect.poll(() => seen.at(-1)).toBe("ada,bob");
  expect(await connect().groups.members("g/one")).toMatchObject({
    ok: true,
    value: [
      { member: "ada", about: null },
      { member: "bob", about: "http://bob" },
    ],
  });
  // It releases nothing, like a killed process.
  doomed.close();
  await expect.poll(() => seen.at(-1)).toBe("ada");
  expect(await bob.membership).toMatchObject({ ok: false, error: { code: "aborted" } });
  ada.leave();
  expect(await ada.membership).toEqual({ ok: true, value: "left" });
  await expect.poll(() => seen.at(-1)).toBe("");
  observing.abort();
  await observer;
  expect(seen).toEqual(["", "bob", "ada,bob", "ada", ""]);
});

test("a joiner waits for a name that is in use, and is not a member while it waits", async () => {
  const client = connect();
  const fences = async () => {
    const members = await client.groups.members("g/two");
    return members.ok ? members.value.map(({ fence }) => fence) : [];
  };
  const first = joined(client, "g/two", { member: "same" });
  await expect.poll(async () => (await fences()).length).toBe(1);
  const [before = Number.NaN] = await fences();
  const second = joined(connect(), "g/two", { member: "same" });
  await expect.poll(() => waitersOf(client, "g/two/same")).toBe(1);
  expect(await fences()).toEqual([before]);
  first.leave();
  await first.membership;
  await expect.poll(async () => (await fences())[0]).toBeGreaterThan(before);
  second.leave();
  await second.membership;
});
