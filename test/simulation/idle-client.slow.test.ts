// A client writes again after the cluster has forgotten the requests up to its position.
import { describe, expect, test, vi } from "vitest";
import { unwrap } from "../../openapi/client/index.ts";
import { Driver } from "../../src/core/replica/driver.ts";
import { thisNode } from "../../src/core/service/service.ts";
import { make } from "../src/core/machine/machine-fixture.ts";
import { scriptedWithSdk } from "./scripted-sdk.ts";

vi.mock("../../src/core/machine/limits.ts", async (real) => ({
  ...(await real()),
  requestsMax: 50,
}));

const upTo = (length: number) => Array.from({ length }, (_, i) => i + 1);
const writes = {
  puts: (config, i) => config.put("k:", i),
  "puts of bytes": (config, i) => config.put("k:", Buffer.from([i])),
  "puts and prefix deletes": (config, i) =>
    i % 2 ? config.put("k:", i) : config.deletePrefix("k:"),
  "wide transactions": (config, value) =>
    config.transact({ writes: upTo(9).map((n) => ({ key: `k/${n}`, value })) }),
};

function writeOthers({ startProgram, resultOf }, count: number) {
  const { config } = startProgram().client;
  return resultOf(Promise.all(upTo(count).map((i) => unwrap(config.put(`other/${i}`, 1)))));
}

describe.each(["socket", "rest"])("with calls over %s", (callsOver) => {
  test.each(Object.keys(writes))("a burst of %s succeeds, with few proposals", async (name) => {
    const world = await scriptedWithSdk(1);
    const { config } = world.startProgram(undefined, { callsOver }).client;
    for (const _ of upTo(15)) {
      await world.resultOf(config.put("warm", 1));
      await world.pass(100);
    }
    for (const count of [30, 30]) await writeOthers(world, count);

    using propose = vi.spyOn(Driver.prototype, "propose");
    const burst = upTo(40).map((i) => unwrap(writes[name](config, i)));
    // One wait at the node would take longer.
    const values = await world.resultOf(Promise.all(burst), 500);
    const revisions = values.map(({ modRevision, revision }) => modRevision ?? revision);
    expect(revisions).toEqual(upTo(40).map((i) => revisions[0] + i - 1));
    expect(propose.mock.calls.length).toBeGreaterThan(40);
    expect(propose.mock.calls.length).toBeLessThanOrEqual(80);
  });
});

test("the retry of a remembered write gets its result, although its position is stale by now", async () => {
  const world = await scriptedWithSdk(1);
  const { service } = world.cluster.leader().process;
  const { storeId, appliedIndex: index } = service.position();
  const options = { caller: thisNode, since: { storeId, index }, timeoutMs: 3_000 };
  const put = (requestId, follows?) =>
    world.resultOf(service.execute(make.put("k:", "1"), { ...options, requestId, follows }));
  await writeOthers(world, 30);
  await put("first");
  await put("second", ["first"]);
  await writeOthers(world, 30);
  expect((await put("second", ["first"])).value.version).toBe(2);
  expect((await put("third", ["second"])).error.kind).toBe("requestForgotten");
});
