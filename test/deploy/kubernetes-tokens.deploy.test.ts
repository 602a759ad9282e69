/** The service account tokens of a real API server, whose keys need a token and its own CA. */
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { TestCluster } from "../kit/test-cluster.ts";
import { until } from "../kit/until.ts";
import { lacks } from "../programs.ts";
import { provider, rules } from "../src/node/security/jwt/provider.ts";
import { controlPlanePrograms, startControlPlane } from "./control-plane.ts";

test.skipIf(lacks(...controlPlanePrograms))(
  "service accounts authenticate beside another issuer, once the node's own token is replaced",
  { timeout: 300_000 },
  async () => {
    const directory = mkdtempSync(join(tmpdir(), "keyhold-tokens-"));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    const kubernetes = await startControlPlane(directory);
    onTestFinished(kubernetes.stop);
    await kubernetes.api("POST", "/api/v1/namespaces", { metadata: { name: "shop" } });
    const accounts = "/api/v1/namespaces/shop/serviceaccounts";
    for (const name of ["keyhold", "web"])
      await kubernetes.api("POST", accounts, { metadata: { name } });
    const tokenOf = async (name: string, ...audiences: string[]): Promise<string> =>
      (await kubernetes.api("POST", `${accounts}/${name}/token`, { spec: { audiences } })).status
        .token;
    const { issuer } = await kubernetes.api("GET", "/.well-known/openid-configuration");

    const [keysTokenFile, keysFile] = [join(directory, "token"), join(directory, "jwks.json")];
    // The API server does not accept a token for another audience.
    writeFileSync(keysTokenFile, await tokenOf("keyhold", "elsewhere"));
    writeFileSync(keysFile, provider.jwks);
    const extra = {
      issuer,
      audience: "keyhold",
      keys: `${issuer}/openid/v1/jwks`,
      keysTokenFile,
      keysCaFile: kubernetes.caFile,
      principalPrefix: "k8s:",
      groupsClaim: "kubernetes.io.namespace",
    };
    const environment = {
      KEYHOLD_AUTH: "required",
      KEYHOLD_JWT_ISSUER: rules.issuer,
      KEYHOLD_JWT_AUDIENCE: rules.audience,
      KEYHOLD_JWT_KEYS: keysFile,
      KEYHOLD_JWT_EXTRA_ISSUERS: JSON.stringify([extra]),
    };
    await using cluster = await TestCluster.start({ nodes: 1, environment });
    const [node] = cluster.nodes;
    const call = async (token: string, path = "self", body?: object) => {
      const response = await fetch(`${node.apiUrl}/v1/identity/${path}`, {
        method: body === undefined ? "GET" : "PUT",
        headers: { authorization: `Bearer ${token}`, "content-type": "application/json" },
        body: JSON.stringify(body),
      });
      return { ...(await response.json()), status: response.status };
    };
    const adminFile = join(node.dataDir, "admin-token");
    const admin = await until(
      () => existsSync(adminFile) && readFileSync(adminFile, "utf8").trim(),
    );
    await until("the admin exists", async () => (await call(admin)).status === 200);
    const grant = (name: string) => call(admin, `principals/${name}`, { roles: ["admin"] });

    const subject = "system:serviceaccount:shop:web";
    const web = await tokenOf("web", "keyhold");
    await grant(`jwt:${subject}`);
    expect((await call(web)).status).toBe(503);
    await until("the failure is logged", () => node.output.includes("the response has status 401"));
    expect((await call(provider.tokenOf({ sub: subject }))).principal).toBe(`jwt:${subject}`);

    writeFileSync(keysTokenFile, `${await tokenOf("keyhold")}\n`);
    await until("the keys have arrived", async () => (await call(web)).status !== 503);
    expect(await call(web)).toMatchObject({
      status: 401,
      principal: `k8s:${subject}`,
      groups: ["group-k8s:shop"],
    });
    await grant("group-k8s:shop");
    expect(await call(web)).toMatchObject({ principal: `k8s:${subject}`, roles: ["admin"] });
    expect((await call(await tokenOf("web"))).status).toBe(401);
  },
);
