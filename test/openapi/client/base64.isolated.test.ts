import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { decodeBase64, encodeBase64 } from "../../../openapi/client/base/base64.ts";

describe.each(["a runtime with", "a browser without"])("in %s Uint8Array's base64", (runtime) => {
  const { fromBase64 } = Uint8Array;
  const { toBase64 } = Uint8Array.prototype;
  beforeAll(() => {
    if (runtime === "a runtime with") return;
    delete Uint8Array.fromBase64;
    delete Uint8Array.prototype.toBase64;
  });
  afterAll(() => {
    Uint8Array.fromBase64 = fromBase64;
    Uint8Array.prototype.toBase64 = toBase64;
  });

  test.each([0, 1, 2, 3, 256, 2 ** 20])("%i bytes of a larger buffer come back whole", (length) => {
    const bytes = Uint8Array.from({ length: length + 2 }, (_, at) => 256 - at).subarray(1, -1);
    const text = encodeBase64(bytes);
    expect(text === Buffer.from(bytes).toString("base64")).toBe(true);
    expect(Buffer.compare(decodeBase64(text), bytes)).toBe(0);
  });

  test.each(["/+8=", "/+8", " /+\r\n8=\n"])("%j is the bytes 255 and 239", (text) => {
    expect([...decodeBase64(text)]).toEqual([255, 239]);
  });

  test.each(["_-8=", "A", "AA=", "AA==AA==", "ü"])("%j is rejected", (text) => {
    expect(() => decodeBase64(text)).toThrow();
  });
});
