// S3's REST API with path-style URLs, which all compatible stores support. aws4fetch signs the requests, and never looks for
// credentials on its own.
import { hash } from "node:crypto";
import { AwsClient } from "aws4fetch";
import { messageOf } from "../base/error-message.ts";
import type { Location } from "./location.ts";

export type S3Settings = {
  /** Empty for Amazon S3. */
  readonly endpoint: string;
  readonly region: string;
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  /** Empty unless the credentials are temporary. */
  readonly sessionToken: string;
  /** Aborts all requests. */
  readonly signal?: AbortSignal | undefined;
};

/** An upload holds one part in memory. S3 allows 10,000 parts, so a file can have 78 GiB. */
const partBytes = 8 * 1024 * 1024;
/** For one request until its response starts, and for each later read of the response. */
const timeoutMs = 120_000;

type Call = { readonly name?: string; readonly query?: Readonly<Record<string, string>>; readonly body?: Uint8Array };

/** `url` is `s3://bucket` or `s3://bucket/prefix`. */
export function s3Location(url: string, settings: S3Settings, filesPerPage = 1_000): Location {
  const { accessKeyId, secretAccessKey, sessionToken, region, signal } = settings;
  if (accessKeyId === "" || secretAccessKey === "") throw new Error(`${url} needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY`);
  // Otherwise `Headers` throws an error that quotes the value.
  for (const [name, text] of Object.entries({ AWS_ACCESS_KEY_ID: accessKeyId, AWS_SESSION_TOKEN: sessionToken }))
    if (/[^ -~]/.test(text.trim())) throw new Error(`${name} must be one line of printable ASCII characters`);
  const [bucket = "", ...path] = url.slice("s3://".length).split("/").filter(Boolean);
  const endpoint = (settings.endpoint || `https://s3.${region}.amazonaws.com`).replace(/\/+$/, "");
  const session = sessionToken === "" ? {} : { sessionToken };
  const client = new AwsClient({ accessKeyId, secretAccessKey, ...session, region, service: "s3", retries: 3 });

  /** Yields the response's body, and returns its ETag. */
  async function* stream(method: string, { name, query = {}, body }: Call): AsyncGenerator<Uint8Array, string> {
    const segments = name === undefined ? [bucket] : [bucket, ...path, name];
    const search = Object.entries(query).map(([key, value]) => `${key}=${encodeURIComponent(value)}`);
    const target = `${endpoint}/${segments.map(encodeURIComponent).join("/")}${search.length > 0 ? "?" : ""}${search.join("&")}`;
    const request = new AbortController();
    const abort = () => request.abort(signal?.reason);
    const timer = setTimeout(() => request.abort(new Error(`no response within ${timeoutMs / 1000} s`)), timeoutMs);
    signal?.addEventListener("abort", abort);
    try {
      signal?.throwIfAborted();
      // The signature covers this hash, so the store rejects a body that was altered on its way.
      const headers = { "x-amz-content-sha256": hash("sha256", body ?? "") };
      // A redirect could take the backup to another host.
      const init = { method, headers, body: body ?? null, redirect: "manual", signal: request.signal } as const;
      const response = await client.fetch(target, init as Parameters<typeof client.fetch>[1]);
      if (!response.ok) throw new Error(`HTTP ${response.status} ${errorIn(await response.text()) ?? ""}`.trim());
      for await (const chunk of response.body ?? []) {
        timer.refresh();
        yield chunk;
      }
      return response.headers.get("etag") ?? "";
    } catch (cause) {
      const why = cause instanceof TypeError && cause.cause !== undefined ? cause.cause : cause;
      throw new Error(`${method} s3://${segments.join("/")} at ${endpoint} failed: ${messageOf(why)}`);
    } finally {
      clearTimeout(timer);
      signal?.removeEventListener("abort", abort);
      request.abort();
    }
  }

  async function call(method: string, what: Call): Promise<{ readonly xml: string; readonly etag: string }> {
    const chunks: Uint8Array[] = [];
    for (const body = stream(method, what); ; ) {
      const next = await body.next();
      if (next.done === true) return { xml: Buffer.concat(chunks).toString(), etag: next.value };
      chunks.push(next.value);
    }
  }

  async function writeParts(name: string, first: Uint8Array, rest: AsyncIterable<Uint8Array>): Promise<void> {
    const uploadId = textOf((await call("POST", { name, query: { uploads: "" } })).xml, "UploadId") ?? "";
    const listed: string[] = [];
    const send = async (body: Uint8Array) => {
      const partNumber = String(listed.length + 1);
      const { etag } = await call("PUT", { name, query: { partNumber, uploadId }, body });
      listed.push(`<Part><PartNumber>${partNumber}</PartNumber><ETag>${etag}</ETag></Part>`);
    };
    try {
      await send(first);
      for await (const part of rest) if (part.length > 0) await send(part);
      const body = Buffer.from(`<CompleteMultipartUpload>${listed.join("")}</CompleteMultipartUpload>`);
      // This request can fail after its status 200 was sent.
      const error = errorIn((await call("POST", { name, query: { uploadId }, body })).xml);
      if (error !== undefined) throw new Error(`completing the upload of ${name} failed: ${error}`);
    } catch (error) {
      await call("DELETE", { name, query: { uploadId } }).catch(() => undefined);
      throw error;
    }
  }

  return {
    url: `s3://${[bucket, ...path].join("/")}`,
    async list(prefix) {
      const files = [];
      const query = { "list-type": "2", "max-keys": String(filesPerPage), delimiter: "/", prefix: [...path, prefix].join("/") };
      for (let page: Call["query"] = query; page !== undefined; ) {
        const { xml } = await call("GET", { query: page });
        if (!xml.includes("<ListBucketResult")) throw new Error(`${endpoint} did not respond like an S3 endpoint`);
        for (const [object] of xml.matchAll(/<Contents>.*?<\/Contents>/gs))
          files.push({ name: textOf(object, "Key")?.split("/").at(-1) ?? "", bytes: Number(textOf(object, "Size")) });
        const token = textOf(xml, "IsTruncated") === "true" ? textOf(xml, "NextContinuationToken") : undefined;
        page = token === undefined ? undefined : { ...query, "continuation-token": token };
      }
      return files;
    },
    read: (name) => stream("GET", { name }),
    async write(name, chunks) {
      const parts = partsOf(chunks);
      const { value: first = new Uint8Array() } = await parts.next();
      if (first.length < partBytes) await call("PUT", { name, body: first });
      else await writeParts(name, first, parts);
    },
    remove: async (name) => void (await call("DELETE", { name })),
  };
}

/** All parts but the last have exactly `partBytes`, which some stores require. The last may be empty. */
async function* partsOf(chunks: Parameters<Location["write"]>[1]): AsyncGenerator<Uint8Array, undefined> {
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

const entities: Readonly<Record<string, string>> = { amp: "&", lt: "<", gt: ">", quot: '"', apos: "'", "#34": '"', "#39": "'" };

/** The text of the first element with this name. S3's responses have no attributes on such elements, and no CDATA. */
function textOf(xml: string, element: string): string | undefined {
  const text = new RegExp(`<${element}>([^<]*)</${element}>`).exec(xml)?.[1];
  return text?.replace(/&(amp|lt|gt|quot|apos|#34|#39);/g, (whole, name: string) => entities[name] ?? whole);
}

/** The rest of an error's body can repeat the signed request, so it is not shown. */
function errorIn(xml: string): string | undefined {
  if (!xml.includes("<Error>")) return undefined;
  return `${textOf(xml, "Code")}: ${textOf(xml, "Message")}`.replace(/[^ -~]/g, " ").slice(0, 300);
}
