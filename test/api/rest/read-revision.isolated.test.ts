// The response to a GET names the revision that it was read at, even if the node has advanced
// since.
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { callsOf } from "../../kit/api/calls.ts";
import { startApi, type TestApi } from "../../kit/api/harness.ts";

let api: TestApi;
const { get, written } = callsOf(() => api);

beforeAll(async () => {
  api = await startApi();
  await written("k", 0);
  const read = api.service.read.bind(api.service);
  let value = 0;
  // Every revision is a version of the same key, and one is written before and after each read.
  vi.spyOn(api.service, "read").mockImplementation(async (query, options) => {
    await written("k", ++value);
    const answer = await read(query, options);
    await written("k", ++value);
    return answer;
  });
});
afterAll(() => api.stop());

test.each([
  ["config/k", /"modRevision":(\d+)/],
  ["resolve/k", /"revision":(\d+)/],
  ["diff/k?from=1", /"to":(\d+)/],
  ["dump", /"revision":(\d+)/],
])("GET /v1/%s", async (path, shown) => {
  const { status, text, headers } = await get(path);
  expect([status, headers["keyhold-revision"]]).toEqual([200, shown.exec(text)?.[1]]);
});
