/** What the list of clients says about a program whose live configs are on different nodes. */
import { expect, test } from "vitest";
import { z } from "zod";
import { unwrap } from "../../openapi/client/index.ts";
import { seed } from "../kit/replay.ts";
import { addressOf } from "./faults/operators.ts";
import { scriptedWithSdk } from "./scripted-sdk.ts";

/** `stranded` stays on the first node, while a failed call takes `moved` to another. */
async function splitClient() {
  const world = await scriptedWithSdk(3, { seed });
  const { cluster, network, startProgram, until, resultOf } = world;
  const [first, ...others] = cluster.nodes.toSorted(
    (a, b) => Number(a === cluster.leader()) - Number(b === cluster.leader()),
  );
  const opened: number[] = [];
  network.onSocketMessage = ({ name, stage, node }) => {
    if (name === "watch:open" && stage === "acknowledged") opened.push(node);
  };
  const silence = (durationMs: number) =>
    cluster.halfBroken.inflict({ kind: "silence", node: first.index, durationMs });
  const operator = startProgram(others).client;
  const preferredEndpoint = addressOf(first.id).apiUrl;
  const app = startProgram(cluster.nodes, { preferredEndpoint, attemptTimeoutMs: 300 }).client;
  const schema = z.object({ max: z.number().default(0) });
  const stranded = app.config.live("shop/a/", { schema });
  await until(() => stranded.status.state === "live");
  silence(600);
  unwrap(await resultOf(app.config.put("other", 1)));
  const moved = app.config.live("shop/b/");
  await until(() => moved.status.state === "live");
  await world.pass(1000);
  expect(opened.map((node) => node === first.index)).toEqual([true, false]);

  return {
    ...world,
    stranded,
    silence,
    put: async (key: string, value: unknown) =>
      unwrap(await resultOf(operator.config.put(key, value))).modRevision,
    /** The state of the row that has only the config that moved. */
    stateAt: async (revision: number) => {
      const page = unwrap(await resultOf(operator.cluster.clients({ prefix: "shop/", revision })));
      return page.items.find(({ prefixes }) => String(prefixes) === "shop/b/")?.state;
    },
  };
}

test.each([{ keys: ["shop/a/max"] }, { keys: ["shop/a/max", "shop/b/max"] }])(
  "a client is behind on one node while its config on a silent one lacks a change: $keys",
  async ({ keys }) => {
    const { stranded, silence, put, stateAt } = await splitClient();
    silence(60_000);
    let revision = 0;
    for (const key of keys) revision = await put(key, 1);
    expect([await stateAt(revision), stranded.value]).toEqual(["behind", { max: 0 }]);
  },
);

test("a client on two nodes is current once both configs have a change, but not if one rejects it", async () => {
  const { put, stateAt, pass } = await splitClient();
  const accepted = await put("shop/a/max", 1);
  await pass(4000);
  expect(await stateAt(accepted)).toBe("current");

  const rejected = await put("shop/a/max", "two");
  await pass(4000);
  expect(await stateAt(rejected)).toBe("unknown");
});

test("live configs that were opened with different tokens come together on one connection", async () => {
  const { cluster, startProgram, until, pass, resultOf } = await scriptedWithSdk(1, { seed });
  let token = "first";
  const app = startProgram(cluster.nodes, { token: () => token }).client;
  const operator = startProgram(cluster.nodes).client;
  const rows = async () => {
    unwrap(await resultOf(operator.config.put("other", 1)));
    const { items } = unwrap(await resultOf(operator.cluster.clients({ prefix: "" })));
    return items.map(({ prefixes, state }) => `${prefixes.toSorted()} ${state}`).toSorted();
  };
  for (const prefix of ["a/", "b/"]) {
    const config = app.config.live(prefix);
    await until(() => config.status.state === "live");
    token = "second";
  }
  expect(await rows()).toEqual(["a/ behind", "b/ behind"]);

  await pass(60_000);
  expect(await rows()).toEqual(["a/,b/ current"]);
});
