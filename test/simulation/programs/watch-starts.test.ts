import { expect, test } from "vitest";
import { unwrap } from "../../../openapi/client/index.ts";
import { document } from "../../../openapi/generated/document.ts";
import { scriptedWithSdk } from "../scripted-sdk.ts";

/** Each start, given the revision of the key `b`, and the keys that its watch must deliver. */
const starts = {
  snapshot: { from: () => "snapshot", keys: ["a", "b", "c", "d"] },
  now: { from: () => "now", keys: ["c", "d"] },
  revision: { from: (revision: number) => ({ revision }), keys: ["b", "c", "d"] },
};

test("every start of a watch that the spec has is tested", () => {
  const { oneOf } = document.components.schemas.WatchOpen.properties.from;
  expect(Object.keys(starts)).toEqual(oneOf.flatMap((form) => form.enum ?? form.required));
});

test.each(Object.keys(starts).flatMap((start) => [0, 1, 2].map((messages) => [start, messages])))(
  "a watch from %s misses nothing if its link breaks %i messages after the node has accepted it",
  async (start, messages) => {
    const { cluster, network, startProgram, resultOf, until, pass } = await scriptedWithSdk(1);
    const { config } = startProgram(cluster.nodes, { callsOver: "rest" }).client;
    const put = async (key: string) => unwrap(await resultOf(config.put(key, 1))).modRevision;
    await put("a");
    const from = starts[start].from(await put("b"));

    // The messages after the acknowledgement arrive 100 ms apart.
    let sent: number | undefined;
    network.delayMs = () => (sent === undefined ? 1 : 100 * ++sent);
    network.onSocketMessage = ({ stage, name }) => {
      if (stage === "acknowledged" && name === "watch:open") sent = 0;
    };
    const { client, machine } = startProgram();
    const keys: string[] = [];
    void (async () => {
      for await (const item of client.watch({ prefix: "", from }))
        keys.push(...(item.config ?? item.events ?? []).map(({ key }) => key));
    })();
    await until(() => sent !== undefined);
    await pass(100 * messages + 50);

    network.delayMs = () => 1;
    machine.stall({ durationMs: 500, suspended: false });
    for (const socket of network.sockets) socket.cut();
    await put("c");
    await pass(2_000);
    await put("d");
    await pass(500);
    expect(keys).toEqual(starts[start].keys);
  },
);
