/** Each way in which the token of KEYHOLD_ADMIN_TOKEN_FILE loses its access, on real processes. */
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { createClient, unwrap } from "../../openapi/client/index.ts";
import { temporaryDirectory } from "../kit/temporary-directory.ts";
import { TestCluster } from "../kit/test-cluster.ts";
import type { TestNode } from "../kit/test-node.ts";
import { until } from "../kit/until.ts";
import { provider, rules } from "../src/node/security/jwt/provider.ts";
import { keyhold } from "../src/tools/cli/command.ts";

const first = `khk_first_${"a".repeat(43)}`;
const fresh = `khk_fresh_${"b".repeat(43)}`;
const endings = {
  "is revoked": (identity) => identity.revokeToken("first"),
  "loses its principal": (identity) => identity.deletePrincipal("admin"),
  "loses its role": (identity) => identity.putPrincipal("admin", []),
  // The file gets the successor, as in a rotation.
  expires: (identity) => identity.revokeToken("first"),
};

test.each(Object.keys(endings))(
  "a token that %s has no access after a restart, a new node and a restore",
  { timeout: 240_000 },
  async (ending) => {
    const directory = temporaryDirectory();
    const [file, keys, snapshot] = ["token", "keys.json", "saved"].map((name) =>
      join(directory, name),
    );
    writeFileSync(file, first);
    writeFileSync(keys, provider.jwks);
    const environment = {
      KEYHOLD_AUTH: "required",
      KEYHOLD_ADMIN_TOKEN_FILE: file,
      KEYHOLD_JWT_ISSUER: rules.issuer,
      KEYHOLD_JWT_AUDIENCE: rules.audience,
      KEYHOLD_JWT_KEYS: keys,
    };
    await using cluster = await TestCluster.start({ nodes: 1, environment });
    const [node] = cluster.nodes;
    const clientOf = (token: string) => {
      const client = createClient({ endpoints: cluster.urls, token });
      onTestFinished(client.close);
      return client;
    };
    const statusOf = async (token: string) =>
      (
        await fetch(`${node.apiUrl}/v1/identity/tokens`, {
          headers: { authorization: `Bearer ${token}` },
        })
      ).status;
    await until(async () => (await statusOf(first)) === 200);

    // A JWT keeps the test's own access while no administrator token is valid.
    await unwrap(clientOf(first).identity.putPrincipal("jwt:ann", ["admin"]));
    const jwt = provider.tokenOf();
    const ann = clientOf(jwt);
    const successor = await unwrap(
      ann.identity.createToken({ principal: "jwt:ann", expiresInMs: 5_000 }),
    );
    await unwrap(endings[ending](ann.identity));
    const ended = ending === "expires" ? successor.token : first;
    writeFileSync(file, ended);
    await until(
      "the successor expires",
      60_000,
      async () => (await statusOf(successor.token)) === 401,
    );

    const metrics = await fetch(`${node.apiUrl}/metrics`, {
      headers: { authorization: `Bearer ${jwt}` },
    });
    expect(await metrics.text()).toContain("\nkeyhold_tokens_expiring 1\n");

    const expectIgnored = async (started: TestNode) => {
      await until("the node ignores the file", 60_000, () =>
        started.lastOutput.includes("KEYHOLD_ADMIN_TOKEN_FILE is ignored"),
      );
      expect(await statusOf(ended)).toBe(ending === "loses its role" ? 403 : 401);
    };
    await node.stop();
    node.start();
    await expectIgnored(node);
    const saved = await keyhold([
      "snapshot",
      "save",
      snapshot,
      "--endpoints",
      node.apiUrl,
      "--token",
      jwt,
    ]);
    expect(saved).toMatchObject({ status: 0 });

    const newcomer = await cluster.newcomer("n2", environment);
    await unwrap(ann.cluster.addLearner(newcomer.member));
    newcomer.node.start();
    await expectIgnored(newcomer.node);

    await Promise.all([node.kill(), newcomer.node.kill()]);
    rmSync(node.dataDir, { recursive: true });
    const members = `n1=${cluster.peerUrls[0]}|${node.apiUrl}`;
    const restored = await keyhold([
      "snapshot",
      "restore",
      snapshot,
      "--to",
      join(node.dataDir, ".."),
      "--members",
      members,
    ]);
    expect(restored).toMatchObject({ status: 0 });
    node.start();
    await expectIgnored(node);

    await node.stop();
    writeFileSync(file, fresh);
    node.start();
    await expectIgnored(node);
    expect(await statusOf(fresh)).toBe(401);

    // The Helm chart's `adminToken.recover` runs this before each start.
    await node.stop();
    expect(await keyhold(["recover", node.dataDir, "--token-file", file])).toMatchObject({
      status: 0,
    });
    await cluster.startAll();
    await until(async () => (await statusOf(fresh)) === 200);
    expect(await statusOf(ended)).toBe(401);
  },
);
