import { expect, test } from "vitest";
import type { GroupMember, KeyholdClient } from "../../../openapi/client/index.ts";
import { json, problem } from "./fake-node.ts";
import { observeLocks } from "./fake-watch-node.ts";
import { withScript } from "./lock-script.ts";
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

test("members see each other in name order, until they leave or their client closes", async () => {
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

const holder = { owner: "old", fence: 1 };
const lockOf = (member: string, holders = [holder]) => ({ name: `g/${member}`, holders });

test("an observer sees each change of the members and no other event, also after a compaction", async () => {
  const event = (kind, member) => ({ kind, name: `g/${member}`, owner: "new", fence: 2 });
  const items = await observeLocks(
    ({ groups }) => groups.observe("g"),
    [[lockOf("b"), lockOf("d"), lockOf("waiting", [])], [lockOf("z")]],
    [
      [event("lockQueued", "b"), event("lockReleased", "stranger")],
      ["c", "a", "e"].map((member) => event("lockGranted", member)),
      ["a", "c", "e", "stranger"].map((member) => event("lockReleased", member)),
      [event("lockUpdated", "d")],
    ],
  );
  expect(items.pop()).toMatchObject({ kind: "failed", error: { code: "permission_denied" } });
  expect(items.map(({ revision, members }) => `${revision} ${namesOf(members)}`)).toEqual([
    "1 b,d",
    "3 a,b,c,d,e",
    "4 b,d",
    "5 b,d",
    "50 z",
  ]);
  expect(items[3].members[1]).toEqual({ member: "d", about: "new", fence: 2 });
});

const pages = [
  json(200, { items: [lockOf("a", [holder, holder])], cursor: "one" }),
  json(200, { items: [lockOf("b", [])], cursor: "two" }),
  json(200, { items: [lockOf("c")], cursor: null }),
];

test("the members are the held locks of all pages, each once", async () => {
  const { client, finish, requests } = withScript({ locks: pages });
  const { value } = await finish(client.groups.members("g", { consistency: "stale" }));
  expect([namesOf(value), requests[2].query]).toEqual([
    "a,c",
    { prefix: "g/", consistency: "stale", cursor: "two" },
  ]);
});

test.each([0, 1, 2])("the list of members fails if its page %i does", async (index) => {
  const { client, finish } = withScript({
    locks: pages.with(index, problem(403, "permission_denied")),
  });
  expect((await finish(client.groups.members("g"))).error.code).toBe("permission_denied");
});
