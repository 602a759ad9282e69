import { deepStrictEqual } from "node:assert";
import { isNativeAccelerationEnabled, Packr } from "msgpackr";
import { expect, onTestFinished, test, vi } from "vitest";
import { unpackExactly } from "../../../../src/node/storage/message-pack.ts";
import { decodeChecked, RecordEncoder } from "../../../../src/node/storage/records.ts";

const marked = (bytes: number) => `\uFEFF${"k".repeat(bytes - 3)}`;

test.runIf(process.env["MSGPACKR_NATIVE_ACCELERATION_DISABLED"] === "true")(
  "the run without the native addon does not load it",
  () => expect(isNativeAccelerationEnabled).toBe(false),
);

/**
 * The module, as it loads where msgpackr drops the mark, and an unpacker that does. With the addon,
 * that path would otherwise never run.
 */
async function withoutAddon() {
  const plain = await import("msgpackr/index-no-eval");
  vi.doMock("msgpackr", () => plain);
  onTestFinished(() => vi.doUnmock("msgpackr"));
  const module = await import("../../../../src/node/storage/message-pack.ts?without-addon");
  return { ...module, Packr: plain.Packr };
}

test.each([3, 31, 32, 64, 65, 253, 255, 256, 65_535, 65_536])(
  "a stored string of %i bytes keeps its leading U+FEFF",
  (bytes) => {
    const key = marked(bytes);
    const record = { key, twice: `\uFEFF${key}`, inner: { [key]: [key, `a${key}`] } };
    const stored = new RecordEncoder().encode(record, "locks", key);
    expect(decodeChecked(stored, "locks", key)).toEqual(record);
  },
);

test.each([
  ["as installed", async () => ({ Packr, unpackExactly })],
  ["without the addon", withoutAddon],
])("no other type hides a string or is taken for one, %s", async (_, load) => {
  const { Packr, unpackExactly } = await load();
  const packr = new Packr({ useRecords: false, copyBuffers: true });
  const lookalike = [...packr.pack(marked(70))];
  const binary = (size: number) =>
    Uint8Array.from({ length: size }, (_, i) => lookalike[i % 72] ?? 0);
  const numbers = [1, 0xd9, 0xd9d9, 0x39d9d9d9, 2 ** 40, 0.1].flatMap((n) => [n, -n]);
  const others = [null, undefined, true, false, -39, 2n ** 60n, "", "é", "x".repeat(300)];
  const dates = [new Date(1000), new Date(1001), new Date(-1)];
  const lists = [0, 0xd9, 0x100d9].map((size) => Array(size).fill(0));
  for (const value of [
    ...numbers,
    ...others,
    ...[
      -32,
      -(2n ** 60n) + 0xd9n,
      "\u0640".repeat(15),
      Object.fromEntries(Array(0xd9).fill(0).entries()),
    ],
    ...[3, 31, 64, 65, 256, 65_536].map(marked),
    new Uint8Array(Buffer.from(marked(70))),
    ...dates,
    ...lists,
    ...[72, 300, 70_000].map(binary),
  ]) {
    const record = { value, key: marked(70) };
    deepStrictEqual(unpackExactly(packr, new Uint8Array(packr.pack(record))), record);
  }
  for (const key of ["plain", marked(70)]) {
    const record = { key, bytes: Buffer.of(1) };
    deepStrictEqual(unpackExactly(packr, packr.pack(record)), record);
  }
});
