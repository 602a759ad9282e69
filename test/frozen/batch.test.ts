import { expect, test } from "vitest";
import { decodeCommands, encodeBatch, encodeCommand } from "../../src/core/codec/command-codec.ts";
import { make } from "../src/core/machine/machine-fixture.ts";

test("a batch of commands keeps its bytes", () => {
  const commands = [make.remove("k"), make.release("n", "l3", 3)].map((body) => ({
    caller: null,
    request: null,
    body,
  }));
  const frozen = "0a02" + "060201016b0000" + "070206016e030300";
  expect(Buffer.from(encodeBatch(commands.map(encodeCommand))).toString("hex")).toBe(frozen);
  expect(decodeCommands(Buffer.from(frozen, "hex"))).toStrictEqual(commands);
});
