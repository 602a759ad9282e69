// The part of S3's REST API that all compatible stores support. aws4fetch signs the requests.
import { getFips, hash } from "node:crypto";
import { isIP } from "node:net";
import { configuredEndpoint } from "../settings/aws.ts";
import type { HttpResponse } from "../system/http-client.ts";
import { FileRetained, type Location, LocationUnavailable } from "./location.ts";
import {
  awsDomainOf,
  type CredentialProvider,
  type CredentialSettings,
  credentialProvider,
  urlOf,
} from "./s3-credentials.ts";
import { backOff, describeError, elementOf, sendToStore, textOf } from "./s3-http.ts";

export type S3Settings = CredentialSettings & {
  /** Empty for the endpoint in the AWS variables, or else Amazon S3. */
  readonly endpoint: string;
  /** Whether the bucket is named in the path, which is the default, or in the host name. */
  readonly addressing?: "path" | "virtual";
};

/** An upload holds one part in memory. S3 allows 10,000 parts, so a file can have 78 GiB. */
const partBytes = 8 * 1024 * 1024;

type Call = {
  readonly method: string;
  readonly name?: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array;
  /** The root element of a complete, successful response. */
  readonly result?: string;
  readonly timeoutMs?: number;
  /** Error codes that count as success. */
  readonly ignores?: readonly string[];
};

