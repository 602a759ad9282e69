import { randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { buffer, text } from "node:stream/consumers";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import {
  findSnapshot,
  removeBackup,
  reserveFirstRevision,
} from "../../../../src/node/backup/catalog.ts";
import { LocationUnavailable } from "../../../../src/node/backup/location.ts";
import { credentialProvider } from "../../../../src/node/backup/s3-credentials.ts";
import { bucketUrlOf, s3Location } from "../../../../src/node/backup/s3-location.ts";
import {
  awsVariablesOf,
  configuredEndpoint,
  credentialSourceOf,
} from "../../../../src/node/settings/aws.ts";
import { loadSettings } from "../../../../src/node/settings/settings.ts";
import { sizedRows } from "../../../kit/size.ts";
import { temporaryDirectory } from "../../../kit/temporary-directory.ts";
import { type Exchange, failure, reset, standIn, strictStore } from "./s3-stand-in.ts";

vi.mock("node:timers/promises", async (original) => ({
  ...(await original<object>()),
  setTimeout: async () => {},
}));

const large = randomBytes(8 * 1024 * 1024 + 5);
const always = <T>(fault: T): T[] => Array(50).fill(fault);
const rejectionOf = (pending: Promise<unknown>) =>
  pending.then(
    () => expect.unreachable(),
    (error) => error,
  );

async function bucket(limits = {}) {
  const store = await strictStore();
  return { ...store, location: s3Location("s3://backups", store.settings, limits) };
}

describe("differences between stores", () => {
  test.each([0, 5, large.length])(
    "an upload of %i bytes has the checksums that Object Lock demands",
    async (size) => {
      const { location, files } = await bucket();
      await location.write("file", [large.subarray(0, size)]);
      expect(files.get("file")?.equals(large.subarray(0, size))).toBe(true);
    },
  );

  test("a backup without its mark is removed, although deleting the mark fails with 404", async () => {
    const { location, files, faults } = await bucket();
    files.set("old", Buffer.of(1));
    await removeBackup(location, "old");
    expect(files.size).toBe(0);
    faults.push(failure(404, "NoSuchBucket"));
    await expect(location.remove("old")).rejects.toThrow("NoSuchBucket");
  });

  test("a backup that the bucket retains stays whole, without an error", async () => {
    const { location, files, retained } = await bucket();
    files.set("old", Buffer.of(1)).set("old.verified", Buffer.of());
    retained.add("old.verified");
    await removeBackup(location, "old");
    expect([...files.keys()]).toEqual(["old", "old.verified"]);
  });

  test("a listing that cannot be continued is not taken for complete", async () => {
    const { location, faults } = await bucket();
    faults.push(({ response }) =>
      response.end("<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>"),
    );
    await expect(location.list("")).rejects.toThrow("must support ListObjectsV2");
  });

  test("a listing follows its continuation tokens, unless one repeats", async () => {
    const { location, files, faults, seen } = await bucket();
    const page = ({ response }) =>
      response.end(
        "<ListBucketResult><Contents><Key>a</Key></Contents><IsTruncated>true</IsTruncated><NextContinuationToken>t</NextContinuationToken></ListBucketResult>",
      );
    files.set("b", Buffer.of());
    faults.push(page);
    expect(await location.list("")).toMatchObject([{ name: "a" }, { name: "b" }]);
    expect(seen[1].url.searchParams.get("continuation-token")).toBe("t");
    faults.push(page, page);
    await expect(location.list("")).rejects.toThrow("must support ListObjectsV2");
  });

  test("a URL names a file, or else a prefix whose parent need not be listable", async () => {
    const { settings, files, faults } = await bucket();
    const name = "keyhold-20260101T000000000Z-old-r9.snapshot";
    for (const file of ["saved", name, `${name}.verified`]) files.set(`prod/${file}`, Buffer.of());
    expect((await findSnapshot("s3://backups/prod/saved", settings)).name).toBe("saved");
    expect((await findSnapshot("s3://backups/prod", settings)).name).toBe(name);
    faults.push(failure(403, "AccessDenied"));
    expect((await findSnapshot("s3://backups/prod", settings)).name).toBe(name);
  });

  test("names in a listing are unescaped", async () => {
    const { location, files } = await bucket();
    files.set("a&amp;&#43;&#x27;", Buffer.of());
    expect(await location.list("")).toEqual([{ name: "a&+'", bytes: 0 }]);
  });

  test("a bucket in another region names the setting, and its redirect is not followed", async () => {
    const { location, faults, seen, url } = await bucket();
    faults.push(
      failure(301, "PermanentRedirect", { "x-amz-bucket-region": "eu-west-1", location: url }),
    );
    await expect(location.list("")).rejects.toThrow("set KEYHOLD_BACKUP_S3_REGION=eu-west-1");
    expect(seen).toHaveLength(1);
  });

  test("virtual addressing rejects an endpoint that is an IP address", async () => {
    const { settings } = await strictStore();
    expect(() => s3Location("s3://backups", { ...settings, addressing: "virtual" })).toThrow(
      "Use path addressing",
    );
  });
});

describe("endpoints", () => {
  const all = { AWS_ENDPOINT_URL: "http://127.0.0.1:1" };
  const both = { ...all, AWS_ENDPOINT_URL_S3: "http://127.0.0.1:2" };
  const ignored = { ...both, AWS_IGNORE_CONFIGURED_ENDPOINT_URLS: "True" };
  const amazon = "https://s3.eu-west-1.amazonaws.com/backups";
  /** Sends no request. */
  const urlWith = (endpoint: string, env) =>
    bucketUrlOf("backups", {
      endpoint,
      region: "eu-west-1",
      accessKeyId: "id",
      secretAccessKey: "secret",
      sessionToken: "",
      variables: awsVariablesOf(env),
    });

  test.each([
    ["", {}, amazon],
    ["", all, "http://127.0.0.1:1/backups"],
    ["", both, "http://127.0.0.1:2/backups"],
    ["", { ...all, AWS_ENDPOINT_URL_S3: "" }, "http://127.0.0.1:1/backups"],
    ["", { AWS_ENDPOINT_URL: " http://127.0.0.1:1/store/\r" }, "http://127.0.0.1:1/store/backups"],
    ["", { AWS_ENDPOINT_URL_STS: "http://127.0.0.1:1" }, amazon],
    ["", ignored, amazon],
    ["", { ...all, AWS_IGNORE_CONFIGURED_ENDPOINT_URLS: "false" }, "http://127.0.0.1:1/backups"],
    ["http://127.0.0.1:3", both, "http://127.0.0.1:3/backups"],
    ["http://127.0.0.1:3", ignored, "http://127.0.0.1:3/backups"],
  ])("the setting %j with the variables %j leads to %s", (endpoint, env, url) => {
    expect(urlWith(endpoint, env)).toBe(url);
  });

  test.each([
    ["cn-north-1", "https://s3.cn-north-1.amazonaws.com.cn/backups"],
    ["eusc-de-east-1", "https://s3.eusc-de-east-1.amazonaws.eu/backups"],
  ])("the region %s has the domain of its partition", (region, url) => {
    expect(bucketUrlOf("backups", { endpoint: "", region })).toBe(url);
  });

  test("virtual addressing puts the bucket into the host name, if it can be part of one", () => {
    const settings = { endpoint: "http://localhost:1/s3/", addressing: "virtual" };
    expect(bucketUrlOf("my-backups", settings)).toBe("http://my-backups.localhost:1/s3");
    for (const name of ["Backups", "back_ups"])
      expect(() => bucketUrlOf(name, settings)).toThrow("Use path addressing");
  });

  test("STS takes its own variable before the one for all services, and never that of S3", () => {
    const own = { ...both, AWS_ENDPOINT_URL_STS: "http://127.0.0.1:3" };
    expect([both, own, ignored].map((env) => configuredEndpoint(env, "STS")?.url)).toEqual([
      "http://127.0.0.1:1",
      "http://127.0.0.1:3",
      undefined,
    ]);
  });

  test("a web identity needs no endpoint for STS", () => {
    const variables = { AWS_ROLE_ARN: "role", AWS_WEB_IDENTITY_TOKEN_FILE: "/absent" };
    const settings = { region: "eu-west-1", accessKeyId: "", secretAccessKey: "", variables };
    // Only `get` would send a request.
    expect(() => credentialProvider(settings, 1)).not.toThrow();
  });

  test("a variable that is no URL is named by the CLI and by a node that uses S3", () => {
    const env = { AWS_ENDPOINT_URL: "localhost:9000" };
    expect(() => urlWith("", env)).toThrow("AWS_ENDPOINT_URL must be an http:// or https:// URL");

    const load = (KEYHOLD_BACKUP_TO: string) =>
      loadSettings({
        flags: {},
        env: { ...env, KEYHOLD_BACKUP_TO, AWS_ACCESS_KEY_ID: "id", AWS_SECRET_ACCESS_KEY: "key" },
        configFile: undefined,
        readText: () => "",
      });
    expect(load("s3://backups")).toMatchObject({
      error: { message: expect.stringContaining("AWS_ENDPOINT_URL must be") },
    });
    expect(load("/backups").ok).toBe(true);
  });
});

describe("failures", () => {
  test.each(
    sizedRows(2, [
      ["a reset connection", reset],
      ["500", failure(500, "InternalError")],
      ["503", failure(503, "SlowDown")],
      ["429", failure(429, "TooManyRequests")],
      ["400 RequestTimeout", failure(400, "RequestTimeout")],
      ["409 OperationAborted", failure(409, "OperationAborted")],
      ["a proxy's 502", ({ response }: Exchange) => response.writeHead(502).end("<html>")],
      ["half a listing", ({ response }: Exchange) => response.end("<ListBucketResult><Contents>")],
    ]),
  )("%s is retried, and then counts as an outage", async (_, fault) => {
    const { location, faults, seen } = await bucket();
    faults.push(fault, fault, fault);
    expect(await location.list("")).toEqual([]);
    faults.push(...always(fault));
    expect(await rejectionOf(location.list(""))).toMatchObject({
      name: "LocationUnavailable",
      isDenied: false,
    });
    expect(seen).toHaveLength(8);
  });

  test.each([
    [404, "NoSuchBucket", "Error"],
    [403, "SignatureDoesNotMatch", "Error"],
    [400, "ExpiredToken", "Error"],
    [501, "NotImplemented", "Error"],
    [403, "AccessDenied", "LocationUnavailable"],
  ])("%i %s is not retried at once, and rejects with %s", async (status, code, name) => {
    const { location, faults, seen } = await bucket();
    faults.push(failure(status, code));
    expect(await rejectionOf(location.list(""))).toMatchObject({
      name,
      message: expect.stringContaining(code),
    });
    expect(seen).toHaveLength(1);
  });

  test("a silent store times out, and a trickling one too", async () => {
    const { location, faults } = await bucket({ timeoutMs: 100 });
    faults.push(...always(() => {}));
    await expect(location.write("file", [])).rejects.toThrow("no response within 0.1 s");
    faults.fill(({ response }) => {
      const timer = setInterval(() => response.write(" "), 5);
      response.on("close", () => clearInterval(timer));
    });
    await expect(location.list("")).rejects.toThrow(LocationUnavailable);
  });

  test("an abort ends a request to a silent store, without a retry", async () => {
    const { settings, faults, seen } = await strictStore();
    const stop = new AbortController();
    faults.push(() => stop.abort());
    await expect(
      s3Location("s3://backups", { ...settings, signal: stop.signal }).list(""),
    ).rejects.toThrow("aborted");
    expect(seen).toHaveLength(1);
  });

  const half = ({ request, response }: Exchange) =>
    response
      .writeHead(200, { etag: '"1"', "content-length": 10 })
      .write("01234", () => request.socket.end());

  test("a download resumes where it broke off, also if the store ignores the range", async () => {
    const { location, files, faults, seen } = await bucket();
    files.set("file", Buffer.from("0123456789"));
    faults.push(half);
    expect(await text(location.read("file"))).toBe("0123456789");
    expect(seen.at(-1)?.request.headers.range).toBe("bytes=5-");
    faults.push(half, half, ({ response }) =>
      response.writeHead(200, { etag: '"1"' }).end("0123456789"),
    );
    expect(await text(location.read("file"))).toBe("0123456789");
  });

  test("a download does not join two versions of a file", async () => {
    const { location, faults } = await bucket();
    faults.push(
      half,
      ...always(({ response }: Exchange) => response.writeHead(206, { etag: '"2"' }).end("other")),
    );
    await expect(buffer(location.read("file"))).rejects.toThrow("replaced during the download");
  });

  test("an upload survives a lost part, an error after status 200 and a lost completion", async () => {
    const { location, files, faults, handle } = await bucket();
    const unanswered = (exchange: Exchange) =>
      handle({ ...exchange, response: { end: () => reset(exchange) } as never });
    faults.push(handle, reset, handle, handle, failure(200, "InternalError"), unanswered);
    await location.write("file", [large]);
    expect([faults.length, files.get("file")?.equals(large)]).toEqual([0, true]);
  });

  test("an upload whose part is rejected fails, and is aborted", async () => {
    const { location, faults, handle, seen } = await bucket();
    faults.push(handle, failure(400, "EntityTooLarge"));
    await expect(location.write("file", [large])).rejects.toThrow("EntityTooLarge");
    expect(seen.at(-1).request).toMatchObject({
      method: "DELETE",
      url: "/backups/file?uploadId=1",
    });
  });

  test("a rejected replacement counts as written only if the file has the right size", async () => {
    const { location, files, retained } = await bucket();
    files.set("file", Buffer.of(1));
    retained.add("file");
    await location.write("file", [Buffer.of(1)]);
    await expect(location.write("file", [Buffer.of(1, 2)])).rejects.toThrow(
      "RetentionPolicyNotMet",
    );
  });

  test("an outage is taken neither for a missing backup nor for a location without earlier restores", async () => {
    const { location, settings, files, faults } = await bucket();
    files.set("file", Buffer.of(1));
    faults.push(reset, reset, reset, reset);
    await expect(findSnapshot("s3://backups/file", settings)).rejects.toThrow(LocationUnavailable);
    faults.push(reset, reset, reset, reset);
    await expect(
      reserveFirstRevision(location, { known: 1, wallTimeMs: 1 }, () => {}),
    ).rejects.toThrow(LocationUnavailable);
  });
});

describe("credentials", () => {
  const minutes = 60_000;

  /**
   * A store, and a service that issues the keys key1, key2 and so on, each valid for an hour. Every
   * endpoint is on loopback.
   */
  async function withSource(kind: "file" | "webIdentity" | "container" | "instance", limits = {}) {
    vi.useFakeTimers({ toFake: ["Date"] });
    onTestFinished(() => void vi.useRealTimers());
    let issued = 0;
    const service = await standIn(({ request, response, url }) => {
      if (url.pathname === "/latest/api/token") return response.end("session");
      if (url.pathname.endsWith("security-credentials/")) return response.end("the-role\n");
      const Expiration = new Date(Date.now() + 60 * minutes).toISOString();
      const key = { AccessKeyId: `key${++issued}`, SecretAccessKey: "secret", Expiration };
      if (request.method === "GET")
        return response.end(JSON.stringify({ ...key, Token: "temporary" }));
      const fields = Object.entries({ ...key, SessionToken: "temporary" }).map(
        ([name, value]) => `<${name}>${value}</${name}>`,
      );
      return response.end(`<Credentials>${fields.join("")}</Credentials>`);
    });
    const file = join(temporaryDirectory(), "token");
    writeFileSync(file, "first-token\n");
    const variables = {
      AWS_ENDPOINT_URL_STS: service.url,
      AWS_EC2_METADATA_SERVICE_ENDPOINT: service.url,
      ...{
        file: { AWS_SHARED_CREDENTIALS_FILE: file, AWS_PROFILE: "backup" },
        webIdentity: {
          AWS_ROLE_ARN: "arn:aws:iam::1:role/backup",
          AWS_WEB_IDENTITY_TOKEN_FILE: file,
        },
        container: {
          AWS_CONTAINER_CREDENTIALS_FULL_URI: service.url,
          AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE: file,
        },
        instance: {},
      }[kind],
    };
    const store = await strictStore();
    const settings = {
      ...store.settings,
      accessKeyId: "",
      secretAccessKey: "",
      variables,
      instanceRole: kind === "instance",
    };
    const location = s3Location("s3://backups", settings, limits);
    const keyAfter = async (ms: number) => {
      vi.setSystemTime(Date.now() + ms);
      await location.list("");
      return /Credential=(\w+)/.exec(store.seen.at(-1)?.request.headers.authorization ?? "")?.[1];
    };
    return { service, store, settings, file, keyAfter };
  }

  test.each(["webIdentity", "container", "instance"] as const)(
    "those of %s are shared, and renewed in time",
    async (kind) => {
      const { store, keyAfter } = await withSource(kind);
      expect(await Promise.all([keyAfter(0), keyAfter(0)])).toEqual(["key1", "key1"]);
      expect([await keyAfter(54 * minutes), await keyAfter(2 * minutes)]).toEqual(["key1", "key2"]);
      expect(store.seen.at(-1)?.request.headers["x-amz-security-token"]).toBe("temporary");
    },
  );

  test("a metadata service whose token never arrives fails soon, and names the hop limit", async () => {
    const { service, settings } = await withSource("instance");
    service.faults.push(...always(() => undefined));
    await expect(s3Location("s3://backups", settings).list("")).rejects.toThrow(
      /no response within 1 s.*hop limit of at least 2/,
    );
  }, 20_000);

  test("STS gets the role, and the token that is in the file at each renewal", async () => {
    const { service, file, keyAfter } = await withSource("webIdentity");
    await keyAfter(0);
    writeFileSync(file, "second-token\n");
    await keyAfter(60 * minutes);
    expect(Object.fromEntries(new URLSearchParams(String(service.seen[1]?.body)))).toEqual({
      Action: "AssumeRoleWithWebIdentity",
      Version: "2011-06-15",
      RoleArn: "arn:aws:iam::1:role/backup",
      RoleSessionName: "keyhold",
      WebIdentityToken: "second-token",
    });
  });

  test("the container agent gets the token that is in the file at each renewal", async () => {
    const { service, file, keyAfter } = await withSource("container");
    await keyAfter(0);
    writeFileSync(file, "second-token");
    await keyAfter(60 * minutes);
    expect(service.seen.map(({ request }) => request.headers.authorization)).toEqual([
      "first-token",
      "second-token",
    ]);
  });

  test.each([
    ["fixed\n", "fixed"],
    [undefined, undefined],
  ])("without a file, the container agent gets the token %j as %j", async (token, sent) => {
    const { service, settings } = await withSource("container");
    const variables = {
      AWS_CONTAINER_CREDENTIALS_FULL_URI: service.url,
      AWS_CONTAINER_AUTHORIZATION_TOKEN: token,
    };
    service.faults.push(...always(failure(400, "NoRole")));
    await expect(s3Location("s3://backups", { ...settings, variables }).list("")).rejects.toThrow(
      "NoRole",
    );
    expect(service.seen[0].request.headers.authorization).toBe(sent);
  });

  test("fixed credentials may end with a line break", async () => {
    const { settings, seen } = await strictStore();
    await s3Location("s3://backups", {
      ...settings,
      accessKeyId: "id\n",
      sessionToken: "token\n",
    }).list("");
    expect(seen[0].request.headers).toMatchObject({
      "x-amz-security-token": "token",
      authorization: expect.stringContaining("Credential=id/"),
    });
  });

  test("the instance role is read with a session token", async () => {
    const { service, keyAfter } = await withSource("instance");
    await keyAfter(0);
    expect(
      service.seen.map(({ request }) => [
        request.method,
        request.url,
        request.headers["x-aws-ec2-metadata-token"],
      ]),
    ).toEqual([
      ["PUT", "/latest/api/token", undefined],
      ["GET", "/latest/meta-data/iam/security-credentials/", "session"],
      ["GET", "/latest/meta-data/iam/security-credentials/the-role", "session"],
    ]);
  });

  test("a replaced credentials file applies to the next request", async () => {
    const { file, keyAfter } = await withSource("file");
    const profile = (name: string, id: string) =>
      `[${name}]\r\naws_access_key_id = ${id}\r\naws_secret_access_key=a/b+c=\r\n`;
    await expect(keyAfter(0)).rejects.toThrow("found no access key");
    for (const id of ["first", "second"]) {
      writeFileSync(
        file,
        `${profile("backup", id)}# aws_access_key_id = old\n${profile("default", "other")}`,
      );
      expect(await keyAfter(0)).toBe(id);
    }
  });

  test("while the source is down, valid credentials are used and expired ones are not", async () => {
    const { service, keyAfter } = await withSource("webIdentity");
    await keyAfter(0);
    service.faults.push(...always(reset));
    expect([await keyAfter(56 * minutes), await keyAfter(0), service.seen.length]).toEqual([
      "key1",
      "key1",
      2,
    ]);
    await expect(keyAfter(5 * minutes)).rejects.toThrow(LocationUnavailable);
    service.faults.length = 0;
    expect(await keyAfter(0)).toBe("key2");
  });

  test("a silent source times out", async () => {
    const { service, keyAfter } = await withSource("container", { timeoutMs: 50 });
    service.faults.push(...always(() => {}));
    await expect(keyAfter(0)).rejects.toThrow(
      /cannot get credentials from the container agent.*no response within/,
    );
  });

  test("credentials that the store calls expired are replaced at once", async () => {
    const { store, keyAfter } = await withSource("container");
    store.faults.push(failure(400, "ExpiredToken"));
    expect(await keyAfter(0)).toBe("key2");
  });

  test.each([
    [
      400,
      "<Error><Code>InvalidIdentityToken</Code><Message>first-token is bad</Message></Error>",
      "[token] is bad",
    ],
    [200, '{"SecretAccessKey": first-token}', "the response is not JSON"],
  ])("an error after status %i quotes no secret", async (status, body, expected) => {
    const { service, keyAfter } = await withSource("container");
    service.faults.push(
      ...always(({ response }: Exchange) => response.writeHead(status).end(body)),
    );
    const { message } = await rejectionOf(keyAfter(0));
    expect(message).toContain(expected);
    expect(message).not.toContain("first-token");
  });

  test("instance metadata is a source only on request, and never in place of an incomplete one", () => {
    const none = { accessKeyId: "", secretAccessKey: "" };
    expect(credentialSourceOf(none)).toBeUndefined();
    expect(credentialSourceOf({ ...none, instanceRole: true })).toBe("instance");
    expect(credentialSourceOf({ ...none, instanceRole: true, accessKeyId: "id" })).toBeUndefined();
    expect(
      credentialSourceOf({
        ...none,
        instanceRole: true,
        variables: { AWS_WEB_IDENTITY_TOKEN_FILE: "f" },
      }),
    ).toBeUndefined();
  });

  test("a container token goes to no other host without TLS", async () => {
    const { settings } = await withSource("container");
    const variables = { AWS_CONTAINER_CREDENTIALS_FULL_URI: "http://agent.invalid/" };
    expect(() => s3Location("s3://backups", { ...settings, variables })).toThrow(
      "must use https://",
    );
  });
});
