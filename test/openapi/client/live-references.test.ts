/** The watch behind `resolve: true`, on scripted snapshots. */
import { expect, test } from "vitest";
import { watchResolved } from "../../../openapi/client/live/resolved-watch.ts";

const ref = (key) => ({ $ref: `keyhold:${key}` });
const snapshot = (revision, values) => ({
  kind: "snapshot",
  revision,
  config: Object.entries(values).map(([key, value]) => ({ key, value })),
});

/** Follows the key `a`. Each watch that this opens yields the next list of items. */
async function follow(watches, storeIds = []) {
  const [items, opened] = [[], []];
  const open = (targets) => {
    opened.push(targets.map(({ key }) => key));
    const storeId = storeIds.shift() ?? "s1";
    return Object.assign(watches.shift(), { storeId: () => storeId });
  };
  const get = async (key) =>
    key === "secret" ? { ok: false, error: { code: "permission_denied" } } : { ok: true };
  for await (const item of watchResolved({ targets: [{ kind: "config", key: "a" }], open, get }))
    items.push(item);
  return { items, opened };
}

test.each([
  ["may not be read", { a: ref("secret") }, 1],
  ["is neither JSON nor text", { a: ref("b"), b: Uint8Array.of(0) }, 2],
])(
  "a reference to a key that %s breaks its value, and not the watch",
  async (why, values, targets) => {
    const { items, opened } = await follow([[snapshot(1, values)], [snapshot(1, values)]]);
    expect(items[0].broken.get("a").detail).toContain(why);
    expect([items[0].entries.size, opened[1].length]).toEqual([0, targets]);
  },
);

test.each([
  ["s1", [5, 5, "failed"]],
  ["s2", [5, 4, 5, "failed"]],
])("a watch that restarts on a node of %s that is behind yields %j", async (storeId, expected) => {
  const first = [snapshot(5, { a: 1 }), snapshot(6, { a: ref("b") })];
  const second = [snapshot(4, { a: 0 }), snapshot(5, { a: 1 }), { kind: "failed" }];
  const { items } = await follow([first, second], ["s1", storeId]);
  expect(items.map(({ revision, kind }) => revision ?? kind)).toEqual(expected);
});

test("a watch that is closed before its snapshot is not opened again", async () => {
  expect(await follow([[], []])).toEqual({ items: [], opened: [["a"]] });
});