/** `url` is `s3://bucket` or `s3://bucket/prefix`. */
export function s3Location(
  url: string,
  settings: S3Settings,
  { filesPerPage = 1_000, timeoutMs = 30_000 } = {},
): Location {
  const { region, signal } = settings;
  const credentials = credentialProvider(settings, timeoutMs);
  const [bucket = "", ...path] = url.slice("s3://".length).split("/").filter(Boolean);
  const bucketUrl = bucketUrlOf(bucket, settings);

  /** Signs and sends one request, and rejects unless it succeeds. */
  async function attempt(what: Call): Promise<HttpResponse> {
    const { method, name, query = {}, body } = what;
    const key = name === undefined ? "" : `/${[...path, name].map(encodeURIComponent).join("/")}`;
    const search = Object.entries(query).map(
      ([key, value]) => `${key}=${encodeURIComponent(value)}`,
    );
    const { AwsV4Signer } = await import("aws4fetch");
    const signed = await new AwsV4Signer({
      ...(await credentials.get()),
      service: "s3",
      region,
      method,
      url: `${bucketUrl}${key}${search.length > 0 ? "?" : ""}${search.join("&")}`,
      headers: { ...what.headers, ...checksumsOf(body) },
    }).sign();
    const headers = Object.fromEntries(signed.headers);
    const response = await sendToStore({
      method,
      url: signed.url,
      headers,
      body,
      timeoutMs: what.timeoutMs ?? timeoutMs,
      signal,
    });
    if (response.status < 300) return response;
    const xml = await textOf(response);
    if (what.ignores?.includes(elementOf(xml, "Code") ?? "") === true) return response;
    throw errorOf(response, xml, credentials, region);
  }

  /** Pauses before another attempt, or throws `error` with the request in its message. */
  async function afterFailure(
    { method, name }: Call,
    error: unknown,
    failures: number,
  ): Promise<void> {
    const target = name === undefined ? bucket : [bucket, ...path, name].join("/");
    if (error instanceof Error)
      error.message = `${method} s3://${target} at ${new URL(bucketUrl).origin} failed: ${error.message}`;
    await backOff(error, failures, signal);
  }

  async function call(what: Call): Promise<{ readonly xml: string; readonly etag: string }> {
    for (let failures = 1; ; failures++) {
      try {
        const response = await attempt(what);
        const xml = await textOf(response);
        if (what.result === undefined || xml.includes(`</${what.result}>`))
          return { xml, etag: response.headers.etag ?? "" };
        // Completing an upload can fail after the status 200 was sent.
        if (elementOf(xml, "Code") !== undefined) throw errorOf(response, xml, credentials, region);
        if (xml.trim() === "" || xml.includes(`<${what.result}`))
          throw new LocationUnavailable("the response is incomplete");
        throw new Error("the endpoint did not respond like an S3 endpoint");
      } catch (error) {
        await afterFailure(what, error, failures);
      }
    }
  }

  /** Resumes a download that breaks off. */
  async function* read(name: string): AsyncIterable<Uint8Array> {
    let [offset, failures] = [0, 0];
    let etag: string | undefined;
    for (;;) {
      const start = offset;
      const what = {
        method: "GET",
        name,
        headers: start === 0 ? {} : { range: `bytes=${start}-` },
      };
      try {
        const { status, headers, body } = await attempt(what);
        if (start === 0) etag = headers.etag;
        // A store may ignore the range, and send the whole file.
        let position = status === 206 ? start : 0;
        for await (const chunk of body) {
          if (headers.etag !== etag)
            throw new LocationUnavailable("the file was replaced during the download");
          const fresh = chunk.subarray(offset - position);
          [position, offset] = [position + chunk.length, offset + fresh.length];
          if (fresh.length > 0) yield fresh;
        }
        return;
      } catch (error) {
        failures = offset - start >= partBytes ? 1 : failures + 1;
        await afterFailure(what, error, failures);
      }
    }
  }

  async function list(prefix: string): ReturnType<Location["list"]> {
    const files = [];
    const first = {
      "list-type": "2",
      "max-keys": String(filesPerPage),
      delimiter: "/",
      prefix: [...path, prefix].join("/"),
    };
    for (let query: Readonly<Record<string, string>> = first; ;) {
      const { xml } = await call({ method: "GET", query, result: "ListBucketResult" });
      for (const [object] of xml.matchAll(/<Contents>.*?<\/Contents>/gs))
        files.push({
          name: elementOf(object, "Key")?.split("/").at(-1) ?? "",
          bytes: Number(elementOf(object, "Size")),
        });
      if (elementOf(xml, "IsTruncated") !== "true") return files;
      // The newest backups come last, so a partial listing would restore an old one.
      const token = elementOf(xml, "NextContinuationToken") ?? "";
      if (token === "" || token === query["continuation-token"])
        throw new Error(
          `the listing of s3://${bucket} does not continue after its first pages. The store must support ListObjectsV2`,
        );
      query = { ...first, "continuation-token": token };
    }
  }

  /**
   * Sends the request that creates a file. If only its response is lost, stores may reject the
   * retry, although the file exists.
   */
  async function create(what: Call & { readonly name: string }, bytes: number): Promise<void> {
    try {
      await call(what);
    } catch (error) {
      if (!(error instanceof FileRetained || error instanceof NoSuchUpload)) throw error;
      if (!(await list(what.name)).some((file) => file.name === what.name && file.bytes === bytes))
        throw error;
    }
  }

  async function writeParts(
    name: string,
    first: Uint8Array,
    rest: AsyncIterable<Uint8Array>,
  ): Promise<void> {
    const { xml } = await call({
      method: "POST",
      name,
      query: { uploads: "" },
      result: "InitiateMultipartUploadResult",
    });
    const uploadId = elementOf(xml, "UploadId") ?? "";
    const listed: string[] = [];
    let bytes = 0;
    const sendPart = async (body: Uint8Array) => {
      const partNumber = String(listed.length + 1);
      const { etag } = await call({ method: "PUT", name, query: { partNumber, uploadId }, body });
      listed.push(`<Part><PartNumber>${partNumber}</PartNumber><ETag>${etag}</ETag></Part>`);
      bytes += body.length;
    };
    try {
      await sendPart(first);
      for await (const part of rest) if (part.length > 0) await sendPart(part);
      const body = Buffer.from(
        `<CompleteMultipartUpload>${listed.join("")}</CompleteMultipartUpload>`,
      );
      // Joining the parts can take minutes, in which the store sends only spaces.
      const completion = { result: "CompleteMultipartUploadResult", timeoutMs: 20 * timeoutMs };
      await create({ method: "POST", name, query: { uploadId }, body, ...completion }, bytes);
    } catch (error) {
      await call({ method: "DELETE", name, query: { uploadId } }).catch(() => undefined);
      throw error;
    }
  }

  return {
    url: `s3://${[bucket, ...path].join("/")}`,
    list,
    read,
    async write(name, chunks) {
      const parts = partsOf(chunks);
      const { value: first = new Uint8Array() } = await parts.next();
      if (first.length < partBytes)
        await create({ method: "PUT", name, body: first }, first.length);
      else await writeParts(name, first, parts);
    },
    // For a missing file, Amazon S3 responds with 204 and Google Cloud Storage with 404.
    remove: async (name) => void (await call({ method: "DELETE", name, ignores: ["NoSuchKey"] })),
  };
}

