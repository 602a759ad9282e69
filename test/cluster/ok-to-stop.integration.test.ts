import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { until } from "../kit/until.ts";
import { keyhold, Running } from "../src/tools/cli/command.ts";
import { discoveringNodes } from "./discovering-nodes.ts";

test("with the units' environment files, the last two voters wait until a member asks for a shutdown", async () => {
  const { directory, nodes, environmentOf } = await discoveringNodes();
  const [a, b, c] = nodes;
  const fileOf = (id: string) => join(directory, `${id}.env`);
  for (const id of ["a", "b", "c", "x"]) {
    const lines = Object.entries(environmentOf(id)).map(([name, value]) => `${name}=${value}\r\n`);
    writeFileSync(fileOf(id), `; One node\r\n${lines.join("")}`);
  }
  const commands: Running[] = [];
  onTestFinished(async () => {
    await Promise.all(commands.map((command) => command.end()));
  });
  // The file applies, whatever the operator's shell has.
  const env = { KEYHOLD_NODE_ID: "c" };
  const args = (id: string) => ["ok-to-stop", "--config", fileOf(id)];

  for (const node of [a, b, c]) node.start();
  await Promise.all([a, b, c].map((node) => node.untilReady()));
  expect(await keyhold(args("c"))).toMatchObject({
    status: 0,
    stderr: expect.stringMatching(/^c may stop now$/m),
  });
  await c.stop();

  commands.push(...["a", "b"].map((id) => new Running(args(id), { env })));
  await until("both are refused", 60_000, () =>
    commands.every(({ stderr }) => stderr.includes("would lose its quorum")) ? true : undefined,
  );
  for (const flags of [["--shutdown"], []])
    expect(await keyhold([...args("x"), ...flags], { env })).toMatchObject({
      status: 3,
      stderr: expect.stringContaining(
        "x is not a member of this cluster, whose members are a, b, c.",
      ),
    });
  expect(commands.map(({ hasEnded }) => hasEnded)).toEqual([false, false]);

  expect(await keyhold([...args("a"), "--shutdown"])).toMatchObject({ status: 0 });
  for (const command of commands) expect(await command.ended()).toMatchObject({ status: 0 });
  await a.stop();
  expect(await keyhold(args("b"))).toMatchObject({ status: 0, stderr: "b may stop now\n" });
});
