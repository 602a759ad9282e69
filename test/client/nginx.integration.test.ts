import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { createClient, type KeyholdClient } from "../../openapi/client/index.ts";
import { startApi, type TestApi } from "../api/harness.ts";
import { hasNginx, startNginx } from "../nginx.ts";
import { awkwardNames, expectExactName } from "./awkward-names.ts";
import { must } from "./test-cluster-clients.ts";

describe.skipIf(!hasNginx)("behind nginx with a path prefix", () => {
  let api: TestApi;
  let nginx: Awaited<ReturnType<typeof startNginx>>;
  let client: KeyholdClient;
  let direct: KeyholdClient;
  beforeAll(async () => {
    api = await startApi();
    nginx = await startNginx(
      `gzip on; gzip_min_length 1; gzip_types application/json; location /kh/ { proxy_pass ${api.url}/; }`,
    );
    client = createClient(`${nginx.url}/kh`);
    direct = createClient(api.url);
  });
  afterAll(async () => {
    client.close();
    direct.close();
    await nginx[Symbol.asyncDispose]();
    await api.stop();
  });

  test.each(awkwardNames)("every call acts on exactly %j", (name) => expectExactName(name, client, direct));

  test("an invalid name is rejected, not resolved to a valid one", async () => {
    await must(direct.config.put("victim", 1));
    await must(direct.identity.putRole("victim", []));
    const invalid = { error: { code: "invalid_request" } };
    expect(await client.config.delete("x/../victim")).toMatchObject(invalid);
    expect(await client.identity.deleteRole("x/../victim")).toMatchObject(invalid);
    expect(await client.identity.deleteRole("/victim")).toMatchObject(invalid);
    await must(direct.config.delete("victim"));
    await must(direct.identity.deleteRole("victim"));
  });

  test("the weak ETag of a compressed response validates the next read", async () => {
    const { modRevision } = await must(client.config.put("tagged", 1));
    const url = `${nginx.url}/kh/v1/config/tagged`;
    const etag = (await fetch(url)).headers.get("etag") ?? "";
    expect(etag).toBe(`W/"${modRevision}"`);
    expect((await fetch(url, { headers: { "if-none-match": etag } })).status).toBe(304);
  });
});
