import { expect, test } from "vitest";
import { Headers as PlainHeaders } from "../../../src/cli/plain-headers.ts";

/** Returns the result of setting three headers, or that one was rejected. */
function made(headers: Headers | PlainHeaders, value: string): unknown {
  try {
    headers.set("Content-Type", "text/plain");
    headers.set("If-Match", '"1"');
    headers.set("content-type", value);
    headers.delete("IF-MATCH");
    return [Object.fromEntries(headers), headers.get("CONTENT-TYPE"), headers.get("if-match")];
  } catch (error) {
    return error instanceof TypeError;
  }
}

test.each(["application/json", "", "\u00e4", "\u20ac", "a\nb", "a\u0000b"])(
  "the header value %j is accepted or rejected as by the standard Headers",
  (value) => {
    expect(made(new PlainHeaders(), value)).toEqual(made(new Headers(), value));
  },
);