export function bucketUrlOf(
  bucket: string,
  { endpoint, region, addressing, variables = {} }: S3Settings,
): string {
  const configured = endpoint === "" ? configuredEndpoint(variables, "S3") : undefined;
  const url = urlOf(
    configured?.name ?? "the S3 endpoint",
    configured?.url ?? (endpoint || `https://s3.${region}.${awsDomainOf(region)}`),
  );
  const path = url.pathname.replace(/\/+$/, "");
  if (addressing !== "virtual") return `${url.origin}${path}/${encodeURIComponent(bucket)}`;
  if (isIP(url.hostname.replace(/^\[|\]$/g, "")) !== 0 || !/^[a-z\d][a-z\d.-]*$/.test(bucket))
    throw new Error(
      `virtual addressing needs a host name, and ${bucket}.${url.hostname} is none. Use path addressing`,
    );
  return `${url.protocol}//${bucket}.${url.host}${path}`;
}

/**
 * The signature covers the SHA-256 hash, so the store rejects a body that was altered on its way. A
 * bucket with Object Lock also demands a checksum. All stores accept Content-MD5, unlike the newer
 * x-amz-checksum headers. FIPS mode has no MD5.
 */
function checksumsOf(body: Uint8Array | undefined): Readonly<Record<string, string>> {
  const signed = { "x-amz-content-sha256": hash("sha256", body ?? "") };
  return body === undefined || getFips() === 1
    ? signed
    : { ...signed, "content-md5": hash("md5", body, "base64") };
}

/**
 * Codes that a retry can cure, whatever their status. A file that was just listed or written may be
 * missing for a moment.
 */
const transientCodes =
  /^(InternalError|ServiceUnavailable|SlowDown|RequestTimeout|RequestTimeTooSkewed|OperationAborted|ConditionalRequestConflict|BadDigest|IncompleteBody|XAmzContentSHA256Mismatch|NoSuchKey)$/;
const staleCredentialCodes =
  /^(ExpiredToken|InvalidToken|InvalidTokenId|TokenRefreshRequired|InvalidAccessKeyId|SignatureDoesNotMatch)$/;
/**
 * From stores that lock the file itself, such as Google Cloud Storage and Cloudflare R2. Object
 * Lock locks only versions.
 */
const retainedCodes =
  /^(RetentionPolicyNotMet|ObjectUnderActiveHold|ObjectLockedByBucketPolicy|ObjectUnderRetention)$/;

class NoSuchUpload extends Error {}

/** The class of the error says whether a retry can help. */
function errorOf(
  { status, headers }: HttpResponse,
  xml: string,
  credentials: CredentialProvider,
  region: string,
): Error {
  const [code, message] = [elementOf(xml, "Code") ?? "", describeError(status, xml)];
  if (retainedCodes.test(code)) return new FileRetained(message);
  if (
    transientCodes.test(code) ||
    [307, 408, 429].includes(status) ||
    (status >= 500 && status !== 501)
  )
    return new LocationUnavailable(message);
  if (staleCredentialCodes.test(code) && credentials.forget())
    return new LocationUnavailable(message);

  const actual = String(headers["x-amz-bucket-region"] ?? elementOf(xml, "Region") ?? "");
  if ((status === 301 || status === 400) && /^[\w-]{1,64}$/.test(actual) && actual !== region)
    return new Error(`${message} (set KEYHOLD_BACKUP_S3_REGION=${actual})`);
  // A new key or policy takes a while to propagate. A wrong secret or an expired token stays wrong.
  if (status === 403 && (code === "InvalidAccessKeyId" || !staleCredentialCodes.test(code)))
    return new LocationUnavailable(message, { isDenied: true });
  return code === "NoSuchUpload" ? new NoSuchUpload(message) : new Error(message);
}

/**
 * All parts but the last have exactly `partBytes`, which some stores require. The last may be
 * empty.
 */
async function* partsOf(
  chunks: Parameters<Location["write"]>[1],
): AsyncGenerator<Uint8Array, undefined> {
  let [pending, bytes]: [Uint8Array[], number] = [[], 0];
  for await (const chunk of chunks) {
    pending.push(chunk);
    bytes += chunk.length;
    while (bytes >= partBytes) {
      const all = Buffer.concat(pending);
      [pending, bytes] = [[all.subarray(partBytes)], bytes - partBytes];
      yield all.subarray(0, partBytes);
    }
  }
  yield Buffer.concat(pending);
}
