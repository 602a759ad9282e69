/**
 * This file calls `/v3` as etcd's clients do. In requests, text between angle brackets stands for its base64.
 */
import { commandSinceVersion } from "../../src/machine/commands/table.ts";
import { type StartOptions, startApi, type TestApi, until } from "./harness.ts";

/** An API that serves etcd's clients, on a node that takes transactions. */
export async function startEtcdApi(options: StartOptions = {}): Promise<TestApi> {
  const api = await startApi({ ...options, etcdFace: true });
  await until(() => api.service.status().clusterVersion >= commandSinceVersion.transaction);
  return api;
}

/** What came back: the status, and the message without the ids in its header. */
export type EtcdAnswer = { readonly status: number; readonly body: unknown };

/** Sends one request; `token` as clients send it, alone. */
export async function callEtcd(api: TestApi, path: string, request: object | string = {}, token?: string): Promise<EtcdAnswer> {
  const text = typeof request === "string" ? request : JSON.stringify(request);
  const headers = token === undefined ? {} : { authorization: token };
  const response = await fetch(`${api.url}/v3${path}`, { method: "POST", headers, body: encoded(text) });
  return { status: response.status, body: withoutIds(await response.json()) };
}

/** The messages of a stream, as they come: one a line. */
export async function* listenEtcd(
  api: TestApi,
  path: string,
  request: object,
  token?: string,
): AsyncGenerator<unknown, void, void> {
  const headers = token === undefined ? {} : { authorization: token };
  const response = await fetch(`${api.url}/v3${path}`, { method: "POST", headers, body: encoded(JSON.stringify(request)) });
  if (response.status !== 200 || response.body === null) throw new Error(`${path}: ${response.status} ${await response.text()}`);
  let rest = "";
  for await (const part of response.body) {
    const lines = (rest + Buffer.from(part as Uint8Array).toString()).split("\n");
    rest = lines.pop() ?? "";
    for (const line of lines) yield withoutIds(JSON.parse(line));
  }
}

/** `<a>` in `text` as the base64 of `a`. */
export function encoded(text: string): string {
  return text.replaceAll(/<([^<>]*)>/g, (_, plain: string) => Buffer.from(plain).toString("base64"));
}

/** A message with nothing but the revision in its header: the rest differs from node to node. */
export function withoutIds(message: unknown): unknown {
  return JSON.parse(JSON.stringify(message), (name, value: unknown) => {
    if (name !== "header" || typeof value !== "object" || value === null || !("revision" in value)) return value;
    return { revision: value.revision };
  });
}
