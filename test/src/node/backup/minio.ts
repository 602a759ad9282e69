import { spawn } from "node:child_process";
import { hash } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { AwsClient } from "aws4fetch";
import { exportJWK, generateKeyPair, SignJWT } from "jose";
import { freePorts } from "../../../kit/ports.ts";
import { until } from "../../../kit/until.ts";
import { program } from "../../../programs.ts";

/** An OpenID Connect issuer on loopback, in place of a Kubernetes cluster's. */
async function startIssuer() {
  const { publicKey, privateKey } = await generateKeyPair("RS256");
  const keys = [{ ...(await exportJWK(publicKey)), kid: "1", alg: "RS256" }];
  const server = createServer((_, response) =>
    response.end(JSON.stringify({ issuer: url, jwks_uri: url, keys })),
  );
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const token = (aud: string) =>
    new SignJWT({ iss: url, sub: "system:serviceaccount:default:keyhold", aud })
      .setProtectedHeader({ alg: "RS256", kid: "1" })
      .setExpirationTime("1h")
      .sign(privateKey);
  return { url, token, server };
}

/**
 * Starts MinIO on loopback, with the empty bucket `backups`. Its STS gives the role `roleArn` for a
 * token with the audience `sts`, and buckets are also hosts under `store.test`.
 */
export async function startMinio() {
  const issuer = await startIssuer();
  const directory = mkdtempSync(join(tmpdir(), "keyhold-minio-"));
  const [port] = await freePorts(1);
  const endpoint = `http://127.0.0.1:${port}`;
  const settings = {
    endpoint,
    region: "us-east-1",
    accessKeyId: "keyhold",
    secretAccessKey: "a-test/secret+key",
    sessionToken: "",
  };
  // Without MINIO_UPDATE=off it would contact its vendor.
  const env = {
    HOME: directory,
    MINIO_ROOT_USER: "keyhold",
    MINIO_ROOT_PASSWORD: settings.secretAccessKey,
    MINIO_UPDATE: "off",
    MINIO_BROWSER: "off",
    MINIO_DOMAIN: "store.test",
    MINIO_IDENTITY_OPENID_CONFIG_URL: issuer.url,
    MINIO_IDENTITY_OPENID_CLIENT_ID: "sts",
    MINIO_IDENTITY_OPENID_ROLE_POLICY: "readwrite",
  };
  const child = spawn(
    program("minio"),
    ["server", "--quiet", "--address", `127.0.0.1:${port}`, join(directory, "data")],
    {
      env,
      stdio: "ignore",
    },
  );
  const closed = once(child, "close");
  const stop = async () => {
    child.kill("SIGKILL");
    await closed;
    issuer.server.close();
    rmSync(directory, { recursive: true, force: true });
  };
  const client = new AwsClient({ ...settings, service: "s3", retries: 0 });
  const roleArn = `arn:minio:iam:::role/${hash("sha1", "sts", "base64url")}`;
  const untilAccepted = (what: string, request: () => Promise<Response>) =>
    until(what, 60_000, async () => (await request().catch(() => undefined))?.ok || undefined);
  try {
    await untilAccepted("MinIO creates the bucket", () =>
      client.fetch(`${endpoint}/backups`, { method: "PUT" }),
    );
    // MinIO loads its roles in the background, while it already serves buckets.
    const body = new URLSearchParams({
      Action: "AssumeRoleWithWebIdentity",
      Version: "2011-06-15",
      RoleArn: roleArn,
      WebIdentityToken: await issuer.token("sts"),
    });
    await untilAccepted("MinIO has the role", () => fetch(endpoint, { method: "POST", body }));
  } catch (error) {
    await stop();
    throw error;
  }
  const environment = {
    KEYHOLD_BACKUP_S3_ENDPOINT: endpoint,
    AWS_ACCESS_KEY_ID: settings.accessKeyId,
    AWS_SECRET_ACCESS_KEY: settings.secretAccessKey,
    AWS_SESSION_TOKEN: "",
  };
  return { settings, environment, client, roleArn, webToken: issuer.token, stop };
}
