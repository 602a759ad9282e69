/** The report names the leader of each row without bias, and etcd's messages round-trip. */
import { expect, test } from "vitest";
import { Decoded, encode } from "./protobuf.ts";
import { markdownOf } from "./report.ts";

function lastLine(metric: string, better: string, rounds: Record<string, number[]>) {
  const measurements = Object.entries(rounds).flatMap(([side, values]) =>
    values.map((value) => ({ row: "a", side, measured: { [metric]: value } })),
  );
  const row = { id: "a", title: "work", verdict: { metric, better } };
  return markdownOf([row], measurements).split("\n").at(-1);
}

test("a median of half the rate is behind, and half the latency is ahead", () => {
  const rates = { keyhold: [90, 100, 500], etcd: [200, 210, 190] };
  expect(lastLine("valueMbPerSecond", "more", rates)).toBe(
    "| work | 100 MB/s (90 to 500) | 200 MB/s (190 to 210) | 0.50x, behind |",
  );
  expect(lastLine("p50Ms", "less", { keyhold: [2], etcd: [4] })).toBe(
    "| work | p50 2 ms | p50 4 ms | 2.00x by p50, **ahead** |",
  );
});

test("a difference of a few percent is a tie", () => {
  expect(lastLine("gapMs", "less", { keyhold: [100], etcd: [103] })).toMatch(/ 1\.03x, level \|$/);
});

test("a row that only one side has measured is left out", () => {
  expect(lastLine("gapMs", "less", { keyhold: [1] })).toBe("|---|---|---|---|");
});

test("messages match the documented Protocol Buffers encoding, and IDs above 2^53 keep every digit", () => {
  expect(encode([1, 150], [2, "testing"], [3, undefined]).toString("hex")).toBe(
    "089601120774657374696e67",
  );
  const read = new Decoded(Buffer.from("089601120774657374696e67", "hex"));
  expect([read.number(1), read.all(2).map(String), read.number(3)]).toEqual([150, ["testing"], 0]);
  expect(new Decoded(Buffer.from("20ffffffffffffffffff01", "hex")).id(4)).toBe(
    "18446744073709551615",
  );
});
