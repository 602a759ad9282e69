// Calls `/v3` as an etcd client does. In requests, text in angle brackets stands for its base64.
import { type StartOptions, startApi, type TestApi } from "../../kit/api/harness.ts";

/** Starts a node with the etcd-compatible API. */
export function startEtcdApi(options: StartOptions = {}): Promise<TestApi> {
  return startApi({ ...options, etcdApi: true });
}

/** The status, and the message without the ids in its header. */
export type EtcdAnswer = { readonly status: number; readonly body: unknown };

/** Sends one request. The token has no `Bearer` prefix, as with etcd clients. */
export async function callEtcd(
  api: TestApi,
  path: string,
  request: object | string = {},
  token?: string,
): Promise<EtcdAnswer> {
  const text = typeof request === "string" ? request : JSON.stringify(request);
  const headers = token === undefined ? {} : { authorization: token };
  const response = await fetch(`${api.url}/v3${path}`, {
    method: "POST",
    headers,
    body: encoded(text),
  });
  return { status: response.status, body: withoutIds(await response.json()) };
}

/** Yields the messages of a stream, one per line. */
export async function* listenEtcd(
  api: TestApi,
  path: string,
  request: object,
  token?: string,
): AsyncGenerator<unknown, void, void> {
  const headers = token === undefined ? {} : { authorization: token };
  const response = await fetch(`${api.url}/v3${path}`, {
    method: "POST",
    headers,
    body: encoded(JSON.stringify(request)),
  });
  if (response.status !== 200 || response.body === null)
    throw new Error(`${path}: ${response.status} ${await response.text()}`);
  let rest = "";
  for await (const part of response.body) {
    const lines = (rest + Buffer.from(part as Uint8Array).toString()).split("\n");
    rest = lines.pop() ?? "";
    for (const line of lines) yield withoutIds(JSON.parse(line));
  }
}

/** Replaces each `<a>` in `text` with the base64 of `a`. */
export function encoded(text: string): string {
  return text.replaceAll(/<([^<>]*)>/g, (_, plain: string) =>
    Buffer.from(plain).toString("base64"),
  );
}

/** Keeps only the revision in a message's header, because the other fields differ between nodes. */
export function withoutIds(message: unknown): unknown {
  return JSON.parse(JSON.stringify(message), (name, value: unknown) => {
    if (name !== "header" || typeof value !== "object" || value === null || !("revision" in value))
      return value;
    return { revision: value.revision };
  });
}
