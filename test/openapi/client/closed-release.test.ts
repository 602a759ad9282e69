import { expect, test } from "vitest";
import { silence, withScript } from "./lock-script.ts";

test("a release at a silent node continues for two seconds after the client is closed", async () => {
  const { client, acquire, finish, run, nowMs } = withScript({ release: [silence] });
  const releasing = (await acquire()).release();
  await run(100);
  client.close();
  expect([(await finish(releasing)).error?.code, nowMs()]).toEqual(["aborted", 2_100]);
});
