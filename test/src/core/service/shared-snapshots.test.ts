import { afterEach, beforeEach, expect, test } from "vitest";
import { createWatchEncoder } from "../../../../api/watch/watch-encoder.ts";
import { openAt } from "../../../../api/watch/watch-opening.ts";
import { anyone } from "../../../../src/core/machine/caller.ts";
import { make } from "../machine/machine-fixture.ts";
import { NodeCluster } from "./node-cluster.ts";

const write = { caller: anyone, requestId: null, timeoutMs: 5_000 };
const config = [{ kind: "config", prefix: "app/" }] as const;

let cluster: NodeCluster;
let encoder: ReturnType<typeof createWatchEncoder>;
beforeEach(async () => {
  cluster = new NodeCluster();
  await cluster.tick(30);
  encoder = createWatchEncoder(1_000_000, () => cluster.member(1).node.historyEpoch());
  await run(make.put("app/a", "1"));
  await run(make.put("app/b", "1"));
});
afterEach(() => cluster.stop());

async function run(body) {
  const pending = cluster.member(0).node.execute(body, write);
  await cluster.tick(5);
  const outcome = await pending;
  if (!outcome.ok) throw new Error(outcome.error.kind);
  return outcome.value;
}

/** Opens a watch on a follower, and leaves it open. `page` returns its next page of one item. */
function open(targets: Parameters<typeof openAt>[1]["targets"] = config) {
  const opened = openAt(cluster.member(1).node, {
    caller: anyone,
    targets,
    storeId: null,
    from: "snapshot",
    onReady: () => undefined,
  });
  if (!opened.ok) throw new Error(opened.error.kind);
  const { snapshot, watch } = opened.value;
  const page = () => {
    const read = encoder.pageTail({ id: 1, targets }, snapshot, 1);
    if (!read.ok) throw new Error(read.error.kind);
    const { tail, done } = read.value;
    const { head, tail: bytes } = tail.messageFor("w", false);
    return { bytes, done, ...JSON.parse(`[${head}${bytes}`)[0] };
  };
  const pages = () => {
    const all = [page()];
    while (!all.at(-1).done) all.push(page());
    return all;
  };
  return { revision: snapshot.revision, watch, page, pages };
}

const keysIn = (pages) => pages.flatMap(({ config }) => config.map(({ key }) => key));

test("clients share pages across unrelated revisions, and each is told its own revision", async () => {
  const first = open().pages();
  const { modRevision } = await run(make.put("other", "1"));
  const second = open();
  const pages = second.pages();
  expect(keysIn(pages)).toEqual(["app/a", "app/b"]);
  for (const [i, { bytes }] of pages.entries()) expect(bytes).toBe(first[i].bytes);
  expect(first.map(({ revision }) => revision)).toEqual([modRevision - 1, modRevision - 1]);
  expect(pages.map(({ revision }) => revision)).toEqual([modRevision, modRevision]);

  await run(make.put("app/c", "1"));
  expect(second.watch.next({ batchesMax: 10, bytesMax: 10_000 })).toMatchObject({
    value: [{ revision: modRevision + 1 }],
  });
});

test("each matching change ends the sharing, also while the open watches read nothing", async () => {
  open().pages();
  await run(make.put("app/c", "1"));
  await run(make.remove("app/a"));
  expect(keysIn(open().pages())).toEqual(["app/b", "app/c"]);
  await run(make.remove("app/b"));
  expect(keysIn(open().pages())).toEqual(["app/c"]);
});

test("a page that a slow client reads after a change is right for those that opened before it", async () => {
  const slow = open();
  await run(make.put("other", "1"));
  const early = open();
  await run(make.remove("app/b"));
  const late = open();
  expect(keysIn(slow.pages())).toEqual(["app/a", "app/b"]);
  expect(keysIn(early.pages())).toEqual(["app/a", "app/b"]);
  expect(keysIn(late.pages())).toEqual(["app/a"]);
});

test("a purged value is not served from a shared page", async () => {
  open().pages();
  await run(make.put("other", "1"));
  const slow = open();
  const { modRevision } = await run(make.put("app/a", "2"));
  const versions = [{ isStaged: false, endRevision: modRevision }];
  await run({ kind: "configPurge", key: "app/a", versions });
  expect(() => slow.page()).toThrow("compacted");
});

test("leases are read for each client, because their remaining time changes without a revision", async () => {
  await run(make.lease(60_000));
  const targets = [{ kind: "lease", prefix: "" }, ...config] as const;
  const [first, second] = [open(targets).pages(), open(targets).pages()];
  expect(second[0].leases).toHaveLength(1);
  expect(second[0].bytes).not.toBe(first[0].bytes);
  expect(second[1].bytes).toBe(first[1].bytes);
});
