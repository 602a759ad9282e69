import { hash } from "node:crypto";
import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";
import { onTestFinished } from "vitest";

export type Exchange = {
  request: IncomingMessage;
  response: ServerResponse;
  url: URL;
  body: Buffer;
};
type Handler = (exchange: Exchange) => unknown;

/**
 * An HTTP server on loopback for this test. Each handler in `faults` takes one request, before
 * `handle` gets the rest.
 */
export async function standIn(handle: Handler) {
  const seen: Exchange[] = [];
  const faults: Handler[] = [];
  const server = createServer(async (request, response) => {
    const body = await buffer(request).catch(() => undefined);
    if (body === undefined) return;
    const exchange = {
      request,
      response,
      url: new URL(request.url ?? "", "http://stand-in"),
      body,
    };
    seen.push(exchange);
    (faults.shift() ?? handle)(exchange);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close().closeAllConnections());
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, seen, faults };
}

export function failure(status: number, code: string, headers = {}): Handler {
  return ({ response }) =>
    response
      .writeHead(status, headers)
      .end(`<Error><Code>${code}</Code><Message>no</Message></Error>`);
}

export const reset: Handler = ({ request }) => request.socket.resetAndDestroy();

/**
 * The bucket `backups`, with the strictest habits of real stores: uploads need Content-MD5 and a
 * length, deleting a missing file fails, an upload completes only once, and files in `retained` can
 * be neither deleted nor replaced.
 */
export async function strictStore() {
  const files = new Map<string, Buffer>();
  const retained = new Set<string>();
  let parts: Buffer[] | undefined;

  const handle: Handler = (exchange) => {
    const { request, response, url, body } = exchange;
    const { method, headers } = request;
    const key = decodeURIComponent(url.pathname).slice("/backups/".length);
    const fail = (status: number, code: string) => failure(status, code)(exchange);
    if (key === "") {
      const found = [...files].filter(([name]) =>
        name.startsWith(url.searchParams.get("prefix") ?? ""),
      );
      const contents = found.map(
        ([name, { length }]) => `<Contents><Key>${name}</Key><Size>${length}</Size></Contents>`,
      );
      return response.end(`<ListBucketResult>${contents.join("")}</ListBucketResult>`);
    }
    if (method === "GET") {
      const [file, start] = [files.get(key), Number(/\d+/.exec(headers.range ?? "0"))];
      if (file === undefined) return fail(404, "NoSuchKey");
      return response.writeHead(start > 0 ? 206 : 200, { etag: '"1"' }).end(file.subarray(start));
    }
    if (retained.has(key)) return fail(403, "RetentionPolicyNotMet");
    if (method === "DELETE")
      return files.delete(key) ? response.writeHead(204).end() : fail(404, "NoSuchKey");
    if (headers["content-length"] === undefined) return fail(411, "MissingContentLength");
    if (url.searchParams.has("uploads")) {
      parts = [];
      return response.end(
        "<InitiateMultipartUploadResult><UploadId>1</UploadId></InitiateMultipartUploadResult>",
      );
    }
    if (method === "POST") {
      if (parts === undefined) return fail(404, "NoSuchUpload");
      files.set(key, Buffer.concat(parts));
      parts = undefined;
      return response.end("<CompleteMultipartUploadResult></CompleteMultipartUploadResult>");
    }
    if (headers["content-md5"] !== hash("md5", body, "base64")) return fail(400, "InvalidRequest");
    if (parts === undefined) files.set(key, body);
    else parts[Number(url.searchParams.get("partNumber")) - 1] = body;
    return response.end();
  };

  const server = await standIn(handle);
  const settings = {
    endpoint: server.url,
    region: "us-east-1",
    accessKeyId: "id",
    secretAccessKey: "secret",
    sessionToken: "",
  };
  return { ...server, handle, files, retained, settings };
}
