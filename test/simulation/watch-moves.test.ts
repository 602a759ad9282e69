import { expect, test } from "vitest";
import { unwrap } from "../../openapi/client/index.ts";
import { seed } from "../kit/replay.ts";
import { scriptedWithSdk } from "./scripted-sdk.ts";

test.each([1200, 1800, 2400])(
  "a live config that moves to a node that then goes silent is away 5 s after a write that it missed (the move takes %i ms)",
  async (moveMs) => {
    const { cluster, network, node, startProgram, until, pass, resultOf } = await scriptedWithSdk(
      3,
      { seed },
    );
    const silence = (index: number, durationMs: number) =>
      cluster.halfBroken.inflict({ kind: "silence", node: index, durationMs });
    let current = -1;
    network.onSocketMessage = (message) => {
      if (message.name === "watch:open") current = message.node;
    };
    const config = startProgram().client.config.live("app/");
    await until(() => config.status.state === "live");
    const home = current;
    node(home).crash({ downMs: 3000 });
    await until(() => current !== home && config.status.state === "live");

    // On the way back, the node that the watch leaves sends nothing more. The home node accepts the
    // watch late, and goes silent before it has sent any change.
    const stages: string[] = [];
    network.onSocketMessage = (message) => {
      if (message.name !== "watch:open" || message.node !== home) return;
      stages.push(message.stage);
      silence(current, 60_000);
      silence(home, message.stage === "sending" ? moveMs : 60_000);
    };
    await until(() => stages.length > 0);
    const writer = startProgram(
      cluster.nodes.filter(({ index }) => index !== home && index !== current),
    );
    unwrap(await resultOf(writer.client.config.put("app/flag", true)));
    expect(config.status.state).toBe("live");
    for (const { index } of cluster.nodes) if (index !== home) silence(index, 60_000);
    await pass(5000);

    expect(stages).toEqual(["sending", "acknowledged"]);
    expect(config.value).toEqual({});
    expect(config.status.state).toBe("away");
  },
);
