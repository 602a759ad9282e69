// The last node of a lost cluster can still be backed up.
import { expect, test } from "vitest";
import { send, startApi } from "../../../kit/api/harness.ts";

test("a node without a leader serves only a stale snapshot", async () => {
  const alone = await startApi({ voters: ["n1", "n2", "n3"], limits: { requestTimeoutMs: 100 } });
  try {
    expect((await send(alone, "GET", "/v1/snapshot")).body["code"]).toBe("no_leader");
    const taken = await send(alone, "GET", "/v1/snapshot?consistency=stale");
    expect(taken.status).toBe(200);
    expect(taken.headers["keyhold-consistency"]).toBe("stale");
    expect(
      taken.text.split("\n").map((line) => (line === "" ? "" : JSON.parse(line).kind)),
    ).toEqual(["keyhold", "end", ""]);
  } finally {
    await alone.stop();
  }
});
